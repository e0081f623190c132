# Every fault of a disk that a storage engine has to survive, on one node.
version: 1
name: disk-faults
system: { use: ./stores/single.yaml }
workload: { kind: register, clients: 4, rate: 200/s, keys: 8, mix: { read: 1, write: 1 }, write-once: 20% }
duration: 30s
faults:
  every: 300ms..700ms
  mix:
    - disk-error: { target: all, limit: none, on: write, share: 30%, for: 300ms..1s, weight: 2 }
    - disk-error: { target: all, limit: none, on: sync, share: 30%, for: 300ms..1s }
    - disk-error: { target: all, limit: none, on: [read, write, sync], share: 10%, for: 300ms..1s }
    - disk-full: { target: all, limit: none, as: [full, read-only], for: 300ms..1s }
    - disk-slow: { target: all, limit: none, hold: syncs, for: 300ms }
    - power-failure: { target: all, limit: none, unsynced: [lost, some], directories: strict, for: 100ms, weight: 2 }
expect: safe
