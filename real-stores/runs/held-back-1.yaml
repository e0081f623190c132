# A node cannot start, because a power failure has torn the first write of its database.
version: 1
name: held-back-1
system: { use: etcd-gateway, nodes: 3, spares: 1 }
within: 10s
quiesce: 5s
steps:
  - add-member: { at: leader(), node: n4 }
  - start: { node: n4, expect: running }
  # A member that joins creates its database as a founder does. The sync of its first four pages is held up.
  - { label: slow, fault: { crash-at: { target: n4, point: sync snap/db, how: hold, down: 3s } } }
  - wait: 1s
  # In about half of the runs, a valid meta page survives without the pages that it names.
  - { label: power, fault: { power-failure: { target: n4, unsynced: some, keep: 100%, torn: 100%, limit: none } } }
  - heal: slow
  - heal: power
  - wait: 1s
