# A leader writes its own copy first, and then a majority. It fails in the middle of a write, is replaced by a lagging
# node, or is cut off.
# What must be seen: each of three protections is needed.
version: 1
name: nwr-with-leader
question:
  group: I
  asked: [S0-036]
  en: "If quorum reads and writes also get a leader that is written first, what goes wrong?"
  zh: "如果 Quorum 读写也设置一个 leader 并且先写 leader，会有什么问题？"
  answer:
    en: "Quorum reads and writes with a leader that is written first are unsafe. The leader has a write before any quorum has it. So a client can read a value that is later lost with that leader. To fix this you need a commit point, terms and an election restriction. The result is Raft."
    zh: "给 quorum 读写加一个先写的 leader 是不安全的：leader 先于 quorum 拿到写，客户端可能读到一个随 leader 宕机而丢失的值。要修好就得加上提交点、任期和选举限制，那就是 Raft。"
  why:
    en: |
      Confirmed reads correspond to Raft's commit point. Recovery from a majority does the work of the
      election restriction.
      Epochs correspond to terms. With all three, the design is a consensus protocol.
    zh: |
      确认之后才返回的读，对应 Raft 的提交点；从多数派恢复，起的是选举限制的作用。
      epoch 就是 term。三样都有，这个设计就是一个共识协议。
  sources: ["paper 5.4"]
system: { use: quorum-leader, nodes: 3, data: memory, rules: { election_timer: manual } }
procedures:
  unfinished:
    steps:
      - isolate: n1
      - begin: { put: { at: n1, key: x, value: 1 }, as: w }
      - wait: last_index(n1) = 1
      - get: { at: n1, key: x, timeout: 400ms }
      - kill: n1
      - elect: n2
      - get: { at: n2, key: x, expect: ok }
  lagging:
    steps:
      - cut: n1 <-> n3
      - put: { at: n1, key: x, value: 1, expect: ok }
      - kill: n1
      - elect: n3
      - get: { at: n3, key: x, expect: ok }
  # n1 does not hear of its successor, and both reach n3.
  two-leaders:
    steps:
      - cut: n1 <-> n2
      - elect: n2
      - put: { at: n2, key: y, value: 1, expect: ok }
      - begin: { put: { at: n1, key: x, value: 1 }, as: old }
      - wait: acked(old)
        within: 400ms
        else:
          - assert: pending(old) and role(n1) = leader
      - get: { at: n2, key: x, expect: ok }
steps:
  - campaign: n1
  - wait: role(n1) = leader and term(n2) = 1 and term(n3) = 1
  - call: ${{ story }}
op-timeout: 3s
finish: as-is
checks: [linearizable]
matrix:
  - cell: confirmed-reads
    rules: { leader_read: confirmed }
    values: { story: unfinished }
    expect: safe
  - cell: own-copy
    rules: { leader_read: own_copy }
    values: { story: unfinished }
    expect: { violates: [linearizable] }
  - cell: recovery
    rules: { leader_recovery: read_quorum }
    values: { story: lagging }
    expect: safe
  - cell: no-recovery
    rules: { leader_recovery: none }
    values: { story: lagging }
    expect: { violates: [linearizable] }
  - cell: epochs
    rules: { fencing: epoch }
    values: { story: two-leaders }
    expect: safe
  - cell: no-fencing
    rules: { fencing: none }
    values: { story: two-leaders }
    expect: { violates: [linearizable] }
