# A value is chosen, and one acceptor misses it. Or only one acceptor has a value, and then it crashes.
# What must be seen: every kind of read that only looks at the acceptors fails in one of the two stories.
version: 1
name: paxos-chosen-not-read
question:
  group: I
  asked: [S0-062]
  en: "Can a Paxos write reach a majority and yet not be read?"
  zh: "Paxos 的写已经到了多数派，读却可能读不到吗？"
  answer:
    en: "A Paxos write can reach a majority and yet not be read, if the reader only looks at the acceptors. Too few of the acceptors that it asks may have the value. A read must run both phases, which recovers any chosen value."
    zh: "如果读者只查看 acceptor 的状态，Paxos 的写即使到达了多数派也可能读不到：它问到的 acceptor 里可能没有足够多的节点有这个值。读必须完整走两个阶段，这样已选定的值一定会被带回来。"
  why:
    en: |
      A reader that sees a value on one of two acceptors cannot tell whether the value is chosen.
      If the reader says that there is no value, it may hide a chosen one. If it returns the value, that value
      may disappear later. A full round makes the answer true.
    zh: |
      读者在两个 acceptor 里只看到一个有这个值时，无法判断它是否已被选定。
      答“没有”可能漏掉已选定的值，答“有”则这个值可能消失。完整走一轮才能让答案成真。
  sources: ["Lamport, Paxos made simple, 2.3"]
system: { use: paxos, nodes: 3, data: memory }
procedures:
  chosen:
    steps:
      - cut: n1 <-> n3
      - put: { at: n1, key: x, value: 1, expect: ok }
      - assert: last_index(n2) = 1 and last_index(n3) = 0
      - get: { at: n3, key: x, expect: ok }
  unfinished:
    steps:
      - drop-messages: { type: append-entries, from: n1, to: n2 }
      - drop-messages: { type: append-entries, from: n1, to: n3 }
      - begin: { put: { at: n1, key: x, value: 1 }, as: w }
      - wait: last_index(n1) = 1
      # The first reader asks n1 and n2. The second one asks n2 and n3.
      - drop-messages: { type: append-reply, from: n3, to: n2 }
      - get: { at: n2, key: x, expect: ok, sees: 1 }
      - kill: n1
      - get: { at: n3, key: x, expect: ok }
steps:
  - call: ${{ story }}
op-timeout: 3s
finish: as-is
checks: [linearizable]
matrix:
  - cell: one-acceptor
    rules: { paxos_read: local }
    values: { story: chosen }
    expect: { violates: [linearizable] }
  - cell: agreeing-majority
    rules: { paxos_read: majority_agree }
    values: { story: chosen }
    expect: { violates: [linearizable] }
  - cell: latest-of-a-majority
    rules: { paxos_read: majority_max }
    values: { story: unfinished }
    expect: { violates: [linearizable] }
  - cell: full-round
    rules: { paxos_read: full_round }
    values: { story: chosen }
    expect: safe
  - cell: full-round-unfinished
    rules: { paxos_read: full_round }
    values: { story: unfinished }
    expect: safe
