# Makes all further allocations of one node fail, and writes large values to use up its reserve.
version: 1
name: memory-exhaustion
scenario:
  topic: nodes
  en: What happens if a node cannot allocate memory?
  zh: 节点无法分配内存时会怎样？
steps:
  - call: lag-if-acknowledged
    worst-case: true
  - fault: { memory: { target: L, limit: none } }
    label: fault
  - call: exit-with-lag
    worst-case: true
  - call: large-writes-at
    with: { node: L, base: 0, count: 12 }
  - call: hold
  - heal: all
    worst-case: true
  - heal: fault
    label: healed
matrix:
  - cell: leader
    situation:
      en: The leader cannot allocate more memory
      zh: leader 无法再分配内存
      role: leader
      worst-case:
        with: { en: if the followers lag behind, zh: follower 落后时 }
        without: { en: if the followers are up to date, zh: follower 没有落后时 }
  - cell: follower
    situation:
      en: A follower cannot allocate more memory
      zh: follower 无法再分配内存
      role: follower
      size: 2+
    steps:
      - let: { F: first(peers(L)) }
      - fault: { memory: { target: F, limit: none } }
        label: fault
      - call: large-writes-at
        with: { node: L, base: 0, count: 12 }
      - call: hold
      - heal: fault
        label: healed
