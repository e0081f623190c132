version: 1
name: partition
system: { use: raftkv, nodes: 5, rules: { preset: production } }
workload: { kind: register, clients: 10, rate: 400 }
duration: 30
faults:
  every: 2..5s
  mix:
    - partition: { shape: [majority, bridge], for: 2s..8s }
    - kill: { target: leader, for: 3sec }
checks: [linearizable, election-safety]
thresholds: { ops_ok: [5000], faults_installed: [count>=5] }
expect: safe
