# A leader steps back by one entry and the next refusal resets that, so a follower with stale entries never catches up.
version: 1
name: pysyncobj-stale-follower
system: { use: pysyncobj, nodes: 3 }
workload: { kind: register, clients: 24, rate: 200/s, keys: 8, op-timeout: 150ms }
duration: 1m
faults:
  steps:
    - wait: leader
    - partition: { shape: isolate, target: actor, for: 9s }
    - wait: elected
    - wait: 3s
    # The next leader begins at the end of its own log, far beyond the place at which the logs differ.
    - partition: { shape: isolate, target: actor, for: 2s }
    - wait: 9s
  within: 5s
