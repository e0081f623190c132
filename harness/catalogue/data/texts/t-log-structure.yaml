id: t-log-structure
asked: [S0-007, S0-008, S0-139, S1-005, S3-008]
question:
  zh: "日志是什么结构，有什么特点，存在哪里？日志下标呢？"
  en: "What is the log, what are its properties, and where are the log and its indices stored?"
answer:
  zh: |
    日志是一列编号连续的条目，index 从 1 开始；每条有创建时的 term 和一条命令（也可能是配置或空操
    作）。一份日志里 term 从前到后不会变小，没有空洞。
    每台服务器的磁盘上各有一份。条目必须先落盘才能被计入多数派：follower 在回复之前，leader 在把自己算
    进去之前。所以已提交的条目是“作为日志”在磁盘上的，状态机放在内存里也可以，重启时重放即可。
    Log Matching：两份日志在同一 index 上 term 相同，则这一条及之前的所有条目都相同。leader 只追加，不
    修改；follower 只在发现冲突时从冲突处截断。
    commitIndex 和 lastApplied 是每台服务器各自的易失变量，重启后重新得到；commitIndex 不是“全局变
    量”。leader 另外为每个 follower 记 nextIndex 和 matchIndex，也在内存里。
  en: |
    The log is a sequence of entries with consecutive indices, starting at 1. An entry holds the term in which
    its leader created it. It also holds a command, a configuration or nothing. Terms never decrease along a
    log, and a log has no holes.
    Every server has its own copy on its own disk. An entry must be durable before it counts towards a
    majority. A follower makes it durable before it answers, and the leader does so before it counts itself.
    So a committed entry is on disk as part of the log. The state machine may stay in memory, because a replay
    of the log can rebuild it.
    Log Matching says that if two logs have the same term at the same index, they are equal up to that index.
    A leader only appends. A follower truncates its log only from the first conflicting entry.
    commitIndex and lastApplied are volatile variables of each server. The server learns them again after a
    restart. commitIndex is not a global variable. The leader also keeps nextIndex and matchIndex for each
    follower, in memory.
see: [invariants-soak, log-not-persisted, applied-index-durability, consistency-check-off, fsync-matrix]
shown-by: consistency-check-off
