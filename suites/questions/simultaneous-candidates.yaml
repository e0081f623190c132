# Two nodes campaign in the same term, and their requests reach the voters in a chosen order.
# What must be seen: the first candidate to reach a majority leads this term. Only a tie costs another term.
version: 1
name: simultaneous-candidates
question:
  group: A
  asked: [S0-019, S1-016, S0-050, S0-075, S4-003]
  zh: "多个节点同时选举能否成功？"
  en: "Can several simultaneous elections succeed?"
  answer:
    zh: "同一个 term 里同时参选的多个候选人最多有一个当选：每个投票者先到先得地投一票，得到多数的当选，其余的收到它的消息后变回 follower。只有平分时才浪费一个 term。"
    en: "Of several candidates that campaign in the same term, at most one wins. Each voter votes for the first candidate that asks. The candidate with a majority becomes leader, and the others become followers when they hear from it. Only a tie costs a term."
  why:
    zh: |
      同一个 term 里不可能两个都成功，因为多数派相交而每人只有一票。
      平分之后，随机的超时使下一轮很可能只有一个人先参选。
    en: |
      Two candidates cannot both win in one term, because majorities overlap and each node has one vote.
      After a tie, the random timeouts make it likely that only one node campaigns first in the next term.
  sources: ["paper 5.2"]
system:
  use: raftkv
  nodes: 5
  data: memory
  rules: { preset: paper, election_timer: manual, noop_on_election: false }
procedures:
  # n3 and n4 hear n1 first, and n5 hears n2 first. No candidate gets its votes before both have started to campaign.
  majority:
    steps:
      - hold-messages: { type: request-vote, from: n2, to: n1 }
        label: to_n1
      - hold-messages: { type: request-vote, from: n1, to: n2 }
        label: to_n2
      - hold-messages: { type: request-vote, from: n2, to: n3 }
        label: to_n3
      - hold-messages: { type: request-vote, from: n2, to: n4 }
        label: to_n4
      - hold-messages: { type: request-vote, from: n1, to: n5 }
        label: to_n5
      - hold-messages: { type: vote-reply, to: n1 }
        label: votes
      - campaign: n1
      - campaign: n2
      - wait: role(n1) = candidate@1 and role(n2) = candidate@1
      - wait: voted_for(n3) = 1/n1 and voted_for(n4) = 1/n1 and voted_for(n5) = 1/n2
      - release-messages: to_n1
      - release-messages: to_n2
      - release-messages: to_n3
      - release-messages: to_n4
      - release-messages: to_n5
      - release-messages: votes
      - wait: role(n1) = leader@1 and role(n2) = follower@1
      - put: { at: n1, key: k, value: 1, expect: ok }
      - heal: all
        label: over
  # Each candidate gets two votes.
  tie:
    steps:
      - hold-messages: { type: request-vote, from: n2, to: n1 }
        label: to_n1
      - hold-messages: { type: request-vote, from: n1, to: n2 }
        label: to_n2
      - hold-messages: { type: request-vote, from: n2, to: n3 }
        label: to_n3
      - hold-messages: { type: request-vote, from: n1, to: n4 }
        label: to_n4
      - campaign: n1
      - campaign: n2
      - wait: voted_for(n3) = 1/n1 and voted_for(n4) = 1/n2
      - release-messages: to_n1
      - release-messages: to_n2
      - release-messages: to_n3
      - release-messages: to_n4
      - wait: no_leader()
        for: 100ms
      - campaign: n1
        label: tied
      - wait: role(n1) = leader@2 and role(n2) = follower@2
      - put: { at: n1, key: k, value: 1, expect: ok }
      - heal: all
        label: over
steps:
  - call: ${{ story }}
checks: [linearizable, vote-once, election-safety, log-matching, state-machine-safety]
matrix:
  - cell: three-of-5
    nodes: 5
    values: { story: majority }
    expect:
      behaviour:
        - { occurs: elected, node: n1, term: 1 }
        - { occurs: campaigns, node: n2, term: 1 }
        - { never: elected, node: n2, until: over }
  - cell: two-each-of-4
    nodes: 4
    values: { story: tie }
    expect:
      behaviour:
        - { never: elected, term: 1 }
        - { occurs: elected, node: n1, term: 2 }
