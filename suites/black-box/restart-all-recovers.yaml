# Kills all nodes at once. Their page caches survive, so this tests recovery and not durability.
version: 1
name: restart-all-recovers
scenario:
  topic: nodes
  en: Is it safe if all nodes are killed at once?
  zh: 所有节点同时被 kill，安全吗？
steps:
  - kill: all
    label: fault
  - start: { node: all, expect: any }
    label: healed
matrix:
  - cell: all
    situation:
      en: All nodes are killed at once and restarted
      zh: 所有节点同时被 kill 并重启
      hits: all
      majority: lost
      brief: true
