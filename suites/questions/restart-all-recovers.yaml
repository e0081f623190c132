# All nodes crash at once under load, by kill or by power failure. They restart one by one. This happens three times.
# What must be seen: all acknowledged writes survive, and the cluster works again as soon as a majority is back.
version: 1
name: restart-all-recovers
question:
  group: D
  asked: [S1-032, S0-106]
  zh: "节点重启后如何恢复数据？"
  en: "How does a restarted node recover, and does a cluster survive the restart of all nodes?"
  answer:
    zh: "Raft 集群在所有节点重启后可以恢复。每个节点读回 term、选票、快照和日志，以 follower 启动；commitIndex 要等新 leader 在本 term 提交一条之后才重新得知。全部 kill -9 或掉电后，多数派回来即可恢复，已确认的写都在。掉电时这取决于实现是否先 fsync 再确认：etcd 是，NATS 默认不是。"
    en: "A Raft cluster survives the restart of all its nodes. Each node reads its term, vote, snapshot and log, and starts as a follower. It learns the commit index once a new leader has committed an entry of its own term. After kill -9 or a power failure on all nodes, the cluster recovers when a majority is back. All acknowledged writes are still there. After a power failure, that depends on the implementation syncing before it acknowledges. etcd does, and NATS by default does not."
  why:
    zh: |
      重启之后不能马上应用全部日志：尾部可能是未提交的。
      日志里最后一条可能只写了一半；那一定没有确认过，可以截掉。中间的损坏则不能这样处理。
    en: |
      A restarted node must not apply its whole log right away, because the tail may be uncommitted.
      The last record may be half written. Such a record was certainly not acknowledged, so the node can
      truncate it. It must not treat damage in the middle of the log in the same way.
  sources: ["paper 5.5", "thesis 3.8"]
system:
  use: raftkv
  nodes: 3
  data: memory
  rules: { preset: production, election_timeout: 80ms..160ms, heartbeat_interval: 20ms, snapshot: 100, log_keep: 25 }
workload: { kind: set, clients: 6, rate: 400/s, keys: 4, op-timeout: 300ms }
procedures:
  kill:
    steps:
      - kill: nodes()
  power-loss:
    steps:
      - power-loss: nodes()
steps:
  - repeat: 3
    do:
      - wait: leader() != none
      - let: { before: commit(leader()) }
      - wait: commit(leader()) >= before + 80
      - call: ${{ crash }}
      - start: n2
      - start: n3
      # A majority is up.
      - wait: leader() != none
      - start: n1
checks: [linearizable, lost-commits, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
matrix:
  - cell: killed
    values: { crash: kill }
    expect: safe
  - cell: without-power
    values: { crash: power-loss }
    expect: safe
  - cell: killed-without-snapshots
    rules: { snapshot: off }
    values: { crash: kill }
    expect: safe
