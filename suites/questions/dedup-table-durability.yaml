# A command was applied and its answer was lost. The table of results is only in the leader's memory, or is left out of a
# snapshot.
# What must be seen: the command takes effect twice. This happens on all replicas or, which is worse, on just one.
version: 1
name: dedup-table-durability
question:
  group: F
  asked: [S0-111, S0-163, S4-008]
  zh: "如何保证客户端请求只执行了一次呢？去重表放在哪里？"
  en: "Where must the deduplication table be kept?"
  answer:
    zh: "去重表必须放在复制的状态机里，并写进快照。只在 leader 内存里，换 leader 后会重复执行；快照里没有它，装过快照的副本会和别人不同。"
    en: "The deduplication table belongs in the replicated state machine and in its snapshots. If it is only in the leader's memory, requests are executed again after a leader change. If it is missing from snapshots, a replica that loads a snapshot differs from the others."
  why:
    zh: |
      第二种更糟：同一条重复的日志，有的副本执行、有的跳过，状态从此不同，而且没有人察觉。
      会话的过期也要由日志决定，否则同样会分歧。
    en: |
      The second mistake is worse. Some replicas execute a duplicate entry, and others skip the same entry. Their
      states differ from then on, and nobody notices.
      The log must also decide when sessions expire. Otherwise replicas diverge in the same way.
  sources: ["thesis 6.3"]
system:
  use: raftkv
  nodes: 3
  data: memory
  rules: { preset: paper, election_timer: manual, noop_on_election: false, log_keep: "0", heartbeat_interval: 20ms }
procedures:
  # The table is lost with the leader.
  leader-change:
    steps:
      - retry: { op: w, at: n2, expect: ok }
      - get: { at: n2, key: list, expect: ok }
  # n3 keeps a snapshot instead of its log, and restarts from it.
  snapshot:
    steps:
      - append: { at: n2, key: list, value: 3, expect: ok }
      - wait: applied(n3) = applied(n2)
      - snapshot: n3
      - wait: snapshot(n3) = applied(n3)
      - restart: n3
      - wait: applied(n3) = applied(n2)
      - retry: { op: w, at: n2, expect: ok }
      - wait: applied(n3) = applied(n2)
      - get: { at: n2, key: list, expect: ok }
      - campaign: n3
      - wait: role(n3) = leader@3
      - append: { at: n3, key: list, value: 4, expect: ok }
      - get: { at: n3, key: list, expect: ok }
steps:
  - campaign: n1
  - wait: role(n1) = leader@1
  - append: { at: n1, key: list, value: 1, expect: ok }
  # n2 completes the majority, so it is sure to have the entry.
  - cut: n1 <-> n3
  - crash-at: { node: n1, point: after_apply_before_reply }
  - begin: { append: { at: n1, key: list, value: 2, retries: by-hand }, as: w }
  - wait: exited(n1) and unanswered(w)
  - wait: last_index(n2) = 2
  - campaign: n2
  - wait: role(n2) = leader@2
  - call: ${{ story }}
checks: [linearizable, lost-commits, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
matrix:
  - cell: replicated-and-leader-change
    rules: { dedup_sessions: replicated }
    values: { story: leader-change }
    expect: safe
  - cell: leader-memory-and-leader-change
    rules: { dedup_sessions: leader_memory }
    values: { story: leader-change }
    expect: { violates: [linearizable] }
  - cell: full-snapshot
    rules: { dedup_sessions: replicated, snapshot_contents: full }
    values: { story: snapshot }
    expect: safe
  - cell: snapshot-without-sessions
    rules: { dedup_sessions: replicated, snapshot_contents: no_sessions }
    values: { story: snapshot }
    expect: { violates: [linearizable, state-machine-safety] }
