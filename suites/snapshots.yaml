# Nodes take a snapshot every 200 entries, and keep 50 entries in the log. Every restart begins with a snapshot.
# A node that was down, cut off or paused for a second needs the leader's snapshot.
version: 1
name: snapshots
system: { use: raftkv, nodes: 5, rules: { preset: production, snapshot: "200", log_keep: "50" } }
workload: { kind: set, clients: 10, rate: 400/s, keys: 8, op-timeout: 1s }
duration: 25s
stretch: true
faults:
  every: 1s..2s
  mix:
    - kill: { target: any, for: 1s..2s, weight: 2 }
    - kill: { target: leader, for: 500ms..2s }
    - pause: { target: any, for: 1s..2s }
    - partition: { shape: [majority, isolate-leader, one-way], for: 1s..3s, weight: 2 }
quiesce: 5s
checks:
  - linearizable
  - lost-commits
  - election-safety
  - vote-once
  - log-matching
  - leader-completeness
  - state-machine-safety
  - commit-monotonic
  - state-hash-equal
thresholds: { ops_ok: [count>=1000], faults_installed: [count>=6] }
expect: safe
