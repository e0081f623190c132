id: t-quorum
asked: [S0-016]
question:
  zh: "什么是多数派（quorum）？"
  en: "What is a quorum?"
answer:
  zh: |
    quorum 是一个决定生效之前必须同意的那组节点。在 Raft 里它是投票成员的多数派：3 个节点要 2 个，4 个或
    5 个节点要 3 个。当选 leader 和提交日志都需要它。
    任意两个多数派至少有一个共同的节点。所以一个 term 不会有两个 leader，而每次选举都有一个投票者持有已
    提交的日志。
    多数按配置中的成员计算，不按存活的节点计算。凑不齐多数派时，集群不再接受写入。
  en: |
    A quorum is a set of nodes that must agree before a decision counts. In Raft it is a majority of the voting
    members: 2 of 3 nodes, or 3 of 4 or 5. Electing a leader and committing an entry both need one.
    Any two majorities share a node. So a term cannot have two leaders, and every election involves a voter
    that has each committed entry.
    The majority is counted among the configured members, not among those that are alive. Without a quorum, the
    cluster accepts no writes.
see: [votes-needed, majority-down, commit-quorum-arithmetic, flexible-quorums, nwr-quorum]
shown-by: votes-needed
