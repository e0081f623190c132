# Cuts a single link. Both of its ends still reach a majority, so they may take the leadership from each other again and again.
version: 1
name: partial-three-node-chain
scenario:
  topic: network
  en: What happens if only the link between the leader and one follower is cut?
  zh: 只有 leader 与一个 follower 之间的链路断开，会怎样？
steps:
  - let: { F: first(peers(L)) }
  - cut: L <-> F
    label: fault
  - wait: 2 failovers
  - call: hold
  - heal: all
    label: healed
matrix:
  - cell: one-link
    situation:
      en: The link between the leader and one follower is cut
      zh: leader 与一个 follower 之间的链路断开
      role: leader
      size: 3+
