id: unstable-leader
group: S
question:
  zh: "明明没有故障，为什么我的集群一直在换 leader？"
  en: "Why does my cluster keep electing new leaders although nothing has failed?"
answer:
  zh: "follower 只要在一个选举超时内没有收到消息就会参选。所以要么是心跳来晚了，要么是心跳没有重置它的定时器。"
  en: "A follower stands for election whenever it has heard nothing for one election timeout. So the heartbeats come late, or they do not reset its timer."
causes:
  - question: election-timeout-choice
    test: { suite: race }
    text:
      zh: "选举超时与心跳间隔太接近，或者收到 AppendEntries 时没有重置定时器，或者新 leader 没有立即发心跳。这时即使在这个不注入故障的运行中，leader 也会更换。"
      en: "The timeout is too close to the heartbeat interval, or an append does not reset the timer, or a new leader sends no heartbeat at once. The leader then changes even in this run, which injects no fault."
  - question: slow-disk-leader
    test: { scenario: slow-disk-leader }
    text:
      zh: "心跳排在 fsync、快照或锁的后面。这时 leader 的磁盘一变慢就会引发选举。"
      en: "Heartbeats wait behind a sync, a snapshot or a lock. A slow disk at the leader then causes elections."
  - question: big-value
    test: { scenario: big-value }
    text:
      zh: "心跳在同一个连接上排在很大的 AppendEntries 后面。这时写入一个大 value 就会引发选举。"
      en: "Heartbeats wait behind large appends on the same connection. A large value then causes an election."
  - question: rejoin-term-inflation
    test: { scenario: rejoin-term-inflation }
    text:
      zh: "某个节点的链路不好，它增加 term 并迫使 leader 下台，因为存储没有 PreVote。实测结果会说明它的回归是否引发了选举。"
      en: "One node has a bad link, raises its term, and deposes the leader, because the store has no PreVote. The answer says whether its return caused an election."
