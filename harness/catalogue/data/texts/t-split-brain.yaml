id: t-split-brain
asked: [S0-040, S0-078, S0-084, S0-092, S0-132, S0-203, S0-211]
question:
  zh: "什么是脑裂，Raft 怎么防止？"
  en: "What is split brain, and how does Raft prevent it?"
answer:
  zh: |
    脑裂是指集群的两部分各自确认写入，数据从此分叉。Raft 用多数派防止它：当选和提交都需要多数派，而任意
    两个多数派至少有一个共同的节点。这个节点在一个 term 里只投一票，见到新 term 之后就拒绝旧 leader。
    网络分区时仍可能有两个节点都认为自己是 leader。它们的 term 不同，少数派一侧的旧 leader 提交不了新的写。
    分区恢复后它变成 follower，未提交的冲突日志被覆盖。
    读要另外保护：旧 leader 的本地读可能返回旧值，所以要用 ReadIndex 或租约。
    多数派不再相交时会有真正的脑裂：节点丢了选票或日志，一次直接更换多个成员，或强制重建集群后旧节点又回来。
  en: |
    Split brain means that two parts of a cluster both acknowledge writes, so that their data diverges. Raft
    prevents it with majorities. An election and a commit each need a majority, and any two majorities share a
    node. That node votes only once in a term. It rejects the old leader once it has seen a newer term.
    During a partition, two nodes may still both believe that they are the leader. Their terms differ, and the
    old leader in the minority cannot commit new writes. After the partition heals, it becomes a follower, and
    its conflicting entries are replaced.
    Reads need their own protection. A local read at the old leader may be stale, so use ReadIndex or a lease.
    A real split brain happens when two majorities no longer share a node that remembers its state. One cause
    is a node that loses its vote or its log. Another is a change of several members in one step. A third is
    old nodes that return after a forced recovery.
see: [dual-leader-service, minority-leader-writes, read-local-deposed-leader, voted-for-lost, membership-direct-vs-joint, force-new-cluster]
shown-by: dual-leader-service
