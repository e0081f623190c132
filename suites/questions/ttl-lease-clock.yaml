# A key expires after a while. The clocks of the replicas disagree, or one replica replays its log later.
# What must be seen: with the time from the log, all replicas have the same keys at the same log position. With local clocks,
# one replica has a key that another lacks, and the same command has different effects on them.
version: 1
name: ttl-lease-clock
question:
  group: P
  asked: []
  zh: "带 TTL 的键按各副本自己的时钟过期，安全吗？"
  en: "Is it safe if keys with a time to live expire by each replica's own clock?"
  answer:
    zh: "让各副本按自己的时钟使键过期是不安全的：各副本在日志的不同位置让键过期，同一条命令结果不同，状态分歧。应由 leader 把时间写进日志，所有副本只按日志里的时间过期。"
    en: "Letting keys expire by each replica's own clock is unsafe. The replicas expire a key at different log positions, so the same command has different results and their states diverge. The leader should write its time into the log, and all replicas should use only that time."
  why:
    zh: |
      状态机必须是确定的：时钟不是日志的一部分，重放日志的副本读到的又是另一个时刻。
      按日志时间，leader 的时钟快了，键会在所有副本上一起提前过期；这对租约、锁仍有影响，但副本不会分歧。所以
      还要 fencing token，不能只靠时间。
    en: |
      A state machine has to be deterministic. A clock is not part of the log, and a replica that replays the
      log reads its clock at a different moment.
      With the time from the log, a leader with a fast clock expires keys early, but equally on all replicas.
      So nothing diverges. Early expiry still matters for leases and locks, which need a fencing token in
      addition to time.
  sources: ["thesis 6.3", "derived"]
system:
  use: raftkv
  nodes: 3
  data: memory
  rules: { preset: paper, election_timer: manual, heartbeat_interval: 20ms }
procedures:
  # n3's wall clock is set 30 s forward while it has a key that lives for 10 s.
  one-clock-jumps:
    steps:
      - put: { at: n1, key: lease, value: 1, ttl: 10s, expect: ok }
      - wait: applied(n2) = applied(n1) and applied(n3) = applied(n1)
      - fault: { clock: { target: n3, change: forward, by: 30s, clocks: wall } }
        label: ahead
      # Only replicas that still have the key change it.
      - cas: { at: n1, key: lease, from: 1, to: 2, expect: ok }
      - wait: applied(n2) = applied(n1) and applied(n3) = applied(n1)
      - heal: ahead
  # n3 replays its log after the key has expired everywhere.
  one-replays-its-log:
    steps:
      - put: { at: n1, key: lease, value: 1, ttl: 200ms, expect: ok }
        label: written
      - wait: applied(n2) = applied(n1) and applied(n3) = applied(n1)
      - wait: elapsed(written) >= 250ms
      - get: { at: n1, key: lease, expect: ok, sees: none }
      # No replica has the key, so nothing changes. But a replica that replays the log with its local clock still has the key
      # here.
      - cas: { at: n1, key: lease, from: 1, to: 2 }
      - wait: applied(n2) = last_index(n1) and applied(n3) = last_index(n1)
      - get: { at: n1, key: lease, expect: ok, sees: none }
      - restart: n3
      - wait: applied(n3) = applied(n1)
  # The node with the fast clock is leader, so it decides what time it is.
  fast-clock-leads:
    steps:
      - put: { at: n1, key: lease, value: 1, ttl: 10s, expect: ok }
      - wait: applied(n2) = applied(n1) and applied(n3) = applied(n1)
      - fault: { clock: { target: n3, change: forward, by: 30s, clocks: wall } }
        label: ahead
      - call: n3-leads
      - put: { at: n3, key: other, value: 1, expect: ok }
      - wait: applied(n1) = applied(n3) and applied(n2) = applied(n3)
      - heal: ahead
  n3-leads:
    steps:
      - elect: n3
steps:
  - campaign: n1
  - wait: role(n1) = leader@1
  - call: ${{ story }}
  # The other nodes compare their states after the same entry.
  - if: role(n3) != leader
    then:
      - call: n3-leads
  - get: { at: n3, key: lease, expect: ok, sees: "${{ sees }}" }
    label: asked
  - put: { at: n3, key: last, value: 1, expect: ok }
  - wait: event(n3, state, since = asked) and event(n2, state, since = asked)
finish: as-is
checks: [state-hash-equal, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
matrix:
  - cell: log-time
    rules: { ttl_clock: log_time }
    values: { story: one-clock-jumps, sees: 2 }
    expect: safe
  - cell: log-time-replayed
    rules: { ttl_clock: log_time }
    values: { story: one-replays-its-log, sees: none }
    expect: safe
  # The key expires 10 s early, on all replicas.
  - cell: log-time-and-the-leader-is-fast
    rules: { ttl_clock: log_time }
    values: { story: fast-clock-leads, sees: none }
    expect: safe
  - cell: local-clocks
    rules: { ttl_clock: local_clock }
    values: { story: one-clock-jumps, sees: none }
    expect: { violates: [state-hash-equal] }
  - cell: local-clocks-replayed
    rules: { ttl_clock: local_clock }
    values: { story: one-replays-its-log, sees: 2 }
    expect: { violates: [state-hash-equal] }
