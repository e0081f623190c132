id: write-applied-twice
group: S
question:
  zh: "为什么我的客户端的一次写入被执行了两次？"
  en: "Why was one write of my client applied twice?"
answer:
  zh: "一条命令被执行了两次时，先在日志里找到它。如果出现两次，说明重试没有被识别出来。如果只有一次，说明节点把同一条日志应用了两次。"
  en: "If a command was applied twice, look for it in the log. If it is there twice, a retry was not recognised. If it is there once, the node has applied one entry twice."
causes:
  - question: retry-duplicate
    test: { suite: retries }
    text:
      zh: "存储没有请求 id，或者只在提议命令时检查，而不是在应用时检查。如果存储文件给调用加了 id，这个套件就会重发调用。"
      en: "The store has no request ids, or checks them when it proposes a command and not when it applies it. The suite repeats calls if the store file gives them ids."
  - question: dedup-table-durability
    test: { suite: snapshots }
    text:
      zh: "快照里没有请求 id 的去重表。这时只有节点加载快照之后才会出现重复。"
      en: "The table of request ids is missing from the snapshot. Duplicates then appear only after a node has loaded a snapshot."
  - question: applied-index-durability
    test: { suite: restart }
    text:
      zh: "状态是持久的，但 lastApplied 没有和它一起保存，所以重启后日志又被应用了一遍。这会在计数器和列表上表现出来，而且不需要重试。"
      en: "The state is durable, but the applied index is not stored with it, so a restart applies entries again. That shows in counters and lists, and needs no retry."
