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
    快慢不同；“必须容忍恶意节点”只属于 BFT 协议；节点可能崩溃时，确定性协议在异步系统里无法保证终止（FLP），实际
    协议靠部分同步和随机化。
    分区容忍也不是“分区时照常工作”：少数派一侧停下才能保证一致，CAP 说的是分区时在 C 和 A 之间选择，而
    不是三者任选两个。
  en: |
    In consensus, processes propose values and decide on one of them. Four properties define it. Agreement
    means that correct processes do not decide differently. Validity means that the decided value was
    proposed. Integrity means that a process decides only once. Termination means that correct processes
    eventually decide. The first three are safety properties, and the last is a liveness property.
    People often list other properties that are not part of the definition. "All nodes have the same state at
    a given moment" is not true. Replicas agree on the committed prefix, but they advance at different speeds.
    Only BFT protocols deal with malicious nodes. No deterministic protocol can guarantee termination in an
    asynchronous system where a node may crash (FLP). Real protocols rely on partial synchrony and randomness.
    Partition tolerance does not mean that everything keeps working. The minority side must stop to preserve
    agreement. CAP is a choice between C and A during a partition. It is not a free choice of two out of
    three.
see: [split-vote-fixed-timeout, majority-down, byzantine-minority, invariants-soak]
