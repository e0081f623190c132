id: committed-entry-overwritten
group: S
question:
  zh: "为什么已提交的日志被覆盖了，或者我的 follower 的日志变短了？"
  en: "Why was a committed entry overwritten, or why did my follower's log get shorter?"
answer:
  zh: "未提交的日志可以被覆盖，即使多数派都已经有它。如果它确实已被提交，那么要么提交得太早，要么某个节点错误地删除了它。"
  en: "An entry that is not committed may be overwritten, even if a majority has it. If it was committed, it was committed too early, or a node has removed it wrongly."
causes:
  - question: append-truncate-always
    test: { suite: connections }
    text:
      zh: "follower 每收到一个 AppendEntries 就截断日志，于是迟到的请求删掉了更新的日志。这需要消息乱序才会出现。"
      en: "A follower cuts its log at every append, so one that arrives late removes newer entries. This needs messages that overtake each other."
  - question: figure8-old-term-commit
    test: { rules: [figure-8] }
    text:
      zh: "leader 通过统计副本数提交了旧 term 的日志。"
      en: "The leader commits an entry of an earlier term by counting its copies."
  - question: election-restriction
    test: { rules: [longer-log, later-term] }
    text:
      zh: "日志较旧的节点赢得了选举，然后覆盖了其他节点的日志。"
      en: "A node with an older log wins the election, and overwrites the others."
  - question: term-check-off
    test: { rules: [old-term] }
    text:
      zh: "follower 接受了已被取代的 leader 发来的日志。"
      en: "A follower accepts the appends of a deposed leader."
