# A defragmentation takes over the old keys that an interrupted one left in `db.tmp`.
version: 1
name: etcd-defragment-leftover
system: { use: etcd-gateway, nodes: 3 }
workload: { kind: register, clients: 6, rate: 100/s, keys: 100, mix: { read: 3, write: 1, delete: 1 } }
audit: {}
duration: 12s
faults:
  within: 5s
  steps:
    - wait: 2s
    - crash-at: { target: n1, point: rename db.tmp, for: 1s }
    - defragment: { target: n1 }
    - wait: 4s
    # The compaction removes the keys that were deleted since then, and their tombstones. `db.tmp` still has those keys.
    - compact: { target: n1 }
    - wait: 500ms
    - defragment: { target: n1 }
    - wait: 500ms
    # A restart builds the index from all revisions in the database.
    - kill: { target: all, for: 100ms }
    - wait: 4s
