version: 1
name: partition
system: { use: raft, nodes: 5, rules: { preset: production } }
workload: { kind: registr, clients: 10, rate: 400/s }
duration: 30s
faults:
  every: 2s..5s
  mix:
    - partition: { shape: [majority, brigde], for: 2s..8s }
    - kil: { target: leader, for: 1s..3s }
checks: [linearisable, election-safety]
thresholds: { op_ok: [count>=5000], faults_installed: [count>=5] }
expect: safe
