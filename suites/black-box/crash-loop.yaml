# Kills one node again and again, alternately during its recovery and after it.
version: 1
name: crash-loop
scenario:
  topic: nodes
  en: Is it safe if a node crashes in a loop?
  zh: 一个节点反复崩溃重启，安全吗？
steps:
  - repeat: 4
    do:
      - fault: { kill: { target: L, limit: none } }
        label: fault
      - heal: fault
      - wait: 30ms
      - restart: { node: L, expect: any }
        label: healed
      - wait: 1 failover
matrix:
  - cell: leader
    situation:
      en: The node that led at first is killed and restarted eight times
      zh: 最初的 leader 所在节点被 kill 并重启八次
      role: leader
