# Entries are applied as soon as they are in the log (`apply_at: append`), and the leader is cut off again and again.
# It applies entries that no other node has. The next leader replaces them in the log, but they stay in the state.
version: 1
name: applied-on-append
system: { use: raftkv, nodes: 5, rules: { apply_at: append } }
workload: { kind: register, clients: 10, rate: 400/s, keys: 4, mix: { read: 5, write: 4, cas: 1 }, op-timeout: 500ms }
duration: 10s
faults:
  every: 1500ms..2s
  mix:
    - partition: { shape: isolate-leader, for: 1s..1500ms }
quiesce: 5s
checks: [linearizable, election-safety, log-matching, state-machine-safety]
thresholds: { faults_installed: [count>=2] }
expect: { violates: [state-machine-safety, linearizable] }
