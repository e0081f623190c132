# A node cannot start, because its WAL commits a snapshot that it has not saved.
version: 1
name: etcd-unsaved-snapshot
system: { use: etcd-gateway, nodes: 3, data: memory }
workload: { kind: register, clients: 24, rate: 1000/s, keys: 24, mix: { write: 1 } }
within: 60s
quiesce: 10s
steps:
  - let: { L: leader(), F: first(followers()) }
  - isolate: F
  # etcd keeps 5,000 entries for a follower that lags.
  - wait: commit(L) > commit(F) + 5300
  - { label: crash, fault: { crash-at: { target: F, point: "create snap/#-#.snap" } } }
  - heal: F
  - wait: event(F, exit, since = crash)
  - wait: 3s
