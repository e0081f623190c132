id: t-etcd
asked: [S0-155]
question:
  zh: "etcd 如何使用 Raft，底层怎么存储？"
  en: "How does etcd use Raft, and how does it store data?"
answer:
  zh: |
    一个 etcd 集群是一个 Raft 组，写全部进同一份日志。日志在 WAL 里，follower 先 fsync 再确认；etcd 的 raft
    库不做 IO，由外层按给出的顺序去落盘、发送、应用。
    应用到 bbolt（磁盘上的 B+ 树，写时复制）：键是 revision，值是那一版的键值，这就是 MVCC；内存里的
    treeIndex（B 树）从键找到它的各个 revision。定期 compact 旧 revision，watch 按 revision 推送。
    已应用的 index（consistent index）和数据写在同一个 bbolt 事务里；3.5.0 到 3.5.2 在这里有缺陷，可能
    造成副本数据不一致。
    读默认是线性一致的，用 ReadIndex；serializable 读直接读本地，可能是旧值。租约（TTL）由 leader 计
    时，到期后通过日志撤销。CheckQuorum 始终开启，PreVote 从 3.5 起默认开启。成员变更一次一个（在应用
    时生效），支持 learner。
  en: |
    An etcd cluster is one Raft group, and all writes go into one log. The log is kept in a WAL, which a
    follower syncs before it acknowledges entries. The raft library of etcd does no IO. The program around it
    persists, sends and applies entries in the order that the library asks for.
    Entries are applied to bbolt, a copy-on-write B+ tree on disk. Each bbolt key is a revision, and its value
    holds the user's key and value at that revision. This is MVCC. In memory, the treeIndex (a B-tree) maps a
    key to its revisions. Old revisions are compacted, and watches follow revisions.
    etcd writes the applied index (consistent index) in the same bbolt transaction as the data. Versions 3.5.0
    to 3.5.2 had a bug there that could make replicas diverge.
    Reads are linearizable by default and use ReadIndex. Serializable reads are local and may be stale. The
    leader keeps the timers of leases (TTL) and revokes leases through the log. CheckQuorum is always on.
    PreVote has been on by default since 3.5. Members change one at a time, and a change takes effect when it
    is applied. etcd also supports learners.
see: [read-index-new-leader-noop, applied-index-durability, pre-vote-conditions, single-node-durability]
