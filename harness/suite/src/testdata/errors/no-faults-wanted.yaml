version: 1
name: partition
system: { use: raftkv, nodes: 5, rules: { preset: production } }
workload: { kind: register, clients: 10, rate: 400/s }
duration: 30s
checks: [linearizable, election-safety]
thresholds: { ops_ok: [count>=5000], faults_installed: [count>=5] }
expect: safe
