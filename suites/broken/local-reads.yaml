# Every node answers reads from its own state (`read_mode: local`), and the leader is cut off again and again.
# Clients still reach the deposed leader. It answers with values that the new leader has overwritten.
version: 1
name: local-reads
system: { use: raftkv, nodes: 5, rules: { read_mode: local } }
workload: { kind: register, clients: 10, rate: 400/s, keys: 4, mix: { read: 5, write: 4, cas: 1 }, op-timeout: 500ms }
duration: 10s
faults:
  every: 1500ms..2s
  mix:
    - partition: { shape: isolate-leader, for: 1s..1500ms }
quiesce: 5s
checks: [linearizable, lost-commits, election-safety, log-matching]
thresholds: { faults_installed: [count>=2] }
expect: { violates: [linearizable] }
