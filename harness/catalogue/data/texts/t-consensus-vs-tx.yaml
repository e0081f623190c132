id: t-consensus-vs-tx
asked: [S0-178, S0-218, S2-012]
question:
  zh: "分布式共识和分布式事务有什么区别？"
  en: "How does consensus differ from distributed transactions?"
answer:
  zh: |
    共识是一组副本对“同一个值或顺序”达成一致。参与者保存同样的数据，多数同意即可，少数失效不影响。
    分布式事务（原子提交）则要求保存“不同数据”的参与者要么都提交，要么都中止。每个参与者都有否决权，少一个
    都不行；此外还有隔离性，也就是并发事务之间的先后。
    所以两者互不替代：Raft 让一个分片可靠，却不能让两个分片的修改原子化；2PC 让多个分片一起提交，却会
    因协调者失效而阻塞。
    常见的组合是在 Raft 组之上做 2PC：每个参与者和协调者的决定都写进各自的复制日志，协调者因此不再是单
    点（Spanner、TiDB、CockroachDB 都是这一类）。
  en: |
    In consensus, replicas agree on one value or one order. They all hold the same data. A majority is enough,
    so a failed minority does not matter.
    In a distributed transaction (atomic commit), the participants hold different data. They all commit or all
    abort. Each participant has a veto, and none can be left out. Transactions also need isolation, which is
    about the order among concurrent transactions.
    So neither replaces the other. Raft makes one shard reliable, but it cannot make changes to two shards
    atomic. 2PC commits on several shards together, but it blocks when its coordinator fails.
    You can combine them by running 2PC over Raft groups. Every participant uses a replicated log, and the
    coordinator's decision is in a replicated log too. So the coordinator is no longer a single point of
    failure. Spanner, TiDB and CockroachDB are systems of this kind.
see: [leader-crash-points, retry-duplicate]
