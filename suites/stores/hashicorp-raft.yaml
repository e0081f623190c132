# Reads on hashicorp/raft while leaders are killed. They are linearizable with one barrier in each term.
# `VerifyLeader()` alone returns old values, and so does a read of the local state.
version: 1
name: hashicorp-raft
system: { use: hashicorp-raft, nodes: 3 }
workload: { kind: register, clients: 8, rate: 600/s, keys: 2, mix: { read: 4, write: 1 } }
duration: 20s
faults:
  every: 1500ms..2s
  mix:
    - kill: { target: leader, for: 200ms..1s }
matrix:
  - cell: promised
    expect: safe
  - cell: verify-leader
    rules: { reads: verify }
    expect: { violates: [linearizable] }
  - cell: local-reads
    rules: { reads: local }
    checks: [linearizable]
    expect: { violates: [linearizable] }
