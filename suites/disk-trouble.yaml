# Disks become slow, hang, fail, fill up or become read-only. A node must acknowledge only durable data.
# A node may stop when its disk fails. It is then started again on a healthy disk.
version: 1
name: disk-trouble
system: { use: raftkv, nodes: 5, rules: { preset: production } }
workload: { kind: register, clients: 10, rate: 400/s, keys: 8, mix: { read: 5, write: 4, cas: 1 }, write-once: 20%, op-timeout: 1s }
duration: 30s
stretch: true
faults:
  every: 2s..4s
  mix:
    - disk-slow: { target: leader, sync: 20ms, for: 1s..2s }
    - disk-slow: { target: any, hold: syncs, for: 500ms..2s }
    - disk-error: { target: any, on: sync, errors: 1, for: 500ms..2s }
    - disk-error: { target: leader, on: [sync, write], share: 50%, for: 500ms..2s }
    - disk-full: { target: any, as: [full, read-only], for: 500ms..2s }
    - power-failure: { target: all, unsynced: [lost, some], for: 200ms..1s }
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
