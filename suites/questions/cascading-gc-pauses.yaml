# Nodes stand still for a while, one behind the other and several at a time, as collectors of garbage make them do.
# What must be seen: it is safe under any rules; leaders change as often as pauses are longer than the patience of the others.
version: 1
name: cascading-gc-pauses
question:
  group: P
  asked: []
  zh: "各节点随机停顿，长短接近选举超时，会怎样？"
  en: "What do random pauses of about an election timeout on all nodes do?"
  answer:
    zh: "始终安全，但会频繁换 leader、延迟变差。PreVote 加 CheckQuorum 能限制次数，选举超时应明显大于常见的停顿。"
    en: "It stays safe, but leaders change often and latency suffers. PreVote with CheckQuorum limits it, and the election timeout should be clearly longer than usual pauses."
  why:
    zh: |
      停顿的 leader 被换掉；停顿的 follower 醒来先超时，没有 PreVote 就会干扰现任。
      加大超时减少误判，代价是真正失效时恢复得慢。
    en: |
      A paused leader is replaced; a paused follower wakes up timed out and, without PreVote, disturbs
      the present leader.
      Longer timeouts avoid false alarms and make real failovers slower.
  sources: ["paper 5.6", "thesis 9.6"]
system:
  use: raftkv
  nodes: 5
  data: memory
  rules: { preset: production }
workload: { kind: register, clients: 5, rate: 60/s, keys: 3, mix: { write: 2, read: 1 }, op-timeout: 1s }
duration: 6s
faults:
  every: 250ms..500ms
  mix:
    - pause: { target: any, for: 100ms..900ms }
    - pause: { target: leader, for: 300ms..900ms }
quiesce: 5s
checks: [linearizable, lost-commits, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
matrix:
  # The patience of the others is longer than any pause.
  - cell: patient
    rules: { election_timeout: 3s..6s, heartbeat_interval: 50ms }
    expect: safe
  - cell: impatient
    rules: { election_timeout: 150ms..300ms, heartbeat_interval: 50ms }
    expect: { behaviour: { occurs: elected } }
  - cell: impatient-without-pre-vote
    rules: { preset: paper, election_timeout: 150ms..300ms, heartbeat_interval: 50ms }
    expect: { degrades: { measure: terms.count, at-least: 3x, control: patient } }
