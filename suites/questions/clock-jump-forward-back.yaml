# The clocks of nodes are set forward or back by an hour. This affects either the wall clock, which timers do not use, or the
# clock that they do use.
# What must be seen: the first change has no effect. The second shows what would happen to timers on the wall clock: needless
# elections, or no election when one is needed. A lease on the wall clock is extended by as much as the clock is set back.
version: 1
name: clock-jump-forward-back
question:
  group: P
  asked: []
  zh: "某个节点的时钟前后跳动一小时，会怎样？"
  en: "What if a node's clock jumps an hour forward or back?"
  answer:
    zh: "计时器用单调时钟时，节点的时钟跳变没有任何影响。用墙上时钟：往前跳引起多余的选举，往后跳让失效检测停住，基于它的租约还会让客户端读到旧值。"
    en: "A jump of a node's clock has no effect if the timers use a monotonic clock. If they use the wall clock, a jump forward starts needless elections, and a jump back stops failure detection. Leases based on the wall clock give stale reads."
  why:
    zh: |
      Raft 的安全不依赖时钟，唯一的例外是 lease 读。
      单调时钟不受对时影响，但挂起时可能停走，租约应当用挂起时也走的那种。
    en: |
      Raft's safety does not depend on any clock. Lease reads are the one exception.
      A monotonic clock is never set, but it may stop while the machine is suspended. Leases need a clock that
      counts suspended time too.
  sources: ["thesis 6.4.1"]
system:
  use: raftkv
  nodes: 3
  data: memory
  rules: { preset: paper, election_timer: manual, election_timeout: 400ms..800ms, heartbeat_interval: 40ms }
procedures:
  # The messages of n1 arrive the whole time.
  alive:
    steps:
      - wait: elapsed(jump) >= 1500ms
      - put: { key: x, value: 2, expect: ok }
  # A heartbeat that arrives before the timer is checked hides a jump. So the jump is repeated until it shows.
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
  # A new leader is needed.
  dead:
    steps:
      - kill: n1
        label: killed
      - wait: elapsed(killed) >= 2s
  # n1 is replaced and does not know it.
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
  # Change the timers' clock, as if they used the wall clock. It cannot go back, but freezing it has the same effect as setting it
  # back by an hour.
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
