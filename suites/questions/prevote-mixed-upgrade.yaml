# n3 was cut off without PreVote and has a large term and a short log; n2 has a small term and the longer log. The third node dies
# while PreVote is being switched on, node by node.
# What must be seen: with either or both of them upgraded n2 is elected, as long as refusals teach the larger term.
version: 1
name: prevote-mixed-upgrade
question:
  group: P
  asked: []
  zh: "滚动升级时一部分节点开了 PreVote、一部分没有，会怎样？"
  en: "What if, during a rolling upgrade, some nodes have PreVote and others do not?"
  answer:
    zh: "可能选不出 leader：一个节点 term 高而日志短，另一个 term 低而日志长，考虑不周的实现里两者互相拒绝。拒绝时要让低的一方学到高的 term。"
    en: "An election may not succeed: one node has a larger term and a shorter log, another a smaller term and a longer log, and naive implementations refuse each other. Refusals must teach the larger term."
  why:
    zh: |
      没有 PreVote 的节点会增大 term，有 PreVote 的不会，于是 term 和日志的先后脱节。
      安全不受影响。CheckQuorum 的滚动切换也有类似问题。
    en: |
      Nodes without PreVote raise their terms and those with it do not, so terms and logs get out of
      step.
      Safety is not touched. Switching CheckQuorum node by node has similar effects.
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
  # The upgrade, and the failure.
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
  # Both stand again and again.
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
  # As if requests of a lower term were not answered, and answers of a lower term not listened to.
  - cell: unanswered
    values: { second: full, third: full, answers: 0 }
    expect: { behaviour: { never: elected, after: begun, until: over } }
