id: t-raft-vs-mysql
asked: [S0-151, S0-168]
question:
  zh: "基于 Raft 的数据库和 MySQL 主从有什么区别，各适合什么场景，哪个更好？"
  en: "How does a database on Raft differ from MySQL with primary and replicas, where does each fit, and which is better?"
answer:
  zh: |
    MySQL 异步主从复制时，主库自己提交就确认，主库坏了会丢还没复制的写。半同步：等至少一个从库收到才确认，但超时后
    默认退回异步；是否会丢还取决于提升了哪个从库。切换由外部工具完成，旧主库若没有被隔离，会出现两个可
    写的主库。
    Raft：多数派落盘才确认，切换在协议内部：新 leader 一定有已确认的写，旧 leader 被 term 挡住。MySQL
    Group Replication 也是这一类，用的是 Paxos 的变体。
    区别不在“主从不管分布式事务”：Raft 也没有分布式事务，它只复制一份日志；跨分片的原子提交两边都要另
    加协议（XA、2PC）。
    单机放得下、需要完整 SQL 和低写延迟，并能接受人工或外部切换的，MySQL 合适；要求自动切换且不丢已确
    认的写，或需要横向扩展的，用基于 Raft 的存储。没有绝对的好坏。
  en: |
    With asynchronous replication, the primary acknowledges a write after its own commit. If the primary is
    lost, the writes that it has not replicated are lost too. With semi-synchronous replication, the primary
    waits until a replica has received the write. By default, it falls back to asynchronous replication after
    a timeout. Whether you lose data also depends on which replica is promoted. External tools do the
    failover. If they do not fence the old primary, you have two writable primaries.
    Raft acknowledges a write when a majority has it on disk, and failover is part of the protocol. The new
    leader has all acknowledged writes, and the term fences the old leader. MySQL Group Replication is of this
    kind too, but it uses a variant of Paxos.
    Distributed transactions are not the difference. Primary-replica replication does not handle them, but
    neither does Raft, which only replicates one log. In both, an atomic commit across shards needs another
    protocol (XA, 2PC).
    MySQL fits if one machine is enough, you want full SQL and low write latency, and you accept failover by
    hand or by tools. Use a store on Raft if failover must be automatic and lose no acknowledged write. Also
    use one if the data must be spread over several machines. Neither is better in general.
see: [ack-before-commit, sync-all-replication, one-of-three-down]
shown-by: primary-backup-failover
