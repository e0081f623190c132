# These are the seven logs of figure 7 of the paper. The leader of term 8 is dead. Which of the six other nodes can be the next
# leader?
# What must be seen: a, c and d get four votes, but b, e and f do not. None of these cases is unsafe.
version: 1
name: figure7-who-can-win
question:
  group: P
  asked: []
  zh: "论文图 7 的 leader 死了，a 到 f 谁可以当选？"
  en: "The leader of figure 7 dies: which of a to f can be elected?"
  answer:
    zh: "在 Raft 论文的图 7 中，a、c、d 可以当选，b、e、f 不能当选。7 个节点要 4 票：a 得 a、b、e、f，c 得 a、b、c、e、f，d 得全部 6 票。"
    en: "In figure 7 of the Raft paper, nodes a, c and d can be elected, but b, e and f cannot. With 7 nodes, a candidate needs 4 votes. Node a gets the votes of a, b, e and f. Node c gets a, b, c, e and f, and node d gets all six."
  why:
    zh: |
      每人比较最后一条的 term，再比长度：b 只有自己和 f 投它；e 有自己、b 和 f；f 只有自己。
      任何一个当选都安全：只在少于 4 份日志上的条目都没有提交。
    en: |
      Each voter first compares the term of the last entry, and then the length of the log. Node b gets the
      votes of b and f. Node e gets b, e and f. Node f gets only its own vote.
      Any of the possible winners is safe as leader, because entries on fewer than 4 logs were not committed.
  sources: ["paper figure 7", "Raft user study quiz"]
system:
  use: raftkv
  nodes: 7
  data: memory
  rules: { preset: paper, election_timer: manual, noop_on_election: false }
steps:
  - kill: nodes()
  # n1 is the leader, and n2 to n7 are a to f.
  - seed-log: { node: n2, terms: [1, 1, 1, 4, 4, 5, 5, 6, 6] }
  - seed-log: { node: n3, terms: [1, 1, 1, 4] }
  - seed-log: { node: n4, terms: [1, 1, 1, 4, 4, 5, 5, 6, 6, 6, 6] }
  - seed-log: { node: n5, terms: [1, 1, 1, 4, 4, 5, 5, 6, 6, 6, 7, 7] }
  - seed-log: { node: n6, terms: [1, 1, 1, 4, 4, 4, 4] }
  - seed-log: { node: n7, terms: [1, 1, 1, 2, 2, 2, 3, 3, 3, 3, 3] }
  - start: [n2, n3, n4, n5, n6, n7]
    label: begun
  # Each attempt is in a term that nobody has seen before.
  - repeat: 3
    do:
      - campaign: { node: "${{ who }}", expect: any }
      - wait: role(${{ who }}) = leader
        within: 120ms
        else: []
  # All nodes have seen the last attempt.
  - for-each: { N: [n2, n3, n4, n5, n6, n7] }
    do:
      - wait: term(N) = term(${{ who }}) and term(N) >= 7
  - heal: all
    label: over
checks: [vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
matrix:
  - cell: a
    values: { who: n2 }
    expect: { behaviour: { occurs: elected, node: n2, after: begun, until: over } }
  - cell: b
    values: { who: n3 }
    expect: { behaviour: { never: elected, node: n3, after: begun, until: over } }
  - cell: c
    values: { who: n4 }
    expect: { behaviour: { occurs: elected, node: n4, after: begun, until: over } }
  - cell: d
    values: { who: n5 }
    expect: { behaviour: { occurs: elected, node: n5, after: begun, until: over } }
  - cell: e
    values: { who: n6 }
    expect: { behaviour: { never: elected, node: n6, after: begun, until: over } }
  - cell: f
    values: { who: n7 }
    expect: { behaviour: { never: elected, node: n7, after: begun, until: over } }
