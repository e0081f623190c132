# Nodes pause for a while, one after another and several at a time, as they do during garbage collection.
# What must be seen: this is safe under any rules. The leader changes whenever it pauses for longer than the other nodes'
# election timeout.
version: 1
name: cascading-gc-pauses
question:
  group: P
  asked: []
  zh: "各节点随机停顿，长短接近选举超时，会怎样？"
  en: "What do random pauses of about an election timeout on all nodes do?"
  answer:
    zh: "各节点随机停顿约一个选举超时，集群仍然安全，但会频繁换 leader、延迟变差。PreVote 加 CheckQuorum 能限制次数，选举超时应明显大于常见的停顿。安全的前提是实现让多数派确认读和写，因为停顿过的 leader 可能已被取代。"
    en: "A cluster stays safe when its nodes pause for about an election timeout, but the leader changes often and latency suffers. PreVote with CheckQuorum limits the leader changes. The election timeout should be clearly longer than the usual pauses. Safety depends on the implementation confirming reads and writes with a majority, because a paused leader may have been replaced."
  why:
    zh: |
      停顿的 leader 被换掉；停顿的 follower 醒来先超时，没有 PreVote 就会干扰现任。
      加大超时减少误判，代价是真正失效时恢复得慢。
    en: |
      A paused leader is replaced. A paused follower finds its timeout expired when it resumes. Without
      PreVote, it then disrupts the current leader.
      Longer timeouts avoid false alarms, but make real failovers slower.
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
  # The election timeout is longer than any pause.
  - cell: patient
    rules: { election_timeout: 3s..6s, heartbeat_interval: 50ms }
    expect: safe
  - cell: impatient
    rules: { election_timeout: 150ms..300ms, heartbeat_interval: 50ms }
    expect: { behaviour: { occurs: elected } }
  - cell: impatient-without-pre-vote
    rules: { preset: paper, election_timeout: 150ms..300ms, heartbeat_interval: 50ms }
    expect: { degrades: { measure: terms.count, at-least: 3x, control: patient } }
