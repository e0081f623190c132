id: data-gone-after-restart
group: S
question:
  zh: "为什么重启或断电之后，我的数据不见了？"
  en: "Why is my data gone after a restart or a power failure?"
answer:
  zh: "如果只是杀掉进程就会丢数据，那么数据根本没有写出，或者启动时没有读回。如果只有断电才丢，那就是少了一次 fsync。"
  en: "If killing the processes is enough to lose data, it was never written, or is not read back. If only a power failure loses it, a sync is missing."
causes:
  - question: log-not-persisted
    test: { suite: restart }
    text:
      zh: "日志还留在进程的缓冲区里，或者启动时没有重放。这个套件不断电，所以这里的丢失与 fsync 无关。"
      en: "The log stays in a buffer of the process, or is not replayed at the start. This suite cuts no power, so a loss here is not about syncs."
  - question: fsync-matrix
    test: { rules: [follower-sync, leader-sync] }
    text:
      zh: "日志在落盘之前就被确认或计入多数派。"
      en: "An entry is acknowledged or counted before it is synced."
  - question: compact-before-durable
    test: { rules: [snapshot, snapshot-sync] }
    text:
      zh: "快照还没有写完并落盘，日志就被截掉了。"
      en: "The log is cut before the snapshot is complete and durable."
  - question: reads-after-restart
    test: { scenario: reads-after-restart }
    text:
      zh: "数据还在，只是节点在重新应用日志之前就回答了读请求。这时实测结果中有旧读，但没有丢失的写入。"
      en: "The data is there, but the node answers reads before it has applied its log again. The answer then has stale reads, and no lost write."
