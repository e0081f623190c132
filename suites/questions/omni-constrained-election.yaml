# n3 led five nodes and is now cut off. n1 reaches n2, n4 and n5, which do not reach one another. n2 and n4 have an
# entry that n1 lacks.
# What must be seen: while the links stay like this, no node can be elected under any rules of Raft. Nothing is lost.
version: 1
name: omni-constrained-election
question:
  group: P
  asked: []
  zh: "唯一连着多数派的节点日志不够新，还能选出 leader 吗？"
  en: "The only node that reaches a majority has a log that is not new enough: can a leader be elected?"
  answer:
    zh: "唯一连得上多数派的节点日志不够新时，集群选不出 leader。任何 Raft 变体都停住，直到链路恢复：连得上的不能赢，能赢的连不上。安全不受影响。这是 Raft 的真实局限。"
    en: "If the only node that reaches a majority has an outdated log, every variant of Raft stalls until the links heal. The node that has the links is not allowed to win, and the nodes that are allowed to win lack the links. The cluster stays safe. This is a real limit of Raft."
  why:
    zh: |
      选举限制要求当选者的日志不旧于投票者；A 连着 B、D、E，但 B、D 有更新的日志，不会投给 A；B 和 D
      彼此不通，凑不齐多数。
      让任何节点都能当选、再从别人那里取回日志的协议（Multi-Paxos、Omni-Paxos）没有这个限制。
    en: |
      The winner's log must not be older than the logs of its voters. A reaches B, D and E, but B and D have
      newer logs and refuse to vote for A. B and D do not reach each other or a majority.
      Some protocols (Multi-Paxos, Omni-Paxos) let any node lead and fetch the entries that it lacks. They do
      not have this limit.
  sources: ["Omni-Paxos, EuroSys 2023"]
system:
  use: raftkv
  nodes: 5
  data: memory
  rules: { preset: paper, election_timer: manual, noop_on_election: false }
steps:
  - campaign: n3
  - wait: role(n3) = leader@1
  - put: { at: n3, key: k, value: 1, expect: ok }
  - wait: converged()
  # n2, n3 and a third node commit the last entry.
  - partition: [[n2, n3, "${{ third }}"], ["${{ lags }}"], [n5]]
  - put: { at: n3, key: k, value: 2, expect: ok }
  - wait: last_log(n2) = 2/1 and last_log(${{ third }}) = 2/1
  - partition: [[n1, n2], [n1, n4], [n1, n5], [n3]]
    label: cut
  - assert: last_log(${{ lags }}) = 1/1
  - timers: armed
  # Wait for ten election timeouts, and until all four nodes have tried at least once.
  - wait: elapsed(cut) >= 1500ms
  - wait: ${{ tried }}
  - heal: all
    label: over
checks: [linearizable, lost-commits, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
matrix:
  - cell: paper
    values: { third: n4, lags: n1, tried: "term(n1) >= 3 and term(n2) >= 3 and term(n4) >= 3 and term(n5) >= 3" }
    expect: { behaviour: { never: elected, after: cut, until: over } }
  - cell: pre-vote-and-check-quorum
    rules: { pre_vote: full, check_quorum: on }
    values: { third: n4, lags: n1, tried: "event(n1, role, role = pre_candidate) and event(n2, role, role = pre_candidate)" }
    expect: { behaviour: { never: elected, after: cut, until: over } }
  # The links are the same, but n1 has the entry instead of n4. Then n1 wins.
  - cell: hub-has-the-entry
    values: { third: n1, lags: n4, tried: leader() = n1 }
    expect: { behaviour: { occurs: elected, node: n1, after: cut, until: over } }
