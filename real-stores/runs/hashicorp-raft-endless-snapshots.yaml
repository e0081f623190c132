# A follower keeps an old log beside a new snapshot, and gets snapshots without end.
version: 1
name: hashicorp-raft-endless-snapshots
system: { use: hashicorp-raft, nodes: 3 }
within: 30s
op-timeout: 3s
steps:
  - let: { L: leader(), "F, G": others(L) }
  - repeat: 20
    do:
      - put: { at: L, key: x, value: 1, expect: ok }
  - isolate: L
  - repeat: 30
    do:
      - begin: { put: { at: L, key: y, value: 2 }, as: uncommitted }
  - wait: role(F) = leader or role(G) = leader
  - assert: last_index(L) >= commit(L) + 22
  # The snapshot ends within the stale entries of L, and the compaction removes the place at which the logs differ.
  - repeat: 30
    do:
      - put: { via: leader, key: x, value: 3, expect: ok }
    until: last_index(F) + 2 >= last_index(L)
  - wait: commit(F) = commit(G)
  - fault: { take-snapshot: { target: F } }
    label: first
  - fault: { take-snapshot: { target: G } }
    label: second
checks: [commit-advances]
