# Asks the leader to remove itself. It joins again later.
version: 1
name: remove-leader-step-down
scenario:
  topic: operations
  en: Is it safe to remove the leader from the cluster?
  zh: 把 leader 从集群中移除，安全吗？
steps:
  - assert: role(L) = leader
    note: The fault must hit the leader.
  - fault: { remove-member: { target: L } }
    label: fault
  - call: hold
  - heal: fault
    label: healed
matrix:
  - cell: leader
    situation:
      en: The leader is removed, and added again later
      zh: leader 被移除，之后再加入
      role: leader
      size: 3+
