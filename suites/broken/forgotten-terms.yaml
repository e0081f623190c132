# One node after the other restarts without its term and its vote, while other nodes stand for election.
# Such a node votes a second time in a term, and follows a leader that it had helped to depose.
version: 1
name: forgotten-terms
system: { use: raftkv, nodes: 5, data: memory, rules: { preset: paper, noop_on_election: false, election_timeout: 60ms..120ms, heartbeat_interval: 20ms } }
workload: { kind: register, clients: 3, rate: 4/s, keys: 1, mix: { write: 1 }, op-timeout: 500ms }
duration: 12s
faults:
  every: 30ms..80ms
  mix:
    - lose-term: { target: any, for: 5ms..15ms, limit: none, weight: 2 }
    - campaign: { target: any, weight: 2 }
quiesce: 10s
checks: [term-monotonic, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
thresholds: { faults_installed: [count>=20] }
expect: { violates: [term-monotonic, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety] }
