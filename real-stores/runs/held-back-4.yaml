# A node cannot start, because a power failure has torn the last record of its log, which it had not acknowledged.
version: 1
name: held-back-4
system: { use: zookeeper, nodes: 3 }
within: 20s
op-timeout: 3s
quiesce: 8s
steps:
  - let: { L: leader(), "A, B": others(L) }
  # B lags so far that it gets a snapshot from its leader. ZooKeeper syncs no other snapshot.
  - kill: B
  - repeat: 520
    do: [put: { at: L, client: c, key: k, value: 0, expect: ok }]
  - start: B
  - wait: role(B) = follower
  - put: { at: L, client: c, key: k, value: 1, expect: ok }
  - wait: 300ms
  - { label: slow, fault: { crash-at: { target: B, point: "sync log.#", how: hold, down: 3s } } }
  - put: { at: L, client: c, key: k, value: 2, bytes: 20000, expect: ok }
  - wait: 200ms
  # The node refuses the record if its first and its last sector survive, and another one does not.
  - { label: power, fault: { power-failure: { target: B, unsynced: some, keep: 100%, torn: 50%, limit: none } } }
  - heal: slow
  - heal: power
