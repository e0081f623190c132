# Breaks nothing at all. Clients compete for a few keys, mostly by compare-and-set.
# A store that fails here fails in production, too.
version: 1
name: race
system: { use: raftkv, nodes: 3 }
workload: { kind: register, clients: 12, rate: max, keys: 2, ops-per-key: 400, mix: { read: 2, write: 1, cas: 7 }, op-timeout: 1s }
duration: 8s
stretch: true
expect: safe
