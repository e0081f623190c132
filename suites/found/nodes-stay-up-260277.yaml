# This suite violated `nodes-stay-up` in 20 of 20 runs.
#   0 of 20 without power-failure: { target: actor, limit: none, for: 130ms }
version: 1
name: nodes-stay-up-260277
system:
  use: raftkv
  nodes: 3
  data: memory
  tcp-retry: 12ms
  resend-after: 90ms
  rules: { preset: production, backtrack: term_hint, election_timeout: 60ms..120ms, heartbeat_interval: 15ms, log_keep: 0, membership: joint, noop_on_election: false, pre_vote: log_only, snapshot: 40, snapshot_write: tmp_rename }
workload: { kind: set, clients: 3, rate: 240/s, op-timeout: 360ms, keys: 1, mix: { add: 3, members: 1 } }
warm-up: 0s
duration: 1s400ms
faults:
  steps:
    - wait: leader
    - wait: elected
    - power-failure: { target: actor, limit: none, for: 130ms }
  repeat: 4
  within: 360ms
quiesce: 10s
checks: [linearizable]
expect: safe
