# C leads five nodes. All links are cut except those of A. So only A reaches a majority, and A still hears C.
# What must be seen: plain Raft elects A. PreVote alone does not, because A hears a leader that can do nothing.
version: 1
name: omni-quorum-loss
question:
  group: P
  asked: []
  zh: "5 个节点都只连着 A，而 leader 是 C，能恢复吗？"
  en: "All nodes are connected only to A while C leads: does the cluster recover?"
  answer:
    zh: "所有节点都只连着 A 而 leader 是 C 时，PreVote 加 CheckQuorum 能让集群恢复：C 没有多数派而下台，A 随后当选。只有 PreVote 会停住，因为 A 仍听得到 C；原版 Raft 经过一些反复也能恢复。"
    en: "If all nodes are connected only to A while C leads, the cluster recovers with PreVote and CheckQuorum. C has no majority and steps down, and then A wins. With PreVote alone the cluster stalls, because A keeps hearing C. Plain Raft recovers after some churn."
  why:
    zh: |
      只有 A 能凑成多数，所以只有它能领导。它要参选，就必须先不再听到 C。
      这说明 CheckQuorum 是 PreVote 的必要搭档。
    en: |
      Only A can reach a majority, so only A can lead. But A campaigns only after it has stopped hearing C.
      This shows why PreVote needs CheckQuorum.
  sources: ["Omni-Paxos, EuroSys 2023"]
system:
  use: raftkv
  nodes: 5
  data: memory
  rules: { preset: paper, election_timeout: 250ms..500ms, heartbeat_interval: 40ms }
workload: { kind: register, clients: 5, rate: 80/s, keys: 2, mix: { write: 1 }, op-timeout: 200ms }
steps:
  - wait: leader() != none
  - let: { C: leader() }
  - let: { "A, B, D, E": others(C) }
  - wait: commit(A) >= 3 and commit(B) >= 3 and commit(D) >= 3 and commit(E) >= 3
  - partition: [[A, B], [A, C], [A, D], [A, E]]
    label: cut
  - wait: elapsed(cut) >= 4500ms
  - heal: all
    label: over
checks: [linearizable, lost-commits, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
matrix:
  # Only A can be elected now.
  - cell: paper
    expect: { behaviour: { occurs: elected, after: cut, until: over } }
  - cell: pre-vote
    rules: { pre_vote: full }
    expect: { stalls: { for: 2s, after: cut, until: over } }
  - cell: pre-vote-and-check-quorum
    rules: { pre_vote: full, check_quorum: on }
    expect:
      live: { within: 3s, after: cut, until: over }
      behaviour: { occurs: elected, after: cut, until: over }
