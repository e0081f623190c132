version: 1
name: claims
system: { use: raftkv, nodes: 3 }
steps:
  - campaign: n1
    label: stood
  - if: role(n1) = leader
    then:
      - campaign: n2
        label: again
checks: [linearizable]
expect:
  live: { within: 2s, after: stod }
  behaviour:
    - { never: elected, after: again, until: healed }
    - { occurs: elected, node: n4, after: stood }
