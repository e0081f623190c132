# A node restarts and has forgotten its term. It can reach a leader that was deposed meanwhile.
# What must be seen: the node follows that leader and removes committed entries, or it votes twice in a term.
version: 1
name: current-term-lost
question:
  group: A
  asked: [S0-006]
  zh: "Raft协议，任期是什么，任期存在哪"
  en: "What is a term, and where must it be stored?"
  answer:
    zh: "currentTerm 必须和 votedFor 一起落盘。只丢了 term 的节点会接受已被取代的 leader，已提交的日志可能被覆盖。"
    en: "currentTerm must be stored on disk, together with votedFor. A node that has lost its term follows a deposed leader again. Committed entries can then be overwritten."
  why:
    zh: |
      term 不只是选票的编号，还是挡住旧 leader 的栅栏。节点在新 term 里确认过日志后忘了这个 term，旧
      leader 的 AppendEntries 对它就是合法的，并会截断与之冲突的已提交日志。
      从最后一条日志的 term 推出下限能避免这一例，但如果丢掉的那个 term 里还没有日志，就推不出来；投票
      的情形也一样。
    en: |
      The term does not only number the votes. It also fences off old leaders. Suppose that a node
      acknowledges entries in a new term and then forgets that term. It accepts the old leader's AppendEntries
      as valid, and truncates committed entries that conflict.
      You can fix this case by using the last entry's term as a lower bound. That does not help if the lost
      term had no entry yet. It also does not prevent a second vote in that term.
  sources: ["paper figure 2", "thesis 3.8"]
system:
  use: raftkv
  nodes: 3
  data: memory
  rules: { preset: paper, election_timer: manual, noop_on_election: false }
procedures:
  # The log of n3 has an entry from the lost term.
  deposed-leader:
    steps:
      - campaign: n1
      - wait: role(n1) = leader@1 and term(n2) = 1 and term(n3) = 1
      - isolate: n1
      - begin: { put: { at: n1, key: k, value: 1 }, as: a }
      - wait: log(n1) = [1]
      - campaign: n2
      - wait: role(n2) = leader@2 and voted_for(n3) = 2/n2
      - put: { at: n2, key: k, value: 2, expect: ok }
      - wait: log(n3) = [2]
      - kill: n3
      - isolate: n2
      - start: n3
      # Only the deposed leader reaches n3.
      - heal: n1 <-> n3
      - wait: commit(n1) >= 1
        within: 300ms
        then:
          - assert: log(n3) = [1]
          - get: { at: n1, key: k, mode: local }
        else:
          - wait: role(n1) = follower@2
          - assert: log(n3) = [2]
  # The log has no entry from the lost term. n3 only voted in it.
  vote-only:
    steps:
      - cut: n1 <-> n2
      - campaign: n1
      - wait: role(n1) = leader@1 and voted_for(n3) = 1/n1
      - kill: n3
      - isolate: n1
      - start: n3
      - hold-messages: { type: vote-reply, from: n3, to: n2 }
        label: answer
      - campaign: n2
      - wait: held_back(answer) = 1
      - release-messages: answer
      - if: voted_for(n3) = 1/n2
        then:
          - wait: role(n2) = leader@1
          - put: { at: n2, key: k, value: 2, expect: ok }
        else:
          - assert: role(n2) = candidate@1 and voted_for(n3) = 1/n1
steps:
  - call: ${{ story }}
checks: [linearizable, lost-commits, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
matrix:
  - cell: deposed-leader-durable
    rules: { persist_term: durable }
    values: { story: deposed-leader }
    expect: safe
  - cell: deposed-leader-memory
    rules: { persist_term: memory, term_from_log_on_boot: false }
    values: { story: deposed-leader }
    expect: { violates: [lost-commits, linearizable, state-machine-safety, leader-completeness] }
  # The last entry shows that there was a term 2.
  - cell: deposed-leader-memory-term-of-log
    rules: { persist_term: memory, term_from_log_on_boot: true }
    values: { story: deposed-leader }
    expect: safe
  - cell: vote-only-durable
    rules: { persist_term: durable }
    values: { story: vote-only }
    expect: safe
  # The log has no record of a term in which a node only voted.
  - cell: vote-only-memory-term-of-log
    rules: { persist_term: memory, term_from_log_on_boot: true }
    values: { story: vote-only }
    expect: { violates: [lost-commits, linearizable, vote-once, election-safety, log-matching, state-machine-safety, leader-completeness] }
