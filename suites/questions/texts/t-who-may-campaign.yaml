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
    Any voting member may, after its election timeout, whatever its log. One with an old log may
    campaign, but while a committed entry is missing from its log it does not win.
    When: it has heard no leader since it started; its leader is silent; votes were split and the
    timeout passed again; or TimeoutNow told it to (leadership transfer), then at once. With PreVote
    it first asks and increments its term only if a majority agrees.
    A learner may not. A witness may if it is allowed to lead for a while. A server that was removed
    and does not know it yet may campaign and disturb the cluster, which is why PreVote or stickiness
    is needed.
    A membership change by itself starts no election. The exception is indirect: a leader that was
    removed steps down when C-new is committed, and the others elect a new one.
see: [election-restriction, witness-two-plus-one, add-empty-server, removed-server-disrupts, remove-leader-step-down]
