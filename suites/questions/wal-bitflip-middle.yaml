# A bit of an acknowledged entry flips on the disk of a node whose copy is needed. The entry is in the middle of the log.
# What must be seen: a node that truncates its log there forgets acknowledged entries. A node that does not check applies
# garbage. A node that refuses to start loses nothing.
version: 1
name: wal-bitflip-middle
question:
  group: P
  asked: []
  zh: "日志中间有一条记录损坏，可以从那里截断吗？"
  en: "A record in the middle of the log is damaged: may the node truncate there?"
  answer:
    zh: "从日志中间损坏的记录处截断是不安全的。中间的记录以及其后的都可能已确认并提交，截断等于忘记承诺。应当拒绝启动，再从其他节点重建。实际怎样取决于实现：它得有校验和，而有的存储会丢掉损坏的日志照常启动。"
    en: "Truncating the log at a damaged record in its middle is unsafe. That record and the later ones may be acknowledged and committed. A node that truncates them breaks its promise to keep them. It should refuse to start, and you should rebuild it from the other nodes. What happens depends on the implementation: it needs checksums, and some stores drop the damaged entries and start anyway."
  why:
    zh: |
      只有最后一条写了一半的记录可以截掉，因为写它时还没有确认。中间的坏记录后面还有完好的记录，说明它
      曾经写完。
      没有校验和更糟：坏的内容会被应用，只在这个节点上。一个少数派节点翻转一位就丢失已确认消息的例子确
      实发生过。
    en: |
      A node may drop only a half-written last record, because that record was never acknowledged. If good
      records follow a bad one, the bad one was once written completely.
      Without checksums it is worse, because the garbage is applied, and only on this node. There has been a
      real case where one flipped bit on a minority node lost acknowledged messages.
  sources: ["Protocol-Aware Recovery, FAST 2018", "Jepsen: NATS 2.12.1"]
system:
  use: raftkv
  nodes: 3
  data: memory
  rules: { preset: paper, election_timer: manual, noop_on_election: false }
steps:
  - campaign: n1
  - wait: role(n1) = leader@1
  - put: { at: n1, key: k, value: 0, expect: ok }
  - wait: log(n2) = [1] and log(n3) = [1]
  # x and y are on n1 and n2.
  - isolate: n3
  - put: { at: n1, key: x, value: 1, expect: ok }
  - put: { at: n1, key: y, value: 1, expect: ok }
  - wait: durable(n2) = 3
  - kill: [n1, n2]
  - corrupt-record: { node: n2, index: 2 }
  - heal: n2 <-> n3
  - start: { node: n2, expect: any }
    label: begun
  - if: refused_start(n2)
    then:
      - assert: no_leader()
    else:
      - repeat: 5
        until: term(n2) >= 2 and term(n2) = term(n3)
        do:
          - campaign: { node: n3, expect: any }
          - wait: term(n2) >= 2 and term(n2) = term(n3)
            within: 200ms
            else: []
      - wait: role(n3) = leader
        within: 250ms
        else:
          - assert: last_index(n2) > last_index(n3)
          - campaign: n2
          - wait: role(n2) = leader
      - let: { L: leader() }
      - put: { at: L, key: z, value: 1, expect: ok }
      - get: { at: L, key: x }
  - heal: all
    label: over
checks: [linearizable, lost-commits, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
matrix:
  - cell: truncate-torn-last
    rules: { wal_tail_repair: truncate_torn_last }
    expect: { behaviour: { never: elected, after: begun, until: over } }
  - cell: refuse
    rules: { wal_tail_repair: refuse }
    expect: { behaviour: { never: elected, after: begun, until: over } }
  - cell: truncate-at-first-bad
    rules: { wal_tail_repair: truncate_at_first_bad }
    expect: { violates: [linearizable, lost-commits, leader-completeness, state-machine-safety, log-matching] }
  - cell: no-checksum
    rules: { wal_checksum: false }
    expect: { violates: [linearizable, lost-commits, leader-completeness, state-machine-safety, log-matching] }
