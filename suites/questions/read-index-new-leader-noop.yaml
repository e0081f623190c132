# A leader acknowledges a write, and crashes before it announces the commit. A client reads that key from the next leader at
# once.
# What must be seen: a majority confirms the new leader. But it knows the commit index only after it has committed its own
# entry.
version: 1
name: read-index-new-leader-noop
question:
  group: E
  asked: [S4-007, S0-087, S0-120]
  zh: "讲一下新 leader 上任为什么要 append 一条空 entry？"
  en: "Why does a new leader append an empty entry, and may it read before that entry is committed?"
  answer:
    zh: "新 leader 在提交本 term 的日志之前就回答读是不安全的。它有所有已提交的日志，但不知道提交到哪里；只有提交了自己 term 的一条之后才知道。在那之前回答读，即使确认了身份也会读到旧值。"
    en: "Serving reads before an entry of its own term is committed is unsafe for a new leader. It has all committed entries, but it does not know which ones are committed. It learns that when an entry of its own term is committed. An earlier read can be stale, even if the leader has confirmed that it leads."
  why:
    zh: |
      例如前任提交并确认了 x=1，却没来得及把 commitIndex 告诉它。它的 commitIndex 落后，按它去读就没有
      x。
      所以读要等本 term 的第一次提交；空日志让这件事在没有客户端写时也马上发生，否则读会一直等到下一次
      写。
    en: |
      The old leader may have committed and acknowledged x=1 without telling the new leader. The new leader's
      commitIndex is then too low, and a read at that index misses x.
      So reads wait for the first commit of the term. With the empty entry, that commit happens at once, even
      if nobody writes. Without it, reads wait for the next write.
  sources: ["paper 8", "thesis 6.4"]
system:
  use: raftkv
  nodes: 3
  data: memory
  rules: { preset: paper, election_timer: manual, read_mode: read_index, heartbeat_interval: 20ms, read_timeout: 3s }
op-timeout: 3s
steps:
  - campaign: n1
  - wait: role(n1) = leader@1
  - put: { at: n1, key: x, value: 1, expect: ok }
  - wait: applied(n2) = applied(n1) and applied(n3) = applied(n1)
  - let: { known: commit(n2) }
  # n2 completes the majority, so it certainly has the entry.
  - cut: n1 <-> n3
  - crash-at: { node: n1, point: after_reply_before_commit_broadcast }
  - begin: { put: { at: n1, key: x, value: 2 }, as: w }
  - wait: exited(n1) and acked(w)
  - wait: last_index(n2) = known + 1
  - assert: commit(n2) = known
  # This is the time between the election and the first commit of the new term.
  - hold-messages: { type: append-reply, from: n3, to: n2 }
    label: replies
  - campaign: n2
  - wait: role(n2) = leader@2
  - begin: { get: { at: n2, key: x }, as: early }
  - wait: acked(early)
    within: 150ms
    else: []
  - release-messages: replies
    label: released
  - begin: { get: { at: n2, key: x }, as: r }
  # The wait of 0.4 s stands for any time without a write.
  - wait: elapsed(released) >= 400ms
  - put: { at: n2, key: y, value: 1, expect: ok }
    label: waited
  - wait: acked(r) and acked(early)
checks: [linearizable, lost-commits, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
matrix:
  - cell: required-and-no-op
    rules: { noop_on_election: true, read_index_requires_current_term_commit: true }
    expect: { live: { within: 350ms, of: reads, after: released, until: waited } }
  - cell: required-without-no-op
    rules: { noop_on_election: false, read_index_requires_current_term_commit: true }
    expect: { stalls: { for: 350ms, of: reads, after: released, until: waited } }
  - cell: not-required-without-no-op
    rules: { noop_on_election: false, read_index_requires_current_term_commit: false }
    expect: { violates: [linearizable] }
  # The no-op alone is not enough. Reads can be stale from the election until the no-op is committed.
  - cell: not-required-and-no-op
    rules: { noop_on_election: true, read_index_requires_current_term_commit: false }
    expect: { violates: [linearizable] }
