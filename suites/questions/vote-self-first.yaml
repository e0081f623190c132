# Two nodes campaign in the same term and ask each other for votes. What does a candidate do with its own vote?
# What must be seen: if it counts that vote without recording it, there are two leaders. If it does not count it, the cluster
# tolerates fewer failures.
version: 1
name: vote-self-first
question:
  group: A
  asked: [S1-017]
  zh: "选举时不首先投给自己呢？"
  en: "What if a candidate does not vote for itself first?"
  answer:
    zh: "候选人不投给自己是安全的，但少一票，能容忍的失效少一个。算上自己的票却不记录 votedFor 则不安全：它还会把票投给别人。"
    en: "A candidate that does not vote for itself is safe, but it lacks a vote, so the cluster tolerates one failure fewer. Counting its own vote without recording it is unsafe. The candidate may then give the same vote to another node."
  why:
    zh: |
      3 个节点里不投自己，就需要另外两个都活着，一个失效也不能容忍。所以投自己是为了可用性。
      安全要求的是“一个 term 一票”对自己也成立：算了自己的票，就必须把 votedFor 记为自己并落盘，否则一
      个 term 可能有两个 leader。
    en: |
      With 3 nodes, a candidate that does not vote for itself needs both other nodes. The cluster then
      tolerates no failure. So a candidate votes for itself to improve availability.
      For safety, the rule of one vote per term must also cover the candidate's own vote. If it counts that
      vote, it must record it in votedFor on disk. Otherwise a term can have two leaders.
  sources: ["paper 5.2"]
system:
  use: raftkv
  nodes: 3
  data: memory
  rules: { preset: paper, election_timer: manual, noop_on_election: false }
procedures:
  each-other:
    steps:
      - isolate: n3
      - hold-messages: { type: request-vote, from: n2, to: n1 }
        label: to_n1
      - hold-messages: { type: request-vote, from: n1, to: n2 }
        label: to_n2
      - campaign: n1
      - campaign: n2
      - wait: held_back(to_n1) = 1 and held_back(to_n2) = 1
      - assert: role(n1) = candidate@1 and role(n2) = candidate@1
      # Neither candidate hears that the other has won before it has won itself.
      - hold-messages: { type: [append-entries, heartbeat, probe], to: n1 }
        label: leader_to_n1
      - hold-messages: { type: [append-entries, heartbeat, probe], to: n2 }
        label: leader_to_n2
      # Both replies are sent before either is counted.
      - hold-messages: { type: vote-reply, from: n2, to: n1 }
        label: answer_to_n1
      - hold-messages: { type: vote-reply, from: n1, to: n2 }
        label: answer_to_n2
      - release-messages: to_n1
      - release-messages: to_n2
      - wait: held_back(answer_to_n1) = 1 and held_back(answer_to_n2) = 1
      - release-messages: answer_to_n1
      - release-messages: answer_to_n2
      - wait: role(n1) = leader@1 and role(n2) = leader@1
        within: 250ms
        then:
          # Each commits with n3, one after the other.
          - heal: n1 <-> n3
          - put: { at: n1, key: k, value: 1, expect: ok }
          - cut: n1 <-> n3
          - heal: n2 <-> n3
          - put: { at: n2, key: k, value: 2, expect: ok }
        else:
          - assert: role(n1) = candidate@1 and role(n2) = candidate@1
  # Some nodes are down. The remaining nodes vote for n1.
  some-down:
    steps:
      - kill: ${{ down }}
      - campaign: n1
      - wait: ${{ voted }}
      - wait: role(n1) = leader@1
        within: 300ms
        else: []
      - heal: all
        label: tried
steps:
  - call: ${{ story }}
checks: [linearizable, lost-commits, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
matrix:
  - cell: each-other-yes
    rules: { vote_self: yes }
    values: { story: each-other, down: n3, voted: voted_for(n2) = 1/n1 }
    expect: safe
  # Each candidate has given its vote away, so neither wins. That is safe.
  - cell: each-other-no-count
    rules: { vote_self: no_count }
    values: { story: each-other, down: n3, voted: voted_for(n2) = 1/n1 }
    expect: safe
  - cell: each-other-count-not-recorded
    rules: { vote_self: count_not_recorded }
    values: { story: each-other, down: n3, voted: voted_for(n2) = 1/n1 }
    expect: { violates: [lost-commits, linearizable, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety] }
  - cell: two-of-3-yes
    rules: { vote_self: yes }
    values: { story: some-down, down: [n3], voted: voted_for(n2) = 1/n1 }
    expect: { behaviour: { occurs: elected, node: n1, until: tried } }
  - cell: two-of-3-no-count
    rules: { vote_self: no_count }
    values: { story: some-down, down: [n3], voted: voted_for(n2) = 1/n1 }
    expect: { behaviour: { never: elected, until: tried } }
  - cell: four-of-5-no-count
    nodes: 5
    rules: { vote_self: no_count }
    values: { story: some-down, down: [n5], voted: voted_for(n2) = 1/n1 and voted_for(n3) = 1/n1 and voted_for(n4) = 1/n1 }
    expect: { behaviour: { occurs: elected, node: n1, until: tried } }
  - cell: three-of-5-no-count
    nodes: 5
    rules: { vote_self: no_count }
    values: { story: some-down, down: [n4, n5], voted: voted_for(n2) = 1/n1 and voted_for(n3) = 1/n1 }
    expect: { behaviour: { never: elected, until: tried } }
  - cell: three-of-5-yes
    nodes: 5
    rules: { vote_self: yes }
    values: { story: some-down, down: [n4, n5], voted: voted_for(n2) = 1/n1 and voted_for(n3) = 1/n1 }
    expect: { behaviour: { occurs: elected, node: n1, until: tried } }
