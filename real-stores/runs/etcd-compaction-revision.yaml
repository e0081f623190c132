# The revision falls after a crash in a compaction.
version: 1
name: etcd-compaction-revision
system: { use: etcd-gateway, nodes: 3 }
within: 15s
steps:
  - let: { L: leader(), F: first(followers()) }
  # A compaction commits after each full batch of 1,000 revisions, and records its end later. Here, a tombstone ends that batch.
  - repeat: 996
    do: [put: { at: L, key: x, value: 1, timeout: 5s, expect: ok }]
  - repeat: 2
    do:
      - lock: { at: L, key: l, client: a, expect: ok }
      - unlock: { at: L, key: l, client: a, expect: ok }
  # The leases of the locks expire, so that nothing else commits.
  - wait: 4s
  # A commit has two syncs. The first commit schedules the compaction, and the second one has the batch.
  - { label: crash, fault: { crash-at: { target: F, point: sync snap/db, skip: 4 } } }
  - compact: L
  - wait: event(F, boot, since = crash)
  - heal: crash
  # The token of a lock is the revision at that node.
  - lock: { at: F, key: l, client: b, timeout: 5s }
checks: [mutual-exclusion]
