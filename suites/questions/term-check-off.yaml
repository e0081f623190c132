# A leader was replaced without noticing. Its entry reaches a node that has moved on to the next term.
# What must be seen: if terms are not compared, a committed entry is overwritten.
version: 1
name: term-check-off
question:
  group: A
  asked: [S0-022, S0-132, S0-184, S0-002]
  zh: "raft term id 有什么用"
  en: "What is the term good for?"
  answer:
    zh: "term 是 Raft 的逻辑时钟：给 leader 排先后，挡住旧 leader，并说明两条冲突的日志哪条更新。不检查 term，旧 leader 会覆盖已提交的日志。"
    en: "The term is Raft's logical clock. It orders leaders, fences off old ones, and tells which of two conflicting entries is newer. Without the term check, an old leader overwrites committed entries."
  why:
    zh: |
      被隔离的旧 leader 不知道已有新 leader。它恢复后发来的 AppendEntries 带着旧 term，拒绝它就是唯一
      的防线。
      单靠 term 防不住脑裂：还需要一个 term 一票，以及任意两个多数派相交。并且它只管
      写；旧 leader 上没有确认过的本地读仍可能是旧值。
    en: |
      An old leader that was cut off does not know about its successor. When it returns, its AppendEntries
      carry an old term. Refusing them is the only protection.
      The term alone does not prevent split brain. You also need one vote per term and overlapping
      majorities. And the term protects only writes. A local read at the old leader can still be stale.
  sources: ["paper 5.1", "thesis 3.3"]
system:
  use: raftkv
  nodes: 3
  data: memory
  rules: { preset: paper, election_timer: manual, noop_on_election: false }
steps:
  - campaign: n1
  - wait: role(n1) = leader@1 and term(n2) = 1
  # An entry from n1 to n3 is delayed, and so are n1's heartbeats.
  - cut: n1 <-> n2
  - hold-messages: { type: [append-entries, heartbeat], from: n1, to: n3 }
    label: late
  - begin: { put: { at: n1, key: m, value: 1 }, as: a }
  - wait: log(n1) = [1] and held_back(late) >= 1
  # Meanwhile n2 and n3 commit an entry of term 2.
  - campaign: n2
  - wait: role(n2) = leader@2 and role(n1) = leader@1
  - put: { at: n2, key: k, value: 2, expect: ok }
  - wait: log(n3) = [2]
  - isolate: n2
  - release-messages: late
  # n3 answers with term 2 in any case, so n1 steps down. The question is what n3 did with the entry.
  - wait: role(n1) = follower@2
  - campaign: n1
  - wait: voted_for(n3) = 3/n1 or voted_for(n3) = 3/none
  - if: voted_for(n3) = 3/n1
    then:
      - wait: role(n1) = leader@3
      - put: { at: n1, key: j, value: 1, expect: ok }
      - get: { at: n1, key: k }
    else:
      - assert: role(n1) = candidate@3 and log(n3) = [2]
checks: [linearizable, lost-commits, election-safety, log-matching, leader-completeness, state-machine-safety]
matrix:
  - cell: checked
    rules: { term_check: true }
    expect: safe
  - cell: unchecked
    rules: { term_check: false }
    expect: { violates: [lost-commits, linearizable, state-machine-safety, leader-completeness] }
