id: node-deadlocks
group: S
question:
  zh: "为什么我的节点跑着跑着就卡死了，却没有任何报错？"
  en: "Why does my node freeze under load, without any error?"
answer:
  zh: "进程空闲却不响应，通常是死锁。请导出所有线程的调用栈，找出持有 Raft 状态锁却还在等待的那个线程。"
  en: "An idle process that answers nothing is usually deadlocked. Dump the stacks of all its threads, and look for one that waits while it holds the lock of the Raft state."
causes:
  - question: t-commit-vs-applied
    test: { suite: race }
    text:
      zh: "节点持锁把日志交给状态机，而状态机又回头调用 Raft。这时只靠负载就能让它卡死。"
      en: "The node holds its lock while it hands entries to the state machine, which calls back into Raft. Load alone then freezes it."
  - question: sync-all-replication
    test: { suite: pause }
    text:
      zh: "节点在调用其他节点时持有锁。这时一个节点被暂停，其他节点也会跟着卡住。"
      en: "The node holds its lock during a call to a peer. One paused node then freezes the others."
  - question: fd-and-connection-exhaustion
    test: { suite: connections }
    text:
      zh: "每次调用失败都会泄漏连接或线程，直到耗尽。这时节点只在连接断开很多次之后才卡死。"
      en: "Connections or threads leak whenever a call fails, until none is left. The node then freezes only after many broken connections."
