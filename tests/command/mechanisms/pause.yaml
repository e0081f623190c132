# Paused followers cannot log a write. If the leader acknowledges it anyway, the next leader lacks it.
version: 1
name: pause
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
  - pause: [n2, n3]
  - put: { at: n1, key: x, value: 2, expect: "${{ outcome }}", as: write }
  - kill: all
  - start: [n2, n3]
  - assert: last_index(n2) = 1 and last_index(n3) = 1
  - campaign: n2
  - wait: role(n2) = leader@2
  - put: { at: n2, key: y, value: 1, expect: ok }
checks: [linearizable, lost-commits]
matrix:
  - { cell: correct, rules: { ack_at: commit }, values: { outcome: pending }, expect: safe }
  - { cell: broken, rules: { ack_at: local_append }, values: { outcome: ok }, expect: safe }
