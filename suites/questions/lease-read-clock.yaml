# A leader with a lease is cut off together with a client. The others elect a new leader as soon as they may, and that
# leader acknowledges a newer value.
# What must be seen: if the clocks stay within the bound, the old lease has expired by then. Beyond the bound, the old
# leader answers with the old value.
version: 1
name: lease-read-clock
question:
  group: E
  asked: [S0-217, S1-014, S3-014, S0-060, S0-103]
  zh: "Lease 机制应对的场景、具体流程"
  en: "What is a lease good for, and what does it ask of clocks?"
  answer:
    zh: "得到多数派心跳回应的 leader，在一段租约内可以不再确认就本地读。它要求时钟“速率”的误差有界；超出界限，就会读到旧值。"
    en: "After a majority answers its heartbeat, a leader may serve local reads for a while without another confirmation. This needs a bound on how much the speeds of the clocks differ. If the clocks exceed the bound, reads are stale."
  why:
    zh: |
      租约从“发出那次心跳的时刻”算起，长度为最小选举超时除以漂移界限，因为投票者在这段时间内不会投给别
      人。
      leader 的钟变慢或 follower 的钟变快、墙上时钟被往回拨、虚拟机挂起时停走的时钟，都会让租约“不结
      束”。要用挂起时也走的单调时钟（boottime）。
      lease 只是让 leader 在租约内能安全地本地读，并且依赖时钟。
      每次读都要在到达之后检查租约。
    en: |
      The lease starts at the moment when the heartbeat was sent. It lasts for the minimum election timeout
      divided by the drift bound, because voters elect no other leader in that time.
      Several clock faults keep a lease from expiring in time. The leader's clock may be slow, or the
      followers' clocks may be fast. A wall clock may be set back, or a clock may stop while the machine is
      suspended. Use a monotonic clock that keeps counting during suspension (boottime).
      A lease lets the leader read
      locally, and it depends on clocks. The leader checks the lease for each read, after the read has
      arrived.
  sources: ["thesis 6.4.1"]
system:
  use: raftkv
  nodes: 3
  data: memory
  # A lease lasts 400 ms divided by 1.1, which is 363 ms. Voters ignore other candidates for 400 ms.
  rules: { preset: thesis, election_timer: manual, read_mode: lease, election_timeout: 400ms..800ms, heartbeat_interval: 20ms }
procedures:
  alike:
    steps:
      - isolate: n1
  leader-8-percent-slow:
    steps:
      - fault: { clock: { target: n1, change: slow, drift: 8%, clocks: monotonic } }
        label: drift
      - wait: elapsed(drift) >= 30ms
      - isolate: n1
  leader-at-half-speed:
    steps:
      - fault: { clock: { target: n1, change: slow, drift: 50%, clocks: monotonic } }
        label: drift
      - wait: elapsed(drift) >= 60ms
      - isolate: n1
  followers-at-double-speed:
    steps:
      - fault: { clock: { target: n2, change: fast, drift: 100%, clocks: monotonic } }
        label: drift2
      - fault: { clock: { target: n3, change: fast, drift: 100%, clocks: monotonic } }
        label: drift3
      - isolate: n1
  # Somebody sets the time of day back.
  leader-set-back:
    steps:
      - isolate: n1
      - fault: { clock: { target: n1, change: back, by: 10s, clocks: wall } }
        label: step
  # The leader is paused for the whole election, and the read waits for it.
  leader-paused:
    steps:
      - isolate: n1
      - pause: n1
steps:
  - campaign: n1
  - wait: role(n1) = leader@1
  - put: { at: n1, key: x, value: 1, expect: ok }
  - wait: applied(n2) = applied(n1) and applied(n3) = applied(n1) and lease(n1)
  - call: ${{ clocks }}
    label: cut
  # n2 campaigns again and again, so it is elected as early as the promises of n2 and n3 allow.
  - elect: n2
  - put: { at: n2, key: x, value: 2, expect: ok }
  - begin: { get: { at: n1, key: x, timeout: 200ms }, as: r }
  - if: paused(n1)
    then:
      - resume: n1
  - wait: not pending(r)
checks: [linearizable, lost-commits, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
matrix:
  - cell: alike
    values: { clocks: alike }
    expect: safe
  - cell: within-the-bound
    values: { clocks: leader-8-percent-slow }
    expect: safe
  - cell: leader-at-half-speed
    values: { clocks: leader-at-half-speed }
    expect: { violates: [linearizable] }
  - cell: followers-at-double-speed
    values: { clocks: followers-at-double-speed }
    expect: { violates: [linearizable] }
  # A drift bound that covers this speed makes the lease shorter.
  - cell: followers-at-double-speed-and-allowed-for
    rules: { lease_clock_drift_bound: 2.1 }
    values: { clocks: followers-at-double-speed }
    expect: safe
  - cell: wall-set-back
    rules: { lease_clock: wall }
    values: { clocks: leader-set-back }
    expect: { violates: [linearizable] }
  - cell: monotonic-and-wall-set-back
    rules: { lease_clock: monotonic }
    values: { clocks: leader-set-back }
    expect: safe
  # The leader checks the lease after the read has arrived.
  - cell: paused
    values: { clocks: leader-paused }
    expect: safe
