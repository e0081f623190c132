# A client's command is applied, but the reply is lost. The client retries after its session has been idle for too long.
# What must be seen: all replicas refuse the retry, or all know its result. With local clocks, one replica executes it and
# another does not.
version: 1
name: session-expiry
question:
  group: P
  asked: []
  zh: "客户端会话在重试途中过期了，会怎样？"
  en: "What if a client's session expires while a retry is under way?"
  answer:
    zh: "客户端会话的过期由日志里的时间决定时，所有副本一致；按本地时钟过期则副本分歧。把忘记了的会话当作新的，命令会重复执行，所以会话要保留得比客户端愿意重试的时间长。"
    en: "If client sessions expire by the time in the log, all replicas agree. If they expire by local clocks, the replicas diverge. If a forgotten session is mistaken for a new one, the command is executed twice. So keep sessions for longer than clients keep retrying."
  why:
    zh: |
      leader 把时间写进日志，副本按它来过期，于是在日志的同一位置忘记同一个会话。刚重启的副本重放日志时，
      本地时钟给出的“上次使用”是现在，别的副本给出的是从前。
      会话若要先注册，未知的会话就会得到“已过期”的错误。raftkv 的会话不注册：第二条以后的命令会被拒绝，第
      一条看起来却像新会话。收到过期错误的客户端仍不知道原命令有没有执行，应当当作未知。
    en: |
      The leader writes the time into the log, and the replicas use that time. So they all forget a session at
      the same log position. A replica that has just restarted replays the log, so by its local clock every
      session was used just now. By another replica's clock, the last use was long ago.
      If sessions must be registered, an unknown session gets an error. raftkv does not register sessions. It
      refuses the second and later commands of an expired session, but the first command looks like a new
      session. After the error, the client still does not know whether its command was executed. The outcome
      is unknown.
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
  # The wait is bounded. It is longer than the short session_timeout of the cells.
  - wait: elapsed(answered) >= 400ms
  # Another client's command advances the time. n3 has just replayed its log when that command arrives.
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
  # Sessions are kept for longer than the client retries.
  - cell: kept-for-long-enough
    rules: { session_expiry: log_time, session_timeout: 60000ms }
    values: { client: d }
    expect: safe
  - cell: kept-for-ever
    rules: { session_expiry: none, session_timeout: 300ms }
    values: { client: d }
    expect: safe
  # All replicas forgot the session at the same log position. The retry is the session's second command, so it cannot start a
  # new session.
  - cell: ended-by-the-time-in-the-log
    rules: { session_expiry: log_time, session_timeout: 300ms }
    values: { client: c }
    expect: safe
  # Sessions are not registered. A forgotten session that retries its first command looks like a new one.
  - cell: first-command-of-one-that-ended
    rules: { session_expiry: log_time, session_timeout: 300ms }
    values: { client: d }
    expect: { violates: [linearizable] }
  # n2 has forgotten the session and executes the command again. n3 still knows the session.
  - cell: ended-by-local-clocks
    rules: { session_expiry: local_clock, session_timeout: 300ms }
    values: { client: d }
    expect: { violates: [lost-commits, linearizable, state-hash-equal] }
