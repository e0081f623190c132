# n2 votes for n1 and loses that vote. Unless it abstains for the rest of the term, it also elects n3.
version: 1
name: lost-vote
system:
  use: raftkv
  nodes: 3
  data: memory
  rules: { preset: paper, election_timer: manual, noop_on_election: false }
within: 60s
op-timeout: 60s
quiesce: 60s
steps:
  - kill: n3
  - campaign: n1
  - wait: role(n1) = leader@1
  - kill: [n1, n2]
  - lose-vote: n2
  - start: [n2, n3]
  - { hold-messages: { type: vote-reply, from: n2, to: n3 }, label: reply }
  - campaign: n3
  - wait: held_back(reply) >= 1
  - release-messages: reply
  - wait: role(n3) = ${{ role }}@1
checks: [election-safety]
matrix:
  - { cell: correct, rules: { vote_loss_guard: abstain_term }, values: { role: candidate }, expect: safe }
  - { cell: broken, rules: { vote_loss_guard: none }, values: { role: leader }, expect: safe }
