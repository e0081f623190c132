version: 1
name: real-redis
question:
  group: I
  asked: [S0-072, S0-157, S0-209]
  zh: "Redis 加 Sentinel 会丢已确认的写吗？WAIT 和 AOF 有用吗？"
  en: "Can Redis with Sentinel lose acknowledged writes, and do WAIT and the AOF help?"
  answer:
    zh: "使用 Sentinel 的 Redis 可能丢失已确认的写。写到已被替换的 master 上的数据会丢，除非客户端用 WAIT 等副本。掉电会丢写，除非 `appendfsync` 是 `always`。"
    en: "Redis with Sentinel can lose acknowledged writes. Writes to a replaced master are lost, unless the client waits for the replicas. A power failure loses writes, unless `appendfsync` is `always`."
  why:
    zh: |
      master 先回答再复制。故障切换之后，旧 master 丢掉自己的数据，改从新 master 复制。
      WAIT 只是告诉客户端这次写不可靠。它不会撤销写，别的客户端仍然可能读到。
    en: |
      The master answers before it replicates. After a failover, the old master drops its data and copies
      the data of the new master.
      WAIT tells the client that a write is not safe. It does not undo the write, and other clients can still read it.
system: { use: redis-sentinel, nodes: 3 }
workload: { kind: set, clients: 6, rate: 100/s, keys: 2, mix: { add: 1 } }
duration: 45s
faults:
  steps:
    - wait: 3s
    - pause: { target: leader, for: 4s }
    - wait: healed
    # Until the sentinels demote the old master, it still has its writes, and a final read there would find them.
    - wait: deposed
  within: 30s
checks: [lost-commits]
matrix:
  - cell: failover
    expect: { violates: [lost-commits] }
  - cell: failover-with-wait
    rules: { wait: 2 }
    expect: safe
  - cell: power-everysec
    rules: { appendfsync: everysec }
    duration: 6s
    faults: { every: 1500ms..2s, mix: [{ power-failure: { target: all, unsynced: lost, for: 300ms } }] }
    expect: { violates: [lost-commits] }
  - cell: power-always
    duration: 3s
    faults: { every: 2s, mix: [{ power-failure: { target: all, unsynced: lost, for: 300ms } }] }
    expect: safe
