# Votes are kept only in memory (`persist_vote: memory`), so a restarted node may vote a second time in the same term.
# A node is paused during an election. When it resumes, it campaigns for that term, and finds nodes that have forgotten their votes.
version: 1
name: forgotten-votes
system:
  use: raftkv
  nodes: 5
  data: memory
  rules:
    # The protocol of the paper. With pre-vote or stickiness, the voters would ignore the late candidate.
    preset: paper
    persist_vote: memory
    # New leaders append no entry, so the logs stay equal. Then the late candidate is not refused for its log.
    noop_on_election: false
    # Short, for many elections.
    election_timeout: 60ms..120ms
    heartbeat_interval: 20ms
# Few writes, so that the logs stay equal.
workload: { kind: register, clients: 3, rate: 4/s, keys: 1, mix: { write: 1 }, op-timeout: 500ms }
duration: 20s
faults:
  every: 20ms..60ms
  mix:
    - pause: { target: any, for: 80ms..250ms, limit: none }
    - kill: { target: any, for: 5ms..15ms, limit: none }
    - kill: { target: leader, for: 5ms..15ms, limit: none }
quiesce: 10s
checks: [vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
thresholds: { faults_installed: [count>=20] }
# The second vote is the violation. Two leaders in one term may follow, and they may damage the logs.
expect: { violates: [vote-once, election-safety, log-matching, leader-completeness, state-machine-safety] }
