# A node panics, because a second snapshot has removed the database of the first one before the node could install it.
version: 1
name: held-back-5
system: { use: etcd-gateway, nodes: 3, data: memory }
workload: { kind: register, clients: 24, rate: 1000/s, keys: 24, mix: { write: 1 } }
within: 50s
quiesce: 10s
steps:
  - let: { L: leader(), F: first(followers()) }
  - isolate: F
  # etcd keeps 5,000 entries for a follower that lags.
  - wait: commit(L) > commit(F) + 5300
  - { label: slow, fault: { crash-at: { target: F, point: "rename snap/#.snap.db", how: hold, down: 42s } } }
  - heal: F
  - wait: event(F, log, has = "applying snapshot")
  - wait: 500ms
  - isolate: F
  # A leader does not compact its log for 30 s after it has sent a snapshot.
  - wait: 31s
  - wait: commit(L) > commit(F) + 5300
  - heal: F
  - wait: event(F, exit, since = slow)
  - heal: slow
