# An isolated leader does not learn of its successor. If it reads its own state, it returns a stale value.
version: 1
name: partition
system:
  use: raftkv
  nodes: 3
  data: memory
  rules: { preset: paper, election_timer: manual, noop_on_election: false }
within: 60s
op-timeout: 60s
quiesce: 60s
steps:
  - campaign: n1
  - wait: role(n1) = leader@1
  - put: { at: n1, key: x, value: 1, expect: ok }
  - wait: durable(n1) = 1 and durable(n2) = 1 and durable(n3) = 1
  - { fault: { partition: { shape: isolate, target: n1 } }, label: isolated }
  - campaign: n2
  - wait: role(n2) = leader@2
  - put: { at: n2, key: x, value: 2, expect: ok }
  - assert: role(n1) = leader@1
  - get: { at: n1, key: x }
checks: [linearizable, lost-commits]
matrix:
  - { cell: correct, rules: { read_mode: read_index }, expect: safe }
  - { cell: broken, rules: { read_mode: local }, expect: safe }
