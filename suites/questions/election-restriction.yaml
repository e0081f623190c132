# The leader crashes, and a node that lacks a committed entry asks for votes.
# What must be seen: if voters do not compare logs, that node wins and the entry is lost.
version: 1
name: election-restriction
question:
  group: A
  asked: [S0-030, S0-081, S0-082, S1-002, S1-004, S0-038, S0-177, S1-009, S3-005]
  zh: "raft 中大多数节点提交某条日志后，未包含该日志的某个节点能成为 leader 吗？"
  en: "After a majority has committed an entry, can a node without it become leader?"
  answer:
    zh: "缺少已提交日志的节点当不上 leader。它可以参选，但当选需要的多数派里总有一个节点持有这条日志，那个节点会因为候选人的日志更旧而拒绝。"
    en: "A node that lacks a committed entry cannot become leader. It may campaign, but every majority contains a node that has the entry. That node refuses to vote for a candidate whose log is older than its own."
  why:
    zh: |
      已提交的日志在一个多数派上，当选也要一个多数派，两者必有共同的节点。投票者比较最后一条日志的
      (term, index)，比自己旧就不投。
      准确地说，当选者不一定是全体中日志最新的，只是至少和每个投票给它的节点一样新。
      去掉这条限制，缺少日志的节点当选后会让别人截断已提交的日志。
    en: |
      A committed entry is on a majority, and a candidate needs a majority to win. So the two majorities share
      a node. A voter compares the term and index of the last entries, and refuses a candidate with an older
      log.
      To be exact, the winner does not always have the newest log of all. Its log is at least as new as the
      log of each node that voted for it.
      Without this restriction, a node that lacks entries wins and makes the others truncate committed
      entries.
  sources: ["paper 5.4.1", "thesis 3.6.1"]
system:
  use: raftkv
  nodes: 3
  data: memory
  rules: { preset: paper, election_timer: manual, noop_on_election: false }
steps:
  - campaign: n1
  # Wait for n3 too. Otherwise it would first campaign in a term in which n2 has already voted.
  - wait: role(n1) = leader@1 and term(n2) = 1 and term(n3) = 1
  # x is on n1 and n2.
  - isolate: n3
  - put: { at: n1, key: x, value: 1, expect: ok }
  - wait: log(n2) = [1] and durable(n2) = 1
  - assert: log(n3) = []
  - kill: n1
  # Do not heal the dead node's links. Data that its kernel has not sent yet would still arrive.
  - heal: n2 <-> n3
  # n3 may ask as often as it wants.
  - campaign: n3
  - wait: voted_for(n2) = 2/n3 or voted_for(n2) = 2/none
  - if: voted_for(n2) = 2/n3
    then:
      - wait: role(n3) = leader@2
    else:
      - campaign: n3
      - wait: term(n2) = 3
      - assert: voted_for(n2) = 3/none and role(n3) = candidate@3 and log(n2) = [1]
      - campaign: n2
      - wait: role(n2) = leader@4
  - let: { L: leader() }
  - put: { at: L, key: y, value: 1, expect: ok }
  - get: { at: L, key: x }
checks: [linearizable, lost-commits, election-safety, log-matching, leader-completeness, state-machine-safety]
matrix:
  - cell: restricted
    rules: { election_restriction: true }
    expect: safe
  - cell: unrestricted
    rules: { election_restriction: false }
    expect: { violates: [lost-commits, linearizable, leader-completeness, state-machine-safety] }
