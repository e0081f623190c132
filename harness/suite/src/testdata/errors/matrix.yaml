# --set read_mode=log
version: 1
name: votes
system: { use: raftkv, nodes: 3, rules: { pre_vote: "off" } }
workload: { kind: register, rate: "${{ rate }}", clients: "${{ clents }}" }
duration: 10s
expect: safe
question:
  group: Z
  asked: [S1-023, S1-23, S1-023]
  zh: 问题
  answer: { zh: 不, en: "" }
  why: [because]
matrix:
  - cell: first
    rules: { read_mode: locl }
    values: { rate: 100, clients: 3, spare: 1 }
  - cell: first
    rules: { read_mode: local }
    expect: safe
  - cell: Second One
    expect: safe
  - cell: third
    values: { rate: 100/s, clents: 0 }
    rules: { read_mode: local }
    expect: { violates: linearizable, stalls: { for: 2 } }
  - cell: fourth
    values: { rate: 100/s, clents: 1 }
    nodes: 90
    expects: safe
    expect: { stalls: { within: 2s }, degrades: { measure: latency.p9, control: thrid, at-least: 2 }, behaviour: { never: elect, node: n9 } }
