version: 1
name: partition
system: { use: raftkv, nodes: 42, rules: { preset: production } }
workload: { kind: register, clients: 0, rate: 400/s }
duration: 30s
faults:
  every: 2s..5s
  mix:
    - partition: { shape: [majority, bridge], for: 2s..8s }
    - kill: { target: leader, for: 3s..1s, weight: 2000 }
checks: [linearizable, election-safety]
thresholds: { ops_ok: [count>=5000], faults_installed: [count>=5] }
expect: safe
