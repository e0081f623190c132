# A crash between the two writes of a vote gives that vote to an earlier candidate, which then wins without the committed entries.
version: 1
name: hashicorp-raft-torn-vote
system: { use: hashicorp-raft, nodes: 3 }
within: 10s
op-timeout: 3s
steps:
  - let: { L: leader(), "F, G": others(L) }
  - put: { at: L, key: x, value: 1, expect: ok }
  # The last vote of F is for G, because F misses the election of L.
  - repeat: 3
    do: [{ transfer: { from: L, to: G, expect: any } }]
    until: role(G) = leader
  - wait: 300ms
  - kill: F
  - repeat: 3
    do: [{ transfer: { from: G, to: L, expect: any } }]
    until: role(L) = leader
  - start: F
  - wait: last_index(F) = last_index(L)
  - kill: G
  - put: { at: L, key: x, value: 2, expect: ok }
  # F stands for election. It stores its term and the term of its vote, with two syncs each, but not its own name.
  - fault: { crash-at: { target: F, point: sync raft.db, skip: 3, side: after, down: 250ms, limit: none } }
    label: crash
  - kill: L
  - wait: exited(F)
  # If G asks first, F takes the request for a repeated one, and does not compare the logs.
  - start: G
  - wait: role(F) = leader or role(G) = leader
  - get: { via: leader, key: x }
checks: [linearizable, lost-commits, stale-read]
