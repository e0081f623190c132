id: commit-index-stuck
group: S
question:
  zh: "为什么我的 commitIndex 不前进，写入一直不被应用？"
  en: "Why does my commit index not advance, so that writes are never applied?"
answer:
  zh: "本 term 的日志被多数派保存后，leader 才会提交它，follower 则从 leader 的下一条消息得知。请打印 leader 上的各个 matchIndex，以及每个节点的 commitIndex。"
  en: "A leader commits an entry of its own term once a majority has it, and followers learn that from its next message. Print the match indexes at the leader, and the commit index at every node."
causes:
  - question: commit-quorum-arithmetic
    test: { suite: race }
    text:
      zh: "leader 没有更新 matchIndex，或者没有算上自己的日志，或者没有唤醒应用日志的线程。这时即使没有故障，写入也不会成功。"
      en: "The leader does not update a match index, or does not count its own log, or nothing wakes the thread that applies entries. No write then succeeds, even without a fault."
  - question: noop-commit-lag
    test: { rules: [no-op] }
    text:
      zh: "新 leader 没有追加空日志，所以旧日志要等到下一次写入才能提交。如果这期间的读看不到它们，这条规则就会被判为违反。"
      en: "A new leader appends no empty entry, so older entries stay uncommitted until the next write. The rule is broken if reads miss them meanwhile."
  - question: follower-commit-cap
    test: { scenario: node-rejoin-catchup }
    text:
      zh: "follower 忽略了心跳中的 commitIndex，或者它的日志始终与 leader 对不上。这时它就追不上来。"
      en: "A follower ignores the commit index in heartbeats, or its log never matches the leader's. It then does not catch up."
