# Cuts the power of all nodes at once. Everything that they have not synced is lost.
version: 1
name: power-loss-whole-rack
scenario:
  topic: disks
  en: Is it safe if all nodes lose power at once?
  zh: 所有节点同时断电，安全吗？
steps:
  - call: write-back
  - power-loss: all
    label: fault
  - start: { node: all, expect: any }
    label: healed
matrix:
  - cell: all
    situation:
      en: All nodes lose power at once
      zh: 所有节点同时断电
      hits: all
      majority: lost
      brief: true
