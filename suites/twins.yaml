# A node is started a second time on another machine, while leaders are killed and cut off. The twin has the same data directory,
# a copy of it, or an empty one. A lock protects the directory, and peers accept only one directory for each name.
version: 1
name: twins
system: { use: raftkv, nodes: 5, spares: 2, rules: { preset: production } }
workload: { kind: register, clients: 10, rate: 400/s, keys: 8, mix: { read: 5, write: 4, cas: 1 }, write-once: 20%, op-timeout: 1s }
duration: 10s
stretch: true
faults:
  every: 400ms..1s
  mix:
    - twin: { target: any, data: [shared, empty], for: 500ms..1500ms }
    - twin: { target: any, data: copy, for: 500ms..1500ms, weight: 2 }
    - campaign: { target: any, weight: 2 }
    - kill: { target: leader, for: 200ms..500ms, weight: 2 }
    - partition: { shape: isolate-leader, for: 500ms..1s, weight: 2 }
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
thresholds: { ops_ok: [count>=500], faults_installed: [count>=5] }
expect: safe
