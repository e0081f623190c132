id: old-leader-stays
group: S
question:
  zh: "为什么我的旧 leader 被取代之后还不下台？"
  en: "Why does my old leader not step down after it was replaced?"
answer:
  zh: "被隔离的 leader 无法知道自己已被取代。但只要它重新联系上其他节点，第一个带有更高 term 的请求或回复就必须让它退为 follower。"
  en: "A leader that is cut off cannot know of its successor. But once it reaches the others again, the first request or reply with a higher term must make it a follower."
causes:
  - question: term-check-off
    test: { rules: [old-term] }
    text:
      zh: "follower 仍然接受它的 AppendEntries，或者回复时没有带上自己的 term。"
      en: "The followers accept its appends, or do not answer them with their own term."
  - question: one-leader-per-term
    test: { suite: partition }
    text:
      zh: "它只比较请求中的 term，不比较回复中的，或者发心跳的循环不检查自己的角色。这时运行的页面会显示，分区恢复之后仍有两个 leader。"
      en: "It compares the terms of requests but not those of replies, or its heartbeat loop does not check its role. The page of the run then shows two leaders after a partition has healed."
  - question: network-half-open
    test: { scenario: network-half-open }
    text:
      zh: "它的连接仍然是失效的，所以网络虽然恢复了，它还是收不到任何消息。"
      en: "Its connections are still dead, so it hears nothing although the network is back."
