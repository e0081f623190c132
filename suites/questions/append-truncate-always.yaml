# A message with the first of three entries reaches a follower a second time, late. Then the leader crashes.
# What must be seen: if a follower truncates its log at the end of every message, it loses entries that it has acknowledged.
version: 1
name: append-truncate-always
question:
  group: C
  asked: [S0-145, S0-146]
  zh: "Raft会存在follower比leader日志多的情况吗，如何解决"
  en: "Can a follower have more entries than the leader, and may it truncate whenever it receives an AppendEntries?"
  answer:
    zh: "follower 只能从第一条冲突的日志处截断，即使它的日志比 leader 的多；没有冲突就不能截断，否则一条迟到的短消息会删掉已经确认的日志。"
    en: "A follower may truncate its log only from the first conflicting entry, even if it has more entries than the leader. If nothing conflicts, it must not truncate. Otherwise a short message that arrives late removes entries that the follower has acknowledged."
  why:
    zh: |
      AppendEntries 可能重复和乱序。先发的 [a] 在 [a,b,c] 之后才到，b、c 已被计入多数；每次都截断就等
      于收回确认。
      比 leader 多出来的日志若与 leader 没有冲突就留着，它们未提交，等冲突出现时再覆盖。检查的是
      prevLogIndex 处的条目，不是 follower 的最后一条。
    en: |
      AppendEntries messages may be duplicated and reordered. Suppose that [a] arrives after [a,b,c]. The
      leader has already counted b and c towards a majority, so truncating them takes the acknowledgement
      back.
      Entries beyond the end of the leader's log stay as long as nothing conflicts. They are uncommitted, and
      are overwritten when a conflict appears. The check looks at the entry at prevLogIndex, not at the
      follower's last entry.
  sources: ["paper figure 2", "Students' Guide to Raft"]
system:
  use: raftkv
  nodes: 3
  data: memory
  rules: { preset: paper, election_timer: manual, noop_on_election: false }
steps:
  - campaign: n1
  - wait: role(n1) = leader@1
  - cut: n3 <-> n1, n2
  - record-messages: { type: append-entries, from: n1, to: n2, count: 1 }
    label: early
  - add: { at: n1, key: set, value: 1, expect: ok }
  - add: { at: n1, key: set, value: 2, expect: ok }
  - add: { at: n1, key: set, value: 3, expect: ok }
  - wait: log(n2) = [1, 1, 1]
  # n1 has no time to repair anything.
  - isolate: n1
  - replay-messages: early
  - kill: n1
  # Its state machine is rebuilt from the log that is left.
  - wait: durable(n2) = last_index(n2)
  - restart: n2
  - heal: n2 <-> n3
  - elect: n2
  - add: { at: n2, key: set, value: 4, expect: ok }
  - members: { at: n2, key: set, expect: ok }
checks: [linearizable, lost-commits, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
matrix:
  - cell: on-conflict
    rules: { append_conflict: on_conflict }
    expect: safe
  - cell: always
    rules: { append_conflict: truncate_always }
    expect: { violates: [linearizable, lost-commits, leader-completeness, state-machine-safety] }
