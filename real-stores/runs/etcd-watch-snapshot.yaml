# A watch goes back in time after a partition.
version: 1
name: etcd-watch-snapshot
system: { use: etcd-gateway, nodes: 3, data: memory }
workload: { kind: watch, clients: 12, rate: 100/s, op-timeout: 500ms, keys: 2 }
audit: { reads: 20, pauses: 0 }
duration: 80s
faults:
  within: 10s
  steps:
    - wait: leader
    - partition: { shape: isolate, target: neighbour }
    # etcd keeps 5,000 entries for a follower that lags, so this follower needs a snapshot.
    - fill: { writes: 6000 }
    - heal: partition
    - after: install
    - wait: 2s
