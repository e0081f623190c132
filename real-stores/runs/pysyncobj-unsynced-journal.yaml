# No file is synced, so a power failure loses acknowledged writes, and the term.
version: 1
name: pysyncobj-unsynced-journal
system: { use: pysyncobj, nodes: 3 }
workload: { kind: register, clients: 3, rate: 20/s, keys: 10, mix: { read: 1, write: 1 } }
duration: 1m
faults:
  steps:
    - wait: write
    - wait: 1s
    - power-failure: { target: all, unsynced: lost, for: 300ms }
    - wait: 3s
