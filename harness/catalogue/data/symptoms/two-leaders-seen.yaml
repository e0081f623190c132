id: two-leaders-seen
group: S
question:
  zh: "为什么我的集群里同时出现了两个 leader？"
  en: "Why do I see two leaders at the same time?"
answer:
  zh: "看到两个 leader 时，先比较它们的 term。term 不同的两个 leader 是正常的，旧 leader 得知新 term 后就会下台。同一个 term 有两个 leader 才是 bug。"
  en: "If you see two leaders, compare their terms first. Two leaders of different terms are normal until the old one hears of the new term. Two leaders of one term are a bug."
causes:
  - question: voted-for-lost
    test: { rules: [vote] }
    text:
      zh: "节点重启后忘了自己投过票，在同一个 term 里又投了一次。"
      en: "A node forgets its vote in a restart, and votes again in the same term."
  - question: current-term-lost
    test: { rules: [term] }
    text:
      zh: "节点重启后忘了自己的 term，又参加了旧的选举。"
      en: "A node forgets its term in a restart, and takes part in an old election."
  - question: delayed-vote-reply
    test: { suite: network }
    text:
      zh: "候选人把旧 term 的选票算了进来，或者把同一张票算了两次。这时消息一延迟，一个 term 就会有两个 leader。"
      en: "A candidate counts a vote of an earlier term, or counts one vote twice. Delayed messages then give one term two leaders."
  - question: term-check-off
    test: { rules: [old-term] }
    text:
      zh: "没有在每个请求和回复中比较 term，所以旧 leader 仍被服从，一直不下台。"
      en: "Terms are not compared in every request and reply, so the old leader is still obeyed and never steps down."
