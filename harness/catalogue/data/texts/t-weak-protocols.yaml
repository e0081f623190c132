id: t-weak-protocols
asked: [S0-175]
question:
  zh: "弱一致性的协议有哪些？"
  en: "Which protocols give weak consistency?"
answer:
  zh: |
    弱一致的协议有：Gossip 和反熵（anti-entropy）同步；Dynamo 式的 NWR 读写；异步主从复制；CRDT（各自更
    新，合并结果与顺序无关）；因果一致的复制（用向量时钟或依赖记录）。
    它们大多给出最终一致：停止写入后趋于相同。冲突怎么解决要单独规定：最后写入者胜（会丢更新，而且依赖
    时钟）、保留多个版本由应用合并、或用 CRDT。
    注意 W+R>N 只保证读能碰到最近一次“已完成”的写的某个副本，本身不是线性一致：未完成的写可能先被读
    到、后来又读不到，也做不了 CAS。
  en: |
    Weakly consistent protocols include gossip, anti-entropy, Dynamo-style NWR reads and writes, and asynchronous
    primary-replica replication. CRDTs are another example. They accept updates at any replica and merge them
    so that the order does not matter. Causal replication is also weak. It uses vector clocks or recorded
    dependencies.
    Most of them are eventually consistent: replicas become equal after writes stop. You need a separate rule
    for conflicts. You can let the last writer win, which loses updates and depends on clocks. You can keep
    several versions for the application to merge. Or you can use a CRDT.
    Note that W+R>N only makes sure that a read reaches some copy of the last completed write. By itself, it
    is not linearizable. One read may see an unfinished write, and a later read may miss it. There is also no
    CAS.
see: [nwr-quorum, follower-read, primary-backup-failover]
