# n3 was cut off without PreVote, so it has a large term and a short log. n2 has a small term and the longer log. The
# third node crashes while PreVote is being switched on, node by node.
# What must be seen: n2 is elected when either or both nodes are upgraded, as long as refusals pass on the larger term.
version: 1
name: prevote-mixed-upgrade
question:
  group: P
  asked: []
  zh: "滚动升级时一部分节点开了 PreVote、一部分没有，会怎样？"
  en: "What if, during a rolling upgrade, some nodes have PreVote and others do not?"
  answer:
    zh: "集群里只有部分节点启用 PreVote 时，可能选不出 leader：一个节点 term 高而日志短，另一个 term 低而日志长，考虑不周的实现里两者互相拒绝。拒绝时要让低的一方学到高的 term。"
    en: "While only some nodes of a cluster have PreVote, elections may fail. One node has a larger term and a shorter log, and another has a smaller term and a longer log. In a naive implementation, the two refuse each other. A refusal must pass on the larger term."
  why:
    zh: |
      没有 PreVote 的节点会增大 term，有 PreVote 的不会，于是 term 和日志的先后脱节。
      安全不受影响。CheckQuorum 的滚动切换也有类似问题。
    en: |
      Nodes without PreVote raise their terms, and nodes with PreVote do not. So a larger term no longer goes
      with a newer log.
      Safety is not affected. Switching CheckQuorum node by node has similar effects.
  sources: ["etcd issue 8501", "openraft issue 1796"]
system:
  use: raftkv
  nodes: 3
  data: memory
  rules: { preset: paper, leader_stickiness: on, check_quorum: on, pre_vote: off, election_timer: manual, noop_on_election: false }
steps:
  - campaign: n1
  - wait: role(n1) = leader@1
  - put: { at: n1, key: k, value: 0, expect: ok }
  - wait: converged()
  - isolate: n3
  - repeat: 4
    do:
      - campaign: n3
  - put: { at: n1, key: x, value: 1, expect: ok }
  - wait: durable(n2) = 2
  # The nodes are upgraded, and n1 fails.
  - restart: { node: n3, rules: { pre_vote: "${{ third }}" } }
  - kill: n1
  - restart: { node: n2, rules: { pre_vote: "${{ second }}" } }
    label: begun
  - assert: term(n3) >= 5 and term(n2) = 1 and last_log(n2) = 2/1 and last_log(n3) = 1/1
  - if: ${{ answers }} = 0
    then:
      - drop-messages: { type: [pre-vote-reply, vote-reply], to: n2 }
      - drop-messages: { type: [pre-vote-reply, vote-reply], to: n3 }
  - heal: n2 <-> n3
  # Both nodes campaign again and again.
  - let: { before: "events(any, role)" }
  - repeat: 4
    do:
      - for-each: { N: [n3, n2] }
        do:
          - campaign: { node: N, expect: any }
          - wait: role(n2) = leader
            within: 80ms
            else: []
  - wait: events(any, role) > before
  - heal: all
    label: over
checks: [linearizable, lost-commits, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
matrix:
  - cell: both-upgraded
    values: { second: full, third: full, answers: 1 }
    expect: { behaviour: { occurs: elected, node: n2, after: begun, until: over } }
  - cell: n2-upgraded
    values: { second: full, third: off, answers: 1 }
    expect: { behaviour: { occurs: elected, node: n2, after: begun, until: over } }
  - cell: n3-upgraded
    values: { second: off, third: full, answers: 1 }
    expect: { behaviour: { occurs: elected, node: n2, after: begun, until: over } }
  # This simulates nodes that do not answer requests with a lower term, and ignore replies with a lower term.
  - cell: unanswered
    values: { second: full, third: full, answers: 0 }
    expect: { behaviour: { never: elected, after: begun, until: over } }
