id: t-other-means
asked: [S2-009]
question:
  zh: "除了共识算法，还有什么手段达成分布式一致性？"
  en: "By which means other than consensus can distributed consistency be reached?"
answer:
  zh: |
    共识之外也有得到强一致的办法：链式复制（写从头传到尾，读在尾）、同步主从加可靠的切换、带写回的多数派读写（ABD）。但前两者
    的“谁在链里、谁是主”通常仍要靠一个共识服务来决定。
    原子提交：2PC、3PC，管的是不同数据一起提交；2PC 会因协调者失效而阻塞。
    弱的：NWR 加读修复、反熵、CRDT、因果复制；向量时钟和版本向量用来发现冲突，本身不解决冲突。
    不是手段的：WAL 和 LSM-tree 是单机的持久化和存储结构，分片是划分数据，时间戳在时钟不准时还会丢更
    新。它们常和上面的方法一起使用，但单独不提供一致性。
  en: |
    Some methods other than consensus give strong consistency. In chain replication, writes pass from the head to the tail, and the
    tail serves reads. Synchronous primary-backup replication with a correct failover is a second method.
    Majority reads and writes with write-back (ABD) are a third. The first two usually still need a consensus
    service to choose the chain members or the primary.
    2PC and 3PC give atomic commit: they commit changes to different data together. 2PC blocks when its
    coordinator fails.
    NWR with read repair, anti-entropy, CRDTs and causal replication give weak consistency. Vector clocks and
    version vectors detect conflicts, but they do not resolve them.
    Some techniques give no consistency by themselves, although they are used with the methods above. A WAL
    and an LSM tree provide durability and storage on one machine. Sharding divides data. Timestamps lose
    updates when clocks are wrong.
see: [primary-backup-failover, nwr-quorum, sync-all-replication]
