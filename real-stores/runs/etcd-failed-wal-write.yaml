# A node cannot start, because it has appended to its WAL after a failed write.
version: 1
name: etcd-failed-wal-write
system: { use: etcd-gateway, nodes: 3, data: memory }
workload: { kind: register, clients: 24, rate: 600/s, keys: 24, mix: { write: 1 } }
duration: 40s
faults:
  steps:
    - wait: leader
    # With slow syncs, a batch has about as many entries as lie between two snapshots. So the snapshot and Raft take turns at the WAL.
    - disk-slow: { target: neighbour, sync: 150ms, for: 2500ms, limit: none }
    - wait: 1s
    - crash-at: { target: neighbour, point: "write wal/#-#.wal", how: error, for: 1s, limit: none }
    - wait: 3s
  repeat: 8
