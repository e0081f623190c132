# Asks the leader to hand its leadership to a follower while the clients work.
version: 1
name: leader-transfer
scenario:
  topic: operations
  en: Is it safe to transfer leadership under load?
  zh: 在有负载时转移 leadership，安全吗？
steps:
  - let: { F: first(peers(L)) }
  - transfer: { from: L, to: F }
    label: fault
  - wait: role(F) = leader
    label: healed
    note: The follower must take over.
  - wait: 1 failover
matrix:
  - cell: follower
    situation:
      en: The leader hands its leadership to a follower
      zh: leader 把 leadership 转移给一个 follower
      role: leader
      brief: true
      size: 2+
