id: replicas-diverge
group: S
question:
  zh: "为什么我的各个节点上的数据或日志不一样？"
  en: "Why do my nodes hold different data or different logs?"
answer:
  zh: "副本不一致时，请比较 commitIndex 之前的日志，因为它之后的日志本来就可以不同。如果日志相同，问题出在应用日志上，否则出在复制上。"
  en: "When replicas differ, compare their logs up to the commit index, because logs may differ beyond it. If they are equal, the bug is in applying them, and otherwise in replicating them."
causes:
  - question: consistency-check-off
    test: { rules: [log-matching] }
    text:
      zh: "follower 接受 AppendEntries 或心跳时，没有检查前一条日志的 term。"
      en: "A follower accepts an append or a heartbeat without checking the term of the previous entry."
  - question: follower-commit-cap
    test: { rules: [follower-commit] }
    text:
      zh: "follower 直接采用 leader 的 commitIndex，于是提交了前任 leader 留下的日志。"
      en: "A follower adopts the leader's commit index, and so commits the entries of an earlier leader."
  - question: apply-before-commit
    test: { suite: partition }
    text:
      zh: "节点在日志提交之前就应用了它。这时被隔离过的 leader 会留下别的节点都没有的值。"
      en: "A node applies entries before they are committed. A leader that was cut off then keeps values that nobody else has."
  - question: nondeterministic-apply
    test: { suite: kill }
    text:
      zh: "应用日志的结果取决于时间、随机数或线程的执行顺序。这时各条规则都成立，但一换 leader 值就变了。"
      en: "Applying an entry depends on the time, on random numbers or on the order of threads. Values then change with the leader, although the rules hold."
