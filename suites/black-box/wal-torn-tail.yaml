# Cuts the power while a write of many sectors is not yet synced. A random part of those sectors reaches the disk.
# In the worst case, the followers lag, and the leader is down long enough to be replaced.
version: 1
name: wal-torn-tail
scenario:
  topic: disks
  en: Does a node recover if the last write of its log is torn?
  zh: 日志的最后一次写入只写了一半，节点能恢复吗？
steps:
  - call: lag-if-acknowledged
    worst-case: true
  - wait: 1ms
    label: fault
  - fault: { disk-slow: { target: L, sync: 500ms, limit: none } }
    label: slow
  # One of these writes is in the batch that is being synced when the power fails.
  - let: { V: 0 }
  - repeat: 4
    do:
      - let: { V: V + 1 }
      - begin: { put: { at: L, key: large, value: V, bytes: 16KiB, timeout: 3s } }
        optional: true
      - wait: 200ms
  - fault: { power-failure: { target: L, unsynced: some, keep: 100%, torn: 100%, limit: none } }
    label: power_failure
  - call: hold
    worst-case: true
  - heal: all
    worst-case: true
  - heal: power_failure
    label: healed
  - heal: slow
    label: healed
matrix:
  - cell: leader
    situation:
      en: The leader loses power in the middle of a write
      zh: leader 在写入途中断电
      role: leader
      brief: true
      worst-case:
        with: { en: if the followers lag behind, zh: follower 落后时 }
        without: { en: if the followers are up to date, zh: follower 没有落后时 }
      race: true
  - cell: follower
    situation:
      en: A follower loses power in the middle of a write
      zh: 一个 follower 在写入途中断电
      role: follower
      size: 2+
      brief: true
    steps:
      - let: { F: first(peers(L)) }
      - wait: 1ms
        label: fault
      - fault: { disk-slow: { target: F, sync: 500ms, limit: none } }
        label: slow
      - let: { V: 0 }
      - repeat: 4
        do:
          - let: { V: V + 1 }
          - begin: { put: { at: L, key: large, value: V, bytes: 16KiB, timeout: 3s } }
            optional: true
          - wait: 200ms
      - fault: { power-failure: { target: F, unsynced: some, keep: 100%, torn: 100%, limit: none } }
        label: power_failure
      - heal: power_failure
        label: healed
      - heal: slow
        label: healed
