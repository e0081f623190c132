# Flips bits in the written part of the log of a stopped follower. A store with checksums notices that when it starts.
version: 1
name: wal-bitflip-middle
scenario:
  topic: disks
  en: What happens if a bit flips in the log?
  zh: 日志中发生位翻转时会怎样？
steps:
  - let: { F: first(peers(L)) }
  - wait: 1s
  - kill: F
    label: fault
  - flip-bits: { node: F, file: "{log}", bits: 8 }
  - start: { node: F, expect: any }
    label: healed
  - wait: 2 failovers
matrix:
  - cell: follower
    situation:
      en: Bits flip in the log of a follower
      zh: 一个 follower 的日志中发生位翻转
      role: follower
      brief: true
      fault-model: outside
      size: 2+
