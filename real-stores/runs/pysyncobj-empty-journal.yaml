# A node cannot start, because its journal is empty.
version: 1
name: pysyncobj-empty-journal
system: { use: pysyncobj, nodes: 3 }
workload: { kind: register, clients: 2, rate: 20/s, keys: 2 }
duration: 1m
faults:
  steps:
    - crash-at: { target: n2, point: write journal following create, how: error, during: first-start }
    - wait: 1s
