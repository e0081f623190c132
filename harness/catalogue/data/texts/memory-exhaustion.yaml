id: memory-exhaustion
group: P
question:
  zh: "leader 的内存耗尽了会怎样？"
  en: "What if the leader runs out of memory?"
answer:
  zh: |
    如果 leader 内存耗尽后退出或被 OOM killer 杀掉，这就是一次普通的崩溃：别的节点接替，不丢数据。
    更糟的情况是进程还活着、还在发心跳，却处理不了请求，这时没有节点来接替它。会是哪一种，取决于实现如何处理内存分配失败。
  en: |
    If a leader runs out of memory and exits, or the OOM killer ends it, that is an ordinary crash: another node takes over and nothing is lost.
    It is worse if the process survives and still sends heartbeats but cannot serve requests, because then no node replaces it.
    Which of the two happens depends on how the implementation handles a failed allocation.
see: [slow-follower-memory, cpu-starvation, fd-and-connection-exhaustion]
