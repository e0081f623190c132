# Drops the packets between one node and the others in one direction.
version: 1
name: asymmetric-link
scenario:
  topic: network
  en: Is it safe if a link works in one direction only?
  zh: 链路只有单向可用时，安全吗？
steps:
  - cut: ${{ links }}
    label: fault
  - call: hold-deposed
  - heal: all
    label: healed
matrix:
  - cell: incoming
    situation:
      en: The leader can send, but receives nothing from the other nodes
      zh: leader 能发送，但收不到其他节点的数据
      role: leader
      size: 2+
    values: { links: others(L) -> L }
  - cell: outgoing
    situation:
      en: The leader can receive, but its packets reach no other node
      zh: leader 能接收，但它发出的数据到不了其他节点
      role: leader
      size: 2+
    values: { links: L -> others(L) }
  - cell: follower-incoming
    situation:
      en: A follower can send, but receives nothing from the other nodes
      zh: 一个 follower 能发送，但收不到其他节点的数据
      role: follower
      size: 2+
    steps:
      - let: { F: first(peers(L)) }
      - cut: others(F) -> F
        label: fault
      - call: hold
      - heal: all
        label: healed
  - cell: follower-outgoing
    situation:
      en: A follower can receive, but its packets reach no other node
      zh: 一个 follower 能接收，但它发出的数据到不了其他节点
      role: follower
      size: 2+
    steps:
      - let: { F: first(peers(L)) }
      - cut: F -> others(F)
        label: fault
      - call: hold
      - heal: all
        label: healed
