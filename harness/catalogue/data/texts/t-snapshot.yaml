id: t-snapshot
asked: [S0-141]
question:
  zh: "日志压缩如何实现？"
  en: "How is log compaction implemented?"
answer:
  zh: |
    每个节点自己决定何时做快照，不需要协调；内容是已应用（applied）的状态，所以绝不含可能被回滚的条
    目。
    快照里有：状态机的状态（这是主体）、最后包含的 index 和 term（之后第一条 AppendEntries 的一致性检
    查要用）、该位置的成员配置、客户端会话表。只记日志元数据是不够的。
    写法：临时文件，fsync，改名，fsync 目录；快照落盘之后才能删除它之前的日志，并保留一段日志给稍慢的
    follower。
    需要的日志已被删除时，leader 发送 InstallSnapshot，分块并校验；收到的快照若不比自己已提交的新就忽
    略，若自己的日志在快照末尾处相符，就保留其后的条目。
    做快照时不能停住心跳：用写时复制的数据结构、后台复制或 fork。
  en: |
    Each node decides by itself when to take a snapshot, without coordination. A snapshot holds applied state,
    so it never contains an entry that could still be rolled back.
    The main part of a snapshot is the state of the state machine. It also holds the last included index and
    term, for the consistency check of the next entry. Finally, it holds the configuration at that point and
    the client sessions. Log metadata alone is not enough.
    To save a snapshot, write a temporary file, fsync it, rename it, and fsync the directory. Only when the
    snapshot is durable may you delete the entries that it covers. Keep some of the log for followers that are
    slightly behind.
    If the entries that a follower needs are gone, the leader sends InstallSnapshot. The snapshot is sent in
    chunks and verified. The receiver ignores a snapshot that is not newer than its own commit index. If the
    receiver's log matches the snapshot's last entry, it keeps the entries after that one.
    Heartbeats must not stop while a node takes a snapshot. Use copy-on-write structures, a background copy,
    or fork.
see: [snapshot-of-uncommitted, snapshot-contents, compact-before-durable, snapshot-crash-atomicity, snapshot-interval]
shown-by: snapshot-lagging-follower
