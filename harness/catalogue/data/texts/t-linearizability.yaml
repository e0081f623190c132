id: t-linearizability
asked: [S0-099, S0-102, S0-104, S0-214, S2-026]
question:
  zh: "线性一致性怎么理解？Raft 本身能保证吗，向客户端保证了什么？"
  en: "What is linearizability, does Raft itself give it, and what is promised to clients?"
answer:
  zh: |
    线性一致是指每个操作看起来只执行一次，在调用和返回之间的某一刻瞬间完成；所以一个操作返回之后才开始的
    操作，一定看到它的效果。没有得到回答的操作可以在之后任何时刻生效，也可以永远不生效。
    Raft 本身保证的是日志：各节点在同一位置应用同一条命令，已提交的不会丢。这让写有了一个符合真实时间
    的顺序。
    还差两件事。一是重试：没有去重时，同一条命令可能进入日志两次；要在状态机里记住（客户端，序号）→ 结
    果。二是读：被取代的 leader 或落后的节点直接读本地会给出旧值；要用日志读、ReadIndex 或 lease。
    这两件做到，Raft 存储就是线性一致的；“总能读到最新”说的就是：读到开始之前已确认的所有写。
  en: |
    Linearizability means that each operation seems to happen exactly once, at one moment between its call and
    its return. So if an operation begins after another one has returned, it sees the effect of that earlier
    operation. An operation that got no answer may take effect at any later moment, or never.
    Raft itself gives you the log. All nodes apply the same command at the same position, and committed
    entries are not lost. So writes have one order, and that order respects real time.
    Two things are still missing. The first is deduplication. Without it, a retried command can be in the log
    twice. So the state machine must remember the result for each client and sequence number. The second is
    safe reads. A deposed leader or a lagging node returns stale values if it reads locally. So reads must use
    the log, ReadIndex or a lease.
    With both, a store on Raft is linearizable. "Always reads the latest" then means that a read sees every
    write that was acknowledged before the read began.
see: [read-mode-matrix, retry-duplicate, read-local-deposed-leader, retry-put-aba, cas-unknown]
shown-by: read-local-deposed-leader
