# n3 was cut off and comes back with a higher term than the leader's. The others ignore its vote requests, because they hear
# from their leader. n3 refuses the leader's messages, because their term is older.
# What must be seen: if the leader learns of the higher term, it steps down and n3 rejoins the cluster. Otherwise n3 stays
# outside.
version: 1
name: stranded-higher-term
question:
  group: P
  asked: []
  zh: "回来的节点 term 比 leader 高，既拒绝 leader 又选不上，会一直掉队吗？"
  en: "A node returns with a larger term than the leader's: it refuses the leader and is ignored when it campaigns. Is it stranded?"
  answer:
    zh: "启用了 stickiness 或 CheckQuorum 而实现考虑不周时，带着更大 term 回来的节点会一直无法归队：集群带着少一个节点运行，再坏一个就停。它应当用更高的 term 回答 leader，让 leader 让出后重选。"
    en: "A node that returns with a larger term than the leader's can stay stranded, if a naive implementation uses stickiness or CheckQuorum. The cluster then runs one node short, and the next failure stops it. The node should answer the leader with its higher term. The leader then steps down, and an election follows."
  why:
    zh: |
      它的投票请求被忽略，因为别人听得到 leader；leader 的追加被它拒绝，因为 term 低。
      PreVote 从源头避免：被隔离时 term 不增加。
    en: |
      The other nodes ignore its vote requests, because they hear from a leader. The node refuses the leader's
      appends, because their term is lower.
      PreVote prevents the problem, because the node's term does not grow while it is cut off.
  sources: ["etcd issue 5468"]
system:
  use: raftkv
  nodes: 3
  data: memory
  rules: { preset: paper, leader_stickiness: on, check_quorum: on, election_timer: manual, election_timeout: 300ms..600ms, heartbeat_interval: 30ms }
steps:
  - campaign: n1
  - wait: role(n1) = leader@1
  - put: { at: n1, key: k, value: 1, expect: ok }
  - wait: converged()
  - isolate: n3
  - repeat: 4
    do:
      - campaign: n3
  - wait: ${{ away }}
  # This simulates a node that does not answer messages of an older term.
  - if: ${{ answers }} = 0
    then:
      - drop-messages: { type: [append-reply, heartbeat-reply], from: n3, to: n1 }
  - heal: all
    label: back
  - timers: { nodes: n3, elections: armed }
  - wait: ${{ then }}
    within: 3s
  - put: { at: n1, key: k, value: 2, timeout: 300ms }
    label: over
checks: [linearizable, lost-commits, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
matrix:
  # n3's own timer made it campaign again. The others have moved to its term and elect a leader.
  - cell: answered
    values: { away: term(n3) >= 5, answers: 1, then: role(n1) = follower and term(n1) >= 5 }
    expect: { behaviour: { occurs: follows, node: n1, after: back } }
  - cell: unanswered
    values: { away: term(n3) >= 5, answers: 0, then: term(n3) >= 7 and role(n3) = candidate }
    expect:
      behaviour:
        - { never: follows, node: n1, after: back, until: over }
        - { never: elected, after: back, until: over }
  # This is the purpose of PreVote: n3's term did not grow while it was cut off.
  - cell: pre-vote
    rules: { pre_vote: full }
    values: { away: role(n3) = pre_candidate@1, answers: 1, then: role(n3) = follower@1 }
    expect:
      behaviour:
        - { never: follows, node: n1, after: back, until: over }
        - { never: elected, after: back, until: over }
