# A follower that hears no other node campaigns again and again. Then it returns.
# What must be seen: its larger term deposes a working leader. With PreVote, its term does not change and nothing
# happens.
version: 1
name: rejoin-term-inflation
question:
  group: B
  asked: [S0-049, S0-079, S0-124, S0-133, S0-169, S0-202, S1-013, S1-031, S2-021, S3-010, S0-123, S0-201, S0-092]
  zh: "网络分区时，候选者的term不停+1后，另外两个节点正常服务，网络恢复后，集群发生什么？"
  en: "A cut-off node keeps raising its term while the others serve: what happens after healing, and how is it avoided?"
  answer:
    zh: "没有 PreVote 时，被隔离的节点会带着更大的 term 回来，让现任 leader 下台，至少多一次选举；PreVote 让它先问，term 不增加，恢复时什么也不发生。两种情况都安全。"
    en: "Without PreVote, a node that was cut off returns with a larger term. That makes the leader step down, and at least one election follows. With PreVote, the node only asks for pre-votes, so its term does not grow. Nothing happens when it returns. Both cases are safe."
  why:
    zh: |
      更大的 term 总会传播。即使 stickiness 让别人忽略它的投票请求，它对 AppendEntries 的拒绝也带着更
      大的 term，leader 仍要下台一次。
      只有隔离期间其他节点提交过日志，它才会因为日志旧而落选；日志相同的话，它可以当
      选。
      SIGSTOP 再 SIGCONT 的节点也一样：它醒来先超时，再去参选。
    en: |
      A larger term always spreads. Stickiness may make the other nodes ignore the node's vote requests. But
      its refusals of AppendEntries still carry the larger term, so the leader steps down once.
      Its old log keeps it from winning only if the others committed something meanwhile. If the
      logs are equal, it can win.
      A node that was stopped and then continued behaves in the same way. When it wakes up, its election
      timeout has expired.
  sources: ["thesis 9.6", "thesis 4.2.3"]
system:
  use: raftkv
  nodes: 3
  data: memory
  rules: { preset: paper, election_timer: manual, noop_on_election: false }
procedures:
  write:
    steps:
      - put: { at: n1, key: k, value: 2, expect: ok }
  nothing:
    steps: []
steps:
  - campaign: n1
  - wait: role(n1) = leader@1
  - put: { at: n1, key: k, value: 1, expect: ok }
  - wait: log(n2) = [1] and log(n3) = [1]
  - isolate: n3
    label: cut
  # The election timer of n3 expires five times.
  - repeat: 5
    do:
      - campaign: { node: n3, expect: any }
      - wait: role(n3) = candidate or role(n3) = pre_candidate
  - assert: role(n1) = leader@1
  - call: ${{ meanwhile }}
  - heal: all
    label: healed
  - wait: role(n1) = follower
    within: 300ms
    else:
      - assert: role(n1) = leader@1
  # It expires a sixth time.
  - campaign: { node: n3, expect: any }
  - wait: role(n3) = leader
    within: 250ms
    else: []
  - heal: all
    label: over
checks: [linearizable, lost-commits, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
matrix:
  # An entry was committed meanwhile, so n3 cannot win. It still deposes n1.
  - cell: paper-with-writes
    values: { meanwhile: write }
    expect:
      behaviour:
        - { occurs: campaigns, node: n3, after: cut, until: healed }
        - { occurs: follows, node: n1, after: healed, until: over }
        - { never: elected, node: n3, until: over }
  # Nothing was committed, so n3 has the same entries as the others.
  - cell: paper-idle
    values: { meanwhile: nothing }
    expect:
      behaviour:
        - { occurs: follows, node: n1, after: healed, until: over }
        - { occurs: elected, node: n3 }
  # The requests of n3 are ignored, but its replies to the leader's heartbeats carry the larger term.
  - cell: stickiness
    rules: { leader_stickiness: on }
    values: { meanwhile: nothing }
    expect: { behaviour: { occurs: follows, node: n1, after: healed, until: over } }
  - cell: pre-vote-with-writes
    rules: { pre_vote: full }
    values: { meanwhile: write }
    expect:
      behaviour:
        - { occurs: asks-pre-vote, node: n3 }
        - { never: campaigns, node: n3 }
        - { never: follows, node: n1, until: over }
  - cell: pre-vote-idle
    rules: { pre_vote: full }
    values: { meanwhile: nothing }
    expect:
      behaviour:
        - { occurs: asks-pre-vote, node: n3 }
        - { never: campaigns, node: n3 }
        - { never: follows, node: n1, until: over }
