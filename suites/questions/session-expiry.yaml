# A client's command is applied and its answer lost; the client repeats it when its session has not been used for longer than is allowed.
# What must be seen: all replicas refuse it, or all know its result; by clocks of their own, one executes it and another one does not.
version: 1
name: session-expiry
question:
  group: P
  asked: []
  zh: "客户端会话在重试途中过期了，会怎样？"
  en: "What if a client's session ends while a retry is under way?"
  answer:
    zh: "过期由日志里的时间决定时，所有副本一致；按本地时钟过期则副本分歧。把忘记了的会话当作新的，命令会重复执行，所以会话要保留得比客户端愿意重试的时间长。"
    en: "If the time in the log decides, all replicas agree; by local clocks they diverge. A forgotten session that is taken for a new one executes the command twice, so sessions have to outlive the patience of their clients."
  why:
    zh: |
      leader 把时间写进日志，副本按它来过期，于是在日志的同一位置忘记同一个会话。刚重启的副本重放日志时，
      本地时钟给出的“上次使用”是现在，别的副本给出的是从前。
      会话若要先注册，未知的会话就会得到“已过期”的错误。raftkv 的会话不注册：第二条以后的命令会被拒绝，第
      一条看起来却像新会话。收到过期错误的客户端仍不知道原命令有没有执行，应当当作未知。
    en: |
      The leader writes the time into the log and replicas go by it, so they forget a session at the same
      place. A replica that has just been restarted replays the log, and by its own clock every session
      was used now; by another one's, long ago.
      If sessions are registered, an unknown one gets an error. Those of raftkv are not: it refuses the
      second and later commands of one that has ended, but the first looks like that of a new one. After
      the error a client still does not know whether its command was executed; it is unknown.
  sources: ["thesis 6.3"]
system:
  use: raftkv
  nodes: 3
  data: memory
  rules: { preset: paper, election_timer: manual, dedup_sessions: replicated, heartbeat_interval: 20ms }
steps:
  - campaign: n1
  - wait: role(n1) = leader@1
  - append: { at: n1, key: list, value: 1, client: c, expect: ok }
  - wait: applied(n2) = applied(n1) and applied(n3) = applied(n1)
  - crash-at: { node: n1, point: after_apply_before_reply }
  - begin: { append: { at: n1, key: list, value: 2, client: "${{ client }}", retries: by-hand }, as: w }
  - wait: exited(n1) and unanswered(w)
  - campaign: n2
  - wait: role(n2) = leader@2
  - wait: applied(n2) = last_index(n2) and applied(n3) = last_index(n2)
    label: answered
  # Bounded: longer than the short session_timeout of the cells.
  - wait: elapsed(answered) >= 400ms
  # Another client's command carries the time on; n3 has just replayed its log when it comes.
  - restart: n3
  - wait: applied(n3) = applied(n2)
  - append: { at: n2, key: list, value: 3, expect: ok }
  - retry: { op: w, at: n2 }
  - get: { at: n2, key: list, expect: ok }
  - wait: applied(n3) = applied(n2)
  - campaign: n3
  - wait: role(n3) = leader@3
  - get: { at: n3, key: list, expect: ok }
    label: before
  - append: { at: n3, key: list, value: 4, expect: ok }
  - wait: applied(n2) = applied(n3)
  - wait: event(n3, state, since = before) and event(n2, state, since = before)
checks: [linearizable, lost-commits, state-hash-equal, log-matching, leader-completeness, state-machine-safety]
matrix:
  # Sessions are kept for longer than the client repeats.
  - cell: kept-for-long-enough
    rules: { session_expiry: log_time, session_timeout: 60000ms }
    values: { client: d }
    expect: safe
  - cell: kept-for-ever
    rules: { session_expiry: none, session_timeout: 300ms }
    values: { client: d }
    expect: safe
  # All replicas have forgotten it at the same place of the log. It is the second command of its session, which a new one does not begin with.
  - cell: ended-by-the-time-in-the-log
    rules: { session_expiry: log_time, session_timeout: 300ms }
    values: { client: c }
    expect: safe
  # Sessions are not registered: one that is forgotten and begins again with its first command looks like a new one.
  - cell: first-command-of-one-that-ended
    rules: { session_expiry: log_time, session_timeout: 300ms }
    values: { client: d }
    expect: { violates: [linearizable] }
  # n2 has forgotten it and executes it; n3 has not.
  - cell: ended-by-local-clocks
    rules: { session_expiry: local_clock, session_timeout: 300ms }
    values: { client: d }
    expect: { violates: [lost-commits, linearizable, state-hash-equal] }
