# A write reaches only its leader and is never answered. Another leader answers reads without it, and crashes. Then the first node
# leads again.
# What must be seen: the write appears. This breaks a promise only if the client was told that the write had failed.
version: 1
name: ghost-write
question:
  group: C
  asked: [S0-013, S0-193, S0-087, S4-007]
  zh: "raft 幽灵复现的问题 + 解决方法"
  en: "What is the ghost write (a write that vanishes and comes back), and how is it avoided?"
  answer:
    zh: "幽灵复现是指：超时的写只留在旧 leader 上，被读为“不存在”，之后旧 leader 再次当选又出现。新 leader 上任先提交一条空日志再服务读，就不会发生；并且超时不能报告为失败。"
    en: "A ghost write is a write that times out and stays only on the old leader. Reads do not see it, but it appears when that node leads again. This cannot happen if a new leader commits an empty entry before it serves reads. Also, a timeout must not be reported as a failure."
  why:
    zh: |
      没有得到确认的写可能在以后任何时刻生效，线性一致允许这样，条件是客户端被告知“未知”。若告诉它“失
      败”，就是错误了。
      在 Raft 里，线性一致的读要求本 term 已有提交；那之后，持有旧日志的节点因为日志更旧不能当选。所以
      幽灵的出现必须有一次没有保护的读。
      新 leader 自己持有的未决日志以后被提交，不算幽灵。业务重试要带幂等编号。
    en: |
      A write without an answer may take effect at any later time. Linearizability allows this if the client
      was told "unknown". If the client was told "failed", it is an error.
      In Raft, a linearizable read needs a commit in the current term. After that commit, the node with the
      old entry cannot win, because its log is older. So a ghost write needs an unprotected read.
      The new leader may itself hold a pending entry and commit it later. That is not a ghost write. Retries
      by the application need a number that identifies them as retries.
  sources: ["paper 8", "PolarDB-X on ghost reappearance, 2018-11"]
system:
  use: raftkv
  nodes: 3
  data: memory
  rules: { preset: paper, election_timer: manual }
# This suite tests what a node answers when it cannot know the outcome, so clients use a long timeout.
op-timeout: 3s
steps:
  - campaign: n1
  - wait: role(n1) = leader@1
  - put: { at: n1, key: x, value: 0, expect: ok }
  - let: { base: last_index(n1) }
  - wait: commit(n2) = base and commit(n3) = base
  - isolate: n1
  - begin: { put: { at: n1, key: x, value: 1 }, as: w }
  - wait: last_index(n1) = base + 1
  - campaign: n2
  - wait: role(n2) = leader@2
  # If the leader answers here, its answer does not include the write.
  - get: { at: n2, key: x, timeout: 120ms }
  - get: { at: n2, key: x, timeout: 120ms }
  - kill: n2
  # n2 stays cut off from n1, because its kernel still holds the data that n2 wanted to send.
  - heal: n1 <-> n3
  # n1 sees a newer term, steps down, and tells its client the outcome that it assumes.
  - campaign: n3
  - wait: role(n1) = follower@3 and not pending(w)
  - if: voted_for(n1) = 3/n3
    then:
      - wait: role(n3) = leader@3
      # n3 has an entry of term 2, so n3 is the node that can lead. The write is gone permanently.
      - put: { at: n3, key: y, value: 1, expect: ok }
      - get: { at: n3, key: x, expect: ok, sees: 0 }
    else:
      # n1's log is the newest again, so its write is committed together with the next one. This is the ghost write.
      - elect: n1
      - put: { at: n1, key: y, value: 1, expect: ok }
      - get: { at: n1, key: x, expect: ok, sees: 1 }
checks: [linearizable, lost-commits, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
matrix:
  # Two reads do not see the write, and then it appears. This breaks no promise.
  - cell: told-unknown
    rules: { noop_on_election: false, read_mode: local, timeout_reply: unknown }
    expect: safe
  - cell: told-failed
    rules: { noop_on_election: false, read_mode: local, timeout_reply: failed }
    expect: { violates: [linearizable] }
  # The empty entry of term 2 is on n3, and n1 cannot lead any more.
  - cell: no-op
    rules: { noop_on_election: true, read_mode: local, timeout_reply: unknown }
    expect: safe
  # No read is answered before an entry of term 2 is committed. So no client has seen the write as absent.
  - cell: protected-reads
    rules: { noop_on_election: false, read_mode: read_index, timeout_reply: unknown }
    expect: safe
