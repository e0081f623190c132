id: t-raft-parts
asked: [S0-011, S0-195, S3-003]
question:
  zh: "Raft 分为哪几个部分？"
  en: "Which parts make up Raft?"
answer:
  zh: |
    Raft 论文把共识分成三个子问题：leader 选举、日志复制、安全性（选举限制和“只按当前 term 计数提交”的规
    则）。
    要成为可用的系统还需要三部分：成员变更（joint consensus，或一次一个成员）、日志压缩（快照）、客户
    端交互（找到 leader、请求去重、线性一致的读）。
    其中前三项各自独立地可以理解，但安全性来自它们合在一起：选举限制保证新 leader 有已提交的日志，复制
    保证其他节点和它一致。
  en: |
    The Raft paper divides consensus into three problems: leader election, log replication and safety. Safety
    consists of two rules. The election restriction limits which nodes may be elected. The other rule is that
    only entries of the current term are committed by counting copies.
    A usable system needs three more parts. Membership changes use joint consensus, or change one server at a
    time. Log compaction uses snapshots. Client interaction covers finding the leader, detecting retried
    requests, and linearizable reads.
    You can understand the first three parts one by one, but safety depends on all of them together. The
    election restriction makes sure that a new leader has the committed entries. Replication makes the other
    nodes agree with that leader.
see: [election-restriction, figure8-old-term-commit, snapshot-contents, membership-direct-vs-joint, retry-duplicate]
