# Three replicas run without a leader. The cases are an unfinished write, a fast clock, two compare-and-sets, and small
# quorums.
# What must be seen: only plain reads and writes are linearizable, and only with write-back and logical versions.
version: 1
name: nwr-quorum
question:
  group: I
  asked: [S0-035, S0-175, S0-190, S2-009]
  en: "What do quorum (NWR) reads and writes lack compared with Raft?"
  zh: "Quorum（NWR）读写相比 Raft 有什么问题？"
  answer:
    en: "With W + R > N, a read finds the last completed write. But an unfinished write can be read once and then disappear. A write-back by the reader (ABD) fixes that. Compare-and-set still needs consensus."
    zh: "W + R > N 只保证读能碰到最近一次完成的写；没完成的写可能先被读到、之后又读不到。读者回写（ABD）能解决这一点，但 CAS 仍然需要共识。"
  why:
    en: |
      Overlapping quorums make sure that a read sees some copy of the last finished write. They do not order
      the writes, and they do not make a write all-or-nothing.
      Two compare-and-sets can both read the old value before either one writes. Raft adds the missing order.
    zh: |
      quorum 相交只保证能看到最近一次完成的写的某个副本，不提供顺序，也不保证要么全成要么全不成。
      两个 CAS 可以都在对方写入之前读到旧值。Raft 补上的正是顺序。
  sources: ["Attiya, Bar-Noy and Dolev 1995"]
system: { use: quorum, nodes: 3, data: memory }
procedures:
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
  lagging:
    steps:
      - drop-messages: { type: append-entries, to: n3 }
      - put: { at: n1, key: x, value: 1, expect: ok }
      - get: { at: n3, key: x, expect: ok }
  everywhere:
    steps:
      - put: { at: n1, key: x, value: 1, expect: ok }
      - kill: [n1, n2]
      - get: { at: n3, key: x, expect: ok }
  fast-clock:
    steps:
      - fault: { clock: { target: n1, change: forward, by: 1m } }
        label: ahead
      - put: { at: n1, key: x, value: 1, expect: ok }
      - put: { at: n2, key: x, value: 2, expect: ok }
      - get: { at: n3, key: x, expect: ok }
  two-swaps:
    steps:
      - put: { at: n3, key: x, value: 0, expect: ok }
      - wait: last_index(n1) = 1 and last_index(n2) = 1
      - cut: n1 <-> n2
      - hold-messages: { type: append-entries, to: n3 }
        label: writes
      - begin: { cas: { at: n1, key: x, from: 0, to: 1 }, as: a }
      - begin: { cas: { at: n2, key: x, from: 0, to: 2 }, as: b }
      - wait: last_index(n1) = 2 and last_index(n2) = 2 and held_back(writes) >= 2
      - release-messages: writes
      - wait: acked(a) and acked(b)
steps:
  - call: ${{ story }}
op-timeout: 3s
finish: as-is
checks: [linearizable]
matrix:
  - cell: write-back
    rules: { nwr_read: writeback }
    values: { story: unfinished }
    expect: safe
  - cell: newest-version
    rules: { nwr_read: max_version }
    values: { story: unfinished }
    expect: { violates: [linearizable] }
  - cell: w2-r2
    rules: { nwr_read: max_version }
    values: { story: lagging }
    expect: safe
  - cell: w3-r1
    rules: { nwr_read: max_version, write_quorum: all, read_quorum: one }
    values: { story: everywhere }
    expect: safe
  - cell: w1-r1
    rules: { nwr_read: max_version, write_quorum: one, read_quorum: one }
    values: { story: lagging }
    expect: { violates: [linearizable] }
  - cell: logical-versions
    rules: { nwr_version: lamport }
    values: { story: fast-clock }
    expect: safe
  - cell: wall-clock-versions
    rules: { nwr_version: wall_clock }
    values: { story: fast-clock }
    expect: { violates: [linearizable] }
  - cell: compare-and-set
    rules: { nwr_cas: read_then_write }
    values: { story: two-swaps }
    expect: { violates: [linearizable] }
