id: t-commit-vs-applied
asked: [S2-013]
question:
  zh: "commitIndex 和 lastApplied 分别是什么，有什么区别？"
  en: "What are commitIndex and lastApplied, and how do they differ?"
answer:
  zh: |
    commitIndex：这台服务器“已知”提交的最大 index。lastApplied：这台服务器已经应用到状态机的最大
    index。总有 lastApplied ≤ commitIndex。
    两者都是每台服务器各自的，commitIndex 不是全局变量：follower 从 leader 的消息里得知，通常落后于
    leader；leader 自己的也可能落后于事实，例如刚上任、还没有在本 term 提交过日志的时候。
    两者都可以是易失的。commitIndex 丢了总是安全的，会重新得知；lastApplied 必须与状态机同样持久：状态
    机在内存里就从头重放，状态机在磁盘上就必须把 applied index 和数据原子地写在一起，否则会重复应用或
    跳过。
    另外，“复制到多数就是已提交”只对 leader 当前 term 的条目成立。
  en: |
    commitIndex is the highest index that this server knows to be committed. lastApplied is the highest index
    that this server has applied to its state machine. It is always true that lastApplied <= commitIndex.
    Each server has its own two values, so commitIndex is not global. A follower learns it from the leader and
    is usually behind. Even the leader's commitIndex may be lower than the index that is really committed. For
    example, the leader may be new and have committed nothing in its term yet.
    Both values may be volatile. In the paper's Raft, it is safe to lose commitIndex, because the server
    learns it again. lastApplied must be exactly as durable as the state machine. If the state is in memory,
    the server replays everything. If the state is on disk, the server must write the applied index atomically
    with the data. Otherwise it applies entries twice or skips them.
    Also, "stored on a majority" means "committed" only for entries of the leader's current term.
see: [applied-index-durability, figure8-old-term-commit, read-without-wait-apply]
shown-by: applied-index-durability
