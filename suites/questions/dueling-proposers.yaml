# Two nodes propose values for one key. Accepts take 200 ms, and the second proposer begins in the middle of the first accept.
# What must be seen: without a backoff, each prepare cancels the accept of the other proposer. No answer is wrong.
version: 1
name: dueling-proposers
question:
  group: I
  asked: [S0-020, S0-091, S0-179, S0-192]
  en: "Can proposers of Paxos hold each other up for ever, and how do its elections differ from those of Raft?"
  zh: "Paxos 会活锁吗？它的选举和 Raft 有什么区别？"
  answer:
    en: "Proposers of Paxos can hold each other up for ever, which is called a livelock. Each proposer's prepare cancels the accept of the other one. A single leader or a random backoff ends it, just as random election timeouts end Raft's split votes."
    zh: "Paxos 的多个 proposer 可能一直互相阻挠，形成活锁：每个 proposer 的 prepare 都让对方的 accept 作废。固定一个 leader 或随机退避可以解决，正如 Raft 用随机选举超时解决分票。"
  why:
    en: |
      Paxos lets every proposer begin a round for every value, so each write can meet a competing proposer.
      Raft has that race only in elections. Safety never depends on which node wins.
    zh: |
      Paxos 允许每个 proposer 为每个值发起一轮，所以每次写都可能遇到对手。
      Raft 只在选举时有这种竞争。安全性从不取决于谁赢。
  sources: ["Lamport, Paxos made simple, 2.4"]
system: { use: paxos, nodes: 3, data: memory }
steps:
  - for-each: { N: nodes() }
    do:
      - put: { at: N, key: y, value: 0, expect: ok }
  - let: { before: last_index(n1) }
  - fault: { messages: { target: all, kinds: [append-entries], how: delay, by: 200ms } }
    label: slow
  - begin: { put: { at: n1, key: x, value: 1 }, as: a }
  - wait: last_index(n1) > before
    label: first
  - wait: elapsed(first) >= 90ms
  - begin: { put: { at: n2, key: x, value: 2 }, as: b }
  - wait: acked(a) or acked(b)
    within: ${{ patience }}
    else: []
  - assert: ${{ outcome }}
  - heal: slow
    label: over
  - wait: not pending(a) and not pending(b)
    within: 8s
  - get: { at: n3, key: x, expect: ok }
op-timeout: 7s
finish: as-is
checks: [linearizable]
matrix:
  - cell: random-backoff
    rules: { backoff: random }
    values: { patience: 5s, outcome: acked(a) or acked(b) }
    expect: safe
  - cell: no-backoff
    rules: { backoff: none }
    values: { patience: 1200ms, outcome: pending(a) and pending(b) }
    expect: { stalls: { for: 1s, after: slow, until: over } }
