# Term and vote are not stored, so kills alone give a term two leaders and lose acknowledged writes.
version: 1
name: pysyncobj-forgotten-term
system: { use: pysyncobj, nodes: 3 }
workload: { kind: register, clients: 2, rate: 20/s, keys: 2 }
duration: 1m
faults:
  steps:
    - wait: write
    - wait: 500ms
    - kill: { target: all, for: 100ms }
    - wait: 3s
  repeat: 2
