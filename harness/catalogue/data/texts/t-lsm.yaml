id: t-lsm
asked: [S0-210]
question:
  zh: "LSM-tree 存储引擎和 Raft 是什么关系？"
  en: "How are an LSM-tree engine and Raft related?"
answer:
  zh: |
    Raft 和 LSM-tree 在不同的层：Raft 决定命令的顺序并复制它；LSM-tree 是每个节点本地保存状态机的方式，也可以用来存
    Raft 日志本身。
    两层都有“先写日志”。若状态机的每次应用再写一遍 LSM 的 WAL，同样的数据就写了两遍。只要 Raft 日志保
    留到 memtable 刷盘之后，就可以关掉 LSM 的 WAL：重启后从已落盘的 applied index 开始重放；applied
    index 必须和数据在同一个批次里写入。
    快照：LSM 的文件不可变，做快照和传输可以直接引用文件，不必停写。
    compaction 会抢占磁盘：写停顿让应用变慢，fsync 变慢让确认变慢，表现为“慢节点”，心跳却还正常。日志
    和数据分开放置、限速可以减轻。
    WAL 和 LSM 是本机的持久化技术，本身不是实现分布式一致性的手段。
  en: |
    Raft and an LSM tree are different layers. Raft decides the order of commands and replicates them. An LSM tree is a way
    for one node to store its state machine. It may also hold the Raft log.
    Both layers write a log first. If each applied command goes through the LSM's own WAL, the same data is
    written twice. You can turn that WAL off, as long as you keep the Raft log until the memtable has been
    flushed. After a restart, the node then replays the log from the applied index that is on disk. That index
    must be written in the same batch as the data.
    The files of an LSM never change. So a snapshot can refer to them, and you can send it without stopping
    writes.
    Compaction competes for the disk. Write stalls delay the applying of entries, and slow fsyncs delay
    acknowledgements. The node is then slow, although its heartbeats look healthy. Separate devices and rate
    limits help.
    A WAL and an LSM make data durable on one machine. By themselves, they do not give distributed
    consistency.
see: [fsync-matrix, applied-index-durability, slow-disk-leader]
