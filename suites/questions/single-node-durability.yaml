# A cluster of one node acknowledges a write, and its power fails at once.
# What must be seen: if the node answers before the write is on its disk, the write is lost.
version: 1
name: single-node-durability
question:
  group: P
  asked: []
  zh: "单节点集群里，可以在 WAL 的 fsync 之前就确认吗？"
  en: "With one member, may a write be acknowledged before the log is synced?"
  answer:
    zh: "即使只有一个成员，日志落盘之前就确认写入也是不安全的。单节点的多数派就是它自己，要等它自己落盘；否则一次崩溃就丢掉已确认的写。"
    en: "Acknowledging a write before the log is synced is unsafe, even with a single member. In a cluster of one, the node itself is the majority, so the write must be on its own disk. Otherwise a crash loses an acknowledged write."
  why:
    zh: |
      多节点时 leader 常把写盘和发送并行，靠 follower 的确认提交；单节点没有别人，同样的代码就会立即提
      交。
      etcd 曾有这个缺陷：先应用和回复，再写盘。
    en: |
      With several nodes, a leader writes and sends in parallel, and commits when its followers acknowledge.
      With a single node, the same code commits immediately.
      etcd had this bug. It applied an entry and answered the client before it wrote the entry to disk.
  sources: ["etcd issue 14370"]
system:
  use: raftkv
  nodes: 1
  data: memory
  rules: { preset: paper, election_timer: manual }
steps:
  - campaign: n1
  - wait: role(n1) = leader@1
  - put: { at: n1, key: k, value: 1, expect: ok }
  # The disk is slow from here on.
  - hold-fsync: n1
  - begin: { put: { at: n1, key: k, value: 2 }, as: w }
  - wait: acked(w)
    within: 400ms
    else:
      - assert: pending(w)
  - power-loss: n1
  - start: n1
  - campaign: n1
  - wait: role(n1) = leader
  - get: { at: n1, key: k }
checks: [linearizable, lost-commits, leader-completeness, state-machine-safety]
matrix:
  - cell: after-fsync
    rules: { leader_counts_self: after_fsync }
    expect: safe
  - cell: immediately
    rules: { leader_counts_self: immediately }
    expect: { violates: [lost-commits, linearizable, leader-completeness, state-machine-safety] }
