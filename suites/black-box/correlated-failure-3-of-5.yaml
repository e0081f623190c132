# Cuts the power of some nodes at the worst time: the next majority can learn of the latest writes only from their disks.
version: 1
name: correlated-failure-3-of-5
scenario:
  topic: disks
  en: Is it safe if some of the nodes lose power?
  zh: 部分节点断电，安全吗？
matrix:
  - cell: one
    situation:
      en: One node loses power, and is then the only reachable node that had the latest writes
      zh: 一个节点断电，而它随后是唯一可达的、曾有最新写入的节点
      majority: lost
      size: 3+
    steps:
      - call: write-back
      - let: { L: first(primaries()) }
      - let: { F: first(peers(half(L))) }
      - call: write-to-bare-majority
      - power-loss: F
      - call: swap-sides
      - start: { node: F, expect: any }
      - call: hold
      - heal: all
        label: healed
  - cell: minority
    situation:
      en: The largest minority loses power, including the leader
      zh: 包括 leader 在内的最多少数派同时断电
      hits: minority
      size: 5+
    # No `write-back`: it restarts all nodes, and a store may lose data then although it survives the loss of a minority.
    steps:
      - let: { Down: "half(L)" }
      - power-loss: Down
        label: fault
      - call: hold
      - start: { node: Down, expect: any }
        label: healed
  - cell: majority
    situation:
      en: A majority loses power while the other nodes lag behind
      zh: 多数节点断电，而其余节点落后
      hits: majority
      majority: lost
      brief: true
      size: 3+
    steps:
      - call: write-back
      - let: { L: first(primaries()) }
      - call: write-to-bare-majority
      - power-loss: majority(L)
      - heal: all
      - start: { node: majority(L), expect: any }
        label: healed
