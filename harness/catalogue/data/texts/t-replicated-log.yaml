id: t-replicated-log
asked: [S2-001]
question:
  zh: "什么叫复制日志的一致性算法，复制日志是什么意思？"
  en: "What is a replicated log, and what is a consensus algorithm for it?"
answer:
  zh: |
    复制日志是指多台服务器各保存一份同样的命令序列。若每台都从同样的初始状态出发，按同样的顺序执行同样的
    确定性命令，得到的状态就相同，这叫状态机复制。
    让各份日志一致的算法就是复制日志的共识算法：它决定每个位置放哪条命令，并保证已决定的不再改变，即使
    有节点崩溃、消息丢失。Raft、Multi-Paxos、ZAB、Viewstamped Replication 都是。
    在 Raft 中，leader 当前 term 的条目复制到多数派就已提交，旧 term 的条目要靠其后的当前 term 条目
    间接提交。每个 term 最多有一个 leader。
    副本不是同时更新的：它们对已提交的前缀一致，但有的走得快，有的走得慢。
  en: |
    In a replicated log, several servers each keep the same sequence of commands. Suppose that they all start
    in the same state and execute the same deterministic commands in the same order. Then they all reach the
    same state. This is state machine replication.
    A consensus algorithm for a replicated log keeps the copies equal. It decides which command goes at each
    position. A decision never changes, even if servers crash and messages are lost. Raft, Multi-Paxos, ZAB
    and Viewstamped Replication are such algorithms.
    In Raft, an entry of the leader's current term is committed once it is on a majority. An older entry is
    committed through a later entry of the current term. Each term has at most one leader.
    Replicas do not all advance at the same moment. They agree on the committed prefix, but some are further
    along than others.
see: [figure8-old-term-commit, nondeterministic-apply, one-leader-per-term]
