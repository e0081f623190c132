# A compare-and-set is replicated, and its client is not told the outcome.
# What must be seen: if the operation is treated as open, it explains any later read. If it is reported as failed but takes
# effect, the history is wrong.
version: 1
name: cas-unknown
question:
  group: P
  asked: []
  zh: "超时的 CAS 或加锁，检查历史时应怎样对待？"
  en: "How must a checker treat a CAS or a lock whose outcome is unknown?"
  answer:
    zh: "对结果未知的 CAS 或加锁，检查器必须让它一直开放到历史结束：它可能在之后任何时刻生效，也可能从未生效。丢掉它会误报错误，当它失败或当它成功都不对。"
    en: "A checker must treat a CAS or a lock with an unknown outcome as open until the end of the history. It may take effect at any later time, or never. If you drop it, you get false alarms. It is also wrong to treat it as failed or as successful."
  why:
    zh: |
      例如超时的 CAS(1→2) 之后有人读到 2：若把它当作没有发生，这次读就成了“凭空出现的值”。
      开放的操作会使检查变慢，所以同一个客户端在未知之后要换一个新的编号继续。
    en: |
      For example, a CAS from 1 to 2 times out, and then a client reads 2. If the checker assumes that the CAS
      did not happen, the read shows a value that nobody wrote.
      Open operations make checking slow. After an open operation, the client continues under a new process
      id.
  sources: ["Herlihy and Wing 1990", "Jepsen"]
system:
  use: raftkv
  nodes: 3
  data: memory
  rules: { preset: paper, election_timer: manual, noop_on_election: false, heartbeat_interval: 20ms, read_index_requires_current_term_commit: true }
op-timeout: 3s
procedures:
  # n2 has the entry and becomes the next leader. So the CAS takes effect after n1 has answered.
  takes-effect-later:
    steps:
      - hold-messages: { type: append-reply, to: n1 }
        label: replies
      - begin: { cas: { at: n1, key: x, from: 1, to: 2 }, as: w }
      - wait: last_index(n2) = 2
      - campaign: n2
      - wait: role(n2) = leader@2 and role(n1) = follower@2
      - wait: not pending(w)
      - put: { at: n2, key: y, value: 1, expect: ok }
      - get: { at: n2, key: x, expect: ok, sees: 2 }
      - release-messages: replies
  # No other node has the entry, and it is removed.
  never-takes-effect:
    steps:
      - isolate: n1
      - begin: { cas: { at: n1, key: x, from: 1, to: 2 }, as: w }
      - wait: last_index(n1) = 2
      - campaign: n2
      - wait: role(n2) = leader@2
      - put: { at: n2, key: y, value: 1, expect: ok }
      - heal: all
      - wait: role(n1) = follower@2
      - wait: not pending(w)
      - get: { at: n2, key: x, expect: ok, sees: 1 }
  # The CAS stays open until another value has come and gone. Only then does it take effect.
  takes-effect-at-the-end:
    steps:
      - cut: n1 <-> n2, n3
      - begin: { cas: { at: n1, key: x, from: 1, to: 2, timeout: 100ms }, as: w }
      - wait: last_index(n1) = 2
      - wait: not pending(w)
      - get: { at: n2, key: x, mode: local, expect: ok, sees: 1 }
      - heal: all
      - wait: commit(n1) = 2
      - get: { at: n1, key: x, expect: ok, sees: 2 }
      - put: { at: n1, key: x, value: 1, expect: ok }
      - cas: { at: n1, key: x, from: 1, to: 3, expect: ok }
      - get: { at: n1, key: x, expect: ok, sees: 3 }
steps:
  - campaign: n1
  - wait: role(n1) = leader@1
  - put: { at: n1, key: x, value: 1, expect: ok }
  - wait: applied(n2) = 1 and applied(n3) = 1
  - call: ${{ story }}
checks: [linearizable, lost-commits, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
matrix:
  - cell: unknown-and-takes-effect-later
    rules: { timeout_reply: unknown }
    values: { story: takes-effect-later }
    expect: safe
  - cell: unknown-and-never-takes-effect
    rules: { timeout_reply: unknown }
    values: { story: never-takes-effect }
    expect: safe
  - cell: unknown-and-takes-effect-at-the-end
    rules: { timeout_reply: unknown }
    values: { story: takes-effect-at-the-end }
    expect: safe
  # The read of 2 shows a value that nobody wrote.
  - cell: failed-and-takes-effect-later
    rules: { timeout_reply: failed }
    values: { story: takes-effect-later }
    expect: { violates: [linearizable] }
  # Here the wrong answer does no harm, but only by luck.
  - cell: failed-and-never-takes-effect
    rules: { timeout_reply: failed }
    values: { story: never-takes-effect }
    expect: safe
