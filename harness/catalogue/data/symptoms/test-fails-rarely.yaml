id: test-fails-rarely
group: S
question:
  zh: "为什么我的 Raft 测试跑很多次才偶尔失败一次？"
  en: "Why does my Raft test fail only once in many runs?"
answer:
  zh: "偶尔的失败通常是真正的 bug，只是需要特定的事件顺序才会触发。不要重跑到通过为止，而要让这种顺序更容易出现。"
  en: "A rare failure is usually a real bug that needs a certain order of events. Do not retry until it passes, but make that order more likely."
causes:
  - question: figure8-old-term-commit
    test: { rules: [figure-8, waiter, follower-commit] }
    text:
      zh: "这个 bug 需要按特定顺序多次更换 leader，而随机故障很少能造出这种顺序。"
      en: "The bug needs several changes of leader in a certain order, which random faults seldom produce."
  - question: stale-append-reply
    test: { suite: network }
    text:
      zh: "处理回复时，term 或角色已经变了。消息延迟会让这种情况经常发生。"
      en: "A reply is handled after the term or the role has changed. Delayed messages make that frequent."
  - question: t-simulation
    test: { suite: stalls }
    text:
      zh: "两个线程之间有竞争，例如在检查和操作之间释放了锁。让线程停顿可以放大这个时间窗口。"
      en: "Two threads race, for example because a lock is released between a check and its action. Stalled threads widen that window."
  - question: election-timeout-choice
    test: { suite: starvation }
    text:
      zh: "超时对于繁忙的机器来说太短。这时节点得到的 CPU 一少就会失去 leader，但不会给出错误的结果。"
      en: "The timeouts are too short for a busy machine. The nodes then lose their leader when they get little CPU time, but no answer is wrong."
