id: acknowledged-write-gone
group: S
question:
  zh: "为什么换了 leader 之后，已经确认的写入不见了？"
  en: "Why is an acknowledged write gone after a change of leader?"
answer:
  zh: "已确认的写入丢失，要么是写入在提交之前就被确认了，要么是缺少它的节点当选了。请查看客户端收到回复时，哪些节点已经有这条日志。"
  en: "An acknowledged write is lost if it was acknowledged before it was committed, or if a node that lacked it was elected. Look up which nodes had its entry when the client got the answer."
causes:
  - question: ack-before-commit
    test: { scenario: unavailability-during-election }
    text:
      zh: "leader 刚追加日志就回复了客户端。这时 leader 一崩溃就会丢失写入。"
      en: "The leader answers as soon as it has appended the entry. A crash of the leader then loses writes."
  - question: vote-compare-rule
    test: { rules: [longer-log, later-term] }
    text:
      zh: "投票者没有先按最后一条日志的 term、再按长度来比较日志。"
      en: "A voter does not compare the logs by their last term first, and then by their length."
  - question: ghost-write
    test: { rules: [waiter] }
    text:
      zh: "只按 index 匹配等待中的客户端，于是它收到的是覆盖了它的那条日志的成功结果。"
      en: "A waiting client is matched by the index alone, and gets the success of the entry that replaced its own."
  - question: stale-append-reply
    test: { rules: [match-index] }
    text:
      zh: "leader 把 follower 并没有确认的日志也算了进去。"
      en: "The leader counts entries that a follower has not acknowledged."
  - question: figure8-old-term-commit
    test: { rules: [figure-8] }
    text:
      zh: "leader 通过统计副本数提交了旧 term 的日志。"
      en: "The leader commits an entry of an earlier term by counting its copies."
