# The disk of the leader, or of a follower, takes 150 or 300 ms longer for each sync while clients write.
# What must be seen: nobody is replaced for it, and it matters only where every write has to wait for that disk.
version: 1
name: slow-disk-leader
question:
  group: P
  asked: []
  zh: "一个节点的磁盘很慢（fail-slow）会怎样？"
  en: "What does one slow disk do?"
  answer:
    zh: "慢的是 follower：几乎没有影响。慢的是 leader：心跳正常，所以不会换 leader；若它先写盘再发送，所有写都变慢，直到它主动下台或转移。"
    en: "At a follower, next to nothing. At the leader, heartbeats go on, so nobody replaces it. If it writes before it sends, every write is slow until it steps down or hands over."
  why:
    zh: |
      5 个节点里两个 follower 慢也不影响，多数还有三个。leader 若并行写盘，可以靠 follower 提交，比先
      写盘再发送好得多。
      这影响的是性能，不是安全。下台的阈值太小，会为偶然的抖动换 leader。
    en: |
      Of five, two slow followers do not matter; three others are the majority. A leader that writes
      in parallel can commit by its followers, which is far better than writing first.
      It is about performance, not safety. Too small a threshold deposes leaders for a passing delay.
  sources: ["derived from thesis 10.2.1"]
system:
  use: raftkv
  nodes: 3
  data: memory
  rules: { preset: production, election_timeout: 500ms..1000ms, heartbeat_interval: 50ms }
workload: { kind: register, clients: 6, rate: 60/s, keys: 6, mix: { write: 1 }, op-timeout: 2s }
steps:
  # At once, and to the end: what is measured is the time with that disk.
  - wait: leader() != none
  - fault: { disk-slow: { target: "${{ who }}", sync: "${{ by }}" } }
    label: slow
  - wait: elapsed(slow) >= 4s
checks: [linearizable, lost-commits, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
matrix:
  - cell: fast
    values: { who: follower, by: 1ms }
    expect: safe
  - cell: follower
    values: { who: follower, by: 300ms }
    expect:
      degrades: { measure: latency.p50, at-most: 10x, control: fast }
      behaviour: { never: elected, after: slow }
  # Its own copy is one of three: the two others are a majority.
  - cell: leader-parallel
    rules: { leader_disk: parallel }
    values: { who: leader, by: 300ms }
    expect:
      degrades: { measure: latency.p50, at-most: 10x, control: fast }
      behaviour: { never: elected, after: slow }
  # Heartbeats flow, so nobody replaces it.
  - cell: leader-before-send
    rules: { leader_disk: before_send }
    values: { who: leader, by: 150ms }
    expect:
      degrades: { measure: latency.p50, at-least: 5x, control: fast }
      behaviour: { never: elected, after: slow }
  - cell: leader-steps-down
    rules: { leader_disk: before_send, step_down_on_slow_disk: 150ms }
    values: { who: leader, by: 300ms }
    expect:
      live: { within: 3s, after: slow }
      behaviour: { occurs: elected, after: slow }
