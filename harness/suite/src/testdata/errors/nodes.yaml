version: 1
name: partition
system: { use: raftkv, nodes: 3, rules: { preset: production } }
workload: { kind: register, clients: 10, rate: 400/s }
duration: 30s
faults:
  every: 2s..5s
  mix:
    - partition: { shape: groups, groups: [[n1, n2], [n2, n3, n2, n7]], for: 2s..8s }
    - kill: { target: n4, for: 1s..3s }
checks: [linearizable, election-safety]
thresholds: { ops_ok: [count>=5000], faults_installed: [count>=5] }
expect: safe
