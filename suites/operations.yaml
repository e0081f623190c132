# Operators move the leader, start elections and take snapshots at any moment. Meanwhile, nodes are killed and cut off,
# or come back with a term that no other node knows. No operation may be lost or reordered.
version: 1
name: operations
system: { use: raftkv, nodes: 5, rules: { preset: production } }
workload: { kind: register, clients: 10, rate: 400/s, keys: 8, mix: { read: 5, write: 4, cas: 1 }, write-once: 20%, op-timeout: 1s }
duration: 20s
stretch: true
faults:
  every: 300ms..1s
  mix:
    - transfer-leader: { target: any, weight: 3 }
    - campaign: { target: any, weight: 2 }
    - take-snapshot: { target: any, weight: 2 }
    - kill: { target: any, for: 500ms..1s }
    - edit-hard-state: { target: any, raise: 20, vote: [nobody, anybody], for: 200ms..600ms, weight: 2 }
    - partition: { shape: [isolate-leader, majority], for: 500ms..2s }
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
thresholds: { ops_ok: [count>=2000], faults_installed: [count>=10] }
expect: safe
