id: requests-hang
group: S
question:
  zh: "为什么换了 leader 之后，我的客户端请求一直不返回，或者在节点之间来回重定向？"
  en: "Why do my client's requests hang, or bounce between nodes, after a change of leader?"
answer:
  zh: "选举期间的短暂中断是正常的。如果一直持续，要么是节点忘了某个等待中的请求，要么是客户端始终找不到新 leader。"
  en: "A short outage during an election is normal. If it lasts, a node has forgotten a waiting request, or the client never finds the new leader."
causes:
  - question: leader-loses-majority
    test: { scenario: minority-leader-writes }
    text:
      zh: "失去多数派的 leader 不下台，或者下台时没有让等待中的请求失败。这时发往该节点的调用都会超时。"
      en: "A leader without a majority does not step down, or does not fail its waiting requests when it does. Calls at that node then time out."
  - question: write-via-follower
    test: { suite: kill }
    text:
      zh: "term 变化后 follower 仍保留旧 leader 的地址，继续把请求重定向给它。如果这个套件通过了，请检查你自己的客户端，它必须退避并尝试其他节点。"
      en: "Followers still redirect to the old leader, because they keep its address when the term changes. If this suite passes, look at your own client, which must back off and try other nodes."
  - question: network-half-open
    test: { scenario: network-half-open }
    text:
      zh: "被转发的请求在一个已经失效的连接上无限等待。"
      en: "A forwarded request waits on a dead connection without a timeout."
