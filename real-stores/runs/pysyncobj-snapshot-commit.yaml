# A deposed leader commits its own stale entries when a snapshot begins to arrive, and answers their calls.
version: 1
name: pysyncobj-snapshot-commit
system: { use: pysyncobj, nodes: 3 }
within: 15s
op-timeout: 3s
steps:
  - let: { L: leader(), "F, G": others(L) }
  - put: { at: L, key: x, value: 1, expect: ok }
  - isolate: L
  # The others give up their connections, so that L gets nothing before the snapshot.
  - wait: 5s
  - repeat: 6
    do:
      - put: { at: F, key: y, value: 2, expect: ok }
  - fault: { take-snapshot: { target: F } }
    label: first
  - fault: { take-snapshot: { target: G } }
    label: second
  - wait: 1s
  # On a slow link, L applies entries between the two messages of the snapshot.
  - fault: { network: { target: L, direction: incoming, rate-kbit: 64 } }
    label: slow
  - begin: { put: { at: L, key: x, value: 3 }, as: stale }
  - heal: L
  - wait: 3s
  - heal: slow
  - get: { at: F, key: x }
