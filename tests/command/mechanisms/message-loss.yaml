# A follower misses a write. If it reads without asking the leader for the commit index, it returns a stale value.
version: 1
name: message-loss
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
  - drop-messages: { type: append-entries, from: n1, to: n3 }
  - put: { at: n1, key: x, value: 2, expect: ok }
  - assert: last_index(n3) = 1
  - get: { at: n3, key: x }
checks: [linearizable, lost-commits]
matrix:
  - { cell: correct, rules: { read_mode: follower_read_index }, expect: safe }
  - { cell: broken, rules: { read_mode: follower_local }, expect: safe }
