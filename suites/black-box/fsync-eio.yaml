# Lets syncs fail with EIO. Their pages never reach the disk, but only a power loss shows that.
version: 1
name: fsync-eio
scenario:
  topic: disks
  en: Is it safe if an fsync fails?
  zh: fsync 失败时，安全吗？
matrix:
  - cell: once
    situation:
      en: One fsync of the leader fails
      zh: leader 的一次 fsync 失败
      role: leader
      worst-case:
        with: { en: if the followers lag behind, zh: follower 落后时 }
        without: { en: if the followers are up to date, zh: follower 没有落后时 }
      race: true
    steps:
      - call: lag-if-acknowledged
        worst-case: true
      - fault: { disk-error: { target: L, on: sync, errors: 1, limit: none } }
        label: fault
      - call: exit-with-lag
        worst-case: true
      - call: hold
      - heal: all
        worst-case: true
      - heal: fault
        label: healed
  - cell: follower
    situation:
      en: One fsync of a follower fails
      zh: follower 的一次 fsync 失败
      role: follower
      size: 2+
    steps:
      - let: { F: first(peers(L)) }
      - fault: { disk-error: { target: F, on: sync, errors: 1, limit: none } }
        label: fault
      - call: hold
      - heal: fault
        label: healed
  - cell: then-power-loss
    situation:
      en: Syncs fail on all nodes, and then they lose power
      zh: 所有节点的 sync 失败，随后断电
      hits: all
      majority: lost
      brief: true
    steps:
      - call: write-back
      - let: { L: first(primaries()) }
      - call: last-write
      - fault: { disk-error: { target: all, on: sync } }
        label: fault
      - wait: 2s
      - put: { at: L, key: marker, value: 2, client: writer, timeout: 300ms }
        optional: true
      - power-loss: all
      - heal: fault
      - call: restart-crashed
        label: healed
