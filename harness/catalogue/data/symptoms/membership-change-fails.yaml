id: membership-change-fails
group: S
question:
  zh: "为什么成员变更之后，我的集群卡住了，或者成员列表又变了回去？"
  en: "Why does my cluster get stuck, or forget its members, after a membership change?"
answer:
  zh: "成员配置是日志的一部分，每一个多数派都由它决定。请打印每个节点正在使用的配置及其 index。"
  en: "The configuration is a part of the log, and it decides every majority. Print the configuration that each node uses, with its index."
causes:
  - question: add-empty-server
    test: { scenario: add-empty-server }
    text:
      zh: "新节点还没追上就被算作投票成员，或者它根本收不到日志。"
      en: "The new node counts as a voter before it has caught up, or it never gets the log."
  - question: snapshot-during-config-change
    test: { suite: newcomers }
    text:
      zh: "节点重启后从命令行读取成员列表，而不是从快照和日志中恢复。这时变更起初正常，直到有节点被杀。"
      en: "A restarted node takes its members from its command line, and not from its snapshot and its log. The change then works until a node is killed."
  - question: overlapping-config-changes
    test: { scenario: config-change-in-partition }
    text:
      zh: "上一次变更还没提交就开始了下一次，或者配置所在的日志已被覆盖，配置却仍然生效。"
      en: "A second change begins before the first is committed, or a configuration stays in force after its entry was overwritten."
  - question: removed-server-disrupts
    test: { scenario: removed-server-disrupts }
    text:
      zh: "被移除的节点还在运行，它的投票请求迫使 leader 下台。"
      en: "A removed node keeps running, and its requests for votes depose the leader."
