id: t-consensus-vs-consistency
asked: [S2-008]
question:
  zh: "共识和一致性有什么区别？"
  en: "How do consensus and consistency differ?"
answer:
  zh: |
    共识（consensus）是一个问题以及解决它的协议：几个进程对一个值或一个顺序做出同一个决定。
    一致性（consistency）是系统对外行为的性质：客户端看到的读写历史允许是什么样子，从线性一致到最终一
    致有许多级别。（ACID 里的 C 又是另一个意思：事务不破坏应用的约束。）
    共识是得到强一致的一种手段，但不充分也不总必要：Raft 的日志是一致的，若读随便在一个落后的副本上
    做，对外就不是线性一致；反过来，线性一致的读写寄存器可以不用共识实现（ABD），CAS 才需要共识。
    线性一致也不是“每个操作立即对所有节点可见”，而是返回之后开始的操作不会看到更旧的结果。
  en: |
    Consensus is the name of a problem and of the protocols that solve it. Several processes must make the
    same decision about a value or an order.
    Consistency is a property of a system's behaviour. It says which histories of reads and writes clients may
    see. It has many levels, from linearizable to eventual. (The C of ACID has a different meaning: a
    transaction preserves the constraints of the application.)
    Consensus is one way to get strong consistency, but it is neither sufficient nor always necessary. Raft's
    logs agree, but the system is not linearizable if any lagging replica may serve reads. On the other hand,
    a linearizable read/write register needs no consensus (ABD). CAS does need it.
    Linearizable does not mean that an operation is visible at all nodes at once. It means that after an
    operation has returned, operations that begin later never see an older state.
see: [read-mode-matrix, follower-read]
