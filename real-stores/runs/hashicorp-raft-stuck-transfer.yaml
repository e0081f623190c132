# A node refuses all writes whenever it leads, because an interrupted leadership transfer never ends.
version: 1
name: hashicorp-raft-stuck-transfer
system: { use: hashicorp-raft, nodes: 3 }
within: 20s
op-timeout: 3s
quiesce: 8s
steps:
  - let: { L: leader(), "F, G": others(L) }
  - isolate: F
  - put: { at: L, key: x, value: 1, expect: ok }
  - wait: event(L, log, has = "failed to appendEntries")
  - wait: 120ms
  # The replication to F now waits a second for a connection. So the first transfer fills its channel, and the second one blocks on it.
  - transfer: { from: L, to: F, expect: any }
  - begin: { transfer: { from: L, to: F }, as: second }
  - wait: 30ms
  # In about half of the runs, the replication ends with the term before it has emptied the channel.
  - isolate: L
  - wait: 1s
  - heal: F <-> G
  - wait: role(G) = leader
  - heal: all
  - wait: last_index(L) = last_index(G) and term(L) = term(G) and term(L) = term(F)
    for: 2s
  - fault: { transfer-leader: { target: L } }
    label: again
