version: 1
name: steps
system: { use: raftkv, nodes: 3 }
steps:
  - wait: roel(n1) = leader
  - wait: role(n1) = leadr
  - wait: term(n1)
  - wait: "role(L) = leader and term(n9) > 1"
  - assert: acked(w)
  - begin: { put: { key: k, value: 1 }, as: w }
  - assert: ackd(w)
  - wait: elapsed(cut) > 2s
  - wait: role(n1) > leader
  - let: { n1: leader() }
  - if: role(n1) = leader
    then:
      - let: { L: leader() }
  - kill: L
  - wait: (role(n1) = leader
