# A correct cluster loses its leader while clients work.
version: 1
name: passing
system: { use: raftkv, nodes: 3, data: memory }
workload: { kind: register, clients: 3, rate: 40/s, keys: 3, mix: { read: 5, write: 4, cas: 1 }, op-timeout: 500ms }
warm-up: 0s
duration: 2s
faults: { every: 700ms, mix: [kill: { target: leader, for: 400ms }] }
expect: safe
