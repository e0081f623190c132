# Clocks of nodes are set forward or back by an hour: the time of day, which timers do not follow, or the clock that they do follow.
# What must be seen: the first does nothing; the second is what timers on the time of day would meet: elections for nothing, or
# none when one is needed. A lease on the time of day lasts as long as somebody sets it back.
version: 1
name: clock-jump-forward-back
question:
  group: P
  asked: []
  zh: "某个节点的时钟前后跳动一小时，会怎样？"
  en: "What if a node's clock jumps an hour forward or back?"
  answer:
    zh: "计时器用单调时钟就毫无影响。用墙上时钟：往前跳引起多余的选举，往后跳让失效检测停住，基于它的租约还会让客户端读到旧值。"
    en: "With timers on a monotonic clock, nothing. With the wall clock a jump forward starts needless elections, a jump back stops failure detection, and leases based on it give stale reads."
  why:
    zh: |
      Raft 的安全不依赖时钟，唯一的例外是 lease 读。
      单调时钟不受对时影响，但挂起时可能停走，租约应当用挂起时也走的那种。
    en: |
      Raft's safety depends on no clock, with lease reads as the one exception.
      A monotonic clock is not set, but may stand still during suspension; leases need one that counts
      it.
  sources: ["thesis 6.4.1"]
system:
  use: raftkv
  nodes: 3
  data: memory
  rules: { preset: paper, election_timer: manual, election_timeout: 400ms..800ms, heartbeat_interval: 40ms }
procedures:
  # n1 is heard all the time.
  alive:
    steps:
      - wait: elapsed(jump) >= 1500ms
      - put: { key: x, value: 2, expect: ok }
  # A heartbeat that comes before the timer is looked at hides a jump. Five times an hour do not stay hidden.
  again:
    steps:
      - heal: second
      - repeat: 20
        until: event(n2, role, role = candidate) or event(n3, role, role = candidate)
        do:
          - fault: { clock: { target: n2, change: forward, by: 1h, clocks: monotonic } }
            label: more
          - wait: term(n2) > 1
            within: 60ms
            else: []
          - heal: more
  # Somebody else is needed.
  dead:
    steps:
      - kill: n1
        label: killed
      - wait: elapsed(killed) >= 2s
  # n1 is replaced and does not hear of it.
  lease:
    steps:
      - isolate: n1
      - timers: manual
      - fault: { clock: { target: n1, change: back, by: 1h, clocks: wall } }
        label: third
      - wait: elapsed(third) >= 450ms
      - elect: n2
      - put: { at: n2, key: x, value: 2, expect: ok }
      - get: { at: n1, key: x, timeout: 300ms }
steps:
  - campaign: n1
  - wait: role(n1) = leader@1
  - put: { at: n1, key: x, value: 1, expect: ok }
  - wait: applied(n2) = applied(n1) and applied(n3) = applied(n1)
  - timers: armed
    label: ready
  - fault: { clock: { target: n2, change: "${{ change }}", by: 1h, clocks: "${{ clocks }}" } }
    label: second
  - fault: { clock: { target: n3, change: "${{ change }}", by: 1h, clocks: "${{ clocks }}" } }
    label: jump
  - call: ${{ then }}
  - heal: all
    label: over
checks: [linearizable, lost-commits, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
matrix:
  - cell: day-forward
    values: { change: forward, clocks: wall, then: alive }
    expect: { behaviour: { never: campaigns, after: ready, until: over } }
  - cell: day-back
    values: { change: back, clocks: wall, then: alive }
    expect: { behaviour: { never: campaigns, after: ready, until: over } }
  - cell: day-back-and-a-failure
    values: { change: back, clocks: wall, then: dead }
    expect: { behaviour: { occurs: elected, after: killed, until: over } }
  # The clock of the timers, as if they went by the time of day. It cannot go back; set back by an hour is as good as standing still.
  - cell: timers-forward
    values: { change: forward, clocks: monotonic, then: again }
    expect: { behaviour: { occurs: campaigns, after: ready, until: over } }
  - cell: timers-back-and-a-failure
    values: { change: freeze, clocks: monotonic, then: dead }
    expect: { behaviour: { never: campaigns, after: ready, until: over } }
  - cell: lease-by-day
    rules: { read_mode: lease, leader_stickiness: on, lease_clock: wall }
    values: { change: back, clocks: wall, then: lease }
    expect: { violates: [linearizable] }
  - cell: lease-by-boottime
    rules: { read_mode: lease, leader_stickiness: on, lease_clock: boottime }
    values: { change: back, clocks: wall, then: lease }
    expect: safe
