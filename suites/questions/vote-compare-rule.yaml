# A voter must decide whether a candidate's log is new enough. It compares the last term and then the length, or it uses one
# of four wrong rules.
# What must be seen: comparing only the length or only the term loses committed entries. "Neither is smaller" and "strictly newer"
# elect no leader.
version: 1
name: vote-compare-rule
question:
  group: A
  asked: [S0-089, S0-177, S0-182, S3-005, S4-005, S0-081, S0-082, S1-002, S1-004, S4-002]
  zh: "怎么判断log是最新的"
  en: "How is a log judged to be as up to date as another?"
  answer:
    zh: "比较两份日志的新旧时，先比最后一条日志的 term，大的新；term 相同再比 index；完全相同也要投票。"
    en: "Of two logs, the one whose last entry has the higher term is newer. If those terms are equal, the longer log is newer. A candidate with an equal log also gets the vote."
  why:
    zh: |
      只比长度会选出长而旧的日志，丢掉已提交的；只比 term 会选出同一 term 里较短的日志，同样不安全。
      要求 term 和 index “都不小于”自己是安全的，但两份日志可能互相不服，谁也选不出来。要求“严格更新”
      则连空集群都选不出 leader，因为大家的日志都相等。
      比较的是最后一条“日志”的 term，不是 currentTerm，也不看是否已提交。
    en: |
      If you compare only the length, a long but old log can win, and committed entries are lost. If you
      compare only the term, a shorter log of the same term can win. That is unsafe too.
      It is safe to require that neither term nor index is smaller. But two nodes may then refuse each other,
      and neither wins. If you require a strictly newer log, even an empty cluster elects no leader, because
      all logs are equal.
      The comparison uses the term of the last entry, not currentTerm. It does not matter which entries are
      committed.
  sources: ["paper 5.4.1"]
system:
  use: raftkv
  nodes: 3
  data: memory
  rules: { preset: paper, election_timer: manual, noop_on_election: false }
procedures:
  # n1's log is the longest, n3's the newest.
  longest-log:
    steps:
      - campaign: n1
      - wait: role(n1) = leader@1 and term(n2) = 1 and term(n3) = 1
      - isolate: n1
      - begin: { put: { at: n1, key: a, value: 1 }, as: a }
      - begin: { put: { at: n1, key: b, value: 1 }, as: b }
      - begin: { put: { at: n1, key: c, value: 1 }, as: c }
      - wait: log(n1) = [1, 1, 1]
      - campaign: n2
      - wait: role(n2) = leader@2
      - put: { at: n2, key: x, value: 2, expect: ok }
      - wait: log(n3) = [2]
      - kill: n2
      # The dead node's links stay cut. Otherwise data that its kernel has not sent yet would still arrive.
      - heal: n1 <-> n3
      - wait: role(n1) = follower@2
      # n1 campaigns in a term that n3 has not seen. n3 grants or refuses its vote.
      - campaign: n1
      - wait: voted_for(n3) = 3/n1 or voted_for(n3) = 3/none
      - if: voted_for(n3) = 3/n1
        then:
          - wait: role(n1) = leader@3
          - put: { at: n1, key: y, value: 1, expect: ok }
          - get: { at: n1, key: x }
        else:
          - campaign: n3
          - wait: role(n3) = leader
          - put: { at: n3, key: y, value: 1, expect: ok }
          - get: { at: n3, key: x }
  # The last entries have the same term, but n1 and n2 have one more entry than n3.
  same-term:
    steps:
      - campaign: n1
      - wait: role(n1) = leader@1
      - put: { at: n1, key: k, value: 1, expect: ok }
      - wait: log(n2) = [1] and log(n3) = [1]
      - isolate: n3
      - put: { at: n1, key: x, value: 1, expect: ok }
      - wait: log(n2) = [1, 1]
      - kill: n1
      - heal: n2 <-> n3
      - campaign: n3
      - wait: voted_for(n2) = 2/n3 or voted_for(n2) = 2/none
      - if: voted_for(n2) = 2/n3
        then:
          - wait: role(n3) = leader@2
          - put: { at: n3, key: y, value: 1, expect: ok }
          - get: { at: n3, key: x }
        else:
          - assert: role(n3) = candidate@2 and log(n2) = [1, 1]
  # One node campaigns, and the other grants or refuses its vote.
  stand:
    takes: [node, voter]
    steps:
      - campaign: { node: node, expect: done }
      - let: { t: term(node) }
      - wait: voted_for(voter) = t/node or voted_for(voter) = t/none
      - if: voted_for(voter) = t/node
        then:
          - wait: role(node) = leader@t
  # n1's log is longer, n2's newer, nothing is committed, and n3 is down.
  crossed:
    steps:
      - kill: [n1, n2, n3]
      - seed-log: { node: n1, terms: [1, 1, 1] }
      - seed-log: { node: n2, terms: [2] }
      - start: [n1, n2]
      - wait: log(n1) = [1, 1, 1] and log(n2) = [2]
      - repeat: 5
        do:
          - call: stand
            with: { node: n1, voter: n2 }
          - call: stand
            with: { node: n2, voter: n1 }
      - heal: all
        label: tried
  # All logs are empty.
  equal-logs:
    steps:
      - assert: log(n1) = [] and log(n2) = [] and log(n3) = []
      - repeat: 4
        do:
          - call: stand
            with: { node: n1, voter: n2 }
          - call: stand
            with: { node: n2, voter: n3 }
          - call: stand
            with: { node: n3, voter: n1 }
      - heal: all
        label: tried
steps:
  - call: ${{ story }}
checks: [linearizable, lost-commits, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
matrix:
  - cell: longest-log-raft
    rules: { vote_compare: raft }
    values: { story: longest-log }
    expect: safe
  - cell: longest-log-index-only
    rules: { vote_compare: index_only }
    values: { story: longest-log }
    expect: { violates: [lost-commits, linearizable, leader-completeness, state-machine-safety] }
  - cell: same-term-raft
    rules: { vote_compare: raft }
    values: { story: same-term }
    expect: safe
  - cell: same-term-term-only
    rules: { vote_compare: term_only }
    values: { story: same-term }
    expect: { violates: [lost-commits, linearizable, leader-completeness, state-machine-safety] }
  - cell: crossed-raft
    rules: { vote_compare: raft }
    values: { story: crossed }
    expect: { behaviour: { occurs: elected, node: n2, until: tried } }
  # Each of the two nodes campaigns five times. The deadlock ends once n3 is back, as the healing shows.
  - cell: crossed-both-ge
    rules: { vote_compare: both_ge }
    values: { story: crossed }
    expect: { behaviour: { never: elected, until: tried } }
  - cell: equal-logs-raft
    rules: { vote_compare: raft }
    values: { story: equal-logs }
    expect: { behaviour: { occurs: elected, until: tried } }
  # This is safe but never makes progress. Even with armed timers, no node would ever be elected.
  - cell: equal-logs-strict-gt
    rules: { vote_compare: strict_gt }
    values: { story: equal-logs }
    checks: [vote-once]
    finish: as-is
    expect: { behaviour: { never: elected } }
