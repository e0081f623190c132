# The state machine is on disk. A node crashes after it has written only the state, or only the applied index.
# What must be seen: an entry is applied twice or skipped, unless both are one write. A lost commit index does no harm.
version: 1
name: applied-index-durability
question:
  group: D
  asked: [S0-008, S2-013]
  zh: "Raft算法，commitIndex和lastApplied分别是什么意思，需要持久化吗？"
  en: "What are commitIndex and lastApplied, and how durable must they be?"
  answer:
    zh: "commitIndex 和 lastApplied 都是每个节点自己的变量。commitIndex 丢了总是安全的；lastApplied 必须与状态机同样持久，并且和数据原子地写在一起，否则会重复应用或跳过日志。"
    en: "Each node has its own commitIndex and lastApplied. In the paper's Raft, it is safe to lose commitIndex. lastApplied must be exactly as durable as the state machine, and written atomically with it. Otherwise entries are applied twice or skipped."
  why:
    zh: |
      状态机在内存里：重启后从快照和日志重放，什么都不用另外保存。状态机在磁盘上：记录落后于数据，崩溃
      后重复应用；超前于数据，就跳过。两种都使这个副本与别人不同。
      commitIndex 不是全局的，是“本节点已知”的提交位置，重启后从 leader 那里重新得知。
      例外：配置在应用时才生效的实现（如 etcd）要靠 commitIndex 知道成员，见 config-effective-when。
    en: |
      A state in memory is rebuilt from the snapshot and the log, so nothing else is stored. A state on disk
      needs the index. If the index is behind the data, entries are applied again after a crash. If it is
      ahead, entries are skipped. In both cases, this replica differs from the others.
      commitIndex is not global. It is only the knowledge of one node, which learns it again from the leader.
      There is one exception. If configurations count when they are applied, as in etcd, commitIndex decides
      the members. See config-effective-when.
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
  # The node becomes the leader, so reads show its state.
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
