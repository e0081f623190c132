version: 1
name: steps
system: { use: raftkv, nodes: 3 }
procedures:
  elect:
    takes: [node]
    steps:
      - campaign: node
      - call: again
  again:
    takes: []
    steps:
      - call: elect
        with: { node: n1 }
  unused:
    steps:
      - campaign: n1
steps:
  - call: elect
    with: { node: n1, term: 2 }
  - call: elect
  - call: elect
    with: { node: n2 }
