# Cuts a follower off, overwrites a key on the other side, and keeps reading that key at the follower.
version: 1
name: read-lagging-follower
scenario:
  topic: network
  en: Are reads at a lagging follower stale?
  zh: 在落后的 follower 上读，会读到旧值吗？
steps:
  - let: { F: first(peers(L)) }
  - if: proxies() != {}
    label: no_effect
    note: Clients reach the data only through a proxy, which decides where they read. Let `client` call the role that holds the data.
    then: []
  - get: { at: F, key: marker, client: reader }
  - isolate: F
    label: fault
  - call: hold-and-compare
    with: { node: F }
  - heal: all
    label: healed
matrix:
  - cell: follower
    situation:
      en: Clients read at a follower that is cut off from the other nodes
      zh: 客户端在与其他节点断开的 follower 上读
      role: follower
      size: 2+
