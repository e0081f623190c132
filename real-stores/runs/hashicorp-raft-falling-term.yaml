# The term of a node falls, because heartbeats are handled beside the main loop.
version: 1
name: hashicorp-raft-falling-term
system: { use: hashicorp-raft, nodes: 3 }
within: 20s
steps:
  - let: { L: leader(), "F, G": others(L) }
  - put: { at: L, key: x, value: 1, expect: ok }
  - fault: { disk-slow: { target: F, sync: 150ms, limit: none } }
    label: slow
  # Messages of several terms wait for F.
  - pause: F
  - repeat: 2
    do:
      - transfer: { from: L, to: G, expect: any }
      - transfer: { from: G, to: L, expect: any }
  # Each handler compares its term with the old one, and then waits for the disk. They store their terms in any order.
  - resume: F
  - wait: 4s
  - heal: slow
