# The primary crashes while backups lag, or it is only cut off. A backup is promoted.
# What must be seen: a write is lost unless three things hold. The write waited for a backup, the best log wins, and the
# old primary is fenced.
version: 1
name: primary-backup-failover
question:
  group: I
  asked: [S0-032, S0-033, S0-151, S0-168, S2-009]
  en: "What do a primary and its replicas lose at a failover, compared with Raft?"
  zh: "和主从复制相比，故障切换时会丢什么？多个副本如何选主？"
  answer:
    en: "At a failover, a primary and its replicas lose the acknowledged writes that the promoted replica has not received. Without fencing, an old primary also keeps accepting writes. Raft acknowledges a write only after a majority has it, and elects only a node that has those writes. It uses the term to fence the old leader."
    zh: "主从复制在故障切换时，被提升的副本还没收到的已确认写会丢失；没被隔离（fencing）的旧主还会继续接受写。Raft 在多数派落盘后才确认，只选有这些写的节点，并用 term 挡住旧主。"
  why:
    en: |
      Semi-synchronous replication alone is not enough. The promotion must also find the backup that has the
      write.
      In a database, an external tool does the promotion and the fencing. Raft has both built in. docs/raft/designs.md
      compares more faults.
    zh: |
      光有半同步还不够：提升新主时必须找到有这次写的那个副本。
      数据库靠外部工具完成提升和隔离，Raft 把两者都放在协议里。更多故障的对比见 docs/raft/designs.md。
  sources: ["paper 5.4"]
system: { use: "${{ store }}", nodes: 3, data: memory, rules: { election_timer: manual } }
procedures:
  both-lag:
    steps:
      - isolate: n1
      - put: { at: n1, key: x, value: 1, timeout: 400ms, expect: [ok, unknown] }
      - call: fail-over
  one-lags:
    steps:
      - cut: n1 <-> n3
      - put: { at: n1, key: x, value: 1, expect: ok }
      - call: fail-over
  fail-over:
    steps:
      - kill: n1
      - elect: [n3, n2]
      - get: { at: leader(), key: x, expect: ok }
  # n1 does not hear of its successor, and both reach n3.
  two-leaders:
    steps:
      - cut: n1 <-> n2
      - elect: n2
      - put: { at: n2, key: y, value: 1, expect: ok }
      - begin: { put: { at: n1, key: x, value: 1 }, as: old }
      - wait: acked(old)
        within: 400ms
        else:
          - assert: pending(old) and role(n1) = leader
      - get: { at: n2, key: x, expect: ok }
steps:
  - campaign: n1
  - wait: role(n1) = leader and last_index(n2) = 1 and last_index(n3) = 1
  - call: ${{ story }}
op-timeout: 3s
finish: as-is
checks: [linearizable]
matrix:
  - cell: async
    rules: { ack: async }
    values: { store: primary-backup, story: both-lag }
    expect: { violates: [linearizable] }
  - cell: semi-sync
    rules: { ack: semi_sync_1 }
    values: { store: primary-backup, story: both-lag }
    expect: safe
  - cell: promote-any
    rules: { promotion: any }
    values: { store: primary-backup, story: one-lags }
    expect: { violates: [linearizable] }
  - cell: promote-the-best
    rules: { promotion: most_advanced }
    values: { store: primary-backup, story: one-lags }
    expect: safe
  - cell: no-fencing
    rules: { fencing: none }
    values: { store: primary-backup, story: two-leaders }
    expect: { violates: [linearizable] }
  - cell: fencing
    rules: { fencing: epoch }
    values: { store: primary-backup, story: two-leaders }
    expect: safe
  - cell: raft
    rules: { preset: paper }
    values: { store: raftkv, story: one-lags }
    expect: safe
