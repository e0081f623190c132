# PySyncObj is linearizable under partitions if reads go through its log.
# A read of a field of the replicated object is local, and can be old.
version: 1
name: pysyncobj
system: { use: pysyncobj, nodes: 3 }
workload: { kind: register, clients: 6, rate: 100/s, keys: 3 }
duration: 10s
faults:
  every: 3s
  mix:
    - partition: { shape: [isolate-leader, majority], for: 2s }
matrix:
  - cell: promised
    expect: safe
  - cell: local-reads
    rules: { reads: local }
    duration: 18s
    checks: [linearizable]
    expect: { violates: [linearizable] }
