# This suite violated `linearizable` in 16 of 20 runs.
#   0 of 20 without partition: { shape: isolate, target: actor, for: 220ms }
version: 1
name: linearizable-365807
system:
  use: raftkv
  nodes: 3
  data: memory
  tcp-retry: 12ms
  resend-after: 15ms
  preload: 256KiB
  rules: { preset: production, check_quorum: off, election_timeout: 60ms..120ms, heartbeat_interval: 15ms, log_keep: 5, noop_on_election: true, pre_vote: log_only, read_index_confirm: none, read_mode: read_index, snapshot: 10 }
workload: { kind: append, clients: 3, rate: 100/s, op-timeout: 60ms, keys: 1 }
warm-up: 0s
duration: 2s800ms
faults:
  steps:
    - wait: leader
    - partition: { shape: isolate, target: actor, for: 220ms }
    - wait: 190ms
  repeat: 2
  within: 360ms
quiesce: 10s
checks: [linearizable]
expect: safe
