version: 1
name: votes
system: { use: etcd, nodes: 3 }
workload: { kind: register, rate: 100/s }
duration: 10s
checks: [linearizable]
matrix:
  - cell: one
    expect: { degrades: { measure: latency.p50, at-least: 2x, control: two }, live: { within: 0s, of: elections } }
  - cell: two
    expect: { degrades: { measure: latency.p50, at-most: 2x, control: one } }
  - three
  - cell: four
    values: [1]
    expect: {}
