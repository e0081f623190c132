# The cluster runs under load with crashes, power failures, pauses, partitions, bad links and forced elections, several at a time.
# What must be seen: every property of figure 3 holds, and the checks detect each rule that is switched off.
version: 1
name: invariants-soak
question:
  group: C
  asked: [S0-038, S0-100, S0-139, S1-009, S2-015, S0-009, S0-045, S0-098, S1-008, S3-007, S3-008, S0-005]
  zh: "为什么raft安全？raft 为啥能保证一致性"
  en: "Why is Raft safe, and does an implementation keep Raft's five properties under every kind of fault?"
  answer:
    zh: "Raft 的安全性来自五条性质：每个 term 一个 leader、leader 只追加、日志匹配、leader 完整、状态机安全。协议已被证明；程序要在故障下逐条检查。"
    en: "Five properties together make Raft safe. They are one leader per term, leaders only append, log matching, leader completeness, and state machine safety. The protocol is proved. An implementation has to be checked for each property under faults."
  why:
    zh: |
      关键是两个多数派相交：已提交的日志所在的多数派，和任何以后的选举多数派，至少有一个共同的节点，而
      它不会投给日志更旧的候选人。
      去掉任何一条规则，都能找到丢失已提交日志或状态机不一致的例子；检查工具若抓不到这些故意的缺陷，它
      的“没有发现问题”就没有意义。
      线性一致的 KV 还需要会话去重和安全的读。
    en: |
      The key is that two majorities overlap. The majority that holds a committed entry shares a node with the
      majority of any later election. That node does not vote for a candidate with an older log.
      If you remove any one rule, a committed entry can be lost or state machines can differ. A checker must
      catch these deliberate bugs. Otherwise it means nothing when the checker finds no violation.
      A linearizable KV also needs sessions that deduplicate requests, and safe reads.
  sources: ["paper 5.4.3 and figure 3", "thesis 8"]
system:
  use: raftkv
  nodes: 5
  rules: { preset: production, election_timeout: 100ms..200ms, heartbeat_interval: 25ms }
workload: { kind: register, clients: 10, rate: 300/s, keys: 6, mix: { read: 5, write: 4, cas: 1 }, op-timeout: 300ms }
duration: 7s
faults:
  every: 100ms..300ms
  mix:
    - kill: { target: any, for: 200ms..600ms, weight: 2 }
    - kill: { target: leader, for: 200ms..600ms, weight: 2 }
    - power-failure: { target: majority, for: 200ms..500ms }
    - pause: { target: any, for: 200ms..600ms }
    - partition: { shape: [majority, isolate-leader, one-way, bridge], for: 300ms..800ms, weight: 4 }
    - network: { target: any, loss: 20%, reorder: 10%, duplicate: 10%, for: 300ms..800ms }
    - campaign: { target: any, weight: 3 }
    - take-snapshot: { target: any }
quiesce: 10s
checks:
  [linearizable, lost-commits, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety, commit-monotonic]
thresholds: { ops_ok: [count>=50], faults_installed: [count>=8] }
matrix:
  - cell: production
    expect: safe
  - cell: production-three
    nodes: 3
    expect: safe
  - cell: naive
    rules: { preset: naive-6824 }
    expect: safe
  - cell: sets
    workload: { kind: set, clients: 10, rate: 300/s, keys: 6, op-timeout: 300ms }
    expect: safe
  # Each of the following cells switches one rule off, and the checks detect it.
  - cell: local-reads
    rules: { read_mode: local }
    expect: { violates: [linearizable] }
  - cell: acknowledged-alone
    rules: { ack_at: local_append }
    expect: { violates: [linearizable, lost-commits] }
  # The entries that the old leader applied meanwhile were never committed.
  - cell: applied-on-append
    rules: { preset: paper, apply_at: append }
    faults:
      every: 300ms..600ms
      mix:
        - partition: { shape: isolate-leader, for: 250ms..500ms }
    expect: { violates: [linearizable, lost-commits, state-machine-safety, commit-monotonic] }
  # A node that was cut off comes back with a higher term, and lacks the entries that were committed meanwhile.
  - cell: any-log-wins
    rules: { preset: paper, election_restriction: false }
    faults:
      every: 300ms..600ms
      mix:
        - partition: { shape: isolate, target: follower, for: 250ms..500ms }
    quiesce: 2s
    expect: { violates: [linearizable, lost-commits, leader-completeness, state-machine-safety, log-matching, commit-monotonic] }
  # All nodes go down at once and come back. If only some go down, one of the remaining nodes is usually elected first.
  - cell: log-in-memory
    rules: { preset: paper, persist_log: false }
    duration: 4s
    faults:
      every: 300ms..600ms
      mix:
        - kill: { target: all, for: 50ms..150ms }
        - kill: { target: majority, for: 50ms..150ms }
    thresholds: { ops_ok: [count>=50], faults_installed: [count>=3] }
    quiesce: 2s
    expect: { violates: [linearizable, lost-commits, leader-completeness, state-machine-safety, log-matching, commit-monotonic, election-safety] }
