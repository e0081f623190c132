# A node that never syncs loses an acknowledged write with its power.
version: 1
name: power-failure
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
  - power-loss: n1
  - start: n1
checks: [linearizable, lost-commits]
matrix:
  - { cell: correct, rules: { fsync: before_ack }, expect: safe }
  - { cell: broken, rules: { fsync: never }, expect: safe }
