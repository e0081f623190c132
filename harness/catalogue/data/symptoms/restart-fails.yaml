id: restart-fails
group: S
question:
  zh: "为什么被杀或断电之后，我的节点一启动就崩溃或者起不来？"
  en: "Why does my node crash or refuse to start after a kill or a power failure?"
answer:
  zh: "恢复过程必须能处理崩溃可能留下的任何文件状态。请先备份数据目录，再找出节点读不了的那个文件。"
  en: "Recovery must accept every state in which a crash can leave the files. Keep a copy of the data directory, and find the file that the node cannot read."
causes:
  - question: wal-torn-tail
    test: { scenario: wal-torn-tail }
    text:
      zh: "日志的最后一条记录不完整，而恢复过程把它当成了损坏，没有把它截掉。"
      en: "The last record of the log is incomplete, and recovery treats that as corruption instead of cutting it off."
  - question: hard-state-torn
    test: { suite: disk }
    text:
      zh: "保存 term 和选票的文件是原地覆盖的，或者没有落盘就被重命名。这时断电会使它变成空文件，或者只写了一半。"
      en: "The file with the term and the vote is overwritten in place, or is renamed before it is synced. A power failure then leaves it empty or half written."
  - question: snapshot-crash-atomicity
    test: { rules: [snapshot, snapshot-sync] }
    text:
      zh: "快照不完整，或者快照和日志之间有空缺。"
      en: "The snapshot is incomplete, or there is a gap between it and the log."
  - question: first-start-crash
    test: { scenario: first-start-crash }
    text:
      zh: "节点在创建文件的过程中被杀，之后却把这些文件当成完整的状态。"
      en: "The node was killed while it created its files, and takes them for a complete state."
