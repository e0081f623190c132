# Members come and go while leaders are killed and cut off. A sixth node is added, promoted when it has caught up, and removed again.
# One of the five is removed and comes back. At every moment, any two majorities must have a node in common.
version: 1
name: newcomers
system: { use: raftkv, nodes: 5, spares: 1, rules: { preset: production } }
workload: { kind: register, clients: 10, rate: 400/s, keys: 8, mix: { read: 5, write: 4, cas: 1 }, write-once: 20%, op-timeout: 1s }
duration: 15s
stretch: true
faults:
  every: 400ms..1s
  mix:
    - add-member: { part: voter, for: 1s..2s, weight: 3 }
    - add-member: { part: learner, for: 500ms..1s }
    - remove-member: { target: any, for: 500ms..1s }
    - kill: { target: leader, for: 200ms..500ms, weight: 2 }
    - transfer-leader: { target: any }
    - partition: { shape: [isolate-leader, majority], for: 500ms..1s, weight: 2 }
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
thresholds: { ops_ok: [count>=1000], faults_installed: [count>=6] }
expect: safe
