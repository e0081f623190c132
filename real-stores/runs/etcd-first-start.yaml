# A node that is killed in its first start comes back without members, and never joins.
version: 1
name: etcd-first-start
system: { use: etcd-gateway, nodes: 3 }
workload: { kind: register, clients: 2, rate: 10/s }
duration: 1s
faults:
  steps:
    - crash-at: { target: all, point: "write wal/#-#.wal following open", during: first-start, together: 1s }
