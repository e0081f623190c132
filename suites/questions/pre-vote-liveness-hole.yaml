# n4 leads five nodes. Then n5 crashes, and only the links n1-n2, n1-n3, n2-n3 and n2-n4 are left. So n4 reaches only
# n2.
# What must be seen: n2 hears a leader that can commit nothing. So n2 keeps the others from electing a leader that could
# commit.
version: 1
name: pre-vote-liveness-hole
question:
  group: B
  asked: [S2-022]
  zh: "Raft算法Pre-vote机制导致下图场景下的活性问题，如何解决？"
  en: "Under partial partitions PreVote can cost liveness: how is that solved?"
  answer:
    zh: "只有 PreVote 而没有 CheckQuorum 时，部分分区可能让集群停住：有节点还听得到一个已经没有多数派的 leader，就拒绝所有 pre-vote，集群停住。给 leader 加上 CheckQuorum：一个选举超时内联系不上多数派就下台。"
    en: "PreVote without CheckQuorum can stall a cluster under a partial partition. A node may still hear a leader that has lost its majority. That node refuses all pre-votes, and the cluster stalls. CheckQuorum solves this. A leader steps down if it gets no answers from a majority for an election timeout."
  why:
    zh: |
      “还有人听得到 leader”不等于“leader 有多数派”。例如 5 个节点，n5 已死，leader n4 只连着 n2：n4 不
      能提交，n2 又一直听到 n4，于是 n1、n3 得不到 n2 的同意。
      只有 leader stickiness 而没有 PreVote 时有同样的漏洞；两者都关则能选出，代价是别的场景里的干扰。
    en: |
      "Some node hears a leader" does not mean "the leader has a quorum". Take five nodes, where n5 is dead
      and the leader n4 is linked only to n2. n4 cannot commit, but n2 keeps hearing it. So n2 never grants a
      pre-vote to n1 or n3.
      Leader stickiness without PreVote has the same hole. With both switched off, a leader is elected. The
      price is disruption in other situations.
  sources: ["Howard, Abraham 2020-12-12", "thesis 6.2"]
system:
  use: raftkv
  nodes: 5
  data: memory
  # The timeouts are long enough for a busy machine, so n2 never gets a heartbeat of n4 too late.
  rules: { preset: paper, election_timer: manual, election_timeout: 250ms..500ms, heartbeat_interval: 20ms }
# These clients keep asking any node that is available.
workload: { kind: register, clients: 3, rate: 60/s, keys: 2, mix: { write: 1 }, op-timeout: 100ms }
steps:
  - campaign: n4
  - wait: role(n4) = leader@1
  - put: { at: n4, key: k, value: 1, expect: ok }
  - wait: converged()
  - kill: n5
  - cut: [n1 <-> n4, n3 <-> n4]
  - timers: { nodes: [n1, n2, n3, n4], elections: armed }
    label: cut
  - wait: elapsed(cut) >= 5500ms
    within: 7s
  - heal: all
    label: over
checks: [linearizable, lost-commits, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
matrix:
  - cell: pre-vote
    rules: { pre_vote: full, check_quorum: off }
    expect: { stalls: { for: 5s, after: cut, until: over } }
  # A leader that hears from no quorum steps down. Then n2 no longer hears a leader.
  - cell: pre-vote-and-check-quorum
    rules: { pre_vote: full, check_quorum: on }
    expect: { live: { within: 5s, after: cut, until: over } }
  - cell: paper
    rules: { pre_vote: off, check_quorum: off }
    expect: { live: { within: 5s, after: cut, until: over } }
  # The same hole exists without any pre-vote.
  - cell: stickiness
    rules: { pre_vote: off, check_quorum: off, leader_stickiness: on }
    expect: { stalls: { for: 5s, after: cut, until: over } }
