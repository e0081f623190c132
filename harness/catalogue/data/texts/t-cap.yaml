id: t-cap
asked: [S0-094, S0-189]
question:
  zh: "Raft 实现了 CAP 中的哪两个？CAP 到 PACELC 怎么理解？"
  en: "Which two of CAP does Raft give, and what does PACELC add?"
answer:
  zh: |
    按 CAP 的分类，Raft 是 CP。分区是无法避免的，问题只是分区发生时选 C 还是选 A。
    CAP 里的 A 指每个没有失效的节点都要回答。Raft 在分区时，多数派一侧继续服务；少数派一侧不能写，也不
    能做线性一致的读，所以不是 A。没有任何一侧构成多数时，全部停下，但不丢数据。
    PACELC：有分区（P）时在 A 和 C 之间选；否则（E）在延迟 L 和 C 之间选。Raft 是 PC/EC：没有分区时也
    为一致性付出一轮多数派往返。lease 读省掉这一轮，代价是对时钟的假设；本地读换成 EL，代价是可能读到
    旧值。
  en: |
    In terms of CAP, Raft is CP. You cannot choose to have no partitions. The
    real question is whether you give up C or A during a partition.
    In CAP, A means that every node answers unless it has failed. During a partition, a Raft cluster serves
    clients on the side that has a majority. The other side can serve neither writes nor linearizable reads,
    so Raft is not A. If no side has a majority, all sides stop, and no data is lost.
    PACELC says that during a partition (P) you choose A or C. Else (E), you choose low latency (L) or C. Raft
    is PC/EC. Even without a partition, it pays for consistency with a round trip to a majority. Lease reads
    save that round trip, but they need an assumption about clocks. Local reads choose low latency and may be
    stale.
see: [majority-down, minority-leader-writes, read-mode-matrix]
shown-by: majority-down
