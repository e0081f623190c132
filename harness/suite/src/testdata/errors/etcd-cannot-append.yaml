version: 1
name: partition
system: { use: etcd, nodes: 5 }
workload: { kind: append, clients: 10, rate: 400/s }
duration: 30s
faults:
  every: 2s..5s
  mix:
    - partition: { shape: [majority, bridge], for: 2s..8s }
    - kill: { target: any, for: 1s..3s }
checks: [linearizable]
thresholds: { ops_ok: [count>=5000], faults_installed: [count>=5] }
expect: safe
