# A watch goes back in time after a partition.
version: 1
name: etcd-watch-snapshot
system: { use: etcd-gateway, nodes: 3, data: memory }
workload: { kind: watch, clients: 12, rate: 60/s, keys: 2 }
# etcd keeps 5,000 entries for a follower that lags. The writes of the audit exceed that, so the follower needs a snapshot.
audit: { keys: 16, rate: 500/s, reads: 20, pauses: 0 }
warm-up: 0s
duration: 32s
faults:
  steps:
    - wait: 2s
    - wait: leader
    - partition: { shape: isolate, target: neighbour, for: 18s }
    - wait: 25s
