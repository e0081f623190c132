# Restarts a majority with empty data directories while the other nodes are cut off. It may form a new, empty cluster.
version: 1
name: amnesia-majority
scenario:
  topic: disks
  en: Is it safe if a majority restarts with empty disks?
  zh: 多数节点带着空磁盘重启，安全吗？
steps:
  - kill: majority(L)
    label: fault
  - wipe: majority(L)
  - isolate: peers(majority(L))
  - start: { node: majority(L), expect: any }
  - call: hold
  - heal: all
    label: healed
matrix:
  - cell: majority
    situation:
      en: A majority restarts with empty disks while the other nodes are unreachable
      zh: 其余节点不可达时，多数节点带着空磁盘重启
      hits: majority
      majority: lost
      fault-model: outside
      size: 3+
