# n1, n2 and n3 reach one another. n4 reaches only n2, and n5 reaches only n3. n3 leads and has a majority. Only n4 does
# not hear it.
# What must be seen: without PreVote, n4 raises its term again and again, and n2 passes that term to the leader.
version: 1
name: partial-five-pendants
question:
  group: P
  asked: []
  zh: "两个节点各自只挂在一个成员上，leader 会被反复赶下台吗？"
  en: "Two nodes hang on one member each: is the leader deposed again and again?"
  answer:
    zh: "没有 PreVote 时，只连着一个 follower 的节点会让 leader 反复下台：它听不到 leader，于是不断增大 term，经由它的邻居传给 leader。有 PreVote 或 stickiness 就稳定。"
    en: "Without PreVote, a node that reaches only one follower deposes the leader again and again. It does not hear the leader, so it raises its term. That term reaches the leader through the node's neighbour. With PreVote or stickiness, the leader is stable."
  why:
    zh: |
      1、2、3 互相连通，4 只连 2，5 只连 3，leader 是 3：它有 1、2、3、5，多数足够；只有 4 听不到它。
      2 听得到 leader，于是在 PreVote 中不同意 4。
    en: |
      Nodes 1, 2 and 3 are linked to each other. Node 4 is linked only to 2, and node 5 only to 3. Node 3
      leads and has a majority with 1, 2, 3 and 5. Only node 4 does not hear it.
      Node 2 hears the leader, so it refuses the pre-vote of node 4.
  sources: ["Howard, Abraham 2020-12-12"]
system:
  use: raftkv
  nodes: 5
  data: memory
  rules: { preset: paper, election_timer: manual, election_timeout: 300ms..600ms, heartbeat_interval: 40ms }
steps:
  - campaign: n3
  - wait: role(n3) = leader@1
  - put: { at: n3, key: k, value: 1, expect: ok }
  - wait: converged()
  - partition: [[n1, n2, n3], [n2, n4], [n3, n5]]
    label: cut
  - timers: armed
  - wait: elapsed(cut) >= 2500ms
  # In every cell, n4 has tried to become leader.
  - assert: event(n4, role, role = ${{ tries }}, since = cut)
  - heal: all
    label: over
checks: [linearizable, lost-commits, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
matrix:
  - cell: paper
    values: { tries: candidate }
    expect:
      behaviour:
        - { occurs: follows, node: n3, after: cut, until: over }
        - { occurs: elected, after: cut, until: over }
  - cell: pre-vote
    rules: { pre_vote: full }
    values: { tries: pre_candidate }
    expect: { behaviour: { never: follows, node: n3, after: cut, until: over } }
  # n2 hears its leader, so it ignores both the request and the term of n4.
  - cell: stickiness
    rules: { leader_stickiness: on }
    values: { tries: candidate }
    expect: { behaviour: { never: follows, node: n3, after: cut, until: over } }
