# A deposed leader never catches up, because it rejects the entries that follow its own snapshot.
# Unlike in hashicorp-raft-stuck-follower, the snapshot is a fault here, so the cause of the finding names it.
version: 1
name: hashicorp-raft-own-snapshot
system: { use: hashicorp-raft, nodes: 3 }
within: 30s
op-timeout: 3s
steps:
  - let: { L: leader(), "F, G": others(L) }
  - repeat: 20
    do:
      - put: { at: L, key: x, value: 1, expect: ok }
  - isolate: L
  - repeat: 24
    do:
      - begin: { put: { at: L, key: y, value: 2 }, as: uncommitted }
  - wait: role(F) = leader or role(G) = leader
  - assert: last_index(L) >= commit(L) + 16
  - fault: { take-snapshot: { target: L } }
    label: snapshot
checks: [commit-advances]
