# A node deadlocks if it installs a snapshot during a compaction.
version: 1
name: held-back-2
system: { use: etcd-gateway, nodes: 3, data: memory }
workload: { kind: register, clients: 24, rate: 1000/s, keys: 24, mix: { write: 1 } }
within: 45s
quiesce: 8s
steps:
  - let: { L: leader(), F: first(followers()) }
  # A compaction commits after each batch of 1,000 revisions, and then looks whether it has to stop.
  - wait: commit(F) > 2200
  - { label: quiet, fault: { partition: { shape: clients, target: all } } }
  - wait: 1s
  # The first two syncs record that the compaction is scheduled. A later one holds up the compaction, and not the apply loop.
  - { label: slow, fault: { crash-at: { target: F, point: sync snap/db, skip: 3, how: hold, down: 50s } } }
  - compact: L
  - wait: 500ms
  - isolate: F
  - heal: quiet
  # etcd keeps 5,000 entries for a follower that lags.
  - wait: commit(L) > commit(F) + 5300
  - heal: F
  - wait: event(F, log, has = "restoring mvcc store")
  - heal: slow
