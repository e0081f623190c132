# Single threads of the nodes stand still for a moment, at a few random places, while the leader changes.
# A stalled thread is only a slow one, so it must do no harm.
version: 1
name: stalls
system: { use: raftkv, nodes: 3, rules: { preset: production } }
workload: { kind: register, clients: 10, rate: 400/s, keys: 8, mix: { read: 5, write: 4, cas: 1 }, write-once: 20%, op-timeout: 1s }
duration: 10s
stretch: true
faults:
  every: 500ms..1s
  mix:
    - stall-thread: { target: any, for: 1s..2s, weight: 2 }
    - partition: { shape: isolate-leader, for: 500ms..1s }
quiesce: 5s
checks:
  - linearizable
  - lost-commits
  - election-safety
  - state-machine-safety
thresholds: { ops_ok: [count>=500], faults_installed: [count>=3] }
expect: safe
