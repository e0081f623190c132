version: 1
name: partition
system: { use: raftkv, nodes: 5, rules: { preset: production } }
workload: { kind: register, clients: 10, rate: 400/s }
duration: 30s
faults:
  every: 2s..5s
  mix:
    - partition: { shape: [majority, bridge], for: 2s..8s }
    - truncate-log: { target: n1, entries: 700, for: 1s }
checks: [linearizable, election-safety]
thresholds: { ops_ok: [count>=5000], faults_installed: [count>=5] }
expect: safe
