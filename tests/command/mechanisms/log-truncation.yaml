# n2 loses a committed entry. If voters do not compare logs, it is elected and overwrites the other copies.
version: 1
name: log-truncation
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
  - kill: all
  - truncate-log: { node: n2, entries: 1 }
  - start: all
  - campaign: n2
  - wait: term(n1) = 2 and term(n3) = 2 and role(n2) = ${{ role }}
  - if: role(n2) = leader
    then:
      - put: { at: n2, key: y, value: 1, expect: ok }
      - wait: log(n1) = [2] and log(n3) = [2]
checks: [linearizable, lost-commits]
matrix:
  - { cell: correct, rules: { election_restriction: true }, values: { role: candidate }, expect: safe }
  - { cell: broken, rules: { election_restriction: false }, values: { role: leader }, expect: safe }
