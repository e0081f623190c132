# The followers have just answered a leader's heartbeats. The leader is cut off and deposed. Then a client reads a changed key
# from it.
# What must be seen: answers from before the read confirm nothing. Only a round that begins after the read does.
version: 1
name: read-index-unconfirmed
question:
  group: E
  asked: [S0-216, S2-018, S4-006]
  zh: "怎么保证你读的时候leader还是真正的leader？（读之前先发个心跳）"
  en: "How does a leader make sure that it still leads when it reads (a heartbeat first)?"
  answer:
    zh: "leader 要确认自己仍是 leader，必须在读请求到达之后再开始一轮心跳，得到多数派的回应才回答。用读到达之前的旧回应来证明，是不安全的。"
    en: "To confirm that it still leads, a leader sends a round of heartbeats after a read has arrived, and waits until a majority answers. Answers from before the read prove nothing."
  why:
    zh: |
      旧的回应只说明它“当时”是 leader；之后可能已有新 leader 确认了新的写。
      不算浪费：一轮心跳可以服务它开始之前排队的所有读。还嫌多，可以用 lease，用时钟代替这一轮。
    en: |
      An old answer only shows that the node led at that time. A new leader may have acknowledged writes since
      then.
      The cost is small, because one round serves all reads that were waiting when it began. A lease saves the
      round, but it relies on clocks.
  sources: ["thesis 6.4"]
system:
  use: raftkv
  nodes: 3
  data: memory
  rules: { preset: paper, election_timer: manual, read_mode: read_index, heartbeat_interval: 20ms }
steps:
  - campaign: n1
  - wait: role(n1) = leader@1
  - put: { at: n1, key: x, value: 1, expect: ok }
  # The followers have answered a round of heartbeats by then.
  - wait: commit(n2) = commit(n1) and commit(n3) = commit(n1)
  - get: { at: n1, key: x, expect: ok, sees: 1 }
  - isolate: n1
  - campaign: n2
  - wait: role(n2) = leader@2 and role(n1) = leader@1
  - put: { at: n2, key: x, value: 2, expect: ok }
  - get: { at: n1, key: x, timeout: 300ms }
  - assert: role(n1) = leader@1
checks: [linearizable, lost-commits, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
matrix:
  - cell: fresh-round
    rules: { read_index_confirm: fresh_round }
    expect: safe
  - cell: stale-acks
    rules: { read_index_confirm: stale_acks }
    expect: { violates: [linearizable] }
  - cell: none
    rules: { read_index_confirm: none }
    expect: { violates: [linearizable] }
