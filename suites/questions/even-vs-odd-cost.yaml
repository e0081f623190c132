# In clusters of three, four, five and six nodes, nodes fail until writes stop.
# What must be seen: four nodes tolerate one failure, like three. Six nodes tolerate two, like five.
version: 1
name: even-vs-odd-cost
question:
  group: A
  asked: [S0-027, S0-206]
  zh: "为什么节点个数是奇数（节约成本）"
  en: "Why an odd number of nodes (to save cost)?"
  answer:
    zh: "偶数个节点能容忍的故障数并不比少一个节点时多：三个节点和四个节点都只能容忍一个。多出的节点还让每次写多等一个确认。这是成本问题，不是正确性问题。"
    en: "A cluster of an even size tolerates no more failures than one with a node fewer: three nodes and four nodes both survive one. The extra node also makes each write wait for one more acknowledgement. This is a matter of cost, not of correctness."
  why:
    zh: |
      3、4、5、6 个节点分别容忍 1、1、2、2 个失效；多数分别是 2、3、3、4。
      偶数还有两个特点：存在恰好对半的分区；单成员变更的那个著名缺陷只在父配置是偶数时出现（两个未提交
      的变更才可能有不相交的多数派）。
      在扩容、缩容、换机的过程中，暂时是偶数完全正常。
    en: |
      Clusters of 3, 4, 5 and 6 nodes tolerate 1, 1, 2 and 2 failures. Their majorities are 2, 3, 3 and 4.
      Even sizes have two more properties. First, the cluster can be split exactly in half. Second, the known
      bug of single-server changes needs a parent configuration of even size. Only then can two uncommitted
      changes have majorities that do not overlap.
      It is normal to have an even size for some time while you add, remove or replace nodes.
  sources: ["paper 5.2", "raft-dev July 2015"]
system:
  use: raftkv
  nodes: 3
  data: memory
  rules: { preset: paper, election_timer: manual }
steps:
  - campaign: ${{ leader }}
  - wait: role(${{ leader }}) = leader@1
  - put: { at: "${{ leader }}", key: k, value: 1, expect: ok }
  - wait: converged()
  - kill: ${{ down }}
    label: killed
  - repeat: 3
    do:
      - put: { at: "${{ leader }}", key: k, value: 2, timeout: 150ms }
checks: [linearizable, lost-commits, vote-once, election-safety, state-machine-safety]
matrix:
  - cell: three-less-1
    nodes: 3
    values: { leader: n3, down: [n1] }
    expect: { live: { within: 1s, after: killed } }
  - cell: three-less-2
    nodes: 3
    values: { leader: n3, down: [n1, n2] }
    expect: { stalls: { for: 350ms, after: killed } }
  - cell: four-less-1
    nodes: 4
    values: { leader: n4, down: [n1] }
    expect: { live: { within: 1s, after: killed } }
  - cell: four-less-2
    nodes: 4
    values: { leader: n4, down: [n1, n2] }
    expect: { stalls: { for: 350ms, after: killed } }
  - cell: five-less-2
    nodes: 5
    values: { leader: n5, down: [n1, n2] }
    expect: { live: { within: 1s, after: killed } }
  - cell: five-less-3
    nodes: 5
    values: { leader: n5, down: [n1, n2, n3] }
    expect: { stalls: { for: 350ms, after: killed } }
  - cell: six-less-2
    nodes: 6
    values: { leader: n6, down: [n1, n2] }
    expect: { live: { within: 1s, after: killed } }
  - cell: six-less-3
    nodes: 6
    values: { leader: n6, down: [n1, n2, n3] }
    expect: { stalls: { for: 350ms, after: killed } }
