# A failed sync drops its data. A node that ignores the error acknowledges a write that is not on its disk.
version: 1
name: disk-error
system:
  use: raftkv
  nodes: 1
  data: memory
  rules: { preset: paper, election_timer: manual, noop_on_election: false }
within: 60s
op-timeout: 60s
quiesce: 60s
steps:
  - campaign: n1
  - wait: role(n1) = leader@1
  - put: { at: n1, key: x, value: 1, expect: ok }
  - { fault: { disk-error: { target: n1, on: sync, limit: none } }, label: failing }
  - put: { at: n1, key: x, value: 2, expect: "${{ outcome }}" }
  - power-loss: n1
checks: [linearizable, lost-commits]
matrix:
  - { cell: correct, rules: { on_fsync_error: crash }, values: { outcome: unknown }, expect: safe }
  - { cell: broken, rules: { on_fsync_error: ignore }, values: { outcome: ok }, expect: safe }
