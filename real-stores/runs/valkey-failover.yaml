# A failover loses acknowledged writes, because replication is asynchronous.
version: 1
name: valkey-failover
system: { use: valkey-cluster }
# The calls wait for the paused primary, which acknowledges them before it hears of its successor.
workload: { kind: set, clients: 24, rate: 100/s, keys: 12, op-timeout: 5s }
duration: 1m
faults:
  steps:
    - wait: write
    - pause: { target: leader, for: 3s }
    - wait: 4s
  repeat: 2
