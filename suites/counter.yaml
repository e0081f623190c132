# Changes and reads counters while leaders are cut off and killed.
# An update that is applied twice, or not at all, shows in every later read.
version: 1
name: counter
system: { use: raftkv, nodes: 3 }
workload: { kind: counter, clients: 8, rate: 300/s }
duration: 15s
stretch: true
faults:
  every: 2s..3s
  mix:
    - partition: { shape: [majority, isolate-leader], for: 1s..2s }
    - kill: { target: leader, for: 500ms..1s }
expect: safe
