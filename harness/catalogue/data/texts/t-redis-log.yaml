id: t-redis-log
asked: [S0-072]
question:
  zh: "和 Redis 的日志（AOF）相比有什么不同？"
  en: "How does the Raft log compare with Redis's log (AOF)?"
answer:
  zh: |
    AOF 是单个节点的重做日志：命令先在内存里执行，再追加到文件；刷盘策略是 always、everysec（开启 AOF
    时的默认）或 no。everysec 掉电时可能丢约一秒已确认的写。AOF 默认是关闭的。
    Raft 日志相反：先追加、在多数节点落盘、提交，然后才执行和回复；它还决定全局顺序，可以被新 leader
    覆盖未提交的尾部。
    Redis 的主从复制是异步的，故障切换可能丢掉已确认的写。WAIT 只统计有多少副本已收到，不能让故障切换
    变得安全：被提升的副本可能没有那次写。
    所以即使 appendfsync always，保证的也只是单机持久，不是多副本一致。
  en: |
    The AOF is the redo log of one node. Redis first executes a command in memory and then appends it to a
    file. The file is synced always, every second, or when the operating system decides. Every second
    (everysec) is the default when AOF is on. With everysec, a power failure can lose about a second of
    acknowledged writes. AOF is off by default.
    The Raft log works in the opposite order. Raft appends a command, makes it durable on a majority and
    commits it. Only then does it execute the command and answer. The Raft log also sets one order for all
    nodes, and a new leader may overwrite its uncommitted tail.
    Redis replicates asynchronously, so a failover can lose acknowledged writes. WAIT counts the replicas that
    have received a write. It does not make failover safe, because the promoted replica may not have that
    write.
    So even appendfsync always gives only durability on one machine. It does not give agreement among several
    machines.
see: [fsync-matrix, mixed-fsync-minority, power-loss-whole-rack]
