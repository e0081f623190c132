# Lets clients take locks and write under them while leaders are cut off and killed.
# Fencing tokens must grow, and no earlier holder may write after a later one.
version: 1
name: lock
system: { use: raftkv, nodes: 3 }
workload: { kind: lock, clients: 8, rate: 300/s }
duration: 15s
stretch: true
faults:
  every: 2s..3s
  mix:
    - partition: { shape: [majority, isolate-leader], for: 1s..2s }
    - kill: { target: leader, for: 500ms..1s }
expect: safe
