id: t-messages
asked: [S0-077]
question:
  zh: "Raft 有哪些消息？"
  en: "Which messages does Raft use?"
answer:
  zh: |
    基本的 Raft 有两种消息：RequestVote（term、候选人、最后一条日志的 index 和 term）和 AppendEntries（term、
    prevLogIndex、prevLogTerm、条目、leaderCommit；没有条目时就是心跳）。有了日志压缩再加
    InstallSnapshot。
    博士论文和实现里还有：PreVote、TimeoutNow（转移 leader）、follower 向 leader 要 ReadIndex，以及客
    户端和成员变更的请求。
    每条请求和回复都带 term。回复更早 term 的消息要丢掉：旧的选票不能算进新的选举，旧的成功回复不能推
    进 matchIndex。
    消息可以丢失、重复、乱序，请求可以重复执行而结果不变，所以不需要可靠有序的传输；它需要的是不被篡
    改，所以要有校验。
  en: |
    Basic Raft has two messages. RequestVote carries the term, the candidate, and the index and term
    of the candidate's last entry. AppendEntries carries the term, prevLogIndex, prevLogTerm, the entries and
    leaderCommit. Without entries, it is a heartbeat. Log compaction adds InstallSnapshot.
    The thesis and implementations add PreVote, TimeoutNow (leadership transfer) and a follower's request for
    a read index. They also add client requests and requests for membership changes.
    Requests and replies carry a term. A node drops replies from an earlier term. An old vote must not count
    in a new election, and an old success reply must not advance matchIndex.
    Messages may be lost, duplicated and reordered, and a repeated request changes nothing. So Raft needs no
    reliable, ordered transport. But messages must not be altered, so you need checksums.
see: [message-loss-dup-reorder, stale-append-reply, delayed-vote-reply, stale-snapshot-install]
