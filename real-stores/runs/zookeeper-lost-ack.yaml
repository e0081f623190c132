# A leader commits nothing more after both followers got its oldest open proposal while they caught up.
version: 1
name: zookeeper-lost-ack
system: { use: zookeeper, nodes: 3, data: memory }
within: 30s
op-timeout: 5s
quiesce: 10s
steps:
  # Each follower must send the ACK of the proposal before that of NEWLEADER. That is a race of two threads, so there are many tries.
  - repeat: 100
    do:
      - let: { L: leader(), "A, B": others(L) }
      - put: { at: L, client: c, key: k, value: 1 }
      # The followers reconnect one after the other, so L stays the leader.
      - fault: { hold-traffic: { target: L, peer: B } }
        label: held
      - fault: { connections: { target: A, how: reset, links: nodes } }
        label: reset
      - begin: { put: { at: L, client: c, key: k, value: 2 }, as: w }
      - wait: event(A, log, has = "Learner received UPTODATE", since = reset)
      - heal: reset
      - wait: acked(w)
        within: 300ms
        then:
          - heal: held
        else:
          - wait: event(B, log, has = "shutdown Follower", since = held)
          - heal: held
          - wait: event(B, log, has = "Learner received UPTODATE", since = held)
          - wait: not pending(w)
    until: unknown(w) and role(L) = leader
