# Refuses every change with EROFS, as a file system does after an error in its journal.
version: 1
name: read-only-fs
scenario:
  topic: disks
  en: What happens if the file system turns read-only?
  zh: 文件系统变成只读时会怎样？
steps:
  - call: lag-if-acknowledged
    worst-case: true
  - fault: { disk-full: { target: L, as: read-only, limit: none } }
    label: fault
  - call: exit-with-lag
    worst-case: true
  - call: hold
  - heal: all
    worst-case: true
  - heal: fault
    label: healed
matrix:
  - cell: leader
    situation:
      en: The leader's file system is read-only for a while
      zh: leader 的文件系统一度变为只读
      role: leader
      worst-case:
        with: { en: if the followers lag behind, zh: follower 落后时 }
        without: { en: if the followers are up to date, zh: follower 没有落后时 }
  - cell: follower
    situation:
      en: A follower's file system is read-only for a while
      zh: follower 的文件系统一度只读
      role: follower
      size: 2+
    steps:
      - let: { F: first(peers(L)) }
      - fault: { disk-full: { target: F, as: read-only, limit: none } }
        label: fault
      - call: hold
      - heal: fault
        label: healed
