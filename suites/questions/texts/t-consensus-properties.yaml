id: t-consensus-properties
asked: [S2-003, S2-007]
question:
  zh: "什么是分布式共识算法，它有什么特性？"
  en: "What is a distributed consensus algorithm, and what are its properties?"
answer:
  zh: |
    共识：一组进程各自提出值，最后决定同一个值。定义性的性质有四个：一致（正确的进程不会决定不同的
    值）、有效（决定的值是有人提出过的）、完整（每个进程只决定一次）、终止（正确的进程最终都会决定）。
    前三个是安全性，最后一个是活性。
    常被混进来的几条并不是定义的一部分：“某一时刻所有节点状态相同”不成立，副本只是对已提交的前缀一致，
    快慢不同；“必须容忍恶意节点”只属于 BFT 协议；“一定在有限时间内终止”在异步系统里做不到（FLP），实际
    协议靠部分同步和随机化。
    分区容忍也不是“分区时照常工作”：少数派一侧停下才能保证一致，CAP 说的是分区时在 C 和 A 之间选择，而
    不是三者任选两个。
  en: |
    Consensus: processes propose values and decide on one. Four properties define it: agreement
    (correct processes do not decide differently), validity (what is decided was proposed), integrity
    (a process decides once), termination (correct processes eventually decide). The first three are
    safety, the last is liveness.
    Some that are often listed do not belong to the definition. "All nodes have the same state at a
    given moment" does not hold: replicas agree on the committed prefix, at different speeds.
    Malicious nodes are a matter of BFT protocols only. Termination in bounded time is impossible in
    an asynchronous system (FLP); real protocols rely on partial synchrony and randomness.
    Nor does partition tolerance mean business as usual: the minority side must stop so that agreement
    holds. CAP is a choice between C and A during a partition, not a free choice of two out of three.
see: [split-vote-fixed-timeout, majority-down, byzantine-minority, invariants-soak]
