id: t-proof-vs-experiment
asked: [S0-098]
question:
  zh: "Raft 的线性一致性是推理得出的还是实验证明的？"
  en: "Is Raft's linearizability proved, or shown by experiment?"
answer:
  zh: |
    Raft 协议的安全性是经过证明的：博士论文第 8 章和附录 B（TLA+ 规约和证明），以及用 Coq 机器检验的 Verdi
    Raft，后者也证明了复制状态机的线性一致性。
    证明有范围。例如它不覆盖单成员变更，那里的错误在 2015 年、博士论文发表之后才发现；它也假设磁盘守
    信、节点不说谎。
    程序不是协议：持久化的顺序、fsync、旧回复、快照边界、时钟，都可能实现错。实现要靠测试：注入故障，
    记录历史，检查是否线性一致。
    测试只能找到反例，不能证明没有错误。另外 Raft 只给出日志的顺序，客户端的线性一致还需要去重和安全的
    读。
  en: |
    The safety of the Raft protocol is proved. Chapter 8 and appendix B of the thesis give a TLA+ specification and
    a proof. Verdi's Raft has a machine-checked proof in Coq. It also proves that the replicated state machine
    is linearizable.
    A proof has limits. These proofs do not cover single-server membership changes. The bug in those changes
    was found in 2015, after the thesis. The proofs also assume that disks keep the data they confirm, and
    that nodes do not lie.
    A program is not the same as the protocol. It can get the order of writes and fsync wrong. It can also
    mishandle old replies, snapshot boundaries and clocks. So implementations need tests. Inject faults,
    record the history, and check whether it is linearizable.
    A test can find counterexamples. If it finds none, that proves nothing. Also, Raft only orders the log. To
    give clients linearizability, you must also detect retries and make reads safe.
see: [invariants-soak, single-server-change-bug, crash-kinds]
