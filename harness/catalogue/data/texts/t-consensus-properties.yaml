id: t-consensus-properties
asked: [S2-003, S2-007]
question:
  zh: "什么是分布式共识算法，它有什么特性？"
  en: "What is a distributed consensus algorithm, and what are its properties?"
answer:
  zh: |
    共识是指一组进程各自提出值，最后决定同一个值。定义性的性质有四个：一致（正确的进程不会决定不同的
    值）、有效（决定的值是有人提出过的）、完整（每个进程只决定一次）、终止（正确的进程最终都会决定）。
    前三个是安全性，最后一个是活性。
    副本只是对已提交的前缀一致，快慢不同，所以同一时刻的状态可以不同；只有 BFT 协议才容忍恶意节点；
    节点可能崩溃时，确定性协议在异步系统里无法保证终止（FLP），实际
    协议靠部分同步和随机化。
    分区时集群并不能处处照常工作：少数派一侧停下才能保证一致，CAP 说的是分区时在 C 和 A 之间选择，而
    不是三者任选两个。
  en: |
    In consensus, processes propose values and decide on one of them. Four properties define it. Agreement
    means that correct processes do not decide differently. Validity means that the decided value was
    proposed. Integrity means that a process decides only once. Termination means that correct processes
    eventually decide. The first three are safety properties, and the last is a liveness property.
    Replicas agree on the committed prefix, but they advance at different speeds, so their states may differ
    at any one moment.
    Only BFT protocols deal with malicious nodes. No deterministic protocol can guarantee termination in an
    asynchronous system where a node may crash (FLP). Real protocols rely on partial synchrony and randomness.
    Partition tolerance does not mean that everything keeps working. The minority side must stop to preserve
    agreement. CAP is a choice between C and A during a partition. It is not a free choice of two out of
    three.
see: [split-vote-fixed-timeout, majority-down, byzantine-minority, invariants-soak]
