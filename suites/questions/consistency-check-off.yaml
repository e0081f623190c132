# n1 wrote three entries for itself alone in term 1, n2 committed others in term 2, and n2 believes that n1 has them.
# What must be seen where n1 does not look at what comes before: the same last entry, and different ones below it.
version: 1
name: consistency-check-off
question:
  group: C
  asked: [S0-045, S0-148, S4-009, S0-147, S1-006, S0-146]
  zh: "leader 和 follower 的日志 有一个index 上的 日志 term 相同，那么之前的日志也是相同的吗？"
  en: "If leader and follower have the same term at one index, are all earlier entries the same?"
  answer:
    zh: "是的（Log Matching）。一个 term 只有一个 leader，它在一个 index 上只写一条；而每次追加都检查前一条的 index 和 term，归纳下去前面都相同。"
    en: "Yes (Log Matching). A term has one leader, which creates one entry for an index; and each append checks the index and term of the entry before, so by induction everything before is the same."
  why:
    zh: |
      前半句保证同一位置的命令相同，后半句保证前缀相同。去掉 prevLogIndex/prevLogTerm 的检查，前半句还
      在，前缀就不再相同了。
      之后谁都不会发现：最后一条相同的两份日志看起来是一致的，状态机却已经不同。
    en: |
      The first half makes the command at that place the same, the second the prefix. Without the
      check of prevLogIndex and prevLogTerm the first half remains and the prefixes differ.
      Nobody notices later: two logs with the same last entry look equal while the state machines
      differ.
  sources: ["paper 5.3 and figure 3"]
system:
  use: raftkv
  nodes: 3
  data: memory
  rules: { preset: paper, election_timer: manual, noop_on_election: false, heartbeat_interval: 20ms }
steps:
  - campaign: n1
  - wait: role(n1) = leader@1
  - append: { at: n1, key: list, value: 1, expect: ok }
  - wait: commit(n2) = 1 and commit(n3) = 1
  - isolate: n1
  - begin: { append: { at: n1, key: list, value: 11 } }
  - begin: { append: { at: n1, key: list, value: 12 } }
  - begin: { append: { at: n1, key: list, value: 13 } }
  - wait: log(n1) = [1, 1, 1, 1]
  - campaign: n2
  - wait: role(n2) = leader@2
  - append: { at: n2, key: list, value: 2, expect: ok }
  - append: { at: n2, key: list, value: 3, expect: ok }
  - wait: log(n2) = [1, 2, 2] and log(n3) = [1, 2, 2]
  # Entry 4 will be the first that n2 sends to n1, with the words "behind 3/2".
  - poke: { at: n2, of: n1, next-index: 4 }
  - append: { at: n2, key: list, value: 4, expect: ok }
  - poke: { at: n2, of: n1, next-index: 4 }
  - heal: all
  - wait: last_log(n1) = 4/2
  - wait: commit(n1) = 4
    within: 300ms
    else: []
  - get: { at: n2, key: list, expect: ok }
  # The logs look equal, so n1 can lead and answer from its own state.
  - elect: n1
  - append: { at: n1, key: list, value: 5, expect: ok }
  - get: { at: n1, key: list, expect: ok }
checks: [linearizable, lost-commits, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
matrix:
  - cell: checked
    rules: { consistency_check: true }
    expect: safe
  - cell: unchecked
    rules: { consistency_check: false }
    expect: { violates: [linearizable, lost-commits, leader-completeness, log-matching, state-machine-safety] }
