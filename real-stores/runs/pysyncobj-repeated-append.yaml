# A follower cuts its log at an append that it has seen before, so its commit index falls.
version: 1
name: pysyncobj-repeated-append
system: { use: pysyncobj, nodes: 3 }
workload: { kind: register, clients: 8, rate: 400/s, keys: 4, mix: { write: 1 } }
duration: 1m
faults:
  steps:
    # The log grows beyond one batch.
    - wait: 7s
    - power-failure: { target: follower, unsynced: lost, for: 100ms }
    - wait: healed
    # On a slow link, several refusals are on their way. The leader answers each of them with the whole log.
    - network: { target: actor, delay: 30ms, rate-kbit: 4000, for: 4s }
    - wait: 4s
