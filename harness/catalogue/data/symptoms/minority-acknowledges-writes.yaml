id: minority-acknowledges-writes
group: S
question:
  zh: "为什么我的旧 leader 被隔离之后，写入还能返回成功？"
  en: "Why does my old leader still acknowledge writes while it is cut off?"
answer:
  zh: "被隔离的 leader 可以仍然自称 leader 并追加日志。但它无法提交这些日志，所以绝不能返回成功。"
  en: "A leader that is cut off may still call itself the leader and append entries. But it cannot commit them, so it must never report a success."
causes:
  - question: ack-before-commit
    test: { scenario: minority-leader-writes }
    text:
      zh: "leader 刚追加日志就回复了客户端。这时分区恢复后，这些写入就丢了。"
      en: "The leader answers as soon as it has appended the entry. Its writes are then lost when the partition heals."
  - question: commit-quorum-arithmetic
    test: { scenario: even-cluster-2-2-split }
    text:
      zh: "多数派少算了一个。这时偶数节点集群的两半都能写入。"
      en: "The majority is computed one too small. Both halves of an even cluster then accept writes."
  - question: stale-append-reply
    test: { rules: [match-index] }
    text:
      zh: "leader 统计的是已发送的日志，而不是已被确认的日志。"
      en: "The leader counts entries that it has sent, and not those that were acknowledged."
  - question: ghost-write
    test: { rules: [waiter] }
    text:
      zh: "成功的回复是在分区恢复时才发出的，因为只按 index 匹配了等待中的客户端。"
      en: "The success comes when the partition heals, because a waiting client is matched by the index alone."
