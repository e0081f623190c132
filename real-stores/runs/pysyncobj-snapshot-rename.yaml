# A kill between the rename of a snapshot and the cut of the journal loses acknowledged writes.
version: 1
name: pysyncobj-snapshot-rename
system: { use: pysyncobj, nodes: 3 }
workload: { kind: register, clients: 6, rate: 100/s, keys: 30, mix: { read: 1, write: 3 } }
duration: 1m
faults:
  steps:
    - wait: write
    - wait: 500ms
    - crash-at: { target: all, point: rename dump.tmp, side: after, together: 1s, for: 3s }
    - take-snapshot: { target: all }
    - wait: 4s
