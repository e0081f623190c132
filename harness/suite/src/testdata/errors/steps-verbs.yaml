version: 1
name: steps
system: { use: raftkv, nodes: 3 }
duration: 30s
faults: { every: 2s, mix: [kill] }
steps:
  - campain: n1
  - cut: n1 <-> n4
  - cut: n1 n2
  - kill: n1
    heal: all
  - wait: role(n1) = leader
    withn: 2s
  - put: { at: n1, ky: k, value: 1 }
  - put: { key: k, value: 1, expect: okay }
  - campaign
  - call: elect
  - fault: { kill: { target: n1, for: 2s } }
  - start: { node: n1, rules: { pre_vot: full } }
  - crash-at: { node: n1, point: mid_aply }
  - seed-log: { node: n1, terms: [2, 1] }
  - {}
