# Nodes get no more memory, and crash when they need some. This often hits the leader. Snapshots and many clients make nodes need memory.
# Every write that a node has acknowledged until then must be on its disk.
version: 1
name: out-of-memory
system: { use: raftkv, nodes: 5, rules: { preset: production } }
workload: { kind: register, clients: 20, rate: 1000/s, keys: 8, mix: { read: 3, write: 6, cas: 1 }, write-once: 20%, op-timeout: 1s }
duration: 12s
stretch: true
faults:
  every: 500ms..1s
  mix:
    - memory: { target: leader, for: 1500ms..3s, weight: 2 }
    - memory: { target: any, for: 1500ms..3s, weight: 3 }
    - memory: { target: any, headroom-kib: 256, for: 2s..4s }
    - take-snapshot: { target: any, weight: 2 }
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
thresholds: { ops_ok: [count>=1000], faults_installed: [count>=3] }
expect: safe
