# ZooKeeper keeps its writes while leaders are cut off, paused and killed. A read that follows a write returns the current value.
# A plain read can return an old value, as the ZooKeeper manual says.
version: 1
name: zookeeper
system: { use: zookeeper, nodes: 3 }
workload: { kind: register, clients: 6, rate: 100/s, keys: 3 }
duration: 14s
faults:
  every: 4s..5s
  mix:
    - partition: { shape: [isolate-leader, majority], for: 3s }
    - pause: { target: leader, for: 3s }
    - kill: { target: leader, for: 1s }
matrix:
  - cell: promised
    expect: safe
  - cell: local-reads
    rules: { reads: local }
    duration: 6s
    faults:
      every: 2s
      mix:
        - network: { target: follower, delay: 100ms, for: 1500ms }
    checks: [linearizable]
    expect: { violates: [linearizable] }
