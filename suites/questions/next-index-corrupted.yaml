# The leader's next index or match index for n2 is overwritten. n3 is cut off, so each commit needs n2.
# What must be seen: the follower's check repairs any next index. A wrong match index commits an entry that no follower has.
version: 1
name: next-index-corrupted
question:
  group: C
  asked: [S1-021]
  zh: "假设硬件或软件错误破坏了 Leader 为某个特定 Follower 存储的 nextIndex 值。这是否会影响系统的安全？"
  en: "A hardware or software error corrupts the nextIndex that a leader stores for a follower: is safety affected?"
  answer:
    zh: "nextIndex 损坏不影响安全性。nextIndex 只是猜测，follower 的一致性检查会验证它：太大就被拒绝后回退，太小只是重复发送。"
    en: "A corrupted nextIndex does not affect safety. nextIndex is only a guess, and the follower's consistency check verifies it. If it is too large, the follower refuses and the leader goes back. If it is too small, the leader only sends entries again."
  why:
    zh: |
      这个“不影响”依赖两件事：follower 只在发现冲突时截断，重复的旧日志不会删掉后面已确认的；
      matchIndex 只从 follower 的确认得来，不从 nextIndex 推算。
      matchIndex 不同，它是承诺，提交就靠它；它被破坏就不安全。超出日志末尾的值要收回到末尾加一，不能
      崩溃。
    en: |
      This rests on two rules. First, a follower truncates only at a conflict, so an old message removes no
      acknowledged entry. Second, matchIndex comes only from acknowledgements, never from nextIndex.
      matchIndex is different. Commits rely on it, so a corrupted matchIndex is unsafe.
      A leader must reset a nextIndex beyond its log to the last index plus one. That value must not crash the
      leader.
  sources: ["paper 5.3", "Raft quiz"]
system:
  use: raftkv
  nodes: 3
  data: memory
  rules: { preset: paper, election_timer: manual, noop_on_election: false, max_entries_per_append: 1, heartbeat_interval: 20ms }
procedures:
  # Try one wrong value after the other, each before a write that needs n2.
  every-value:
    steps:
      - poke: { at: n1, of: n2, next-index: 1 }
      - put: { at: n1, key: x, value: 11, expect: ok }
      - poke: { at: n1, of: n2, next-index: 3 }
      - put: { at: n1, key: x, value: 12, expect: ok }
      - let: { end: last_index(n1) }
      - poke: { at: n1, of: n2, next-index: end + 1 }
      - put: { at: n1, key: x, value: 13, expect: ok }
      - poke: { at: n1, of: n2, next-index: end + 1000 }
      - put: { at: n1, key: x, value: 14, expect: ok }
      - poke: { at: n1, of: n2, next-index: 0 }
      - put: { at: n1, key: x, value: 15, expect: ok }
      - get: { at: n1, key: x, expect: ok, sees: 15 }
      # n3 has no entry, but the leader believes that n3 has all entries.
      - heal: all
      - poke: { at: n1, of: n3, next-index: 11 }
      - wait: log(n3) = log(n1) and log(n2) = log(n1)
      - assert: running(n1) and role(n1) = leader@1
  # The index is too low, so all entries are sent again. The first of them reaches n2, and then n1 crashes.
  too-low-and-crash:
    steps:
      - hold-messages: { type: append-entries, from: n1, to: n2, skip: 1 }
        label: rest
      - poke: { at: n1, of: n2, next-index: 1 }
      - wait: held_back(rest) >= 1
      - call: crash-and-elect
  # The index is far too high while a reply is on its way. n2 has entry 6, and entry 7 was never sent to it.
  too-high-and-crash:
    steps:
      - hold-messages: { type: append-reply, from: n2, to: n1 }
        label: reply
      - begin: { put: { at: n1, key: z, value: 6 }, as: first }
      - wait: last_index(n2) = 6 and held_back(reply) >= 1
      - begin: { put: { at: n1, key: x, value: 7 }, as: second }
      - wait: last_index(n1) = 7
      - poke: { at: n1, of: n2, next-index: 1000 }
      - cut: n1 <-> n2
      - release-messages: reply
      - wait: acked(second)
        within: 150ms
        else: []
      - call: crash-and-elect
  # n1 believes that n2 has an entry that was never sent to it.
  match-and-crash:
    steps:
      - cut: n1 <-> n2
      - begin: { put: { at: n1, key: x, value: 6 }, as: w }
      - wait: last_index(n1) = 6
      - poke: { at: n1, of: n2, match-index: 6 }
      - wait: acked(w)
        within: 150ms
        else: []
      - call: crash-and-elect
  crash-and-elect:
    steps:
      - kill: n1
      # Its state machine is rebuilt from the remaining log.
      - wait: durable(n2) = last_index(n2)
      - restart: n2
      # n1 stays cut off, because its kernel still has unsent data.
      - heal: n2 <-> n3
      - elect: n2
      - put: { at: n2, key: y, value: 1, expect: ok }
      - get: { at: n2, key: x, expect: ok }
steps:
  - campaign: n1
  - wait: role(n1) = leader@1
  - cut: n3 <-> n1, n2
  - put: { at: n1, key: x, value: 1, expect: ok }
  - put: { at: n1, key: x, value: 2, expect: ok }
  - put: { at: n1, key: x, value: 3, expect: ok }
  - put: { at: n1, key: x, value: 4, expect: ok }
  - put: { at: n1, key: x, value: 5, expect: ok }
  - wait: last_index(n2) = 5
  - call: ${{ story }}
checks: [linearizable, lost-commits, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
matrix:
  - cell: every-value
    values: { story: every-value }
    expect: safe
  - cell: too-low
    values: { story: too-low-and-crash }
    expect: safe
  # When entry 1 arrives again, it removes the acknowledged entries after it.
  - cell: too-low-and-truncate-always
    rules: { append_conflict: truncate_always }
    values: { story: too-low-and-crash }
    expect: { violates: [linearizable, lost-commits, leader-completeness, state-machine-safety] }
  - cell: too-high
    rules: { pipelining: "off" }
    values: { story: too-high-and-crash }
    expect: safe
  # The leader counts its next index as if n2 had confirmed it.
  - cell: too-high-and-match-from-next-index
    rules: { pipelining: "off", match_from: next_index }
    values: { story: too-high-and-crash }
    expect: { violates: [linearizable, lost-commits, leader-completeness, state-machine-safety] }
  # Commits rely on the match index. No rule helps against a wrong one.
  - cell: match-index
    values: { story: match-and-crash }
    expect: { violates: [linearizable, lost-commits, leader-completeness, state-machine-safety] }
