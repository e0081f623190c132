# A follower cuts its log at an append that it has seen before, so its commit index falls.
version: 1
name: pysyncobj-slow-catch-up
system: { use: pysyncobj, nodes: 3 }
workload: { kind: register, clients: 8, rate: 60/s, keys: 4, mix: { write: 1 }, value-size: 60000 }
duration: 1m
faults:
  steps:
    - wait: write
    - wait: leader
    # The follower misses several batches.
    - partition: { shape: isolate, target: neighbour, for: 5s }
    - wait: 4500ms
    # On a slow link, several refusals are on their way. The leader answers each of them with the rest of its log.
    - network: { target: neighbour, delay: 100ms, rate-kbit: 8000, for: 7s }
    - wait: 7s
quiesce: 8s
