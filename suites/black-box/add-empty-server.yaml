# Adds a node with an empty disk as a voter, and removes it again. In between a follower is down, so that the new node is needed.
version: 1
name: add-empty-server
scenario:
  topic: operations
  en: Is it safe to add an empty node?
  zh: 加入一个空节点，安全吗？
system: { spares: 1 }
steps:
  - let: { F: first(peers(L)) }
  - wait: leaders() != {}
  - fault: { add-member: { part: voter } }
    label: fault
  - wait: 1 failover
  - kill: F
  - call: hold
  - start: { node: F, expect: any }
    label: healed
  - call: await-nodes
  - wait: 1 failover
  - heal: fault
    label: healed
matrix:
  - cell: voter
    situation:
      en: An empty node joins as a voter, stands in for a crashed follower, and leaves again
      zh: 一个空节点作为投票成员加入，顶替一个崩溃的 follower，之后再退出
      size: 2+
