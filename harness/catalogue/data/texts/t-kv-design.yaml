id: t-kv-design
asked: [S0-015, S0-025, S0-149, S0-160, S0-167]
question:
  zh: "如何用 Raft 实现一个（分布式）KV 或数据库？上层业务怎么使用 Raft？"
  en: "How is a distributed KV or database built on Raft, and how does an application use Raft?"
answer:
  zh: |
    Raft 有两种用法：把 Raft 当库，嵌进自己的进程，复制自己的状态机（TiKV、CockroachDB、Consul）；或者把它当
    成独立的存储服务来调用（应用使用 etcd）。
    状态机的应用必须是确定性的：同样的日志在每个节点上得到同样的状态和结果。时间、随机数、map 的遍历顺
    序只能由提出命令的节点写进日志，不能在应用时现取。
    客户端会话（client id、序号 → 结果）要放进状态机并进入快照，否则重试会执行两次。读要选一种安全的方
    式。快照要含状态、最后应用的 index 和 term、配置、会话。
    状态机可以是内存结构，也可以是 LSM 或 B+ 树；若它自己持久化，applied index 必须和数据原子地一起
    写。
    一个 Raft 组的写吞吐受一个 leader 限制，所以大的数据库按范围或哈希分片，每片一个组；跨组的原子性还
    需要事务协议，Raft 不提供。
  en: |
    There are two ways to use Raft. You can embed it as a library that replicates your process's own state
    machine (TiKV, CockroachDB, Consul). Or your applications can call a separate store (etcd).
    Applying entries must be deterministic. The same log must give the same state and the same results on
    every node. So do not use the time, random numbers or the iteration order of a map while you apply an
    entry. The node that proposes a command writes the values it needs into the log.
    Client sessions map a client id and a sequence number to a result. Keep them in the state machine and in
    its snapshots, or a retried command is executed twice. Reads must use one of the safe read modes. A
    snapshot holds the state, the last applied index and term, the configuration and the sessions.
    The state machine may be a structure in memory, an LSM tree or a B+ tree. If it persists its own state, it
    must write the applied index atomically with the data.
    The single leader limits the write throughput of a group. So a large database has many groups, one for
    each range or hash shard. Atomic changes across groups also need a transaction protocol, which Raft does
    not provide.
see: [retry-duplicate, read-mode-matrix, snapshot-contents, leader-crash-points, nondeterministic-apply]
