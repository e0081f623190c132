# A follower that catches up fails with a `NullPointerException`.
version: 1
name: zookeeper-commit-in-sync
system: { use: zookeeper, nodes: 3 }
within: 30s
op-timeout: 20s
quiesce: 20s
steps:
  - let: { L: leader(), "A, B": others(L) }
  - put: { at: L, client: c, key: k, value: 1, expect: ok }
  - isolate: B
  - wait: event(B, log, has = "shutdown Follower")
  # With these delays, B gets an open proposal, then NEWLEADER, and then the COMMIT of that proposal before UPTODATE.
  - fault: { network: { target: L, peer: A, delay: 100ms } }
    label: slow
  - fault: { network: { target: L, peer: B, delay: 300ms } }
    label: slower
  - heal: B
  - repeat: 100
    do:
      - put: { at: L, client: c, key: k, value: 2 }
    until: event(B, log, has = "NullPointerException")
