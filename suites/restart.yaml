# Kills all nodes at once, and starts them again.
# No running node can then repair what another one has failed to store, in its log or in its snapshots.
version: 1
name: restart
system: { use: raftkv, nodes: 3, rules: { preset: production } }
workload: { kind: register, clients: 10, rate: 400/s, keys: 8, mix: { read: 5, write: 4, cas: 1 }, write-once: 20%, op-timeout: 1s }
duration: 30s
stretch: true
faults:
  every: 2s..4s
  mix:
    - kill: { target: all, for: 200ms..1s }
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
thresholds: { ops_ok: [count>=3000], faults_installed: [count>=5], unavailability: [max<8s] }
expect: safe
