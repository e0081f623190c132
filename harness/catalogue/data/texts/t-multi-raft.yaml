id: t-multi-raft
asked: [S0-117, S0-118]
question:
  zh: "multi-Raft 的原理是什么？用哈希分片好吗？"
  en: "How does Multi-Raft work, and is hash sharding a good choice for it?"
answer:
  zh: |
    Multi-Raft 把数据分成许多片，每片一个 Raft 组；一个进程里同时运行许多组的副本。各组有自己的日志、term 和
    leader，互不排序，于是写可以由不同机器上的不同 leader 并行处理。
    因为组很多，要合并公共开销：多个组共用一个日志存储和一次 fsync，节点之间的心跳合并成一条，空闲的组
    可以休眠；一台机器宕机会让它上面所有的 leader 同时重选，随机超时和 leader 调度因此更重要。
    哈希分片让单键读写均匀，但不能做便宜的范围扫描，增减片数时要搬很多数据（一致性哈希可以减轻）。范围
    分片能扫描，也能只按需要分裂、合并一片，但顺序写入会集中在最后一片。TiKV 和 CockroachDB 选了范围。
    跨组没有原子性，需要另外的事务协议。
  en: |
    In Multi-Raft, the data is split into many shards, and each shard has a Raft group. One process runs replicas of many
    groups. Each group has its own log, terms and leader, and there is no order between groups. So leaders on
    different machines accept writes in parallel.
    The groups share their common costs. Many groups use one log store and one fsync. One heartbeat between
    two nodes covers all their groups, and idle groups sleep. When a machine fails, all the groups that it led
    hold elections at once. So random timeouts and the placement of leaders matter more.
    Hash sharding spreads the load of single keys evenly, but a range scan visits all shards. If you change
    the number of shards, a lot of data moves (less with consistent hashing). Range shards can be scanned, and
    you can split or merge one shard by itself. But writes in key order all go to the last shard. TiKV and
    CockroachDB chose ranges.
    Nothing is atomic across groups. For that, you need a transaction protocol.
see: [multi-raft-scaling, herd-of-elections, single-leader-bottleneck]
