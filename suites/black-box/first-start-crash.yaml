# Kills one node at each of the first changes that it makes to its files, and starts it again every time.
version: 1
name: first-start-crash
scenario:
  topic: nodes
  en: Does a node survive a crash during its first start?
  zh: 节点在首次启动时崩溃，还能起来吗？
faults:
  steps:
    - crash-at: { target: any, point: any, side: after, strikes: 40, during: first-start, limit: none }
# The crashes are over when the steps begin.
steps:
  - wait: 100ms
    label: fault
  - wait: 100ms
    label: healed
matrix:
  - cell: one
    situation:
      en: A node is killed several times while it creates its files
      zh: 一个节点在创建文件的过程中被多次 kill
      brief: true
