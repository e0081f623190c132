# The lease of a deposed leader has expired. If the wall clock measures it, a jump back makes it valid again.
version: 1
name: clock-skew
system:
  use: raftkv
  nodes: 3
  data: memory
  rules: { preset: paper, election_timer: manual, noop_on_election: false, read_mode: lease }
within: 60s
op-timeout: 60s
quiesce: 60s
steps:
  - campaign: n1
  - wait: role(n1) = leader@1
  - put: { at: n1, key: x, value: 1, expect: ok }
  - wait: durable(n1) = 1 and durable(n2) = 1 and durable(n3) = 1
  - wait: lease(n1)
  - isolate: n1
  - wait: not lease(n1)
  - campaign: n2
  - wait: role(n2) = leader@2
  - put: { at: n2, key: x, value: 2, expect: ok }
  - assert: role(n1) = leader@1
  - { fault: { clock: { target: n1, change: back, by: 1h, clocks: wall } }, label: skewed }
  - get: { at: n1, key: x }
checks: [linearizable, lost-commits]
matrix:
  - { cell: correct, rules: { lease_clock: monotonic }, expect: safe }
  - { cell: broken, rules: { lease_clock: wall }, expect: safe }
