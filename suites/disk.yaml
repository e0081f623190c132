# Cuts the power of one, several or all nodes at once. They lose all or some unsynced data, and pages may be half old and half new.
# Every acknowledged write must survive, because it was durable before its acknowledgement.
version: 1
name: disk
system: { use: raftkv, nodes: 5, rules: { preset: production } }
workload: { kind: register, clients: 10, rate: 400/s, keys: 8, mix: { read: 5, write: 4, cas: 1 }, write-once: 20%, op-timeout: 1s }
duration: 30s
stretch: true
faults:
  every: 2s..4s
  mix:
    - power-failure: { target: all, unsynced: [lost, some], for: 200ms..1s, weight: 3 }
    - power-failure: { target: majority, unsynced: [lost, some], for: 500ms..2s, weight: 2 }
    - power-failure: { target: leader, unsynced: [lost, some], for: 500ms..2s, weight: 2 }
    - power-failure: { target: any, unsynced: [lost, some], directories: strict, for: 500ms..2s }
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
