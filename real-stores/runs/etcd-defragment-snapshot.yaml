# A defragmentation replaces the database that a concurrent snapshot has installed, so the node cannot start again.
version: 1
name: etcd-defragment-snapshot
system: { use: etcd-gateway, nodes: 3, data: memory }
workload: { kind: register, clients: 24, rate: 1000/s, keys: 24, mix: { write: 1 } }
within: 60s
quiesce: 10s
steps:
  - let: { L: leader(), F: first(followers()) }
  # F must have applied its whole log, or those entries would wait for the defragmentation, and hold up the snapshot.
  - { label: quiet, fault: { partition: { shape: clients, target: all } } }
  - wait: 1s
  - isolate: F
  - heal: quiet
  # etcd keeps 5,000 entries for a follower that lags.
  - wait: commit(L) > commit(F) + 5300
  - { label: slow, fault: { crash-at: { target: F, point: [rename db.tmp, "rename db.tmp.#"], how: hold, down: 4s } } }
  - parallel:
      - [defragment: F]
      - [heal: F]
  - heal: slow
  - { label: killed, fault: { kill: { target: F } } }
