# n1 wrote three entries in term 1 that no other node has. n2 committed other entries in term 2, and believes that n1 has them.
# What must be seen: if n1 does not check the previous entry, the logs have the same last entry but different earlier ones.
version: 1
name: consistency-check-off
question:
  group: C
  asked: [S0-045, S0-148, S4-009, S0-147, S1-006, S0-146]
  zh: "leader 和 follower 的日志 有一个index 上的 日志 term 相同，那么之前的日志也是相同的吗？"
  en: "If leader and follower have the same term at one index, are all earlier entries the same?"
  answer:
    zh: "两份日志在同一个 index 上的 term 相同，则之前的条目全部相同（Log Matching）。一个 term 只有一个 leader，它在一个 index 上只写一条；而每次追加都检查前一条的 index 和 term，归纳下去前面都相同。"
    en: "If two logs have the same term at one index, all their earlier entries are the same. This is Log Matching. A term has one leader, and that leader creates one entry for each index. Each append also checks the index and term of the previous entry. By induction, all earlier entries are the same."
  why:
    zh: |
      前半句保证同一位置的命令相同，后半句保证前缀相同。去掉 prevLogIndex/prevLogTerm 的检查，前半句还
      在，前缀就不再相同了。
      之后谁都不会发现：最后一条相同的两份日志看起来是一致的，状态机却已经不同。
    en: |
      One leader per term guarantees the same command at that index. The check of prevLogIndex and prevLogTerm
      guarantees the same prefix. Without the check, the first guarantee still holds, but the prefixes differ.
      Nobody notices this later. Two logs with the same last entry look equal, although the state machines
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
  # Entry 4 will be the first entry that n2 sends to n1. The message names 3/2 as the previous entry.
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
