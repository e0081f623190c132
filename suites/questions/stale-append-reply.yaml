# n1 leads term 1, and n2's acknowledgement of two entries is delayed for a long time. n3 leads term 2 and replaces those
# entries on n1 and n2. n1 leads again in term 3, and then the old acknowledgement arrives.
# What must be seen: if n1 counts it, n1 treats an entry of term 3 as committed, although only n1 and n4 have it.
version: 1
name: stale-append-reply
question:
  group: P
  asked: []
  zh: "leader 收到自己早先任期里的成功回复，可以推进 matchIndex 吗？"
  en: "May a leader advance matchIndex on a success reply that answers a request from its own earlier leadership?"
  answer:
    zh: "根据以前 term 的请求的回复推进 matchIndex 是不安全的。那之后 follower 的日志可能已被截断，按旧回复计数会把没有多数副本的日志当作已提交。"
    en: "Advancing matchIndex on a reply to a request of an earlier term is unsafe. The follower's log may have been truncated since then. If the leader counts the old reply, it treats an entry as committed although no majority has it."
  why:
    zh: |
      同一个节点在 term 3 和 term 5 都当 leader，中间 term 4 的 leader 截断过那个 follower。term 3 的
      成功说的是截断之前的日志。
      检查回复的 term 等于当前 term 即可。
    en: |
      Suppose a node leads in terms 3 and 5. In between, the leader of term 4 truncated the follower's log. A
      success reply from term 3 describes the log before that truncation.
      It is enough to check that a reply carries the current term.
  sources: ["paper 5.1"]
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
  - partition: [[n1, n2], [n3, n4, n5]]
  - hold-messages: { type: append-reply, from: n2, to: n1 }
    label: answers
  - begin: { put: { at: n1, key: a, value: 1 }, as: a }
  - begin: { put: { at: n1, key: b, value: 1 }, as: b }
  - wait: log(n2) = [1, 1, 1] and event(n2, ack, index = 3, term = 1) and held_back(answers) >= 1
  - campaign: n3
  - wait: role(n3) = leader@2
  - partition: [[n1, n2, n3], [n4], [n5]]
  - put: { at: n3, key: c, value: 1, expect: ok }
  - wait: log(n1) = [1, 2] and log(n2) = [1, 2]
  # n4 and n5 vote for n1; only n4 gets its entry.
  - partition: [[n1, n4, n5], [n2], [n3]]
  - elect: n1
  - let: { T: term(n1) }
  - assert: T >= 3 and log(n2) = [1, 2]
  - partition: [[n1, n4], [n2], [n3], [n5]]
  - begin: { put: { at: n1, key: d, value: 1, timeout: 3s }, as: d }
  - wait: last_index(n4) = 3 and last_term(n4) = T and match(n1, n4) = 3
  - assert: pending(d)
  - release-messages: answers
  - wait: acked(d)
    within: 300ms
    else:
      - assert: pending(d) and commit(n1) < 3
  # The three others have never heard of d.
  - partition: [[n2, n3, n5], [n1, n4]]
  # n3 leads term 2 until it hears of a later one from n5.
  - repeat: 8
    until: role(n3) = leader and term(n3) > T
    do:
      - campaign: { node: n3, expect: any }
      - wait: role(n3) = leader and term(n3) > T
        within: 200ms
        else: []
  - put: { at: n3, key: e, value: 1, expect: ok }
  - get: { at: n3, key: d }
checks: [linearizable, lost-commits, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
matrix:
  - cell: checked
    rules: { reply_term_check: true }
    expect: safe
  - cell: unchecked
    rules: { reply_term_check: false }
    expect: { violates: [lost-commits, linearizable, leader-completeness, state-machine-safety] }
