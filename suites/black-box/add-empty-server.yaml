# Adds a node with an empty disk as a voter, and removes it again.
version: 1
name: add-empty-server
scenario:
  topic: operations
  en: Is it safe to add an empty node?
  zh: 加入一个空节点，安全吗？
system: { spares: 1 }
steps:
  - fault: { add-member: { part: voter } }
    label: fault
  - wait: 2 failovers
  - heal: fault
    label: healed
matrix:
  - cell: voter
    situation:
      en: An empty node joins as a voter, and leaves again
      zh: 一个空节点作为投票成员加入，之后再退出
