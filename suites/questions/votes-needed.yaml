# Some nodes are down. Elections and writes need more than half of all members, including those that are down.
# What must be seen: n1 becomes leader if a majority is up. Otherwise it gets all available votes and is still not elected.
version: 1
name: votes-needed
question:
  group: A
  asked: [S0-016, S0-017]
  zh: "raft在集群规模3个、4个节点的情况下，分别需要几个节点同意，才能选出leader"
  en: "With 3 and with 4 nodes, how many must agree to elect a leader?"
  answer:
    zh: "选出 leader 需要多数票，3 个节点要 2 票，4 个节点要 3 票：⌊n/2⌋+1，包括候选人自己的一票，n 是配置中的投票成员数。"
    en: "Electing a leader takes the votes of 2 of 3 nodes, or of 3 of 4. The rule is floor(n/2)+1, including the candidate's own vote. Here n is the number of voting members in the configuration."
  why:
    zh: |
      分母是配置里的成员，不是当前活着的成员；否则分区的两边都能自称多数。
      所以 4 个节点和 3 个节点一样只能容忍 1 个失效，而每次写要多等一个确认。少于多数时不丢数据，只是
      停下，恢复后继续。
    en: |
      The majority is counted over the configuration, not over the nodes that are alive. Otherwise both sides
      of a partition could claim a majority.
      So 4 nodes tolerate one failure, just like 3, and each write waits for one more acknowledgement. Without
      a majority, no data is lost. The cluster stops, and continues later.
  sources: ["paper 5.2"]
system:
  use: raftkv
  nodes: 3
  data: memory
  rules: { preset: paper, election_timer: manual }
steps:
  # The last nodes are down, and all the others vote for n1.
  - kill: ${{ down }}
  - campaign: n1
  - wait: ${{ voted }}
  - wait: role(n1) = leader@1
    within: 700ms
    else: []
  - put: { at: n1, key: k, value: 1, timeout: 300ms }
  - heal: all
    label: over
checks: [linearizable, lost-commits, vote-once, election-safety, state-machine-safety]
matrix:
  - cell: two-of-2
    nodes: 2
    steps:
      - campaign: n1
      - wait: role(n1) = leader@1
      - put: { at: n1, key: k, value: 1, expect: ok }
      - heal: all
        label: over
    expect: { behaviour: { occurs: elected, node: n1, until: over } }
  - cell: one-of-2
    nodes: 2
    values: { down: [n2], voted: voted_for(n1) = 1/n1 }
    expect: { behaviour: { never: elected, until: over } }
  - cell: two-of-3
    nodes: 3
    values: { down: [n3], voted: voted_for(n2) = 1/n1 }
    expect: { behaviour: { occurs: elected, node: n1, until: over } }
  - cell: one-of-3
    nodes: 3
    values: { down: [n2, n3], voted: voted_for(n1) = 1/n1 }
    expect: { behaviour: { never: elected, until: over } }
  - cell: three-of-4
    nodes: 4
    values: { down: [n4], voted: voted_for(n2) = 1/n1 and voted_for(n3) = 1/n1 }
    expect: { behaviour: { occurs: elected, node: n1, until: over } }
  - cell: two-of-4
    nodes: 4
    values: { down: [n3, n4], voted: voted_for(n2) = 1/n1 }
    expect: { behaviour: { never: elected, until: over } }
  - cell: three-of-5
    nodes: 5
    values: { down: [n4, n5], voted: voted_for(n2) = 1/n1 and voted_for(n3) = 1/n1 }
    expect: { behaviour: { occurs: elected, node: n1, until: over } }
  - cell: two-of-5
    nodes: 5
    values: { down: [n3, n4, n5], voted: voted_for(n2) = 1/n1 }
    expect: { behaviour: { never: elected, until: over } }
