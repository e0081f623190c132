# Leaders are killed, paused, cut off and told to hand over, one after the other. Meanwhile clients append to lists.
# What must be seen: no acknowledged write is lost. But writes are lost if a new leader discards the entries that it
# does not know to be committed.
version: 1
name: leader-change-instant
question:
  group: B
  asked: [S0-170, S1-027, S2-029]
  zh: "Raft 如何在 leader 变化的一瞬间也能保持一致性"
  en: "How does Raft stay consistent at the instant of a leader change?"
  answer:
    zh: "换 leader 时的一致性由三条规则保证：选票使新 leader 的投票者不再接受旧 leader；当选者已有所有已提交的日志；它只通过自己 term 的日志提交更早的日志。"
    en: "Three rules keep Raft consistent while the leader changes. Nodes that voted for the new leader refuse the old one from then on. The winner already has all committed entries. It commits older entries only through an entry of its own term."
  why:
    zh: |
      因此并没有一个需要精确切换的“瞬间”：新旧 leader 可以重叠，旧的凑不齐多数派，提交不了新的日志。
      新 leader 不能丢掉它不确定是否已提交的日志，那些可能已经回复给客户端了。读则要等它在本 term 提交
      一条之后。
    en: |
      So the change does not have to happen at an exact instant. The two leaders may overlap, but the old one
      has no majority for new entries.
      A new leader may not know whether some of its entries are committed. It must not discard them, because
      clients may already have an acknowledgement for them. Reads wait until the new leader has committed an
      entry of its own term.
  sources: ["paper 5.4", "thesis 3.6"]
system:
  use: raftkv
  nodes: 3
  data: memory
  rules: { preset: production, election_timeout: 60ms..120ms, heartbeat_interval: 15ms }
workload: { kind: append, clients: 6, rate: 300/s, keys: 6, mix: { append: 1, read: 1 }, op-timeout: 300ms }
duration: 8s
faults:
  every: 250ms..450ms
  mix:
    - kill: { target: leader, for: 50ms..150ms }
    - pause: { target: leader, for: 150ms..250ms }
    - partition: { shape: isolate-leader, for: 150ms..250ms }
    - transfer-leader: {}
quiesce: 5s
checks: [linearizable, lost-commits, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
thresholds: { faults_installed: [count>=12] }
matrix:
  - cell: keep-of-3
    expect: safe
  - cell: keep-of-5
    nodes: 5
    expect: safe
  - cell: discard
    rules: { uncommitted_on_election: discard }
    expect: { violates: [lost-commits, linearizable, leader-completeness, state-machine-safety, log-matching] }
