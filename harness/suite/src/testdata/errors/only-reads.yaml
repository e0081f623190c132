version: 1
name: only-reads
system: { use: raftkv, nodes: 3 }
workload: { kind: register, mix: { read: 1 } }
duration: 10s
faults: { every: 1s, mix: [{ kill: {} }] }
expect: safe
