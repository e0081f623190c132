id: t-heartbeat
asked: [S0-093]
question:
  zh: "什么是心跳？"
  en: "What is a heartbeat?"
answer:
  zh: |
    心跳是 leader 定期发给每个 follower 的消息，表示自己还在。在 Raft 里它就是不带日志的 AppendEntries。
    follower 每收到一次就重置选举计时器；整个选举超时内都没收到，它就发起选举。
    心跳还带着 term 和 commit index，follower 由此知道哪些日志已经提交。多数派的回复则让 leader 知道自己
    没有被取代，ReadIndex 和 CheckQuorum 都依赖这一点。
    心跳间隔必须远小于选举超时。etcd 的默认值分别是 100 ms 和 1 s。
  en: |
    A heartbeat is the message that a leader sends to each follower at a fixed interval, to show that it is
    alive. In Raft it is an AppendEntries request without entries. Each one resets the follower's election
    timer. A follower that gets none for a whole election timeout starts an election.
    A heartbeat also carries the term and the commit index, so followers learn what is committed. Replies from a
    majority tell the leader that it has not been replaced. ReadIndex and CheckQuorum rely on that.
    The interval must be much shorter than the election timeout. The defaults of etcd are 100 ms and 1 s.
see: [election-timeout-choice, leader-loses-majority, read-index-unconfirmed, t-messages]
