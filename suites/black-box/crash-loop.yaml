# Kills one node again and again, alternately during its recovery and after it.
# In the worst case, the loop begins with a crash while the followers lag, after which the node is down long enough to be replaced.
version: 1
name: crash-loop
scenario:
  topic: nodes
  en: Is it safe if a node crashes in a loop?
  zh: 一个节点反复崩溃重启，安全吗？
steps:
  - call: crash-with-lag
    worst-case: true
  - call: start-after-failover
    worst-case: true
  - repeat: 4
    do:
      - fault: { kill: { target: L, limit: none } }
        label: fault
      - heal: fault
      - wait: 30ms
      - restart: { node: L, expect: any }
      - wait: 1 failover
  - wait: write
    within: 8 failovers
    else: []
  - wait: 100ms
    label: healed
procedures:
  start-after-failover:
    steps:
      - call: hold
      - heal: all
      - start: { node: L, expect: any }
        label: healed
matrix:
  - cell: leader
    situation:
      en: The node that led at first is killed and restarted again and again
      zh: 最初的 leader 所在节点被反复 kill 并重启
      role: leader
      worst-case:
        with: { en: with 300 ms of lag, zh: 复制延迟 300 ms 时 }
        without: { en: if the followers are up to date, zh: follower 没有落后时 }
  - cell: follower
    situation:
      en: A follower is killed and restarted again and again
      zh: 一个 follower 被反复 kill 并重启
      role: follower
      size: 2+
    steps:
      - let: { F: first(peers(L)) }
      - fault: { kill: { target: F, limit: none } }
        label: fault
      - wait: 1 failover
      - heal: fault
      - repeat: 4
        do:
          - wait: 30ms
          - restart: { node: F, expect: any }
          - wait: 1 failover
          - restart: { node: F, expect: any }
      - wait: 100ms
        label: healed
