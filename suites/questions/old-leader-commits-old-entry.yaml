# n1's entry is on two of five nodes when n2, which has it, is elected. Then n1 reaches a node that has not heard of the
# election.
# What must be seen: n1 commits in term 1 after term 2 has a leader. Nothing breaks, unless the new leader answers reads
# too early.
version: 1
name: old-leader-commits-old-entry
question:
  group: C
  asked: [S1-025, S0-170, S1-027]
  zh: "选出新的 Leader 之后，老的 Leader 是否有可能执行一个成功 AppendEntries RPC，从而完成在选举开始前收到的旧日志记录的提交？这会带来问题吗？"
  en: "After a new leader was elected, can the old one still complete the commit of an entry that it received before the election, and is that a problem?"
  answer:
    zh: "新 leader 当选之后，旧 leader 仍可能提交它之前收到的日志：通过一个还没有听到新 term 的节点（或一个在途的确认）。这没有问题，只有新 leader 也有这条日志时才会发生，它会被保留。"
    en: "An old leader can still commit an entry that it received before its successor was elected. It does so through a server that has not heard of the new term, or through an acknowledgement that is still in flight. This is not a problem. It happens only if the new leader has the entry too, and the new leader keeps it."
  why:
    zh: |
      凑成多数的那些节点里，总有一个投票给了新 leader。它若先确认日志后投票，投票时就已经有这条日志，
      新 leader 的日志至少和它一样新，因而也有；若先投票，它就不会再接受旧 leader。
      反过来，新 leader 没有这条日志时，旧 leader 凑不齐多数，这条日志会被覆盖，也从未被确认。
      真正不能做的是：新 leader 在本 term 提交之前就回答读，它还不知道这条日志已经提交，会读到旧值。
    en: |
      One server in the old leader's majority voted for the new leader. If that server acknowledged the
      entry first, it had the entry when it voted. The new leader's log is at least as new, so it has the
      entry too. If the server voted first, it refuses the old leader.
      If the new leader lacks the entry, the old leader cannot get a majority. The entry is overwritten, and
      it was never acknowledged.
      The real mistake is to read at the new leader before it has committed in its own term. It does not know
      yet that the entry is committed, so the read is stale.
  sources: ["thesis 3.6.3", "Raft quiz"]
system:
  use: raftkv
  nodes: 5
  data: memory
  rules: { preset: paper, election_timer: manual, heartbeat_interval: 20ms }
procedures:
  # n2 has the entry. n1 completes the commit through n5, which has not voted.
  through-a-third:
    steps:
      - cut: n1 <-> n3, n4, n5
      - begin: { put: { at: n1, key: x, value: 1 }, as: w }
      - wait: last_index(n2) = base + 1 and match(n1, n2) = base + 1
      - cut: n2 <-> n1, n5
      - campaign: n2
      - wait: role(n2) = leader@2 and role(n1) = leader@1
      - assert: term(n5) = 1 and pending(w)
      - heal: n1 <-> n5
      # Here an old leader commits, after the election of another.
      - wait: acked(w) and commit(n1) = base + 1
      - assert: role(n1) = leader@1 and role(n2) = leader@2
      - get: { at: n2, key: x, timeout: 300ms }
      - put: { at: n2, key: y, value: 1, expect: ok }
      - get: { at: n2, key: x, expect: ok }
  # n2's acknowledgement is still in flight while n3 elects n2.
  through-a-late-reply:
    steps:
      - cut: n1 <-> n3, n4, n5
      - hold-messages: { type: append-reply, from: n2, to: n1 }
        label: reply
      - begin: { put: { at: n1, key: x, value: 1 }, as: w }
      - wait: last_index(n2) = base + 1 and held_back(reply) >= 1
      # A second reply completes the majority. It is also sent before the election, and also arrives late.
      - hold-messages: { type: append-reply, from: n5, to: n1 }
        label: other
      - heal: n1 <-> n5
      - wait: last_index(n5) = base + 1 and held_back(other) >= 1
      - cut: n1 <-> n2, n5
      - campaign: n2
      - wait: role(n2) = leader@2 and role(n1) = leader@1
      - assert: pending(w)
      - release-messages: reply
      - release-messages: other
      - wait: acked(w) and commit(n1) = base + 1
      - assert: role(n1) = leader@1 and role(n2) = leader@2
      - put: { at: n2, key: y, value: 1, expect: ok }
      - get: { at: n2, key: x, expect: ok }
  # n4 and n5 elect n3, and none of the three has the entry. n1 can never commit it.
  without-it:
    steps:
      - cut: n1 <-> n3, n4, n5
      - begin: { put: { at: n1, key: x, value: 1 }, as: w }
      - wait: last_index(n2) = base + 1 and match(n1, n2) = base + 1
      - isolate: n2
      - campaign: n3
      - wait: role(n3) = leader@2 and role(n1) = leader@1 and term(n5) = 2
      - heal: n1 <-> n5
      - wait: role(n1) = follower@2
      - heal: all
      - put: { at: n3, key: y, value: 1, expect: ok }
      - get: { at: n3, key: x, expect: ok, sees: 0 }
      - assert: not acked(w)
steps:
  - campaign: n1
  - wait: role(n1) = leader@1
  - put: { at: n1, key: x, value: 0, expect: ok }
  - let: { base: last_index(n1) }
  - wait: last_index(n2) = base and last_index(n3) = base and last_index(n4) = base and last_index(n5) = base
  - call: ${{ story }}
checks: [linearizable, lost-commits, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
matrix:
  - cell: no-op
    rules: { noop_on_election: true }
    values: { story: through-a-third }
    expect: safe
  # The new leader makes reads wait until it has committed an entry of its own term.
  - cell: reads-wait
    rules: { noop_on_election: false }
    values: { story: through-a-third }
    expect: safe
  # The new leader answers reads from the entries that it knows to be committed. It misses the write that the old leader
  # has just acknowledged.
  - cell: reads-do-not-wait
    rules: { noop_on_election: false, read_index_requires_current_term_commit: false }
    values: { story: through-a-third }
    expect: { violates: [linearizable] }
  - cell: late-reply
    rules: { noop_on_election: true }
    values: { story: through-a-late-reply }
    expect: safe
  - cell: control
    rules: { noop_on_election: true }
    values: { story: without-it }
    expect: safe
