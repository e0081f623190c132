# Pauses one node after another, beginning with the leader. Each pause is long enough for an election.
# The others overwrite a key meanwhile. A read of that key and a write wait in the sockets of each node when it resumes.
version: 1
name: cascading-gc-pauses
scenario:
  topic: nodes
  en: Is it safe if nodes are paused for a long time?
  zh: 节点长时间停顿，安全吗？
steps:
  - let: { V: 0 }
  - for-each: { N: "L, peers(L)" }
    do:
      - let: { V: V + 1000 }
      - get: { at: N, answered-by: any, key: marker, client: reader }
        optional: true
      - pause: N
        label: fault
      - parallel:
          - - wait: 2 failovers
            - wait: write
              within: 6 failovers
              else: []
          - - call: overwrite-from
              with: { node: N, base: V }
      - call: queue-calls
        with: { node: N, value: V }
      - resume: N
        label: healed
      - wait: write
        within: 5 failovers
        else: []
matrix:
  - cell: each-node
    situation:
      en: Each node in turn is paused for at least two failover times
      zh: 每个节点轮流暂停至少两倍的故障切换时间
      hits: all
      size: 2+
      race: true
  - cell: follower
    situation:
      en: A follower is paused, and resumes after the others have moved on
      zh: follower 被暂停，在其他节点继续工作之后才恢复
      role: follower
      size: 2+
    steps:
      - let: { F: first(peers(L)) }
      - get: { at: F, answered-by: any, key: marker, client: reader }
        optional: true
      - pause: F
        label: fault
      - parallel:
          - - call: hold
          - - call: overwrite-from
              with: { node: F, base: 1000 }
      - call: queue-calls
        with: { node: F, value: 1000 }
      - resume: F
        label: healed
