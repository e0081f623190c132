# Three of five nodes, or all five, lose power at the same time after an acknowledged write.
# What must be seen: nothing is lost if writes are synced before they are acknowledged. Otherwise at least one write is
# lost.
version: 1
name: power-loss-whole-rack
question:
  group: P
  asked: []
  zh: "整个机架（5 个中的 3 个，或全部）同时掉电会怎样？"
  en: "What if a whole rack loses power, 3 of 5 nodes or all?"
  answer:
    zh: "只要每个写在确认之前都已 fsync，多个甚至全部节点断电也不会丢数据，来电后集群即可恢复。定期 fsync 则会丢已确认的写，多副本也没用。"
    en: "A power failure of several or all nodes loses nothing if every write was synced before it was acknowledged. The cluster then recovers. If nodes sync only at intervals, acknowledged writes are lost despite the copies."
  why:
    zh: |
      副本能代替 fsync 的前提是故障相互独立；同一个机架、同一路电源不是独立的。
      3 个一起忘记同一段日志，剩下两个就算还有，也可能凑不成下一个多数派。
    en: |
      Copies can replace an fsync only if failures are independent. Failures in one rack with one power supply
      are not independent.
      Suppose that three nodes forget the same entries. The other two may still have those entries, but they
      may not be in the next majority.
  sources: ["Jepsen: NATS 2.12.1"]
system:
  use: raftkv
  nodes: 5
  data: memory
  rules: { preset: paper, election_timer: manual, noop_on_election: false }
steps:
  - campaign: n1
  - wait: role(n1) = leader@1
  - put: { at: n1, key: k, value: 0, expect: ok }
  - wait: converged()
  # x is only in one rack, on n1, n2 and n3.
  - hold-messages: { type: append-entries, to: n4 }
    label: fourth
  - hold-messages: { type: append-entries, to: n5 }
    label: fifth
  - put: { at: n1, key: x, value: 1, expect: ok }
  - wait: log(n2) = [1, 1] and log(n3) = [1, 1]
  - power-loss: ${{ dark }}
  # The messages that the dead leader had sent to the others are lost too.
  - if: running(n4)
    then:
      - discard-messages: fourth
      - discard-messages: fifth
  - start: ${{ dark }}
  - let: { t: term(n4) }
  # n4 lacks x. Whether it can be elected depends on the entries that n1, n2 and n3 still have. Two of them have to vote
  # for n4 or for n5.
  - repeat: 5
    until: term(n4) > t and term(n1) = term(n4) and term(n2) = term(n4) and term(n3) = term(n4)
    do:
      - campaign: { node: n4, expect: any }
      - wait: term(n4) > t and term(n1) = term(n4) and term(n2) = term(n4) and term(n3) = term(n4)
        within: 200ms
        else: []
  - wait: role(n4) = leader
    within: 250ms
    else:
      - assert: last_log(n2) = 2/1 and last_log(n4) = 1/1
      - campaign: n2
      - wait: role(n2) = leader
  - let: { L: leader() }
  - put: { at: L, key: y, value: 1, expect: ok }
  - get: { at: L, key: x }
checks: [linearizable, lost-commits, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
matrix:
  - cell: rack-synced
    rules: { fsync: before_ack }
    values: { dark: [n1, n2, n3] }
    expect: safe
  - cell: rack-unsynced
    rules: { fsync: interval:1000ms }
    values: { dark: [n1, n2, n3] }
    expect: { violates: [lost-commits, linearizable, leader-completeness, state-machine-safety, log-matching, vote-once, election-safety] }
  - cell: rack-never
    rules: { fsync: never }
    values: { dark: [n1, n2, n3] }
    expect: { violates: [lost-commits, linearizable, leader-completeness, state-machine-safety, log-matching, vote-once, election-safety] }
  - cell: all-synced
    rules: { fsync: before_ack }
    values: { dark: [n1, n2, n3, n4, n5] }
    expect: safe
  - cell: all-unsynced
    rules: { fsync: interval:1000ms }
    values: { dark: [n1, n2, n3, n4, n5] }
    expect: { violates: [lost-commits, linearizable, leader-completeness, state-machine-safety, log-matching, vote-once, election-safety] }
  - cell: all-never
    rules: { fsync: never }
    values: { dark: [n1, n2, n3, n4, n5] }
    expect: { violates: [lost-commits, linearizable, leader-completeness, state-machine-safety, log-matching, vote-once, election-safety] }
