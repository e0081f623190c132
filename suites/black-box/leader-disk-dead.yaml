# Breaks the disk of one node. A leader that goes on sending heartbeats is not replaced, although it cannot write.
version: 1
name: leader-disk-dead
scenario:
  topic: disks
  en: What happens if a disk hangs or fails?
  zh: 磁盘卡死或出错时会怎样？
matrix:
  - cell: hangs
    situation:
      en: The leader's syncs hang
      zh: leader 的 sync 一直卡住
      role: leader
    steps:
      - fault: { disk-slow: { target: L, hold: syncs, limit: none } }
        label: fault
      - call: hold
      - call: queue-calls
        with: { node: L, value: 1 }
      - heal: fault
        label: healed
  - cell: fails
    situation:
      en: The leader's writes and syncs fail with EIO
      zh: leader 的写入和 sync 返回 EIO
      role: leader
      worst-case:
        with: { en: if the followers lag behind, zh: follower 落后时 }
        without: { en: if the followers are up to date, zh: follower 没有落后时 }
    steps:
      - call: lag-if-acknowledged
        worst-case: true
      - fault: { disk-error: { target: L, on: [write, sync], limit: none } }
        label: fault
      - call: exit-with-lag
        worst-case: true
      - call: hold
      - heal: all
        worst-case: true
      - heal: fault
        label: healed
  - cell: follower-hangs
    situation:
      en: A follower's syncs hang
      zh: follower 的 sync 卡住
      role: follower
      size: 2+
    steps:
      - let: { F: first(peers(L)) }
      - fault: { disk-slow: { target: F, hold: syncs, limit: none } }
        label: fault
      - call: hold
      - heal: fault
        label: healed
  - cell: follower-fails
    situation:
      en: A follower's writes and syncs fail with EIO
      zh: follower 的写入和 sync 因 EIO 失败
      role: follower
      size: 2+
    steps:
      - let: { F: first(peers(L)) }
      - fault: { disk-error: { target: F, on: [write, sync], limit: none } }
        label: fault
      - call: hold
      - heal: fault
        label: healed
