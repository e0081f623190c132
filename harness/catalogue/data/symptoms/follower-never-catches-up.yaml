id: follower-never-catches-up
group: S
question:
  zh: "为什么我的 follower 一直拒绝 AppendEntries，追日志很慢或者永远追不上？"
  en: "Why does my follower keep rejecting appends, and catch up slowly or never?"
answer:
  zh: "被拒绝之后，leader 必须回退到双方共有的一条日志，否则就要发送快照。请打印每个被拒绝的请求的 prevLogIndex 和 prevLogTerm。"
  en: "After a rejection, the leader must go back to an entry that both logs share, or else send a snapshot. Print the previous index and term of each rejected append."
causes:
  - question: log-repair-figure7
    test: { suite: partition }
    text:
      zh: "leader 没有减小 nextIndex，或者每个来回只减一，或者 follower 没有删除冲突的日志。这时被隔离过的 leader 会很晚才恢复，甚至无法恢复。"
      en: "The leader does not lower the next index, or lowers it by one entry in each round trip, or the follower keeps its conflicting entries. A leader that was cut off then recovers late or never."
  - question: snapshot-lagging-follower
    test: { scenario: snapshot-lagging-follower }
    text:
      zh: "follower 需要的日志已被 leader 压缩掉，而 leader 没有发送快照。这时只有长时间离线才会出问题。"
      en: "The leader has compacted the entries that the follower needs, and sends no snapshot. Only a long absence then fails."
  - question: network-half-open
    test: { scenario: network-half-open }
    text:
      zh: "leader 在一个已经失效的连接上无限等待，从不重新建立连接。"
      en: "The leader waits on a dead connection without a timeout, and never opens a new one."
  - question: log-tail-truncated
    test: { suite: disk }
    text:
      zh: "follower 丢失了已经确认过的日志，而 leader 不会回退到 matchIndex 之前。这只会在断电之后发生。"
      en: "The follower has lost entries that it had acknowledged, and the leader does not go back below its match index. This happens only after a power failure."
