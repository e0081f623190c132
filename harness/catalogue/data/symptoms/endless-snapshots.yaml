id: endless-snapshots
group: S
question:
  zh: "为什么我的 leader 反复给同一个 follower 发快照？"
  en: "Why does my leader send snapshots to the same follower again and again?"
answer:
  zh: "发完快照之后，leader 必须从快照之后的那条日志继续。请比较每个快照的 index 和之后该 follower 的 nextIndex。"
  en: "After a snapshot, the leader must go on with the entry that follows it. Compare the index of each snapshot with the follower's next index afterwards."
causes:
  - question: snapshot-lagging-follower
    test: { scenario: snapshot-lagging-follower }
    text:
      zh: "传输完成后 leader 没有推进 nextIndex，或者 follower 拒绝了快照之后的第一个 AppendEntries。这时即使负载很轻，它也追不上。"
      en: "The leader does not advance the next index after the transfer, or the follower rejects the first append after its snapshot. It then never catches up, even under a light load."
  - question: snapshot-treadmill
    test: { suite: snapshots }
    text:
      zh: "leader 在传输期间又压缩了日志，所以快照到达时已经过时。这时只有写入停止，follower 才能追上。"
      en: "The leader compacts its log during the transfer, so the snapshot is out of date when it arrives. The follower then catches up only when the writes stop."
  - question: snapshot-transfer-interrupted
    test: { scenario: snapshot-transfer-interrupted }
    text:
      zh: "传输超时或中断，留下的残余又破坏了下一次尝试。"
      en: "The transfer times out or breaks, and leaves a part that spoils the next attempt."
