# A follower confirms that it has caught up before the updates are on its disk, so they can be lost.
version: 1
name: zookeeper-early-ack
system: { use: zookeeper, nodes: 3 }
within: 30s
op-timeout: 5s
quiesce: 20s
steps:
  - let: { L: leader(), "A, B": others(L) }
  - put: { at: B, key: k, value: 1, expect: ok }
  # B begins a new log file after its restart. That call is held.
  - fault: { crash-at: { target: B, point: "create log.#", how: hold, down: 30s, limit: none } }
    label: slow
  # B misses a write.
  - kill: B
  - put: { at: L, key: k, value: 2, expect: ok }
  - kill: L
  # B confirms the next epoch, so A leads, although B has not yet written the missed updates.
  - start: B
  - wait: role(A) = leader
  - kill: [A, B]
  - heal: slow
  # B has the higher epoch, so it wins against L.
  - start: [B, L]
  - wait: role(B) = leader
  # After this write, A gets a snapshot of B when it returns, so no node keeps the lost write.
  - put: { at: B, key: other, value: 3, expect: ok }
