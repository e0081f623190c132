id: t-raft-flow
asked: [S0-009, S0-138, S0-144, S0-180, S0-205, S1-005]
question:
  zh: "Raft 的整体流程是怎样的？日志怎么复制和同步？"
  en: "How does Raft work from end to end, and how is the log replicated?"
answer:
  zh: |
    Raft 的工作可以分成六个部分。
    1. 选举：follower 在选举超时内没有听到 leader，就以新的 term 参选；日志不旧于投票者并得到多数票的
    成为 leader。
    2. 复制：leader 追加命令，用 AppendEntries 发送。消息里带前一条的 index 和 term；follower 对不上就
    拒绝，leader 往回退，直到找到一致的位置，再覆盖其后的冲突条目。检查的是 prevLogIndex 处的条目，不
    是 follower 的最后一条。
    3. 提交：当前 term 的条目在多数成员上落盘，leader 就推进 commitIndex；更早 term 的条目随之间接提
    交。leader 不等所有 follower，也不阻塞，慢的 follower 在后台追赶。
    4. 应用：各节点按顺序应用到 commitIndex，leader 应用后回复客户端。follower 从后面的消息里得知
    commitIndex。
    5. 压缩：各节点自己做快照，丢掉之前的日志；太落后的 follower 收到快照。6. 成员变更也是日志里的条
    目。
  en: |
    Raft consists of six parts.
    1. Election: A follower that hears from no leader for an election timeout becomes a candidate in a new
    term. It wins with votes from a majority. A voter rejects a candidate whose log is older than its own.
    2. Replication: The leader appends the command and sends AppendEntries. The message names the index and
    term of the previous entry. A follower without that entry rejects the message. The leader then goes back
    until the logs agree, and conflicting entries after that point are overwritten. The follower checks the
    entry at prevLogIndex, not its last entry.
    3. Commit: When an entry of the current term is durable on a majority, the leader advances commitIndex.
    This also commits the entries of earlier terms that come before it. The leader does not wait for all
    followers and does not block. Slow followers catch up in the background.
    4. Apply: Every node applies entries in order, up to its commitIndex. After the leader has applied the
    entry, it answers the client. Followers learn the commitIndex from later messages.
    5. Compaction: Each node takes its own snapshots and drops the log entries that they cover. A follower
    that is too far behind gets a snapshot.
    6. Membership: Changes of members are entries in the same log.
see: [invariants-soak, leader-crash-points, log-repair-figure7, snapshot-lagging-follower]
shown-by: leader-crash-points
