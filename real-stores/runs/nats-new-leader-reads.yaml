# A new leader answers reads before it has applied its log, so they return old values.
version: 1
name: nats-new-leader-reads
system: { use: nats, nodes: 3 }
within: 40s
op-timeout: 3s
steps:
  - let: { L: leader(), "F, G": others(L) }
  - put: { at: L, key: x, value: 1, expect: ok }
  - wait: 500ms
  # G misses the next write, so it cannot win. F has that write in its log, but is killed before it applies it.
  - fault: { crash-at: { target: G, point: "write S-#-#/msgs/#.blk", down: 1s, limit: none } }
    label: missed
  - fault: { crash-at: { target: F, point: "write KV_raftcheck/msgs/#.blk", down: 1s, limit: none } }
    label: unapplied
  - put: { at: L, key: x, value: 2, expect: ok }
  - wait: exited(F)
  - kill: L
  - wait: running(G)
  - heal: missed
  # G is killed before it acknowledges anything in the next term, so F cannot commit.
  - fault: { crash-at: { target: G, point: "write S-#-#/msgs/#.blk", down: 3s, limit: none } }
    label: uncommitted
  - wait: not running(G) and role(F) = leader
  - get: { at: F, key: x }
