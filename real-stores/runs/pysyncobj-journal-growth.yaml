# A node crashes at a command that does not fit into twice the size of its journal.
version: 1
name: pysyncobj-journal-growth
system: { use: pysyncobj, nodes: 3 }
within: 10s
op-timeout: 3s
steps:
  - let: { L: leader() }
  # A new journal has 1 KiB, and each write doubles it at most once.
  - put: { at: L, key: x, value: 1, bytes: 5000, expect: [ok, unknown] }
  - wait: 1s
