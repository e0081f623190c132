# NATS JetStream 2.9.10 answers a read from a leader that was replaced, also without direct reads.
# The leader of a stream reads its own state and asks no majority.
version: 1
name: nats-old-leader
system: { use: nats, nodes: 3 }
within: 40s
op-timeout: 5s
steps:
  - let: { L: leader(), "F, G": others(L) }
  - put: { at: L, key: x, value: 1, expect: ok }
  - isolate: L
  - pause: L
  - wait: role(F) = leader or role(G) = leader
  - put: { at: F, key: x, value: 2, expect: ok }
  - resume: L
  - get: { at: L, key: x }
expect: { violates: [linearizable] }
