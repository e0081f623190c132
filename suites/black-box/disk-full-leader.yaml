# Refuses new pages with ENOSPC, and writes large values to use up preallocated files. Later there is space again.
version: 1
name: disk-full-leader
scenario:
  topic: disks
  en: What happens if the leader's disk is full?
  zh: leader 的磁盘写满时会怎样？
steps:
  - fault: { disk-full: { target: "${{ target }}", limit: none } }
    label: fault
  - call: large-writes
  - call: hold
  - heal: fault
    label: healed
matrix:
  - cell: leader
    situation:
      en: The leader's disk is full for a while
      zh: leader 的磁盘一度写满
      role: leader
    values: { target: L }
  - cell: all
    situation:
      en: The disks of all nodes are full for a while
      zh: 所有节点的磁盘一度写满
      hits: all
      majority: lost
    values: { target: all }
