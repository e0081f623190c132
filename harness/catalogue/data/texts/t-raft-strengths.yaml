id: t-raft-strengths
asked: [S0-004, S0-042, S2-014]
question:
  zh: "Raft 有什么特点和优势？"
  en: "What are Raft's characteristics and advantages?"
answer:
  zh: |
    Raft 论文列出了三个特点：强 leader（日志只从 leader 流向 follower）；用随机的选举超时选主；成员变更通
    过日志完成，期间集群继续服务。
    因此要考虑的状态少：日志没有空洞，leader 从不修改自己的日志，选举时的日志比较保证新 leader 已经拥
    有所有已提交的日志，不需要先从别人那里补齐。
    “易懂”是一次用户实验的结论：43 名学生中有 33 人的 Raft 测验成绩好于 Paxos 测验。这不是任何程序运行
    能证明的性质。
    优势不在容错数量和速度上：和 Multi-Paxos 一样需要多数派，稳定时每次写也是一轮到多数派的往返。它也
    没有“更好的可用性”，选举期间不能提交写。
  en: |
    The Raft paper names three features. Raft has a strong leader, so entries flow only from the leader to
    followers. Its elections use random timeouts. Its membership changes go through the log while the cluster
    keeps serving.
    So you have few states to think about. A log has no holes, and a leader never rewrites its own log. An
    election compares logs, so a new leader already has every committed entry and does not need to fetch any.
    The claim that Raft is easier to understand comes from a user study. In it, 33 of 43 students did better
    in the Raft quiz than in the Paxos quiz. No run of a program can show this.
    Raft has no advantage in speed or in the number of failures that it tolerates. Like Multi-Paxos, it needs
    a majority, and a write takes one round trip to a majority. It is not more available either, because
    writes cannot commit during an election.
see: [invariants-soak, election-restriction, single-server-change]
