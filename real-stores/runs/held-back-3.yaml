# A node keeps an update that it was told to truncate, because it loads a snapshot that already has this update.
version: 1
name: held-back-3
system: { use: zookeeper, nodes: 3 }
within: 30s
op-timeout: 3s
quiesce: 20s
steps:
  - let: { L: leader(), "A, B": others(L) }
  - put: { at: L, client: c, key: k, value: 1, expect: ok }
  - wait: 300ms
  # Only L logs the second write.
  - pause: [A, B]
  - begin: { put: { at: L, client: c, key: k, value: 2 }, as: uncommitted }
  - wait: 400ms
  - kill: all
  # L replays its log, wins the election and takes a snapshot. It crashes before it has begun its epoch.
  - start: { node: L, expect: running }
  - { label: crash, fault: { crash-at: { target: L, point: create acceptedEpoch.tmp, down: 8s, limit: none } } }
  - start: { node: A, expect: running }
  - wait: event(L, exit, since = crash)
  - start: B
  # The new epoch has no update yet, so its leader sends TRUNC and no snapshot.
  - wait: event(L, log, has = "Truncating log to get in sync")
  - wait: role(L) = follower
  - get: { at: L, key: k }
  - get: { at: A, key: k }
