id: outdated-node-elected
group: S
question:
  zh: "为什么日志落后甚至为空的节点当上了我的 leader？"
  en: "Why did a node with an old or empty log become my leader?"
answer:
  zh: "当选者可以缺少未提交的日志。只有投票者比较日志的方法不对，或者丢了自己的那份，当选者才可能缺少已提交的日志。"
  en: "The winner may lack entries that were not committed. It can lack a committed one only if a voter compares the logs wrongly, or has lost its own copy."
causes:
  - question: election-restriction
    test: { rules: [longer-log] }
    text:
      zh: "最后一条日志的 term 相同时，投票者没有比较 index。"
      en: "A voter does not compare the last indexes when the last terms are equal."
  - question: vote-compare-rule
    test: { rules: [later-term] }
    text:
      zh: "投票者偏向更长的日志，或者比较的是当前 term，而不是最后一条日志的 term。"
      en: "A voter prefers the longer log, or compares the current terms instead of those of the last entries."
  - question: fsync-matrix
    test: { rules: [follower-sync] }
    text:
      zh: "投票者丢失了还没落盘就已确认的日志。"
      en: "A voter has lost entries that it acknowledged before it had synced them."
  - question: snapshot-contents
    test: { suite: snapshots }
    text:
      zh: "压缩之后，投票者忽略了快照中的最后 index 和 term，把自己的日志当成了空的。"
      en: "After a compaction, a voter takes its log for empty, because it ignores the last index and term of its snapshot."
