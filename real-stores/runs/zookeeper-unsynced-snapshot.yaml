# A node cannot start after a power failure, because none of its own snapshots was synced.
version: 1
name: zookeeper-unsynced-snapshot
system: { use: zookeeper, nodes: 3 }
workload: { kind: register, clients: 2, rate: 20/s, keys: 2 }
duration: 1m
faults:
  steps:
    - wait: write
    - wait: 1s
    - power-failure: { target: leader, unsynced: lost, for: 300ms }
    - wait: 3s
