id: wrong-reply
group: S
question:
  zh: "为什么我的客户端收到了另一条命令的结果？"
  en: "Why does my client get the result of another command?"
answer:
  zh: "leader 分配给命令的 index 并不是承诺，因为另一个 leader 可能在这个位置提交别的日志。请比较等待中的调用和被应用的日志各自的请求 id。"
  en: "The index that a leader gives to a command is no promise, because another leader may commit another entry there. Compare the request id of the waiting call with that of the applied entry."
causes:
  - question: ghost-write
    test: { rules: [waiter] }
    text:
      zh: "只按 index 匹配等待中的客户端，没有同时比较 term。"
      en: "A waiting client is matched by the index alone, and not also by the term."
  - question: retry-duplicate
    test: { suite: retries }
    text:
      zh: "去重表把保存的结果返回给了另一个调用，例如因为两个客户端用了同一个 id。如果存储文件给调用加了 id，这个套件就会重发调用。"
      en: "The table of request ids returns a saved result for another call, for example because two clients share an id. The suite repeats calls if the store file gives them ids."
  - question: t-rpc
    test: { suite: race }
    text:
      zh: "并发的调用共用缓冲区或连接，它们的回复被弄混了。这时即使没有故障也会出错。"
      en: "Concurrent calls share a buffer or a connection, and their replies are mixed up. This fails even without a fault."
