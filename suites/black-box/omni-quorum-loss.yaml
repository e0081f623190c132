# Cuts all links except those of one follower. The leader loses its majority, but its heartbeats may keep that follower from campaigning.
version: 1
name: omni-quorum-loss
scenario:
  topic: network
  en: What happens if only one follower still reaches everyone?
  zh: 只有一个 follower 还能连通所有节点时，会怎样？
steps:
  - let: { F: first(peers(L)) }
  - cut: peers(F) <-> peers(F)
    label: fault
  - call: hold
  - heal: all
    label: healed
matrix:
  - cell: hub
    situation:
      en: All links are cut except those of one follower
      zh: 除一个 follower 的链路外，其余链路全部断开
      hits: all
      role: follower
      size: 5+
