# Silently drops the packets of the existing connections between one node and the others. New connections work.
version: 1
name: network-half-open
scenario:
  topic: network
  en: What happens if connections hang without a reset?
  zh: 连接挂起而没有 reset 时，会怎样？
steps:
  - fault: { connections: { target: L, how: stall } }
    label: fault
  - call: hold-deposed
  - heal: fault
    label: healed
matrix:
  - cell: leader
    situation:
      en: The leader's connections to the other nodes hang, while new connections work
      zh: leader 与其他节点的现有连接挂起，新连接仍可用
      role: leader
      size: 2+
  - cell: follower
    situation:
      en: A follower's connections to the other nodes hang, while new connections work
      zh: 一个 follower 与其他节点的现有连接挂起，新连接仍可用
      role: follower
      size: 2+
    steps:
      - let: { F: first(peers(L)) }
      - fault: { connections: { target: F, how: stall } }
        label: fault
      - call: hold
      - heal: fault
        label: healed
