version: 1
name: steps
system: { use: etcd, nodes: 3 }
steps:
  - hold-fsync: n1
  - lose-vote: n1
  - append: { key: k, value: 1 }
  - wait: voted_for(n1) = none
  - start: { node: n1, rules: { pre_vote: full } }
checks: [progress]
