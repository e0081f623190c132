# A follower takes the epoch of a new leader before it has that leader's log, and then wins an election with its old log.
version: 1
name: zookeeper-early-epoch
system: { use: zookeeper, nodes: 3 }
within: 30s
op-timeout: 5s
quiesce: 20s
steps:
  - let: { L: leader(), "A, B": others(L) }
  - put: { at: B, key: k, value: 1, expect: ok }
  # B misses a write.
  - isolate: B
  - put: { at: L, key: k, value: 2, expect: ok }
  # A begins the next epoch with B. The delay leaves time to cut their link between NEWLEADER and UPTODATE.
  - fault: { network: { target: A, peer: B, delay: 300ms } }
    label: slow
  - isolate: L
  - heal: A <-> B
    label: joined
  - wait: event(B, log, has = "Learner received NEWLEADER", since = joined)
  - isolate: A
  - heal: slow
  # B has the higher epoch, so it wins against L.
  - heal: L <-> B
  - wait: role(B) = leader
  # After this write, A gets a snapshot of B when it returns, so no node keeps the lost write.
  - put: { at: B, key: other, value: 3, expect: ok }
  - wait: event(A, log, has = "Shutdown called", since = joined)
