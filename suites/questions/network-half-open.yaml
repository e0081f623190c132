# The existing connections between a node and the others stop working without any error. New connections work.
# What must be seen: nodes notice this by themselves and reconnect. Writes continue, whether the fault hits the leader
# or a follower.
version: 1
name: network-half-open
question:
  group: P
  asked: []
  zh: "连接半开（对端消失而没有 RST）会怎样？"
  en: "What do half-open connections do (the peer is gone without a reset)?"
  answer:
    zh: "半开连接不会危及日志的安全。有应用层心跳和写的期限就能发现并重连；若发送会阻塞，发往一个节点的写可能卡住发往其他节点的。在发现之前，旧 leader 会不会返回旧值取决于实现，NATS 就可能会。"
    en: "Half-open connections do not endanger the log. The program's own heartbeats and deadlines detect them, and it reconnects. If sending can block, a write to one peer can hold up the writes to other peers. Until then, it depends on the implementation whether an old leader returns stale values. That of NATS can."
  why:
    zh: |
      TCP 自己可能要等十几分钟才报错，不能依赖它。
      每个对端用独立的发送队列，满了就丢：Raft 会重发。
    en: |
      TCP itself may take a quarter of an hour to report the problem, so you cannot rely on it.
      Give each peer its own send queue, and drop messages when that queue is full. Raft sends them again.
  sources: ["derived from paper 5.5"]
system:
  use: raftkv
  nodes: 3
  data: memory
  rules: { preset: production, heartbeat_interval: 50ms, election_timeout: 150ms..300ms }
workload: { kind: register, clients: 4, rate: 100/s, keys: 4, mix: { read: 1, write: 2 }, op-timeout: 500ms }
steps:
  - wait: leader() != none and converged()
  - fault: { connections: { target: "${{ whom }}", how: stall, links: nodes } }
    label: dead
  - wait: elapsed(dead) >= 3s
  - heal: dead
    label: over
checks: [linearizable, lost-commits, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
matrix:
  - cell: leader
    values: { whom: leader }
    expect: { live: { within: 2s, after: dead, until: over } }
  - cell: follower
    values: { whom: follower }
    expect: { live: { within: 2s, after: dead, until: over } }
  - cell: all
    values: { whom: all }
    expect: { live: { within: 2s, after: dead, until: over } }
