id: t-roles
asked: [S0-005]
question:
  zh: "Raft 有哪些角色，怎么转换？"
  en: "Which roles are there in Raft, and how does a server change from one to another?"
answer:
  zh: |
    Raft 有三个角色：follower、candidate、leader。服务器启动和重启时都是 follower。
    follower → candidate：在一个选举超时内既没有收到当前 leader 的消息，也没有投出选票。candidate 让
    term 加一，投票给自己，再请求别人投票。
    candidate → leader：得到多数投票成员的票。candidate → follower：收到不小于自己 term 的 leader 的消
    息，或看到更大的 term。超时还没有结果，就进入新的 term 再选一次。
    leader → follower：看到更大的 term。博士论文又加了两种情况：一个选举超时内联系不上多数派
    （CheckQuorum），或者不含自己的 C-new 已经提交。leader 不会直接变成 candidate。
    工程上还有：pre-candidate（PreVote 阶段，不增加 term）、learner（只复制，不投票也不计数）、witness
    （投票但没有状态机）。
  en: |
    Raft has three roles: follower, candidate and leader. A server always starts and restarts as a follower.
    A follower becomes a candidate if, for one election timeout, it has neither heard from the current leader
    nor granted a vote. It increments its term, votes for itself and asks the others for their votes.
    A candidate becomes leader when a majority of the voting members vote for it. It becomes a follower when
    it hears from a leader whose term is not lower than its own. Any message with a higher term also makes it
    a follower. If its timeout passes first, it tries again in a new term.
    A leader becomes a follower when it sees a higher term. The thesis adds two more cases. In one, no
    majority has answered for an election timeout (CheckQuorum). In the other, a configuration without this
    leader has been committed. A leader never becomes a candidate directly.
    Real systems add three more roles. A pre-candidate asks for votes without increasing its term. A learner
    replicates the log, but it does not vote or count towards a majority. A witness votes but has no state
    machine.
see: [initial-role-candidate, restart-role, leader-loses-majority, remove-leader-step-down, add-empty-server]
shown-by: restart-role
