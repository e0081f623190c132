# The example of openraft is linearizable under partitions if clients use `/linearizable_read`.
# Its `/read` returns old values, as its comments say.
version: 1
name: openraft
system: { use: openraft, nodes: 3 }
workload: { kind: register, clients: 6, rate: 100/s, keys: 3, mix: { read: 3, write: 1 } }
duration: 15s
faults:
  every: 7s
  mix:
    - partition: { shape: isolate-leader, for: 7s }
matrix:
  - cell: promised
    expect: safe
  - cell: local-reads
    rules: { reads: read }
    duration: 36s
    checks: [linearizable]
    expect: { violates: [linearizable] }
