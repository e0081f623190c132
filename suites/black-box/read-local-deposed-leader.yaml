# Cuts the leader off, overwrites a key on the other side, and keeps reading that key at the old leader.
version: 1
name: read-local-deposed-leader
scenario:
  topic: network
  en: Does a deposed leader serve stale reads?
  zh: 被罢免的 leader 会返回过期数据吗？
steps:
  - assert: role(L) = leader
    note: The fault must hit the leader.
  - get: { at: L, key: marker, client: reader }
  - isolate: L
    label: fault
  - call: hold-and-compare
    with: { node: L }
  - call: require-successor
  - heal: all
    label: healed
matrix:
  - cell: leader
    situation:
      en: Clients read at a leader that was cut off and replaced
      zh: 客户端在已被隔离并替换的 leader 上读
      role: leader
      size: 2+
      race: true
