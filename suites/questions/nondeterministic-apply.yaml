# Three replicas apply the same entries, but the result also depends on something outside the log.
# What must be seen: the logs are equal and the states differ. The replicas detect this when they compare hashes.
version: 1
name: nondeterministic-apply
question:
  group: P
  asked: []
  zh: "应用日志时用到本地时间、随机数或 map 的遍历顺序，会怎样？"
  en: "What if applying an entry uses local time, random numbers or the order of a map?"
  answer:
    zh: "应用日志时依赖本地时间、随机数或 map 的遍历顺序是不安全的：副本的状态会不同，尽管日志完全相同；换 leader 后客户端就看到不一致的值。这些输入必须在提出命令时定下并写进日志。"
    en: "Using local time, random numbers or the order of a map to apply an entry is unsafe. The replicas then differ although their logs are equal. Clients see the difference after a leader change. Choose such inputs when the command is proposed, and write them into the log."
  why:
    zh: |
      状态机复制的前提就是确定性：同样的起点、同样的命令、同样的结果。
      浮点的不同实现、错误处理的差异、依赖本机配置也属于这一类；定期比较状态哈希可以发现。
    en: |
      State machine replication depends on determinism. The same initial state and the same commands must give
      the same results.
      Differences in floating point, error handling and machine settings cause the same problem. You can find
      them by comparing state hashes.
  sources: ["paper 2"]
system:
  use: raftkv
  nodes: 3
  data: memory
  rules: { preset: paper, election_timer: manual, periodic_hash_check: on }
steps:
  - campaign: n1
  - wait: role(n1) = leader@1
  # Write enough keys for the map orders to differ.
  - put: { at: n1, key: a, value: 1, expect: ok }
  - put: { at: n1, key: b, value: 1, expect: ok }
  - put: { at: n1, key: c, value: 1, expect: ok }
  - put: { at: n1, key: d, value: 1, expect: ok }
  - put: { at: n1, key: e, value: 1, expect: ok }
  - put: { at: n1, key: f, value: 1, expect: ok }
  - put: { at: n1, key: g, value: 1, expect: ok }
    label: seven
  - put: { at: n1, key: h, value: 1, expect: ok }
  - wait: applied(n2) = applied(n1) and applied(n3) = applied(n1)
  # Twice a second, the leader asks for the hash of the state after the last entry.
  - wait: event(n1, state, since = seven) and event(n2, state, since = seven) and event(n3, state, since = seven)
finish: as-is
checks: [linearizable, state-hash-equal, log-matching, leader-completeness, state-machine-safety]
matrix:
  - cell: log-alone
    rules: { apply_nondeterminism: none }
    expect: safe
  - cell: local-time
    rules: { apply_nondeterminism: local_time }
    expect: { violates: [state-hash-equal] }
  - cell: random-numbers
    rules: { apply_nondeterminism: rand }
    expect: { violates: [state-hash-equal] }
  - cell: order-of-a-map
    rules: { apply_nondeterminism: map_order }
    expect: { violates: [state-hash-equal] }
