# A leader applies a command and crashes before it answers. The client retries at the next leader with the same number.
# What must be seen: without deduplication, the command takes effect twice, or a successful command is reported as failed.
version: 1
name: retry-duplicate
question:
  group: F
  asked: [S0-102, S0-111, S0-163, S2-019, S4-008, S0-039, S0-097, S0-099, S0-127]
  zh: "如何防止重复请求？Leader 提交并应用后 crash，客户端重试怎么办？"
  en: "The leader applied a command and crashed before it answered: how is the client's retry kept from being executed twice?"
  answer:
    zh: "重试的命令要靠去重才能只执行一次：客户端给每个命令编号，状态机里记住（客户端，序号）→ 结果；重复的命令不再执行，返回当时存下的结果。"
    en: "Deduplication keeps a retried command from being executed twice. The client numbers its commands. The state machine remembers the result for each client and number. It does not execute a repeated command, but returns the stored result."
  why:
    zh: |
      Raft 只保证已提交的日志不丢，同一条命令可以进入日志两次，所以只给出“至少一次”。
      这张表必须是复制状态的一部分，并进入快照；放在 leader 内存里，换 leader 就没了。
      应当返回存下的结果，而不是一律“成功”：CAS、加锁可能是失败的，自增要返回当时的值。
    en: |
      Raft only guarantees that committed entries are kept. The same command may be in the log twice, so you
      get "at least once".
      The table of results must be part of the replicated state and of its snapshots. If it is only in the
      leader's memory, it is lost with the leader.
      Return the stored result, and not simply "success". A CAS or a lock may have failed, and an increment
      returns a value.
  sources: ["paper 8", "thesis 6.3"]
system:
  use: raftkv
  nodes: 3
  data: memory
  rules: { preset: paper, election_timer: manual, noop_on_election: false }
procedures:
  append:
    steps:
      - append: { at: n1, key: list, value: 1, expect: ok }
      - cut: n1 <-> n3
      - crash-at: { node: n1, point: after_apply_before_reply }
      - begin: { append: { at: n1, key: list, value: 2, retries: by-hand }, as: w }
      - wait: exited(n1) and unanswered(w)
      - campaign: n2
      - wait: role(n2) = leader@2
      - retry: { op: w, at: n2, expect: ok }
      - get: { at: n2, key: list, expect: ok }
  # The retry must get the stored result. The first attempt swapped the value, and a second attempt would fail.
  cas:
    steps:
      - put: { at: n1, key: k, value: 1, expect: ok }
      - cut: n1 <-> n3
      - crash-at: { node: n1, point: after_apply_before_reply }
      - begin: { cas: { at: n1, key: k, from: 1, to: 2, retries: by-hand }, as: w }
      - wait: exited(n1) and unanswered(w)
      - campaign: n2
      - wait: role(n2) = leader@2
      - retry: { op: w, at: n2 }
      - wait: not pending(w)
      - get: { at: n2, key: k, expect: ok, sees: 2 }
steps:
  - campaign: n1
  - wait: role(n1) = leader@1
  - call: ${{ command }}
checks: [linearizable, lost-commits, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
matrix:
  - cell: append-recognised
    rules: { dedup_sessions: replicated }
    values: { command: append }
    expect: safe
  - cell: append-not-recognised
    rules: { dedup_sessions: "off" }
    values: { command: append }
    expect: { violates: [linearizable] }
  - cell: cas-recognised
    rules: { dedup_sessions: replicated }
    values: { command: cas }
    expect: safe
  - cell: cas-not-recognised
    rules: { dedup_sessions: "off" }
    values: { command: cas }
    expect: { violates: [linearizable] }
