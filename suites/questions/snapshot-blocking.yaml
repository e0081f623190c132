# A leader writes a snapshot, which takes longer than its followers wait for a heartbeat. The test holds the write for that
# long.
# What must be seen: if the leader's main thread writes the snapshot, heartbeats stop and another node is elected.
version: 1
name: snapshot-blocking
question:
  group: H
  asked: [S2-033, S2-038, S3-017, S0-152, S4-010]
  zh: "写时复制的缺点和其它解决方案：做快照会影响正常日志同步吗？"
  en: "Does taking a snapshot hold up replication, and what does copy-on-write cost?"
  answer:
    zh: "在主线程里写一个大快照会停住心跳，超过选举超时就会换 leader。用共享结构的后台副本或 fork；fork 复制页表会有短停顿，写多时内存最多近两倍。"
    en: "Writing a large snapshot on the main thread stops heartbeats. If that lasts longer than the election timeout, the leader is replaced. You can avoid this with fork, or with a background copy that shares structure. With fork, copying page tables causes a short pause, and writes can raise memory use to nearly twice as much."
  why:
    zh: |
      这是可用性问题，不影响安全：被换下的 leader 恢复后变成 follower。
      其他办法：本来就用写时复制的数据结构；状态在 LSM 上时直接引用不变的文件；leader 先转移再做快照；
      各节点错开时间。
    en: |
      This affects availability, not safety. The replaced leader becomes a follower afterwards.
      There are other solutions. You can use data structures that are copy-on-write by nature. With an LSM
      tree, a snapshot can refer to files that never change. A leader can transfer leadership first. Nodes can
      also take their snapshots at different times.
  sources: ["thesis 5.1.1"]
system:
  use: raftkv
  nodes: 3
  data: memory
  rules: { preset: production, election_timeout: 300ms..600ms, heartbeat_interval: 50ms, log_keep: "0" }
workload: { kind: register, clients: 4, rate: 100/s, keys: 2, mix: { read: 1, write: 1 }, op-timeout: 300ms }
steps:
  - wait: leader() != none
  - let: { L: leader() }
  - hold-at: { node: L, point: snapshot_fsync }
    label: begun
  - parallel:
      - - snapshot: { node: L, expect: any }
      - # Three times the longest election timeout. A state of gigabytes would take that long.
        - wait: elapsed(begun) >= 1800ms
        - release: L
          label: over
  # The file was written during this time, and is now complete.
  - wait: event(L, snapshot, state = taken, since = begun)
checks: [linearizable, lost-commits, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
matrix:
  - cell: background-copy
    rules: { snapshot_mode: background_copy }
    expect:
      live: { within: 1s, after: begun, until: over }
      behaviour: { never: elected, after: begun, until: over }
  - cell: blocking
    rules: { snapshot_mode: blocking }
    expect: { behaviour: { occurs: elected, after: begun, until: over } }
