id: t-who-may-campaign
asked: [S3-004]
question:
  zh: "Raft 中任何节点都可以发起选举吗？"
  en: "May any node start an election?"
answer:
  zh: |
    任何有投票权的成员在选举超时后都可以参选，不管它的日志新旧；日志旧的可以参选，但只要有已提交的日志
    它没有，就不会当选。
    具体时机：启动后没有听到 leader；leader 失联；上一轮选票被平分后再次超时；收到 TimeoutNow（leader
    转移）时立即参选。开启 PreVote 时先问一遍，多数同意才增加 term。
    learner 不能参选；witness 要看配置是否允许它短暂当 leader。刚被移出配置的节点可能还不知道自己被移
    除，它的参选会干扰集群，所以需要 PreVote 或 stickiness。
    成员变更本身不会引发选举。例外是间接的：被移除的 leader 在 C-new 提交后下台，剩下的成员要选新的。
  en: |
    Any voting member may start an election after its election timeout, whatever its log contains. A member
    with an old log may campaign too. But it does not win while a committed entry is missing from its log.
    A member campaigns if it has heard from no leader since it started, or if its leader is silent. It also
    campaigns if the votes were split and the timeout has passed again. If it receives TimeoutNow (leadership
    transfer), it campaigns at once. With PreVote, it asks the others first and increments its term only if a
    majority agrees.
    A learner may not campaign. A witness may, if it is allowed to lead for a while. A removed server may not
    know yet that it was removed. It may then campaign and disrupt the cluster. That is why you need PreVote
    or leader stickiness.
    A membership change by itself starts no election. There is one indirect exception. A removed leader steps
    down when C-new is committed, and the others then elect a new leader.
see: [election-restriction, witness-two-plus-one, add-empty-server, removed-server-disrupts, remove-leader-step-down]
shown-by: election-restriction
