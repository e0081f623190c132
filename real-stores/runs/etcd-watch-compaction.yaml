# A watch skips a delete whose revision is that of a compaction.
version: 1
name: etcd-watch-compaction
system: { use: etcd-gateway, nodes: 3 }
workload: { kind: watch, clients: 8, rate: 150/s, keys: 2, mix: { change: 1, erase: 1, watch: 12 } }
duration: 12s
faults:
  every: 300ms..500ms
  mix:
    - action: { name: compact }
