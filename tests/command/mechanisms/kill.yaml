# A node that keeps its log in memory loses an acknowledged write to SIGKILL.
version: 1
name: kill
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
  - kill: n1
  - wait: 'event(n1, exit, status = "signal: 9 (SIGKILL)")'
  - start: n1
checks: [linearizable, lost-commits]
matrix:
  - { cell: correct, rules: { persist_log: true }, expect: safe }
  - { cell: broken, rules: { persist_log: false }, expect: safe }
