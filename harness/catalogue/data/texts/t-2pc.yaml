id: t-2pc
asked: [S0-218]
question:
  zh: "分布式一致性怎么保证，MySQL 的 XA 和 TCC 是怎样的？"
  en: "How is consistency across databases ensured; what are MySQL's XA and TCC?"
answer:
  zh: |
    XA 是两阶段提交（2PC）：协调者先让每个库 PREPARE，每个库投赞成票之前把事务持久化并保留锁；都赞成则
    COMMIT，否则 ROLLBACK。
    弱点：参与者投了赞成票之后不能自己决定。协调者此时失效，它就一直持锁等待；这是 2PC 的阻塞。3PC 增
    加一个阶段，只在没有分区且消息延迟有上界时才不阻塞。可靠的办法是把协调者的决定放进共识日志。
    TCC 在业务层做同样的事：Try 预留资源，Confirm 确认，Cancel 释放。三个操作都由业务自己写，必须可以
    重复执行；Cancel 可能先于 Try 到达，也要处理。它不长期占用数据库锁，但中间状态对业务可见。
    它们解决的是“不同数据一起提交”，与 Raft 解决的“同一数据的副本一致”是两件事。
  en: |
    XA is two-phase commit (2PC). The coordinator asks every database to PREPARE. Before a database votes yes,
    it makes the transaction durable and keeps its locks. If all databases vote yes, the coordinator sends
    COMMIT. Otherwise it sends ROLLBACK.
    The weakness is that a participant cannot decide by itself after it has voted yes. If the coordinator
    fails at that point, the participant waits and holds its locks. This is how 2PC blocks. 3PC adds a phase,
    but it avoids blocking only if there are no partitions and delays are bounded. The reliable fix is to keep
    the coordinator's decision in a consensus log.
    TCC does the same job in the application. Try reserves resources, Confirm makes the reservation final, and
    Cancel releases it. You write all three operations yourself, and they must be safe to retry. You must also
    handle a Cancel that arrives before its Try. TCC holds no database locks for long, but its intermediate
    states are visible.
    These protocols commit changes to different data together. Raft solves another problem: it keeps copies of
    the same data equal.
see: [retry-duplicate, leader-crash-points]
shown-by: two-phase-commit-blocks
