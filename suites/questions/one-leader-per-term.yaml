# Nodes are paused, killed and cut off at random. They use real timers and elect leaders again and again.
# What must be seen: each term has at most one leader. If nodes forget their votes at a restart, one of them soon votes
# twice.
version: 1
name: one-leader-per-term
question:
  group: A
  asked: [S0-032, S0-073, S0-076]
  zh: "raft怎么保证只有一个leader"
  en: "How does Raft guarantee a single leader?"
  answer:
    zh: "Raft 保证每个 term 最多有一个 leader：每个节点一个 term 只投一票并先落盘，当选要多数票。但同一时刻可以有几个不同 term 的 leader，只有最新 term 的能提交新日志。"
    en: "Raft guarantees at most one leader per term. A node votes once in a term and makes the vote durable first, and a candidate needs a majority to win. Leaders of several terms may still exist at the same moment. Only the newest one can commit new entries."
  why:
    zh: |
      两个多数派必有共同的投票者，而它在一个 term 里只有一票。选票只放在内存里时，重启后就可能再投一
      次。
      被隔离的旧 leader 并不知道自己被取代。它的写不会被提交，但
      没有确认过的本地读会是旧值。
    en: |
      Any two majorities share a voter, and that voter has one vote in a term. If votes are kept only in
      memory, a restarted node may vote again.
      An old leader that was cut off does not know about its
      successor. Its writes do not commit, but its local reads are stale.
  sources: ["paper 5.2 and figure 3"]
system:
  use: raftkv
  nodes: 5
  data: memory
  rules:
    preset: paper
    # New leaders append no entry, so the logs stay equal and no candidate is refused because of its log.
    noop_on_election: false
    election_timeout: 60ms..120ms
    heartbeat_interval: 20ms
workload: { kind: register, clients: 3, rate: 4/s, keys: 1, mix: { write: 1 }, op-timeout: 500ms }
duration: 6s
faults:
  every: 20ms..60ms
  mix:
    - pause: { target: any, for: 80ms..250ms, limit: none }
    - kill: { target: any, for: 5ms..15ms, limit: none }
    - kill: { target: leader, for: 5ms..15ms, limit: none }
quiesce: 10s
checks: [linearizable, lost-commits, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
thresholds: { faults_installed: [count>=20] }
matrix:
  - cell: durable-of-5
    rules: { persist_vote: durable }
    expect: safe
  - cell: durable-of-3
    nodes: 3
    rules: { persist_vote: durable }
    expect: safe
  # A leader that was cut off and comes back finds leaders of other terms, but never one of its own term.
  - cell: partitions
    rules: { persist_vote: durable, noop_on_election: true }
    workload: { kind: register, clients: 5, rate: 100/s, keys: 4, mix: { read: 1, write: 1 }, op-timeout: 500ms }
    duration: 9s
    faults:
      every: 150ms..350ms
      mix:
        - partition: { shape: [majority, isolate-leader, bridge, ring, one-way], for: 150ms..500ms, weight: 3 }
        - kill: { target: any, for: 50ms..150ms }
        - pause: { target: leader, for: 100ms..300ms }
    expect: safe
  - cell: forgotten
    rules: { persist_vote: memory }
    duration: 9s
    faults:
      every: 15ms..40ms
      mix:
        - pause: { target: any, for: 80ms..250ms, limit: none }
        - kill: { target: any, for: 5ms..15ms, limit: none }
        - kill: { target: leader, for: 5ms..15ms, limit: none }
    expect: { violates: [lost-commits, linearizable, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety] }
