# A rolling upgrade: one node after the other gets the new program, and keeps its data. Meanwhile clients work, leaders are cut off and
# a node is killed. A downgrade works the same way. docs/raft/raftkv.md lists the releases that work together.
version: 1
name: upgrade-rolling
system:
  use: raftkv
  nodes: 3
  data: memory
  programs:
    v0.1.0: { path: target/releases/raftcheck-0.1.0, get: tests/releases/build 0.1.0 }
  program: "${{ from }}"
  rules: { snapshot: 100, log_keep: 20 }
workload: { kind: register, clients: 6, rate: 200/s, keys: 4, mix: { read: 5, write: 4, cas: 2 } }
warm-up: 1s
within: 10s
steps:
  - wait: not no_leader()
  - for-each: { N: nodes() }
    do:
      # A clean stop. A leader first hands over to another node, which may run the other release.
      - stop: N
      - start: { node: N, program: "${{ to }}" }
      - wait: role(N) = follower or role(N) = leader
      # The other nodes elect a new leader. The old leader must catch up with it when the cut heals.
      - let: { L: leader() }
      - isolate: L
      - wait: leader() != L
      - heal: all
      # The new leader is killed, and restarts with the same program.
      - let: { V: leader() }
      - restart: V
      - snapshot: { node: N, expect: any }
  - wait: converged()
    else: []
checks: [linearizable, lost-commits, election-safety, vote-once, log-matching, leader-completeness, state-machine-safety, commit-monotonic]
matrix:
  - cell: from-0.1.0-to-this
    values: { from: v0.1.0, to: own }
    expect: safe
  - cell: from-this-to-0.1.0
    values: { from: own, to: v0.1.0 }
    expect: safe
