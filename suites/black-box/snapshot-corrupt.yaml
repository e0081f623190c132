# Flips bits in the newest snapshot of a stopped follower. A store with checksums notices that when it starts.
version: 1
name: snapshot-corrupt
scenario:
  topic: disks
  en: What happens if a bit flips in a snapshot?
  zh: 快照中发生位翻转时会怎样？
workload: { rate: 120/s }
steps:
  - let: { F: first(peers(L)) }
  - snapshot: { node: F, expect: any }
    optional: true
  - call: await-snapshot
  # The nodes take their snapshots at about the same index.
  - wait: 2s
  - kill: F
    label: fault
  - flip-bits: { node: F, file: "{snapshot}", bits: 8 }
  - start: { node: F, expect: any }
    label: healed
  - wait: 2 failovers
matrix:
  - cell: follower
    situation:
      en: A follower restarts with flipped bits in its newest snapshot, while its log is intact
      zh: 一个 follower 重启时，最新快照中有位翻转，而日志完好
      role: follower
      brief: true
      fault-model: outside
      size: 2+
