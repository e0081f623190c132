# Replaces a dead node in the recommended order: it is removed first, and then a new node is added.
# Another follower then crashes, so that the new node is needed.
version: 1
name: replace-node-order
scenario:
  topic: operations
  en: Is it safe to replace a dead node?
  zh: 替换一个已宕机的节点，安全吗？
system: { spares: 1 }
steps:
  - let: { F: "${{ dead }}" }
  - kill: F
    label: fault
  - wait: 1 failover
  - if: F = L
    then:
      - call: hold
      - let: { L: leader_of(peers(F)) }
  - remove-member: { at: L, node: F }
    note: The store must accept the removal.
  - let: { Other: first(peers(L)) }
  - wait: leaders() != {}
  - fault: { add-member: { part: voter } }
    label: added
  - wait: 1 failover
  - kill: Other
  - call: hold
  - start: { node: Other, expect: any }
    label: healed
matrix:
  - cell: remove-then-add
    values: { dead: first(peers(L)) }
    situation:
      en: A dead follower is removed, and an empty node is added and then needed for the majority
      zh: 移除一个已宕机的 follower，再加入一个空节点，随后多数派需要它
      role: follower
      size: 3+
  - cell: first-node
    values: { dead: first(majority(L)) }
    situation:
      en: The first node, which often founds the cluster, is dead and removed, and an empty node is added and then needed for the majority
      zh: 第一个节点（集群通常由它创建）宕机并被移除，再加入一个空节点，随后多数派需要它
      size: 3+
