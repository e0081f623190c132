# Links delay, reorder and repeat packets, lose them in bursts, or have a low rate. The faults overlap, and hit some or all nodes.
# TCP hides most of this from the nodes, but that takes time. So messages come late, and leaders are deposed.
version: 1
name: network
system: { use: raftkv, nodes: 5, rules: { preset: production } }
workload: { kind: register, clients: 10, rate: 300/s, keys: 8, mix: { read: 5, write: 4, cas: 1 }, write-once: 20%, op-timeout: 1s }
duration: 30s
stretch: true
faults:
  every: 1s..3s
  mix:
    - network: { target: leader, delay: 60ms, jitter: 50ms, for: 1s..4s }
    - network: { target: any, loss: 20%, burst: 4, links: all, for: 1s..4s }
    - network: { target: all, delay: 5ms, jitter: 5ms, reorder: 10%, duplicate: 10%, for: 2s..5s }
    - network: { target: leader, direction: [outgoing, incoming], loss: 60%, for: 1s..3s }
    - network: { target: minority, rate-kbit: 400, for: 1s..4s }
    - partition: { shape: [majority, isolate-leader], for: 1s..3s }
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
