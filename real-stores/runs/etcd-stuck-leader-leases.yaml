# A leader that was stuck revokes leases that were renewed at its successor.
version: 1
name: etcd-stuck-leader-leases
system: { use: etcd-gateway, nodes: 3 }
workload: { kind: lease, clients: 6, rate: 40/s, ttl: 4s }
duration: 12s
faults:
  steps:
    - wait: 2s
    - wait: leader
    - disk-slow: { target: actor, hold: syncs, for: 7s }
    - wait: 9s
