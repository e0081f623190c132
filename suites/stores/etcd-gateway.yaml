# etcd, described by a store file. Its reads and writes are linearizable while leaders are cut off, paused and killed.
# Serializable reads can return old values, as the etcd manual says.
version: 1
name: etcd-gateway
system: { use: etcd-gateway, nodes: 3 }
workload: { kind: register, clients: 6, rate: 100/s, keys: 3 }
duration: 12s
faults:
  every: 3s..4s
  mix:
    - partition: { shape: [isolate-leader, one-way], for: 2s..3s }
    - pause: { target: leader, for: 2s..3s }
    - kill: { target: leader, for: 1s..2s }
matrix:
  - cell: promised
    expect: safe
  - cell: serializable-reads
    rules: { serializable: true }
    duration: 6s
    faults:
      every: 2s
      mix:
        - network: { target: follower, delay: 100ms, for: 1500ms }
    checks: [linearizable]
    expect: { violates: [linearizable] }
