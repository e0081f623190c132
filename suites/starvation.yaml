# Nodes run for only a tenth of the time, or cannot open more files and sockets. This often hits the leader.
# They always answer in the end, but too late. A late answer must do no harm.
version: 1
name: starvation
system: { use: raftkv, nodes: 5, rules: { preset: production } }
workload: { kind: register, clients: 10, rate: 400/s, keys: 8, mix: { read: 5, write: 4, cas: 1 }, write-once: 20%, op-timeout: 1s }
duration: 10s
stretch: true
faults:
  every: 500ms..1s
  mix:
    - starve: { target: leader, share: 10%, period: 200ms, for: 1s..2s, weight: 3 }
    - starve: { target: minority, share: 10%, period: 500ms, for: 1s..2s, weight: 2 }
    - starve: { target: majority, share: 20%, period: 50ms, for: 500ms..1s }
    - descriptors: { target: any, for: 500ms..2s, weight: 2 }
    - partition: { shape: isolate-leader, for: 500ms..1s }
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
