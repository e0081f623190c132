# Nodes of release 0.1.0 and of this release form one cluster. They change their release, fail and are cut off. Each release understands
# the other's messages and files, so no acknowledged write is lost. docs/raft/raftkv.md lists the releases that work together.
version: 1
name: upgrade-mixed
system:
  use: raftkv
  nodes: 5
  data: memory
  programs:
    v0.1.0: { path: target/releases/raftcheck-0.1.0, get: tests/releases/build 0.1.0 }
  program: "${{ first }}"
workload: { kind: register, clients: 10, rate: 300/s, keys: 5, mix: { read: 5, write: 4, cas: 2 } }
duration: 20s
faults:
  every: 300ms..1s
  mix:
    - upgrade: { target: any, for: 2s..4s, weight: 4 }
    - upgrade: { target: leader, for: 2s..4s, weight: 2 }
    - kill: { target: any, for: 300ms..1s }
    - kill: { target: leader, for: 300ms..1s }
    - partition: { shape: [majority, isolate-leader, bridge, one-way], for: 1s..2s, weight: 3 }
    - pause: { target: leader, for: 300ms..1s }
    - transfer-leader: { target: any, weight: 2 }
    - take-snapshot: { target: any, weight: 2 }
    - remove-member: { target: any, for: 500ms..1s }
quiesce: 10s
checks: [linearizable, lost-commits, election-safety, vote-once, log-matching, leader-completeness, state-machine-safety, commit-monotonic]
thresholds: { ops_ok: [count>=1000], faults_installed: [count>=8] }
matrix:
  - cell: most-of-0.1.0
    values: { first: { n1: v0.1.0, n2: v0.1.0, n3: v0.1.0 } }
    expect: safe
  - cell: most-of-this
    values: { first: { n4: v0.1.0, n5: v0.1.0 } }
    expect: safe
