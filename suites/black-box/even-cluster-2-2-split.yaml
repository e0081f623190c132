# Splits the cluster into two equal halves, and writes at both. Neither has a majority, so at most one of them may go on.
version: 1
name: even-cluster-2-2-split
scenario:
  topic: network
  en: What happens if a cluster of an even size splits in half?
  zh: 偶数个节点的集群对半分裂时会怎样？
steps:
  - partition: [half(L), peers(half(L))]
    label: fault
  - let: { V: 1 }
  - parallel:
      - - wait: 3 failovers
        - wait: write
          within: 1 failover
          label: went_on
          else: []
      - - call: keep-writing
      - - wait: 1 failover
        - repeat: 100
          optional: true
          until: elapsed(fault) >= 4 failovers
          do:
            - for-each: { N: peers(half(L)) }
              do:
                - let: { V: V + 1 }
                - put: { at: N, answered-by: any, key: marker, value: V, client: writer }
            - wait: 0.2 failovers
  - heal: all
    label: healed
matrix:
  - cell: halves
    situation:
      en: The cluster splits into two equal halves
      zh: 集群分裂成相等的两半
      hits: all
      majority: lost
      size: even
      race: true
      reports:
        went_on:
          en: Writes went on without a majority of the nodes. Perhaps not every node votes, or a write needs no majority
          zh: 没有多数节点时写入仍在继续。可能并非每个节点都参与投票，或者写入不需要多数派
          brief: { en: writes go on without a majority, zh: 没有多数派也继续写入 }
