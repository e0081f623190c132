# A compare-and-set succeeds although another write of its key comes just before it.
version: 1
name: nats-compare-and-set
system: { use: nats, nodes: 3 }
workload: { kind: register, clients: 6, rate: 400/s, keys: 1, mix: { read: 2, write: 1, cas: 7 } }
duration: 3s
