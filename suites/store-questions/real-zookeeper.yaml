version: 1
name: real-zookeeper
question:
  group: I
  asked: [S0-158, S0-179, S0-209, S0-215]
  zh: "ZooKeeper 的读和写是线性一致的吗？"
  en: "Are the reads and writes of ZooKeeper linearizable?"
  answer:
    zh: "ZooKeeper 的写是线性一致的。普通读可能读到旧值。客户端先写再读能读到最新值；`sync` 能让落后的 follower 追上来。"
    en: "The writes of ZooKeeper are linearizable. A plain read can be stale. A read after the client's own write is fresh, and `sync` lets a lagging follower catch up."
  why:
    zh: |
      每个服务器用本地状态回答读。`sync` 会等 leader，但 leader 不向多数派确认。
      所以只有写才能证明这个服务器是最新的。
    en: |
      Each server answers reads from its own state. `sync` waits for the leader, but the leader does not check
      with a majority. So only a write proves that the server is up to date.
system: { use: zookeeper, nodes: 3 }
workload: { kind: register, clients: 6, rate: 100/s, keys: 3 }
duration: 6s
faults: { every: 2s, mix: [{ network: { target: follower, delay: 100ms, for: 1500ms } }] }
matrix:
  - cell: plain-reads
    rules: { reads: local }
    expect: { violates: [linearizable] }
  - cell: after-sync
    rules: { reads: after-sync }
    expect: safe
  - cell: after-write-leader-killed
    faults: { every: 3s, mix: [{ kill: { target: leader, for: 1s } }] }
    expect: safe
