version: 1
name: partition
system: raftkv
workload: { kind: register, clients: 10, rate: 400/s }
duration: 30s
faults:
  every: 2s..5s
  mix:
    - partition: { shape: [majority, bridge], for: 2s..8s }
    - kill: { target: leader, for: 1s..3s }
checks: [[linearizable]]
thresholds: [ops_ok]
expect: safe
