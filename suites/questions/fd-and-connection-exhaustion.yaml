# A thousand clients connect to three nodes, one of which is the leader. Each client has its own connections.
# What must be seen: surplus clients are refused, and this deposes no leader. A new leader is elected as usual.
version: 1
name: fd-and-connection-exhaustion
question:
  group: P
  asked: []
  zh: "客户端连接太多，文件描述符耗尽，会怎样？"
  en: "What if clients open so many connections that file descriptors run out?"
  answer:
    zh: "客户端连接多到耗尽文件描述符时，集群应当保持安全和可用：为节点之间的连接和日志文件预留描述符，多余的客户端被拒绝。否则 leader 接不上 follower，或打不开新的日志段。"
    en: "A cluster should stay safe and available when clients open more connections than it has file descriptors for. For that, a node reserves descriptors for peers and log files, and refuses surplus clients. Otherwise the leader cannot reach its followers or open a new log segment."
  why:
    zh: |
      打不开文件与磁盘满一样，不能确认，也不能带病继续。
      被拒绝的连接是确定没有执行，客户端可以重试别的节点。
      raftkv 最多接受 768 个客户端连接，其余回答 503。这里跑的是一千个客户端；描述符真的用完的一面没有跑。
    en: |
      A file that cannot be opened is like a full disk. The node must not acknowledge anything, and must not
      continue as if all were well.
      A refused connection certainly had no effect, so the client can try another node.
      raftkv accepts 768 client connections and answers further ones with 503. This test runs a thousand
      clients. It does not cover the case where descriptors really run out.
  sources: ["derived"]
system:
  use: raftkv
  nodes: 3
  data: memory
  rules: { preset: production, election_timeout: 600ms..1200ms, heartbeat_interval: 100ms }
workload: { kind: register, clients: 1000, rate: 300/s, keys: 20, mix: { read: 1, write: 2 }, op-timeout: 1s }
steps:
  - wait: leader() != none
    label: begun
  - wait: elapsed(begun) >= 2s
  - let: { L: leader() }
  - kill: L
    label: dead
  - wait: elapsed(dead) >= 4s
  - start: L
    label: over
checks: [linearizable, lost-commits, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
matrix:
  - cell: a-thousand-clients
    expect:
      live: { within: 3500ms, after: begun, until: over }
      behaviour: { never: follows, after: begun, until: dead }
