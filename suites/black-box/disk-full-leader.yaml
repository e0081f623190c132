# Refuses new pages with ENOSPC, and writes until the preallocated files are used up. Later there is space again.
version: 1
name: disk-full-leader
scenario:
  topic: disks
  en: What happens if a disk is full?
  zh: 磁盘写满时会怎样？
procedures:
  # Small values come first. They reach all nodes, and so use up the last page of every log alike.
  fill:
    takes: [node, base]
    steps:
      - let: { V: base }
      - repeat: 160
        optional: true
        until: V = base + 160 or not acked(small)
        do:
          - let: { V: V + 1 }
          - put: { at: node, answered-by: any, key: f, value: V, client: writer, as: small }
      - call: large-writes-at
        with: { node: node, base: base, count: 48 }
matrix:
  - cell: leader
    situation:
      en: The leader's disk is full for a while
      zh: leader 的磁盘一度写满
      role: leader
      worst-case:
        with: { en: if the followers lag behind, zh: follower 落后时 }
        without: { en: if the followers are up to date, zh: follower 没有落后时 }
      race: true
    steps:
      - call: lag-if-acknowledged
        worst-case: true
      - fault: { disk-full: { target: L, limit: none } }
        label: fault
      - call: exit-with-lag
        worst-case: true
      - call: fill
        with: { node: L, base: 0 }
      - call: hold
      - heal: all
        worst-case: true
      - heal: fault
        label: healed
  - cell: follower
    situation:
      en: A follower's disk is full for a while
      zh: follower 的磁盘一度写满
      role: follower
      size: 2+
    steps:
      - let: { F: first(peers(L)) }
      - fault: { disk-full: { target: F, limit: none } }
        label: fault
      - call: fill
        with: { node: L, base: 0 }
      - call: hold
      - heal: fault
        label: healed
  - cell: all
    situation:
      en: The disks of all nodes are full for a while
      zh: 所有节点的磁盘一度写满
      hits: all
      majority: lost
    steps:
      - fault: { disk-full: { target: all, limit: none } }
        label: fault
      - call: fill
        with: { node: L, base: 0 }
      # A successor may still have room. So each node that still acknowledges a write is filled in turn.
      - let: { Base: 0, Writable: 1 }
      - repeat: 100
        until: Writable = 0 or (Base >= 800 and elapsed(fault) >= 20s)
        do:
          - let: { Base: Base + 200 }
          - wait: 0.5 failovers
          - wait: write
            within: 5 failovers
            then:
              - if: Base < 800
                then:
                  - call: fill
                    with: { node: actor, base: Base }
            else:
              - let: { Writable: 0 }
      # A store that ignores ENOSPC has those writes only in memory, which a crash shows.
      - if: Writable = 1
        then:
          - kill: all
            label: no_effect
            note: The store went on acknowledging writes, so its log never ran out of room.
      - heal: fault
        label: healed
