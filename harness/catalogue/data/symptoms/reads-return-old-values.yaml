id: reads-return-old-values
group: S
question:
  zh: "为什么写入成功之后，我的存储读到的还是旧值？"
  en: "Why does my store return an old value right after a successful write?"
answer:
  zh: "如果之后的读能看到这次写入，那么数据没有丢，问题出在读路径上。请查看是哪个节点回答的，以及它当时的角色和 term。"
  en: "If a later read shows the write, nothing was lost, and the bug is in the read path. Look up which node answered, and in which role and term."
causes:
  - question: read-without-wait-apply
    test: { suite: race }
    text:
      zh: "读请求没有等已提交的日志应用完。这种错误不需要任何故障就可能出现。"
      en: "A read does not wait until the committed entries are applied. This can fail without any fault."
  - question: follower-read
    test: { scenario: read-lagging-follower }
    text:
      zh: "follower 直接用本地状态回答。这时被隔离的 follower 会返回旧值。"
      en: "A follower answers from its own state. Reads are then stale at a follower that is cut off."
  - question: read-index-unconfirmed
    test: { rules: [deposed] }
    text:
      zh: "leader 没有确认自己仍是 leader 就回答了读请求。"
      en: "A leader answers without confirming that it still leads."
  - question: read-index-new-leader-noop
    test: { rules: [no-op] }
    text:
      zh: "新 leader 还没有提交本 term 的日志就回答了读请求。"
      en: "A new leader answers before it has committed an entry of its own term."
  - question: lease-read-clock
    test: { scenario: lease-read-clock }
    text:
      zh: "租约过于相信时钟，leader 已被取代而租约还没到期。这时 leader 的时钟一出错就会读到旧值。"
      en: "A lease outlasts the leadership, because it trusts the clock too much. Reads are then stale when the leader's clock is wrong."
