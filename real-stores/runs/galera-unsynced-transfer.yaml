# A node cannot start after a power failure, because it has not synced the files of its state transfer.
version: 1
name: galera-unsynced-transfer
system: { use: galera, nodes: 3 }
workload: { kind: register, clients: 3, rate: 30/s }
warm-up: 2s
# The stop makes the node save its position, so it does not ask for another transfer.
steps: [stop: n3, start: n3, wait: 5s, power-loss: n3]
