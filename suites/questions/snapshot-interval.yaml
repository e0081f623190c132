# A single node has a disk that takes 30 ms to sync. It takes a snapshot every 5 entries, every 150, or never. Then it is
# killed and restarted.
# What must be seen: too many snapshots slow writes down. With none, the node must replay the whole log. A value in between
# avoids both.
version: 1
name: snapshot-interval
question:
  group: H
  asked: [S0-137, S0-142, S3-016, S4-010, S0-153, S1-032]
  zh: "什么时候更新快照以及同步快照，谁来判断是否更新快照以及如何判断"
  en: "When is a snapshot taken or sent, and who decides?"
  answer:
    zh: "每个节点自己决定何时做快照，常用的标准是日志长到上一个快照大小的某个倍数；leader 只决定何时向落后的 follower 发送。"
    en: "Each node decides for itself when to take a snapshot. Usually it does so when its log is larger than the last snapshot by some factor. The leader only decides when to send a snapshot to a follower that lags."
  why:
    zh: |
      太频繁浪费磁盘和 CPU，太少则日志占空间、重启要重放很久。按大小的倍数，写放大有上限；固定条数对大
      状态不合适。
      不需要协调：快照只含已应用的状态，各节点在不同位置做也一致。
    en: |
      Too many snapshots waste disk and CPU. Too few cost space and make replays long. A size factor limits
      the extra writing. A fixed number of entries does not suit a large state.
      The nodes do not need to coordinate. Snapshots hold only applied state, so they are consistent even if
      nodes take them at different positions.
  sources: ["thesis 5.1.2"]
system:
  use: raftkv
  nodes: 1
  data: memory
  # Here the node blocks during a snapshot, so the cost of each one shows at once.
  rules: { preset: production, log_keep: "0", snapshot_mode: blocking, election_timeout: 100ms..200ms, heartbeat_interval: 30ms }
workload: { kind: register, clients: 8, rate: 100000/s, keys: 64, mix: { write: 1 }, op-timeout: 1s }
steps:
  # The disk is slow from the start, so that nothing else is measured.
  - fault: { disk-slow: { target: all, sync: 30ms } }
    label: slow
  - wait: role(n1) = leader
    label: begun
  - wait: commit(n1) >= 200 and elapsed(begun) >= 1500ms
    within: 20s
  - kill: n1
  - start: n1
  - assert: ${{ from }}
checks: [linearizable, lost-commits]
matrix:
  - cell: every-150
    rules: { snapshot: "150" }
    values: { from: snapshot(n1) >= 150 }
    expect: { behaviour: { occurs: takes-snapshot } }
  - cell: every-5
    rules: { snapshot: "5" }
    values: { from: snapshot(n1) >= 150 }
    expect: { degrades: { measure: latency.p50, at-least: 1.2x, control: every-150 } }
  # The node replays the log from the first entry, however long the log has become.
  - cell: never
    rules: { snapshot: "off" }
    values: { from: snapshot(n1) = 0 }
    expect: { behaviour: { never: takes-snapshot } }
