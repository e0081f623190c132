# What all portable scenarios share. A scenario may replace single keys of `system` and `workload`, and single procedures.
# The rules apply only to the bundled node. They make it take snapshots and send them after seconds instead of hours.
system: { rules: { snapshot: 200, log_keep: 50 } }
# The rate is low, so that several clusters fit on a small host. A lost write to a write-once key cannot hide behind a later one.
workload: { kind: register, rate: 40/s, keys: 4, mix: { read: 5, write: 4 }, write-once: 40%, op-timeout: 1s }

# These steps come before those of the scenario. They bind L to the leader of the shard that holds the key `marker`.
before:
  - wait: write
    note: The cluster must acknowledge a write before any fault.
  - wait: 1s
  - let: { L: first(primaries()) }
  - for-each: { N: primaries() }
    optional: true
    do:
      - put: { at: N, answered-by: any, key: marker, value: 1, client: writer, as: marked }
      - if: acked(marked)
        then:
          - let: { L: N }

# These steps come after those of the scenario. None of them is missed if the store does not recover.
after:
  - call: restart-crashed
  - call: await-nodes
  # An old leader may go on for a long time, and drops its own writes only when it steps down.
  - wait: leaders() = primaries()
    for: 200ms
    else: []
    optional: true
  - wait: write
    within: 10 failovers
    then:
      # A store that takes only a write now and then has not recovered.
      - wait: 1ms
        label: writes_resumed
      - let: { Resumed: 0 }
      - repeat: 10
        until: Resumed = 10 or elapsed(writes_resumed) >= 10 failovers
        do:
          - let: { Resumed: Resumed + 1 }
          - wait: write
            within: 5 failovers
            else: []
    else: []
  - wait: 1 failover
  - call: read-everywhere

procedures:
  # Keeps a fault in force until the store has had ample time to get around it.
  hold:
    steps:
      - wait: 3 failovers
      - wait: write
        within: 5 failovers
        else: []

  # Lets the clients write something that the next step puts at risk.
  some-writes:
    steps:
      - wait: 1s
      - wait: write
        within: 8 failovers
        else:
          - wait: 1ms
            label: no_effect
            note: No write was acknowledged in the time before the fault, so there was nothing to lose.
      - wait: 500ms

  # Makes the data durable that was written so far, as the kernel does in time. It is a power failure that keeps all unsynced pages.
  # Without it, a store that never syncs would lose the files of its first start too, and stay down instead of showing lost writes.
  write-back:
    steps:
      - fault: { power-failure: { target: all, unsynced: some, keep: 100%, torn: 0% } }
        label: written_back
      - heal: written_back
      - call: await-nodes
      - call: some-writes

  # Ends right after L has acknowledged a write. The first attempt may find that a restart has closed its connection.
  last-write:
    steps:
      - let: { V: 40 }
      - repeat: 3
        optional: true
        until: V = 43 or acked(latest)
        do:
          - let: { V: V + 1 }
          - put: { at: L, key: marker, value: V, client: writer, as: latest }

  # Cuts the nodes `ahead` off for 300 ms, and gives L the chance to acknowledge writes that no other node has.
  # If L takes that chance, this ends right after an acknowledgement. The cut stays in force.
  lag-behind:
    takes: [ahead, limit]
    steps:
      - wait: 1ms
        label: timed
      - put: { at: L, key: marker, value: 50, client: writer }
        optional: true
      - let: { Latency: elapsed(timed) }
      - wait: 1ms
        label: fault
      - if: others(ahead) - proxies() != {}
        then:
          - cut: ahead <-> others(ahead) - proxies()
      - begin: { put: { at: L, key: marker, value: 51, client: writer }, as: alone }
        optional: true
      - wait: 300ms
        label: lagging
      # A busy host must not turn a loss into a pass, so L may take until `limit`. A slow store gets its usual latency on top.
      - wait: not pending(alone) or (elapsed(fault) >= limit and elapsed(lagging) >= Latency)
        optional: true
        then:
          - if: acked(alone)
            then:
              - put: { at: L, key: marker, value: 52, client: writer }

  # Kills L while its followers lag. Its machine stays silent until `heal: all`.
  crash-with-lag:
    steps:
      - call: lag-behind
        with: { ahead: L, limit: 1s }
      # The kernel would deliver the last messages of L when the cut heals. From now on, those connections are reset instead.
      - if: others(L) != {}
        then:
          - fault: { connections: { target: L, how: reset, links: all } }
            label: discarded
      - kill: L

  # Comes before a fault that may end L. The followers go on lagging only if L acknowledges writes without them. Otherwise the
  # cut is too short for an election, so that the fault still hits the leader.
  lag-if-acknowledged:
    steps:
      - call: lag-behind
        with: { ahead: L, limit: 300ms }
      - let: { Ahead: 0 }
      - if: acked(alone)
        optional: true
        then:
          - put: { at: L, key: marker, value: 53, client: writer }
          - let: { Ahead: 1 }
      - if: Ahead = 0
        then:
          - heal: all

  # Follows that fault, and makes L run into it. If L survives, the followers catch up.
  exit-with-lag:
    steps:
      - if: acked(alone)
        optional: true
        then:
          - put: { at: L, answered-by: any, key: marker, value: 54, client: writer }
          - call: large-writes-at
            with: { node: L, base: 1000, count: 12 }
          - wait: not running(L)
            within: 300ms
            else:
              - heal: all

  # Gives a majority that has come back the time to go on without L. It has to take a write, answer a read, and still take
  # writes later. In between, the clients get the time to show an outage of single keys.
  await-majority:
    steps:
      - wait: write
        within: 8 failovers
        then:
          - call: await-read
          - wait: 4s
            label: majority_alone
          - wait: 2 failovers
            label: majority_alone
          - wait: write
            within: 8 failovers
            else:
              - wait: 1ms
                label: still_down
        else:
          - wait: 1ms
            label: still_down

  await-read:
    steps:
      - wait: 1ms
        label: awaiting_read
      - let: { Waiting: 1 }
      - repeat: 100
        optional: true
        until: Waiting = 0
        do:
          - for-each: { N: peers(L) }
            do:
              - if: Waiting = 1 and running(N)
                then:
                  - get: { at: N, answered-by: any, key: marker, client: reader, as: awaited_read }
                  - if: acked(awaited_read)
                    then:
                      - let: { Waiting: 0 }
          - wait: 0.1 failovers
          - if: Waiting = 1 and elapsed(awaiting_read) >= 8 failovers
            then:
              - let: { Waiting: 0 }
                label: still_down

  # Starts the nodes that are down. L comes last, after the others have had the time to go on without it.
  start-leader-last:
    steps:
      - heal: all
      - if: peers(majority(L)) != {}
        then:
          # These nodes are a majority, so the time to recover begins here.
          - start: { node: others(L), expect: any }
            label: healed
          - call: await-majority
          - start: { node: L, expect: any }
        else:
          - start: { node: all, expect: any }
            label: healed

  # Writes values of 256 KiB until one is refused, which uses up preallocated files and spare memory. They are numbered from `base`.
  large-writes-at:
    takes: [node, base, count]
    steps:
      - let: { V: base }
      - repeat: 64
        optional: true
        until: V = base + count or not acked(large)
        do:
          - let: { V: V + 1 }
          - put: { at: node, answered-by: any, key: large, value: V, bytes: 256KiB, client: writer, as: large }

  # Holds a fault that cuts `node` off. Meanwhile it writes at the other nodes and reads at `node`, so that a stale read shows.
  hold-and-read:
    takes: [node]
    steps:
      - parallel:
          - - call: hold
          - - call: overwrite-from
              with: { node: node, base: 100 }
          - - wait: 1ms
            - repeat: 100
              optional: true
              until: elapsed(fault) >= 3 failovers
              do:
                - get: { at: node, key: marker, client: reader }
                - wait: 0.1 failovers
      - get: { at: node, key: marker, client: reader }
        optional: true
      - wait: 0.5 failovers
      - get: { at: node, key: marker, client: reader }
        optional: true

  # Writes the key `marker` at the peers of `node`, until one of them acknowledges it. The values are numbered from `base`.
  overwrite-from:
    takes: [node, base]
    steps:
      - let: { V: base, Acked: 0 }
      - repeat: 100
        optional: true
        until: Acked > 0 or elapsed(fault) >= 8 failovers
        do:
          - wait: 0.1 failovers
          - for-each: { N: peers(node) }
            do:
              - if: Acked = 0
                then:
                  - let: { V: V + 1 }
                  - put: { at: N, answered-by: any, key: marker, value: V, client: writer, as: overwritten }
                  - if: acked(overwritten)
                    then:
                      - let: { Acked: 1 }
      - if: Acked > 0
        label: newer_value
        then: []

  # The same two for questions about stale reads, which are not tested unless a newer value was acknowledged.
  hold-and-compare:
    takes: [node]
    steps:
      - call: hold-and-read
        with: { node: node }
      - call: require-newer-value

  overwrite:
    takes: [node]
    steps:
      - call: overwrite-from
        with: { node: node, base: 100 }
      - call: require-newer-value

  # The time since a step that was not done is unknown.
  require-newer-value:
    steps:
      - wait: elapsed(newer_value) >= 0s
        within: 1ms
        else:
          - wait: 1ms
            label: no_effect
            note: No other node acknowledged a newer value, so no read could be stale.

  require-successor:
    steps:
      - if: not event(any, role, role = leader, since = fault)
        label: no_effect
        note: No other node said that it leads, so the old leader was not replaced. If that takes longer, state `failover` in the store file.
        then: []

  # Writes at L for three failover times. Other clients turn away from a leader that hesitates, and would miss that it gives in later.
  keep-writing:
    steps:
      - let: { V: 0 }
      - repeat: 100
        optional: true
        until: elapsed(fault) >= 3 failovers
        do:
          - let: { V: V + 1 }
          - put: { at: L, key: insisted, value: V, client: insistent }
          - wait: 0.2 failovers
      - wait: elapsed(fault) >= 3 failovers

  # Holds a fault that may depose L while clients still reach it. It shows both stale reads and writes that only L has.
  hold-deposed:
    steps:
      - parallel:
          - - call: hold-and-read
              with: { node: L }
          - - call: keep-writing

  # Leaves a read and a write in the sockets of a node that stands still. It may answer them before it hears of a new leader.
  queue-calls:
    takes: [node, value]
    steps:
      - begin: { get: { at: node, key: marker, client: reader } }
        optional: true
      - begin: { put: { at: node, key: queued, value: value, client: writer } }
        optional: true
      - wait: 100ms

  # Leaves the latest writes on a bare majority, which consists of half(L) and the first of its peers.
  write-to-bare-majority:
    steps:
      - wait: 1ms
        label: fault
      - if: peers(majority(L)) != {}
        then:
          - isolate: peers(majority(L))
      - call: some-writes
      - call: last-write

  # Kills that bare majority, and reconnects the nodes that lag. Only `node` can tell them about the latest writes when it is back.
  # The clients are cut off first, so that `node` has those writes even if the store replicates asynchronously.
  leave-latest-writes-to:
    takes: [node]
    steps:
      - call: write-to-bare-majority
      - cut: clients <-> half(L)
      - wait: 300ms
      - kill: [half(L), node]
      - heal: peers(half(L)) <-> others(half(L))

  # Starts `node`, lets the cluster go on without half(L), and then brings those nodes back too.
  go-on-with:
    takes: [node]
    steps:
      - start: { node: node, expect: any }
      - call: hold
      - heal: all
      - start: { node: half(L), expect: any }
        label: healed

  # Starts a node on damaged data. It is read at once, because it may answer before it has caught up.
  start-and-read:
    takes: [node]
    steps:
      - start: { node: node, expect: any }
        label: healed
      - get: { at: node, key: marker, client: reader }
        optional: true
      - wait: 2 failovers

  # Users' scenarios may call these two, although none of ours does.
  large-writes:
    steps:
      - call: large-writes-at
        with: { node: L, base: 0, count: 12 }

  # Cuts off half(L) in place of the nodes that lag. Only the first of its peers can then tell them about the latest writes.
  swap-sides:
    steps:
      - isolate: half(L)
      - heal: peers(half(L)) <-> others(half(L))

  await-snapshot:
    steps:
      - wait: snapshot
        within: 30s
        else:
          - wait: 1ms
            label: no_effect
            note: No node took a snapshot within 30 s. Lower the snapshot interval in the store file.

  # A node that has exited over the snapshot reports no installation either. That is a result.
  await-install:
    takes: [node]
    steps:
      - wait: install
        within: 10 failovers
        else:
          - if: running(node)
            then:
              - wait: 1ms
                label: no_effect
                note: No node reported that it installed a snapshot, so the follower caught up from the log.

  # Makes the running nodes drop the part of the log that `node` lacks. A restart also empties the log that they keep in memory.
  outrun:
    takes: [node]
    steps:
      - put: { at: L, key: marker, value: 2, client: writer }
        optional: true
      - delete: { at: L, key: deleted, client: writer }
        optional: true
      - wait: 3s
      - snapshot: { node: peers(node), expect: any }
        optional: true
      - call: await-snapshot
      - wait: 3s
      - restart: { node: peers(node), expect: any }
      - call: some-writes
      # Other stores read old entries back from their files when they start.
      - snapshot: { node: peers(node), expect: any }
        optional: true
      - wait: 500ms

  # Stops a node gracefully, starts it again, and gives the cluster the time to take it back.
  restart-gracefully:
    takes: [node]
    steps:
      - call: stop-gracefully
        with: { node: node }
      - heal: fault
      - call: await-return
        with: { node: node }

  # The node stays down until `heal: fault`. One that does not stop is killed, so that the later steps can still show damage.
  stop-gracefully:
    takes: [node]
    steps:
      - wait: 1ms
        label: stopping
      - fault: { stop: { target: node, grace: 30s, then: kill, limit: none } }
        label: fault
      - if: elapsed(stopping) >= 30s
        label: no_effect
        note: A node had not exited 30 s after it was asked to stop, so it was killed. If SIGTERM does not stop it, write `stop` in the store file.
        then: []

  await-return:
    takes: [node]
    steps:
      - wait: ready(node) or exited(node)
        else: []
      - wait: write
        else: []
      - wait: 1 failover

  # Starts the nodes that are down, as a supervisor would.
  restart-crashed:
    steps:
      - if: crashed() != {}
        then:
          - start: { node: crashed(), expect: any }

  await-nodes:
    steps:
      - for-each: { N: "L, others(L)" }
        do:
          - wait: ready(N) or exited(N)
            within: 10 failovers
            else: []

  read-everywhere:
    steps:
      - for-each: { N: "L, peers(L)" }
        optional: true
        do:
          - get: { at: N, answered-by: any, key: marker, client: checker }
