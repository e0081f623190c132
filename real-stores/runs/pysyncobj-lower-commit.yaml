# A follower takes the lower commit index of a new leader.
version: 1
name: pysyncobj-lower-commit
system: { use: pysyncobj, nodes: 3 }
workload: { kind: register, clients: 12, rate: 30/s, keys: 2, mix: { write: 1 } }
warm-up: 1s
within: 15s
steps:
  - let: { L: leader(), "F, G": others(L) }
  - fault: { network: { target: all, delay: 100ms } }
    label: slow
  - wait: 1s
  # L commits the writes whose answers are on their way, and its followers do not learn of that.
  - fault: { hold-traffic: { target: L, direction: outgoing } }
    label: mute
  - wait: 250ms
  - fault: { hold-traffic: { target: L, direction: incoming } }
    label: deaf
  - wait: role(F) = leader or role(G) = leader
  # The new leader gets no answers, so it keeps its commit index.
  - let: { NEW: leader() }
  - fault: { hold-traffic: { target: NEW, direction: incoming } }
    label: unanswered
  - heal: deaf
  - wait: 1s
