# A vote arrives after its candidate has begun another term, or it arrives twice.
# What must be seen: if such votes count, one term has two leaders.
version: 1
name: delayed-vote-reply
question:
  group: P
  asked: []
  zh: "旧 term 的选票迟到了，可以算进新的选举吗？同一张票收到两次呢？"
  en: "May a vote of an older term that arrives late be counted, or one vote that arrives twice?"
  answer:
    zh: "把旧 term 迟到的选票算进来，或者把同一张票算两次，都是不安全的。旧 term 的票只属于那次选举；同一个人的票只算一次。否则一个 term 可能有两个 leader。"
    en: "Counting a late vote of an older term is unsafe, and so is counting one vote twice. A vote is valid only for the election of its term, and each voter counts once. Otherwise a term can have two leaders."
  why:
    zh: |
      投票者在新的 term 里可能已投给别人，把它旧的同意算进来，就等于它投了两票。
      所以回复也要带 term 并检查，选票要按投票者的集合记，而不是一个计数器。
    en: |
      In the new term, the voter may have voted for another candidate. If you also count its old vote, it has
      in effect voted twice.
      So replies carry a term, and the candidate checks it. The candidate stores votes as a set of voters, not
      as a counter.
  sources: ["paper 5.1 and 5.2"]
system:
  use: raftkv
  nodes: 3
  data: memory
  rules: { preset: paper, election_timer: manual, noop_on_election: false }
procedures:
  # n2's vote for term 1 is in flight while n1 moves on to term 2. In term 2, n2 votes for n3.
  late:
    steps:
      - cut: n1 <-> n3
      - hold-messages: { type: vote-reply, from: n2, to: n1 }
        label: vote
      - campaign: n1
      - wait: voted_for(n2) = 1/n1 and held_back(vote) = 1
      - drop-messages: { type: request-vote, from: n1, to: n2 }
        label: second
      - campaign: n1
      - wait: role(n1) = candidate@2
      - campaign: n3
      - campaign: n3
      - wait: role(n3) = leader@2 and voted_for(n2) = 2/n3
      - release-messages: vote
      - wait: role(n1) = leader@2
        within: 300ms
        then:
          - put: { at: n1, key: k, value: 1, expect: ok }
        else:
          - assert: role(n1) = candidate@2
      - put: { at: n3, key: k, value: 3, timeout: 300ms }
  # n2's vote reaches n1 twice, and the three others elect n3.
  twice:
    steps:
      - cut: n1, n2 <-> n3, n4, n5
      - duplicate-messages: { type: vote-reply, from: n2, to: n1 }
        label: vote
      - campaign: n1
      - wait: voted_for(n2) = 1/n1
      - campaign: n3
      - wait: role(n3) = leader@1
      - put: { at: n3, key: k, value: 3, expect: ok }
      - wait: role(n1) = leader@1
        within: 300ms
        else:
          - assert: role(n1) = candidate@1
steps:
  - call: ${{ story }}
checks: [linearizable, lost-commits, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
matrix:
  - cell: late-checked
    rules: { reply_term_check: true }
    values: { story: late }
    expect: safe
  - cell: late-unchecked
    rules: { reply_term_check: false }
    values: { story: late }
    expect: { violates: [lost-commits, linearizable, election-safety, log-matching, leader-completeness, state-machine-safety] }
  - cell: twice-as-a-set
    nodes: 5
    rules: { votes: set }
    values: { story: twice }
    expect: safe
  - cell: twice-as-a-number
    nodes: 5
    rules: { votes: counter }
    values: { story: twice }
    expect: { violates: [lost-commits, linearizable, election-safety, log-matching, leader-completeness, state-machine-safety] }
