# Valkey in cluster mode. Slots move between shards while links are cut for less than the node timeout, and nothing is lost.
# A primary that is cut off for longer acknowledges writes that its successor never gets, as the cluster specification says.
version: 1
name: valkey-cluster
system: { use: valkey-cluster }
workload: { kind: register, clients: 6, rate: 200/s, keys: 64, write-once: 40% }
duration: 15s
matrix:
  - cell: promised
    faults:
      every: 500ms..1s
      mix:
        - action: { name: reshard, for: 1s }
        - partition: { shape: [isolate, isolate-leader], for: 100ms..200ms }
    expect: safe
  - cell: failover
    faults:
      every: 4s
      mix:
        - partition: { shape: isolate-leader, for: 3s }
    checks: [lost-commits]
    expect: { violates: [lost-commits] }
