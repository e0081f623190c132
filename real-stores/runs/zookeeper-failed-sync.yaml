# A node lacks updates after a restart, because it applied them before a disk error, and never logged them.
version: 1
name: zookeeper-failed-sync
system: { use: zookeeper, nodes: 3 }
within: 30s
op-timeout: 5s
quiesce: 20s
steps:
  - let: { L: leader(), "A, B": others(L) }
  - put: { at: L, client: c, key: k, value: 1, expect: ok }
  - put: { at: B, key: other, value: 2, expect: ok }
  # B applies the second write while its log thread waits for the sync of the first one, which then fails.
  - fault: { crash-at: { target: B, point: "sync log.#", how: hold, down: 1500ms } }
    label: slow
  - put: { at: L, client: c, key: other, value: 3, expect: ok }
  - wait: 200ms
  - put: { at: L, client: c, key: k, value: 4, expect: ok }
  - wait: 200ms
  - fault: { disk-error: { target: B, on: sync, errors: 1 } }
    label: error
  - wait: event(B, log, has = "Learner received UPTODATE", since = error)
  - heal: error
  - heal: slow
  # This write follows the gap in the log, so the leader sees no reason to fill it.
  - put: { at: B, key: other, value: 5, expect: ok }
  - restart: B
  - wait: role(B) = follower
  - get: { at: B, key: k }
