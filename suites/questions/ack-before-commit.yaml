# A leader receives a write while it is cut off, alone or with one follower. The other nodes elect a new leader.
# What must be seen: if the client gets its answer before a majority has the write, an acknowledged write is lost.
version: 1
name: ack-before-commit
question:
  group: C
  asked: [S0-033, S0-096, S1-008, S3-007, S0-100, S0-126]
  zh: "多个副本写入如何保证一致性和可靠性？"
  en: "How do writes to several replicas stay consistent and reliable: may a write be acknowledged before a majority has it?"
  answer:
    zh: "多数派还没有拿到写入就确认是不安全的，必须先在多数派落盘并提交。只写了本地就确认，leader 一旦失效，已确认的写就会丢。"
    en: "Acknowledging a write before a majority has it is unsafe. A write must first be durable on a majority and committed. If the leader acknowledges after its local write alone, the write is lost when the leader fails."
  why:
    zh: |
      “先多数、后确认”使确认有意义：任何以后当选的 leader 都有这条日志。
      异步复制就是关掉这一条。等一个 follower 的确认而不要求 leader 自己落盘，同样少了一份副本，掉电时
      会丢。
    en: |
      If a majority has the entry before the client gets its answer, every later leader has the entry too.
      Asynchronous replication switches this rule off. A leader that counts one follower before its own sync
      is also one copy short. A power failure shows that.
  sources: ["paper 5.3"]
system:
  use: raftkv
  nodes: 5
  data: memory
  rules: { preset: paper, election_timer: manual, noop_on_election: false }
steps:
  - campaign: n1
  - wait: role(n1) = leader@1
  - put: { at: n1, key: x, value: 1, expect: ok }
  - wait: last_index(n2) = 1 and last_index(n3) = 1 and last_index(n4) = 1 and last_index(n5) = 1
  - cut: ${{ cut }}
  - begin: { put: { at: n1, key: x, value: 2 }, as: w }
  - wait: last_index(n1) = 2
  - wait: acked(w)
    within: 100ms
    else: []
  - campaign: n3
  - wait: role(n3) = leader@2
  - put: { at: n3, key: y, value: 1, expect: ok }
  - get: { at: n3, key: x, expect: ok }
checks: [linearizable, lost-commits, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
matrix:
  - cell: commit
    rules: { ack_at: commit }
    values: { cut: "n1 <-> n2, n3, n4, n5" }
    expect: safe
  - cell: local-append
    rules: { ack_at: local_append }
    values: { cut: "n1 <-> n2, n3, n4, n5" }
    expect: { violates: [linearizable, lost-commits] }
  # One follower has the write, and is cut off together with the leader.
  - cell: commit-with-a-follower
    rules: { ack_at: commit }
    values: { cut: "n1, n2 <-> n3, n4, n5" }
    expect: safe
  - cell: first-ack
    rules: { ack_at: first_ack }
    values: { cut: "n1, n2 <-> n3, n4, n5" }
    expect: { violates: [linearizable, lost-commits] }
