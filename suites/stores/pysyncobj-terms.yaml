# PySyncObj 0.3.11 loses an acknowledged write after kills alone, because it does not store its term.
# After a restart of all nodes, terms begin at 1 again. Then an old log looks newer than the log with the write.
version: 1
name: pysyncobj-terms
system: { use: pysyncobj, nodes: 3 }
within: 30s
op-timeout: 3s
steps:
  # Each new leader raises the term.
  - repeat: 3
    do:
      - let: { OLD: leader() }
      - restart: OLD
  - let: { L: leader(), "F, G": others(L) }
  - put: { at: L, key: x, value: 1, expect: ok }
  - kill: [L, F, G]
  - start: [F, G]
  - let: { NEW: leader() }
  - put: { at: NEW, key: x, value: 2, expect: ok }
  - kill: [F, G]
  - start: [L, F]
  - let: { LAST: leader() }
  - get: { at: LAST, key: x }
expect: { violates: [lost-commits, linearizable] }
