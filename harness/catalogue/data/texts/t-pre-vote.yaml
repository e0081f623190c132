id: t-pre-vote
asked: [S0-049, S3-010]
question:
  zh: "什么是 PreVote？"
  en: "What is PreVote?"
answer:
  zh: |
    PreVote 是正式选举之前的一轮试探。节点先问其他节点会不会投票给自己，多数派同意之后才增加 term 并发起
    选举。这一轮不改变任何节点的 term 和选票。
    只有请求者的日志足够新，而且自己最近没有收到 leader 的消息，节点才会同意。
    没有 PreVote 时，被隔离的节点每次超时都增加 term，网络恢复后就迫使正常的 leader 下台。有了 PreVote，
    它的 term 保持不变。PreVote 改善的是可用性，Raft 的安全性不依赖它。
  en: |
    PreVote is a trial round before an election. A node first asks the others whether they would vote for
    it, and raises its term and starts the election only if a majority says yes. The round changes no term and
    no vote.
    A node says yes only if the candidate's log is up to date, and it has not heard from a leader recently.
    Without PreVote, a node that is cut off raises its term at every timeout, and forces a healthy leader to step
    down when it comes back. With PreVote, its term stays as it was. This improves availability. The safety of
    Raft does not depend on it.
see: [rejoin-term-inflation, pre-vote-conditions, pre-vote-liveness-hole, prevote-mixed-upgrade]
shown-by: rejoin-term-inflation
