id: memory-keeps-growing
group: S
question:
  zh: "为什么我的节点占用的内存越来越多？"
  en: "Why does my node use more and more memory?"
answer:
  zh: "日志、发往每个 follower 的队列以及客户端表都需要有上限。请先确认是所有节点都在涨，还是只有 leader 在涨。每次运行都会把内存记录在 `memory.jsonl` 中。"
  en: "The log, the queue for each follower and the table of clients each need a bound. Find out whether the memory grows on all nodes, or only on the leader. Each run records it in `memory.jsonl`."
causes:
  - question: snapshot-interval
    test: { suite: race }
    text:
      zh: "日志从不压缩，或者被删除的日志仍被引用。这时即使没有故障，所有节点也会随着写入增长。"
      en: "The log is never compacted, or its removed entries are still referenced. All nodes then grow with the writes, even without a fault."
  - question: slow-follower-memory
    test: { suite: pause }
    text:
      zh: "leader 为不响应的 follower 不断积压消息或创建线程。这时 follower 被暂停期间，leader 就会增长。"
      en: "The leader queues messages, or starts threads, for a follower that does not answer. It then grows while a follower is paused."
  - question: session-expiry
    test: { suite: connections }
    text:
      zh: "会话和等待中的请求从不清理。这时每离开一个客户端，节点的占用就增加一些。"
      en: "Sessions and waiting requests are never removed. The node then grows with each client that goes away."
