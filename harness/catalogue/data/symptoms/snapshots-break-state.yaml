id: snapshots-break-state
group: S
question:
  zh: "为什么加了快照之后，我的存储会丢 key 或者下标越界？"
  en: "Why does my store lose keys or panic on an index since I added snapshots?"
answer:
  zh: "压缩之后，日志的 index 不再等于它在数组中的位置，而且快照必须能代替被删除的日志中的全部内容。"
  en: "After a compaction, a log index is no longer a position in the log, and the snapshot must replace all that the removed entries held."
causes:
  - question: snapshot-contents
    test: { suite: restart }
    text:
      zh: "快照缺少最后一条日志的 index 和 term、成员列表或请求 id，或者其中的状态与它的 index 不对应。这时节点重启后的状态就是错的。"
      en: "The snapshot lacks its last index and term, the members or the request ids, or its state is not that of its index. Nodes then come back with a wrong state."
  - question: snapshot-lagging-follower
    test: { scenario: snapshot-lagging-follower }
    text:
      zh: "某处代码仍在读取日志起点之前的条目，例如为了得到 prevLogTerm。这时落后的 follower 会导致节点崩溃。"
      en: "Some code still reads entries before the start of the log, as for the previous term of an append. A follower that lags then crashes a node."
  - question: stale-snapshot-install
    test: { suite: snapshots }
    text:
      zh: "follower 安装了比自己的状态更旧的快照，于是状态倒退了。"
      en: "A follower installs a snapshot that is older than its state, and so goes back in time."
  - question: snapshot-crash-atomicity
    test: { rules: [snapshot, snapshot-sync] }
    text:
      zh: "快照还没有写完并落盘，日志就被截掉了。"
      en: "The log is cut before the snapshot is complete and durable."
