# While clients write, each sync takes 150 or 300 ms longer on the disk of the leader or of a follower.
# What must be seen: the slow disk matters only if every write has to wait for it. The leader changes only if it steps down.
version: 1
name: slow-disk-leader
question:
  group: P
  asked: []
  zh: "一个节点的磁盘很慢（fail-slow）会怎样？"
  en: "What does one slow disk do?"
  answer:
    zh: "follower 的磁盘变慢几乎没有影响。慢的是 leader：取决于实现，看 sync 会不会挡住心跳。自带的节点心跳照发，所以不会换 leader；若它先写盘再发送，所有写都变慢，直到它主动下台或转移。在 etcd 里，sync 超过选举超时就会换 leader，较短的只是让写变慢。"
    en: "A slow disk on a follower has almost no effect. On the leader, it depends on the implementation: does a sync hold up its heartbeats? The bundled node keeps sending them, so it is not replaced. If it writes before it sends, every write is slow until it steps down or transfers leadership. In etcd, a sync that outlasts the election timeout gets the leader replaced, and a shorter one only slows writes down."
  why:
    zh: |
      5 个节点里两个 follower 慢也不影响，多数还有三个。leader 若并行写盘，可以靠 follower 提交，比先
      写盘再发送好得多。
      这影响的是性能，不是安全。下台的阈值太小，会为偶然的抖动换 leader。
    en: |
      With five nodes, two slow followers do not matter, because the other three are a majority. A leader that
      writes and sends in parallel can commit with its followers' copies. That is far better than writing
      first.
      A slow disk affects performance, not safety. If the threshold for stepping down is too low, a brief
      delay causes a leader change.
  sources: ["derived from thesis 10.2.1"]
system:
  use: raftkv
  nodes: 3
  data: memory
  rules: { preset: production, election_timeout: 500ms..1000ms, heartbeat_interval: 50ms }
workload: { kind: register, clients: 6, rate: 60/s, keys: 6, mix: { write: 1 }, op-timeout: 2s }
steps:
  # The disk is slow from the start to the end, so the measurement covers only the time with that disk.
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
  # The leader's copy is only one of three. The two followers are a majority.
  - cell: leader-parallel
    rules: { leader_disk: parallel }
    values: { who: leader, by: 300ms }
    expect:
      degrades: { measure: latency.p50, at-most: 10x, control: fast }
      behaviour: { never: elected, after: slow }
  # The leader still sends heartbeats, so it is not replaced.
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
