id: slow-writes
group: S
question:
  zh: "为什么我的存储写入这么慢？"
  en: "Why are the writes of my store so slow?"
answer:
  zh: "一次写入只需要一个网络来回和一次 fsync，而且各节点可以并行落盘。请把写入延迟与心跳间隔以及一次 fsync 的耗时作比较。每次运行的页面都有延迟的曲线。"
  en: "A write needs one round trip and one sync, which the nodes can do in parallel. Compare its latency with your heartbeat interval and with the time of a sync. The page of each run plots the latency."
causes:
  - question: t-heartbeat
    test: { suite: race }
    text:
      zh: "新日志要等到下一次心跳才发送，或者有一个循环在轮询 commitIndex。这时即使没有故障，延迟也接近那个间隔。"
      en: "New entries wait for the next heartbeat, or a loop polls the commit index. The latency is then close to that interval, even without a fault."
  - question: batching-pipelining
    test: { scenario: wan-deployment }
    text:
      zh: "每条日志都单独占用一个来回和一次 fsync。这时网络一慢，延迟就是很多个来回。"
      en: "Each entry gets its own round trip and its own sync. On a slow network, the latency is then many round trips."
  - question: slow-disk-leader
    test: { scenario: slow-disk-leader }
    text:
      zh: "leader 等待所有 follower，或者先落盘再发送。实测结果会显示是谁的慢盘拖慢了写入。"
      en: "The leader waits for all followers, or syncs before it sends. The answer shows whose slow disk delays the writes."
