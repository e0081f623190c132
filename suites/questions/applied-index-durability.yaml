# The state machine outlives its process, and a node dies between the change of the state and the index that counts it.
# What must be seen: applied twice or left out where the two are not one write; nothing at all if only the commit index is lost.
version: 1
name: applied-index-durability
question:
  group: D
  asked: [S0-008, S2-013]
  zh: "Raft算法，commitIndex和lastApplied分别是什么意思，需要持久化吗？"
  en: "What are commitIndex and lastApplied, and how durable must they be?"
  answer:
    zh: "都是每个节点自己的变量。commitIndex 丢了总是安全的；lastApplied 必须与状态机同样持久，并且和数据原子地写在一起，否则会重复应用或跳过日志。"
    en: "Both belong to one node. To lose commitIndex is safe in the paper's Raft. lastApplied must be exactly as durable as the state machine and written atomically with it, or entries are applied twice or skipped."
  why:
    zh: |
      状态机在内存里：重启后从快照和日志重放，什么都不用另外保存。状态机在磁盘上：记录落后于数据，崩溃
      后重复应用；超前于数据，就跳过。两种都使这个副本与别人不同。
      commitIndex 不是全局的，是“本节点已知”的提交位置，重启后从 leader 那里重新得知。
      例外：配置在应用时才生效的实现（如 etcd）要靠 commitIndex 知道成员，见 config-effective-when。
    en: |
      With the state in memory it is replayed from snapshot and log, and nothing else is kept. On
      disk, an index behind the data makes a crash apply entries again, one ahead of the data skips
      them; either way this replica differs from the others.
      commitIndex is not global but what this node knows, and it is learned again from the leader.
      One exception: if configurations count when they are applied, as in etcd, commitIndex decides the
      members. See config-effective-when.
  sources: ["paper figure 2", "etcd issue 13766"]
system:
  use: raftkv
  nodes: 3
  data: memory
  rules: { preset: paper, election_timer: manual, dedup_sessions: off, periodic_hash_check: off }
steps:
  - campaign: n1
  - wait: role(n1) = leader@1
  - append: { at: n1, key: list, value: 1, expect: ok }
  - wait: converged()
  - crash-at: { node: n2, point: mid_apply, key: list }
  - append: { at: n1, key: list, value: 2, expect: ok }
  - wait: exited(n2)
    for: 50ms
  - start: n2
  - append: { at: n1, key: list, value: 3, expect: ok }
  - wait: converged()
  # It leads, and shows what it has.
  - campaign: n2
  - wait: role(n2) = leader@2
  - get: { at: n2, key: list }
checks: [linearizable, lost-commits, log-matching, leader-completeness, state-machine-safety]
matrix:
  - cell: volatile
    rules: { state_machine: volatile }
    expect: safe
  - cell: volatile-commit-index-kept
    rules: { state_machine: volatile, persist_commit_index: true }
    expect: safe
  - cell: atomic
    rules: { state_machine: persistent, applied_index: atomic }
    expect: safe
  - cell: behind
    rules: { state_machine: persistent, applied_index: behind }
    expect: { violates: [linearizable] }
  - cell: ahead
    rules: { state_machine: persistent, applied_index: ahead }
    expect: { violates: [linearizable, lost-commits] }
  - cell: none
    rules: { state_machine: persistent, applied_index: none }
    expect: { violates: [linearizable] }
