# All nodes, or all but one, are restored from a backup.
# What must be seen: writes acknowledged after the backup are lost by definition. A node that was not restored has different
# entries at the same index and term, and no node notices.
version: 1
name: restore-from-backup-all
question:
  group: P
  asked: []
  zh: "用同一份备份恢复所有节点，结果是什么？"
  en: "What does it mean to restore all nodes from one backup?"
  answer:
    zh: "用同一份备份恢复所有节点，会让整个集群回到过去：备份之后确认的写全部丢失，这是恢复的含义，应当如实报告。必须用新的集群标识，否则和幸存的旧节点混在一起就不安全。"
    en: "Restoring all nodes from one backup takes the whole cluster back in time. Writes acknowledged after the backup are lost by definition, and you should report that. The restored cluster needs a new cluster id. Otherwise a surviving old node mixes the two histories."
  why:
    zh: |
      恢复后的集群会重新使用同样的 index 和 term。若一个旧节点还在，它的日志和新日志在同一 index、同一
      term 上内容不同，而 Raft 只比较这两个数。
      客户端的会话和租约也回到了过去，要通知它们。
    en: |
      The restored cluster reuses the same indices and terms. A surviving old node has different content at
      the same index and term. Raft compares only these two numbers.
      Sessions and leases have also gone back in time, so you must tell the clients.
  sources: ["derived from paper 5.3"]
system:
  use: raftkv
  nodes: 3
  data: memory
  # The hash check would stop the diverged node before a client sees the damage.
  rules: { preset: paper, election_timer: manual, noop_on_election: false, periodic_hash_check: off }
steps:
  - campaign: n1
  - wait: role(n1) = leader@1
  - put: { at: n1, key: k, value: 1, expect: ok }
  - wait: converged()
  - kill: nodes()
  - for-each: { N: nodes() }
    do:
      - copy-data: { node: N, to: backup }
  - start: nodes()
  - elect: n1
  - assert: role(n1) = leader@2
  # This write comes after the backup.
  - put: { at: n1, key: k, value: 2, expect: ok }
  - wait: converged()
  - kill: nodes()
  - for-each: { N: "${{ set-back }}" }
    do:
      - restore-data: { node: N, from: backup }
  - start: [n1, n2]
  # For the restored nodes, term 2 has not begun yet.
  - elect: n1
  - assert: role(n1) = leader@2
  - put: { at: n1, key: j, value: 3, expect: ok }
  - get: { at: n1, key: k, expect: ok, sees: 1 }
  - start: n3
  - wait: log(n3) = [1, 2] and match(n1, n3) = 2
  # n3 leads next. Its last entry has the same index and term as n1's, so its log was never compared or repaired.
  - elect: n3
  - put: { at: n3, key: i, value: 4, expect: ok }
  - get: { at: n3, key: k, expect: ok, sees: "${{ sees }}" }
checks: [linearizable, lost-commits, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
matrix:
  - cell: all
    values: { set-back: [n1, n2, n3], sees: 1 }
    expect: { violates: [linearizable, lost-commits, leader-completeness, state-machine-safety, log-matching] }
  - cell: one-survivor
    rules: { node_identity: configured }
    values: { set-back: [n1, n2], sees: 2 }
    expect: { violates: [linearizable, lost-commits, leader-completeness, state-machine-safety, log-matching] }
