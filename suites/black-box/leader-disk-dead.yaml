# Breaks the disk of the leader. A leader that goes on sending heartbeats is not replaced, although it cannot write.
version: 1
name: leader-disk-dead
scenario:
  topic: disks
  en: What happens if the leader's disk hangs or fails?
  zh: leader 的磁盘卡死或损坏时会怎样？
steps:
  - fault: ${{ fault }}
    label: fault
  - call: hold
  - heal: fault
    label: healed
matrix:
  - cell: hangs
    situation:
      en: The leader's syncs hang
      zh: leader 的 sync 一直卡住
      role: leader
    values:
      fault: { disk-slow: { target: L, hold: syncs, limit: none } }
  - cell: fails
    situation:
      en: The leader's writes and syncs fail with EIO
      zh: leader 的写入和 sync 返回 EIO
      role: leader
    values:
      fault: { disk-error: { target: L, on: [write, sync], limit: none } }
