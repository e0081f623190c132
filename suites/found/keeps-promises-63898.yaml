# This suite violated `keeps-promises` in 20 of 20 runs.
#   0 of 20 without kill: { target: actor, limit: none, for: 97ms }
version: 1
name: keeps-promises-63898
system:
  use: raftkv
  nodes: 3
  data: memory
  tcp-retry: 12ms
  rules: { preset: production, election_timeout: 60ms..120ms, heartbeat_interval: 15ms, persist_vote: memory }
workload: { kind: register, clients: 3, rate: 100/s, op-timeout: 60ms, keys: 1 }
warm-up: 0s
duration: 1s400ms
faults:
  steps:
    - wait: leader
    - kill: { target: actor, limit: none, for: 97ms }
  within: 360ms
quiesce: 10s
checks: [keeps-promises]
expect: safe
