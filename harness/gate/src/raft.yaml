# One directed scenario for each safety rule of Raft, on three nodes. Each is fitted to one store, as an ordinary suite.
#
# * `N failovers` is a multiple of the store's failover time.
# * A step with `only-if` stays if the store has all of those capabilities, and one with `unless` if it has none of them.
# * A rule with `needs` is not tested on a store that lacks one of those capabilities.
#
# Three techniques do the work. A voter with slow timers still votes, but does not stand, so it chooses the winner. A cut drops the
# frames that are being delayed, so it takes a message back. And a restart leaves no old request that could decide an election.
# Slow timers last for 20 election timeouts, so a wait that relies on them has a limit of its own.
# No step reads at a leader whose timers are slow, because a correct lease would then look broken.

version: 1
name: rules

# The capabilities that a rule may need, each with what to say if the store lacks it.
lacks:
  term: if the store is built on Raft, add `term` under `status` to its file, from a request and not from a command
  commit: if the store is built on Raft, add `commit` and `last-index` under `status` to its file, from a request and not from a command
  disks: this host cannot simulate a power failure. `raftcheck doctor` says what it needs
  keeps: "it restarts nodes, and the store file says `keeps: nothing`"
  requests: it needs 260 calls at once, and a client program takes a process for each. Describe `read` and `write` as requests
  restarts: a node that restarts without a leader does not answer `ready`. If it answers another request at once, name that one
  last_index: add `last-index` under `status` to the store file
  large_values: it writes values of 5000 bytes, which is more than `limits` in the store file allows
  takes_snapshots: add `take-snapshot` under `actions` to the store file
  pre_vote: it needs PreVote, and a node that was cut off raised its term
  leads_alone: it needs a leader that stays one while it is cut off, and this one stepped down
  votes_at_once: it needs nodes that vote right after a restart, and these did not

# The sections of every scenario. A process may need seconds to start, whatever the failover time is.
common: { attempts: 3, within: 8s 8 failovers, op-timeout: 1s 1 failover }

# These steps measure the other capabilities. The store has those whose labels they pass.
habits:
  finish: as-is
  steps:
    - call: settle
    - let: &roles { Old: leader(), "One, Two": others(Old) }
    - let: { Term: term(One) }
      only-if: term
    - call: connect-nobody
    - wait: 3 failovers
    - wait: term(One) = Term
      only-if: term
      within: 400ms
      label: pre_vote
      else: []
    - wait: role(Old) = leader
      within: 400ms
      label: leads_alone
      else: []
    - wait: leader_of({One, Two}) != none
      within: 100ms
      label: elects_alone
      else: []
    - kill: [One, Two]
      only-if: keeps
    - call: connect
      with: { one: One, other: Two }
    - start: { node: One, expect: running }
      only-if: keeps
    - wait: ready(One)
      only-if: keeps
      within: 3s 2 failovers
      label: restarts
      then:
        - start: { node: Two, expect: running }
        - wait: ready(Two)
        - timers: { nodes: Two, elections: slow }
        - wait: leader_of({One, Two}) != none
          within: 5 failovers
          label: votes_at_once
          else: []
      else: []

procedures:
  connect:
    takes: [one, other]
    steps:
      - partition: [[one, other], ["others({one, other})"]]

  connect-nobody:
    steps:
      - partition: [[n1], [n2], [n3]]

  # Ends the process of a node that is cut off. A store that would not answer after its restart keeps it.
  shut-down:
    takes: [node]
    steps:
      - if: running(node)
        only-if: restarts
        then: [kill: node]

  bring-up:
    takes: [node]
    steps:
      - if: exited(node)
        then: [start: { node: node, expect: running }]

  # Waits for a leader among these nodes that acknowledges a write.
  serve:
    takes: [group]
    steps:
      - wait: 1ms
        label: awaiting_write
      - repeat: 100
        until: acked(probe) or (elapsed(awaiting_write) >= 8s and elapsed(awaiting_write) >= 8 failovers)
        do:
          - put: { at: leader_of(group), key: probe, value: unique(), client: writer, as: probe }
            missed: no leader was elected in time
          - if: not acked(probe)
            then: [wait: 0.3 failovers]
      - assert: acked(probe)
        missed: no leader acknowledged a write in time

  settle:
    steps:
      - call: serve
        with: { group: nodes() }
      - wait: commit(n1) = commit(n2) and commit(n2) = commit(n3)
        only-if: commit
        missed: the nodes never reported the same `commit`
      - wait: 0.5 failovers
        unless: commit

  # Writes the key `k`, and waits until `follower` has it too.
  write-k:
    takes: [at, follower]
    steps:
      - put: { at: at, key: k, value: unique(), client: writer, expect: ok }
        missed: the leader did not acknowledge a write
      - wait: commit(follower) >= commit(at)
        only-if: commit
        within: 1 failover
        else: []

  # Leaves entries that nobody else has in the log of a leader that is cut off.
  grow-tail:
    takes: [at]
    steps:
      - repeat: 12
        do: [begin: { put: { at: at, key: tail, value: unique(), timeout: 2 failovers }, as: tail }]
      - wait: 0.25 failovers
      - assert: not failed(tail)
        missed: the leader refused writes as soon as it was cut off

  # Lets only `candidate` ask `voter` for its vote.
  offer:
    takes: [candidate_node, voter]
    steps:
      - call: connect-nobody
      - timers: { nodes: [candidate_node, voter], elections: normal }
      - call: offer-after-restart
        only-if: restarts
      - call: offer-after-timeout
        unless: restarts

  offer-after-restart:
    steps:
      - call: shut-down
        with: { node: candidate_node }
      - call: shut-down
        with: { node: voter }
      - call: connect
        with: { one: candidate_node, other: voter }
      - start: { node: candidate_node, expect: running }
        only-if: votes_at_once
      - wait: ready(candidate_node)
        only-if: votes_at_once
      - call: start-voter
        with: { voter: voter }
      - call: bring-up
        with: { node: candidate_node }
      - wait: ready(candidate_node)

  start-voter:
    takes: [voter]
    steps:
      - start: { node: voter, expect: running }
      - wait: ready(voter)
        missed: a node did not answer after its restart
      # It may have promised a lease before its restart.
      - wait: 1.2 failovers
        unless: votes_at_once
      - timers: { nodes: voter, elections: slow }

  offer-after-timeout:
    steps:
      - wait: 1.2 failovers
      - timers: { nodes: voter, elections: slow }
      # The voter's own requests for votes wait in its connections.
      - fault: { connections: { target: voter, how: reset, links: nodes } }
        label: reset
      - call: connect
        with: { one: candidate_node, other: voter }
      # A connection that is being opened fails only when TCP tries again.
      - wait: 1s 0.5 failovers
      - heal: reset

  # Offers a candidate that lacks the key `k`. The voter has it, and must refuse.
  offer-behind:
    takes: [behind, ahead]
    steps:
      - call: offer
        with: { candidate_node: behind, voter: ahead }
      - call: await-refusal
        only-if: term
        unless: pre_vote
      - call: await-silent-refusal
        only-if: [term, pre_vote]
      - call: await-silent-refusal
        unless: term
      - call: read-k-at
        with: { one: behind, other: ahead }

  # Only the candidate can raise the term of a voter with slow timers.
  await-refusal:
    steps:
      - let: { Term: term(ahead) }
      - wait: leader_of({behind, ahead}) != none or term(ahead) >= Term + 2
        within: 6 failovers
        missed: the candidate never asked for the vote
      - if: role(behind) = leader or role(ahead) = leader
        then: [call: accept-winner]
        else:
          - wait: 1ms
            label: reached

  # A refused trial leaves no trace. As a control, the same offer must elect the other node.
  await-silent-refusal:
    steps:
      - wait: leader_of({behind, ahead}) != none
        within: 4 failovers
        then: [call: accept-winner]
        else:
          - call: offer
            with: { candidate_node: ahead, voter: behind }
          - wait: role(ahead) = leader
            label: reached
            missed: the offer that should succeed elected nobody either

  accept-winner:
    steps:
      - assert: leader_of({behind, ahead}) = behind
        label: reached
        missed: the voter stood for election first
      - wait: 1ms
        label: no_effect
        note: the node with the older log won, so the store does not elect as Raft does

  # Lets these two nodes go on alone, and reads the key `k` there.
  read-k-at:
    takes: [one, other]
    steps:
      - timers: normal
      - call: connect
        with: { one: one, other: other }
      - call: bring-up
        with: { node: one }
      - call: bring-up
        with: { node: other }
      - wait: exited(one) or exited(other) or leader_of({one, other}) != none
        missed: no leader was elected in time
      - assert: running(one) and running(other)
        missed: a node exited after its restart. Its log says why
      - repeat: 3
        until: acked(answer)
        missed: the last read got no answer
        do:
          - call: serve
            with: { group: "{one, other}" }
          - get: { at: "leader_of({one, other})", key: k, client: writer, as: answer }

  # One of these two nodes wins an election, and its first append never arrives.
  elect-silently:
    takes: [one, other]
    steps:
      - call: connect
        with: { one: one, other: other }
      - fault: { network: { target: one, direction: outgoing, delay: 0.17 failovers } }
        only-if: votes_at_once
        label: delayed
      - fault: { network: { target: all, direction: outgoing, delay: 0.1 failovers } }
        unless: votes_at_once
        label: delayed
      - start: { node: other, expect: running }
      - start: { node: one, expect: running }
      - wait: ready(other)
      # A split vote would cost a term.
      - timers: { nodes: other, elections: slow }
        only-if: votes_at_once
      - wait: leader_of({one, other}) != none
        within: 1s 6 failovers
        missed: no leader was elected in time
      - call: connect-nobody
      - heal: delayed

  # Crashes the voter and the winner of that election, and restarts the voter.
  crash-voter:
    steps:
      - assert: role(Winner) = leader and term(Winner) = Term and term(Voter) = Term
        label: elected
        missed: the voter had left the term before it could be crashed
      - power-loss: Voter
        only-if: disks
      - kill: Voter
        unless: disks
      - kill: Winner
      - timers: { nodes: Voter, elections: normal }
      - call: connect
        with: { one: Voter, other: Late }

  # Holds the syncs of one node during a write, cuts its power, and lets it go on with the node that was away.
  lose-unsynced:
    takes: [holder]
    steps:
      - call: connect
        with: { one: Old, other: One }
      - call: shut-down
        with: { node: Two }
      - call: write-k
        with: { at: Old, follower: One }
      - fault: { disk-slow: { target: holder, hold: syncs, limit: none } }
        label: holding
      - begin: { put: { at: Old, key: k, value: unique(), client: writer }, as: unsynced }
      - wait: not pending(unsynced)
        within: 0.4 failovers
        else: []
      - assert: not failed(unsynced)
        missed: the leader refused the write
      - power-loss: holder
        label: reached
      - call: connect-nobody
      - heal: holding
      - call: shut-down
        with: { node: "first(others({holder, Two}))" }
      # The holder gets the first chance, so that a mistake in the election cannot lose the write.
      - call: offer
        only-if: restarts
        with: { candidate_node: holder, voter: Two }
      - wait: role(holder) = leader
        only-if: restarts
        within: 4 failovers
        else: []
      - call: read-k-at
        with: { one: holder, other: Two }

  # Replaces the leader `Old`, which is cut off, and writes the key `k` at its successor.
  write-k-at-successor:
    steps:
      - call: serve
        with: { group: "{One, Two}" }
      - let: { New: "leader_of({One, Two})" }
      - call: write-k
        with: { at: New, follower: "first(others({Old, New}))" }

  # Lets a node that has caught up lead, and reads the key `k` there.
  read-k-at-old:
    takes: [voter_node]
    steps:
      - call: offer
        with: { candidate_node: Old, voter: voter_node }
      - wait: role(Old) = leader
        label: reached
        missed: the node that had caught up was not elected
      - call: read-k-at
        with: { one: Old, other: voter_node }

  # Leaves one follower, and gives the clients the time to write what only it and the leader have.
  leave-one-follower:
    steps:
      - call: connect
        with: { one: Old, other: One }
      - call: shut-down
        with: { node: Two }
      - call: serve
        with: { group: "{Old, One}" }
      - call: write-k
        with: { at: Old, follower: One }

  # The crash point `point` is armed at `One`, the only follower. It is then the only running node that has the writes.
  crash-follower:
    steps:
      - if: running(One)
        only-if: takes_snapshots
        then: [snapshot: { node: One, expect: any }]
      - wait: exited(One)
        missed: the follower took no further snapshot
      - kill: Old
        label: reached
      - heal: point
      - call: go-on-with
        with: { survivor: One, joiner: Two }

  # As `read-k-at`, but it leaves the restart of `survivor` to its fault, so a refusal to start is a crash.
  go-on-with:
    takes: [survivor, joiner]
    steps:
      - call: connect
        with: { one: survivor, other: joiner }
      - call: bring-up
        with: { node: joiner }
      - call: serve
        with: { group: "{survivor, joiner}" }
      - get: { at: "leader_of({survivor, joiner})", key: k, client: writer }

  crash-in-snapshot:
    steps:
      - call: crash-follower
      - heal: all
      - start: { node: Old, expect: running }
      - wait: ready(Old)

  # `Two` was away, so it has just received a snapshot if the log was cut. It then loses power too.
  cut-power-in-snapshot:
    steps:
      - call: crash-follower
      - kill: One
      - fault: { power-failure: { target: Two, limit: none } }
        label: received
      - heal: received
      - call: go-on-with
        with: { survivor: Two, joiner: Old }
      - heal: all
      - start: { node: One, expect: running }
      - wait: ready(One)

rules:
  term:
    says: The term in which a node has voted is durable.
    must: Sync the current term before you answer any request that has raised it. Read it back at the start, and do not derive it from the log.
    question: current-term-lost
    checks: [term-monotonic]
    needs: [term, keeps, restarts]
    steps:
      - call: settle
      - let: { Old: leader(), "One, Late": others(Old) }
      - kill: [Late, One, Old]
      - call: elect-silently
        with: { one: Old, other: One }
      - let: &winner { Winner: "leader_of(others(Late))", Voter: "first(others({Winner, Late}))", Term: term(Winner) }
        within: 1 failover
        missed: the winner stepped down before it could be crashed
      - call: crash-voter
      - start: { node: Voter, expect: running }
      - wait: ready(Voter)
        missed: a node did not answer after its restart
      - timers: { nodes: Voter, elections: slow }
      - wait: term(Voter) >= Term
        within: 0.5 failovers
        else: []
      - let: { Restored: term(Voter) }
        label: restarted
      - call: offer
        with: { candidate_node: Late, voter: Voter }
      # So the voter has no entry from which it could have taken the term, and it votes without having asked the winner.
      - wait: role(Late) = leader
        within: 4 failovers
        label: reached
        missed: the winner's first append arrived before it could be taken back
      - if: Restored < Term
        then:
          # A server whose Raft has not begun reports 0.
          - if: Restored > 0 or term(Late) <= Term
            then:
              - violation:
                  of: term-monotonic
                  says: Voter elected Winner in term Term, restarted in term Restored, and went on to elect Late
                  proof: [elected, restarted, reached]
            else:
              - wait: 1ms
                label: no_effect
                note: the voter reported the term 0 after its restart
      - wait: 1ms
        unless: disks
        label: no_effect
        note: the term survived a kill, but this host cannot simulate a power failure. `raftcheck doctor` says what it needs

  vote:
    says: A vote for another node is durable.
    must: Sync the vote together with the term before you grant it. After a restart, refuse every other candidate of that term.
    question: voted-for-lost
    checks: [election-safety, vote-once]
    needs: [term, keeps, restarts]
    steps:
      - call: settle
      - let: { Old: leader(), "One, Late": others(Old), Before: term(Old) }
      - kill: [Late, One, Old]
      # With PreVote, the second candidate must pass its trial first. Its request then waits for a connection.
      - repeat: 1
        only-if: pre_vote
        do:
          - call: connect
            with: { one: One, other: Late }
          - fault: { network: { target: all, direction: outgoing, delay: 0.1 failovers } }
            label: trial
          - start: { node: [One, Late], expect: running }
          - wait: term(One) > Before or term(Late) > Before
            missed: no node stood for election
          - call: connect-nobody
          - if: term(One) > Before
            then:
              - let: { Late: One, One: "first(others({Old, Late}))" }
          - timers: { nodes: Late, elections: slow }
          - heal: trial
          - assert: term(One) = Before
            missed: the request for a vote arrived before it could be taken back
          - kill: One
      # The request to `Old` could not be sent yet, so that node is the voter.
      - call: elect-silently
        with: { one: One, other: Old }
      - let: *winner
        within: 1 failover
        missed: the winner stepped down before it could be crashed
      - assert: Term = Before + 1
        missed: the election took several terms
      - call: crash-voter
      # Both nodes have their connections before the second candidate stands.
      - call: bring-up
        with: { node: Late }
      - wait: ready(Late)
      - timers: { nodes: Late, elections: slow }
      - start: { node: Voter, expect: running }
      - wait: ready(Voter)
        missed: a node did not answer after its restart
      # A lease from before the restart must end. Without PreVote, the voter leaves its term soon after that.
      - wait: 0.65 failovers
        unless: [votes_at_once, pre_vote]
      - wait: 1.2 failovers
        only-if: pre_vote
        unless: votes_at_once
      - timers: { nodes: Voter, elections: slow }
      - assert: term(Voter) <= Term
        missed: the voter stood for election before it could be asked
      - assert: term(Late) = Before
        unless: pre_vote
        missed: the second candidate stood for election before the voter was back
      - timers: { nodes: Late, elections: normal }
      - wait: role(Late) = leader
        unless: pre_vote
        within: 4 failovers
        missed: the winner's first append arrived before it could be taken back
      - wait: role(Late) = leader
        only-if: pre_vote
        within: 1s 4 failovers
        else: []
      - wait: 1ms
        label: reached
      - if: role(Late) = leader and term(Late) = Term
        then:
          - assert: role(Late) = leader and term(Late) = Term
            label: elected_again
          - violation:
              of: election-safety
              says: Voter elected Winner in term Term, crashed, and elected Late in the same term
              proof: [elected, elected_again]
      - assert: term(Late) <= Term + 1
        unless: pre_vote
        missed: the second candidate needed several terms, so its first request may have been lost
      - wait: 1ms
        unless: [votes_at_once, pre_vote]
        label: no_effect
        note: no vote was given twice, but a node refuses all candidates for a while after its restart, so nothing shows why it refused
      - wait: 1ms
        only-if: pre_vote
        label: no_effect
        note: no vote was given twice, but with PreVote nothing shows that the second request arrived. Test once without PreVote
      - wait: 1ms
        unless: disks
        label: no_effect
        note: the vote survived a kill, but this host cannot simulate a power failure. `raftcheck doctor` says what it needs

  longer-log:
    says: Of two logs that end in the same term, the longer one wins.
    must: Refuse a candidate whose last entry has your last term and a lower index. Compare the indexes whenever the terms are equal.
    question: vote-compare-rule
    keys: [k]
    steps:
      - call: settle
      - let: *roles
      - call: connect
        with: { one: Old, other: One }
      - call: shut-down
        with: { node: Two }
      - call: write-k
        with: { at: Old, follower: One }
      - call: connect-nobody
      - call: shut-down
        with: { node: Old }
      - call: offer-behind
        with: { behind: Two, ahead: One }

  later-term:
    says: The log that ends in the later term wins.
    must: Refuse a candidate whose last entry has an earlier term than yours, however long its log is. Compare the terms first.
    question: vote-compare-rule
    keys: [k]
    steps:
      - call: settle
      - let: *roles
      - call: connect
        with: { one: One, other: Two }
      - call: grow-tail
        with: { at: Old }
      - call: shut-down
        with: { node: Old }
      - call: write-k-at-successor
      - let: &successor { New: "leader_of({One, Two})", Third: "first(others({Old, New}))" }
      - call: connect-nobody
      - call: shut-down
        with: { node: New }
      - call: offer-behind
        with: { behind: Old, ahead: Third }

  follower-sync:
    says: A follower syncs an entry before it acknowledges it.
    must: Answer an append only after the sync of its entries has returned. A sync that runs later, or on a timer, comes too late.
    question: fsync-matrix
    keys: [k]
    needs: [keeps, disks]
    steps:
      - call: settle
      - let: *roles
      - call: lose-unsynced
        with: { holder: One }

  leader-sync:
    says: A leader syncs an entry before it counts its own copy.
    must: Count the leader towards a majority only up to the index that it has synced. It may send the entries before that.
    question: leader-parallel-disk-write
    keys: [k]
    needs: [keeps, disks]
    steps:
      - call: settle
      - let: *roles
      - call: lose-unsynced
        with: { holder: Old }

  figure-8:
    says: A leader commits only entries of its own term by counting.
    must: Advance the commit index only to an entry of the current term. Older entries become committed together with it.
    question: figure8-old-term-commit
    checks: [leader-completeness]
    needs: [commit, requests, keeps, restarts]
    steps:
      - call: settle
      - let: *roles
      - kill: [One, Two]
      # CheckQuorum must not end the tail early.
      - timers: { nodes: Old, elections: slow }
      - let: { Base: commit(Old) }
      # That is more than one append of most stores carries, so the tail arrives before the entry of a later term.
      - repeat: 260
        do: [begin: { put: { at: Old, key: tail, value: unique(), bytes: 5000B, timeout: 2s 1 failover } }]
      - wait: last_index(Old) >= Base + 260
        only-if: last_index
        within: 2s
        else: []
      # `last-index` may count entries that are not on the disk yet, and the kill would take those away.
      - wait: 1s
      - kill: Old
      # The rival gets an entry of a later term, which it keeps to itself.
      - fault: { network: { target: One, direction: outgoing, delay: 0.15 failovers } }
        label: rival_delayed
      - call: offer
        with: { candidate_node: One, voter: Two }
      - wait: role(One) = leader
        missed: no leader was elected in time
      - call: connect-nobody
      - heal: rival_delayed
      - put: { at: One, key: rival, value: unique(), timeout: 0.2 failovers }
      - assert: commit(One) <= Base
        missed: the rival's first append arrived before it could be taken back
      - kill: One
      - fault: { network: { target: Old, direction: outgoing, delay: 0.05 failovers, rate-kbit: 40000 } }
        label: throttled
      - call: offer
        with: { candidate_node: Old, voter: Two }
      - wait: role(Old) = leader
        missed: the node with the tail was not elected
      # It is patient with appends that take long.
      - timers: { nodes: Old, elections: slow }
      - let: { Seen: 0, Last: last_index(Old) }
        only-if: last_index
      - wait: commit(Old) > Base or (last_index(Two) > Base and last_index(Two) < last_index(Old))
        only-if: last_index
        then:
          - if: last_index(Two) < last_index(Old)
            then: [let: { Seen: 1 }]
        else: []
      - wait: commit(Old) > Base
        within: 2s 6 failovers
        else: []
      - call: connect-nobody
      - let: { Committed: commit(Old) }
        label: reached
      - kill: Old
      - heal: throttled
      - call: offer
        with: { candidate_node: One, voter: Two }
      - wait: role(One) = leader
        within: 4 failovers
        then:
          - timers: normal
          - call: serve
            with: { group: "{One, Two}" }
          # A store that is not Raft may elect the rival, and then fetch the tail. Its status gets the time to show that.
          - wait: commit(One) >= Committed or commit(Two) >= Committed
            within: 2s 2 failovers
            else:
              - assert: commit(One) > Base and commit(One) < Committed
                label: behind
                missed: the rival's `commit` did not move
              - violation:
                  of: leader-completeness
                  says: Old had committed up to index Committed, and the later leader One acknowledges writes below that index
                  proof: [reached, behind]
        else: []
      - assert: Committed <= Base or Committed >= Last
        only-if: last_index
        missed: the leader committed old entries by themselves, but its rival did not overwrite them
      - if: Seen = 0
        only-if: last_index
        label: no_effect
        note: the leader sent its whole tail at once, so no majority had only old entries
        then: []
      - wait: 1ms
        unless: last_index
        label: no_effect
        note: nothing was lost, but nothing shows that the old entries arrived first. Add `last-index` under `status` to the store file

  no-op:
    says: A new leader reads only after it has committed an entry of its term.
    must: Append an empty entry when you are elected, and let reads wait until it is committed. Until then, your commit index may be too low.
    question: read-index-new-leader-noop
    keys: [k]
    steps:
      - call: settle
      - let: *roles
      - call: connect
        with: { one: Old, other: One }
      - call: shut-down
        with: { node: Two }
      # The first append of the next leader cannot carry its own entry.
      - repeat: 260
        do: [put: { at: Old, key: k, value: unique(), client: writer }]
      - get: { at: One, key: probe, client: first_reader }
      - get: { at: One, key: probe, client: second_reader }
      - fault: { network: { target: Old, direction: outgoing, delay: 0.1 failovers } }
        label: delayed
      - put: { at: Old, key: k, value: unique(), client: writer, expect: ok }
        missed: the leader did not acknowledge a write
      # The news of that commit is lost.
      - call: connect-nobody
      - let: { Committed: commit(Old) }
        only-if: commit
      - call: shut-down
        with: { node: Old }
      - assert: commit(One) < Committed
        only-if: commit
        missed: the follower had learned of the commit before that could be taken back
      - call: connect
        with: { one: One, other: Two }
      - call: bring-up
        with: { node: Two }
      - wait: ready(Two)
        only-if: restarts
      - fault: { network: { target: One, direction: outgoing, delay: 0.04 failovers } }
        label: slow_link
      - fault: { disk-slow: { target: Two, sync: 0.04 failovers, limit: none } }
        only-if: disks
        label: slow_disk
      - wait: role(One) = leader
        missed: the follower with the last write was not elected
      - begin: { get: { at: One, key: k, client: first_reader }, as: early }
      - assert: commit(One) < Committed
        only-if: commit
        missed: the new leader had committed before the first read
      - wait: 0.05 failovers
        label: reached
      - begin: { get: { at: One, key: k, client: second_reader } }
      - repeat: 15
        only-if: requests
        do:
          - begin: { get: { at: One, key: k } }
          - wait: 0.04 failovers
      - wait: not pending(early)
        else: []
      - wait: 0.5 failovers
      - wait: 1ms
        unless: commit
        label: no_effect
        note: no read was stale, but nothing shows that one came before the commit. If the store is built on Raft, add `commit` under `status`

  deposed:
    says: A deposed leader does not answer reads.
    must: Confirm with a majority that you still lead before you answer a read. A lease may replace that only while it lasts.
    question: read-index-unconfirmed
    keys: [k]
    steps:
      - call: settle
      - let: *roles
      - call: write-k
        with: { at: Old, follower: One }
      - get: { at: Old, key: k, client: first_reader }
      - get: { at: Old, key: k, client: second_reader }
      - call: connect
        with: { one: One, other: Two }
      # A leader that would step down by itself stands still until the reads wait for it.
      - repeat: 1
        unless: leads_alone
        do:
          - assert: role(Old) = leader
            missed: the leader stepped down as soon as it was cut off
          - pause: Old
      - call: write-k-at-successor
      - assert: role(Old) = leader
        only-if: leads_alone
        missed: the leader stepped down before its successor had written
      - begin: { get: { at: Old, key: k, client: first_reader }, as: first_read }
      - begin: { get: { at: Old, key: k, client: second_reader }, as: second_read }
      - wait: 50ms
        label: reached
      - resume: Old
        unless: leads_alone
      - let: { Role: role(Old) }
      - wait: not pending(first_read) and not pending(second_read)
        within: 1 failover
        else: []
      - assert: Role = leader
        missed: the old leader stepped down as soon as it ran again, so it may never have seen the reads

  waiter:
    says: A waiting write is matched by its term and its index.
    must: Acknowledge a write only if the entry that was committed at its index has the term in which you proposed it. Otherwise, answer with an error.
    question: ghost-write
    keys: [w1, w2, w3]
    steps:
      - call: settle
      - let: *roles
      - call: connect
        with: { one: One, other: Two }
      - begin: { put: { at: Old, key: w1, value: unique(), timeout: 10s 10 failovers }, as: waiting }
      - begin: { put: { at: Old, key: w2, value: unique(), timeout: 10s 10 failovers } }
      - begin: { put: { at: Old, key: w3, value: unique(), timeout: 10s 10 failovers } }
      # Neither CheckQuorum nor a timeout may end these writes.
      - timers: { nodes: Old, elections: slow }
      - call: write-k-at-successor
      - repeat: 3
        do: [put: { at: "leader_of({One, Two})", key: k, value: unique(), client: writer }]
      - if: pending(waiting)
        then: []
        else:
          - wait: 1ms
            label: no_effect
            note: the old leader had given up its writes before their entries were replaced
      - heal: all
      - timers: normal
      - wait: role(Old) != leader
        missed: the old leader never heard of its successor
      - call: settle
        label: reached
      - wait: not pending(waiting)
        within: 1 failover
        else: []

  truncation:
    says: A follower truncates its log only at a conflict.
    must: Keep the entries after those of an append unless one of them conflicts. An old append may arrive after a newer one.
    question: append-truncate-always
    keys: [k]
    needs: [keeps]
    steps:
      - call: settle
      - let: *roles
      - call: connect
        with: { one: Old, other: One }
      - call: shut-down
        with: { node: Two }
      - timers: { nodes: One, elections: slow }
      - fault: { connections: { target: Old, how: stall, links: nodes } }
        label: stalled
      # A heartbeat is now stuck on the old connection.
      - wait: 0.3 failovers
      - put: { at: Old, key: k, value: unique(), timeout: 3 failovers, as: overtaking }
      - if: acked(overtaking)
        then:
          - kill: Old
          # The kernel of the dead leader sends the old append again.
          - heal: stalled
            label: reached
          - wait: 1.5s 2 failovers
          - call: connect-nobody
          - call: offer
            only-if: restarts
            with: { candidate_node: One, voter: Two }
          - wait: role(One) = leader
            only-if: restarts
            within: 4 failovers
            else: []
          - call: read-k-at
            with: { one: One, other: Two }
          - wait: 1ms
            label: no_effect
            note: nothing was lost, but nothing shows that the old append arrived. `raftcheck hunt` reorders messages at random
        else:
          - wait: 1ms
            label: no_effect
            note: the leader does not replace a connection that stalls, so no append can overtake another

  match-index:
    says: A leader counts only the entries that a follower has acknowledged.
    must: Take the match index from the append that was answered. The end of your log, or the next index, may have moved on since you sent it.
    question: stale-append-reply
    keys: [k]
    steps:
      - call: settle
      - let: *roles
      - call: connect
        with: { one: Old, other: One }
      - call: shut-down
        with: { node: Two }
      - call: write-k
        with: { at: Old, follower: One }
      - get: { at: Old, key: k, client: second_writer }
      - fault: { network: { target: One, direction: outgoing, delay: 0.25 failovers } }
        label: delayed
      - begin: { put: { at: Old, key: probe, value: unique(), client: writer }, as: earlier }
      - wait: 0.08 failovers
      # The second entry is lost, and the answer to an earlier append is still on its way.
      - cut: Old -> One
      - begin: { put: { at: Old, key: k, value: unique(), client: second_writer }, as: later }
      - assert: pending(earlier)
        missed: the follower had answered before the second write
      - wait: not pending(later)
        within: 0.6 failovers
        else: []
      - assert: acked(earlier) or acked(later)
        label: reached
        missed: the first append was lost too
      - call: connect-nobody
      - heal: delayed
      - call: shut-down
        with: { node: Old }
      - call: offer
        with: { candidate_node: One, voter: Two }
      - wait: role(One) = leader
        within: 4 failovers
        else: []
      - call: read-k-at
        with: { one: One, other: Two }

  old-term:
    says: A follower refuses the appends of an older term.
    must: Compare the term of every request with your own first. If it is older, change nothing, and answer with your term.
    question: term-check-off
    keys: [k]
    # Many stores stop at an append that would overwrite a committed entry.
    checks: [nodes-stay-up]
    steps:
      - call: settle
      - let: *roles
      - call: connect
        with: { one: One, other: Two }
      - begin: { put: { at: Old, key: tail, value: unique(), timeout: 8 failovers } }
        label: cut_off
      # CheckQuorum must not depose it.
      - timers: { nodes: Old, elections: slow }
      - call: write-k-at-successor
      - let: *successor
      - timers: { nodes: Third, elections: slow }
      - call: connect-nobody
      - call: shut-down
        with: { node: New }
      - assert: role(Old) = leader
        label: reached
        missed: the old leader had stepped down by itself
      # Its append must arrive before it hears of the later term. TCP doubles its pause, so it sends again within the time of the cut.
      - let: { Cut: elapsed(cut_off) }
      - heal: Old -> Third
        label: one_way
      - wait: elapsed(one_way) >= Cut
      - wait: 250ms
      - call: connect
        with: { one: Old, other: Third }
      - timers: { nodes: Old, elections: normal }
      - wait: term(Old) >= term(Third)
        only-if: term
        within: 2s 4 failovers
        else:
          - wait: 1ms
            label: no_effect
            note: the old leader never heard of the later term, so its appends may not have arrived
      - wait: 1s 2 failovers
        unless: term
        label: no_effect
        note: nothing was lost, but nothing shows that an old append arrived. If the store is built on Raft, add `term` under `status`
      # Its state machine would still have an entry that its log has lost.
      - call: shut-down
        with: { node: Third }
      - call: read-k-at
        with: { one: Old, other: Third }

  log-matching:
    says: A follower accepts entries only after one that matches.
    must: Refuse an append unless your log has an entry with its previous index and its previous term. The index alone is not enough.
    question: consistency-check-off
    keys: [k]
    steps:
      - call: settle
      - let: *roles
      - call: connect
        with: { one: One, other: Two }
      - call: grow-tail
        with: { at: Old }
      - call: shut-down
        with: { node: Old }
      - call: write-k-at-successor
      - let: *successor
      - call: connect-nobody
      - call: shut-down
        with: { node: New }
      # Its first append follows an index at which the old leader has an entry of another term.
      - call: offer
        with: { candidate_node: Third, voter: Old }
      - wait: role(Third) = leader
        within: 6 failovers
        missed: the node with the last write was not elected
      - timers: normal
      - call: serve
        with: { group: "{Third, Old}" }
      - assert: role(Third) = leader
        missed: the leader changed by itself
      - call: read-k-at-old
        with: { voter_node: Third }

  follower-commit:
    says: A follower commits no further than the entries that an append has confirmed.
    must: Limit the leader's commit index to the last entry of its append. Your log may go on with entries of an earlier leader.
    question: follower-commit-cap
    keys: [k]
    needs: [commit, keeps, restarts]
    steps:
      - call: settle
      - let: *roles
      # The successor needs several appends for this common part, and each of them carries its commit index.
      - repeat: 260
        do: [put: { at: Old, key: common, value: unique(), bytes: 5000B, client: writer }]
      - call: settle
      - assert: role(Old) = leader
        missed: the leader changed by itself
      - call: connect
        with: { one: One, other: Two }
      - call: grow-tail
        with: { at: Old }
      - let: { Tail: last_index(Old) }
        only-if: last_index
      - kill: Old
      - call: write-k-at-successor
      - let: *successor
      # A third leader begins within the tail, and has to go back from there.
      - call: offer
        with: { candidate_node: Third, voter: New }
      - wait: role(Third) = leader
        within: 6 failovers
        missed: no leader was elected in time
      - timers: normal
      - call: serve
        with: { group: "{Third, New}" }
      - fault: { network: { target: Old, direction: outgoing, delay: 0.05 failovers } }
        label: delayed
      - heal: all
      - start: { node: Old, expect: running }
      - wait: ready(Old)
      - let: { Restored: commit(Old) }
      - wait: commit(Old) > Restored and last_index(Old) = Tail
        only-if: last_index
        within: 2s 3 failovers
        else:
          - wait: 1ms
            label: no_effect
            note: nothing was lost, but the leader's first append already reached the conflict
      - heal: delayed
      - call: settle
      - assert: role(Old) != leader
        missed: the old leader was elected before it had caught up
      - call: connect-nobody
      # A restart would apply the repaired log again, so the old leader stays up.
      - call: shut-down
        with: { node: New }
      - call: shut-down
        with: { node: Third }
      - call: connect
        with: { one: Old, other: Third }
      - call: start-voter
        with: { voter: Third }
      - wait: role(Old) = leader
        label: reached
        missed: the node that had caught up was not elected
      - call: read-k-at
        with: { one: Old, other: Third }
      - wait: 1ms
        unless: last_index
        label: no_effect
        note: nothing was lost, but nothing shows that an append ended before the conflict. Add `last-index` under `status` to the store file

  snapshot:
    says: A node's own snapshot is complete before it cuts its log.
    must: Write a snapshot to a new file, and rename it. Remove the entries that it covers only after that.
    question: snapshot-crash-atomicity
    keys: [k]
    checks: [lost-commits, nodes-stay-up]
    cuts-log: true
    needs: [keeps]
    # In a quiet cluster, only a snapshot creates, renames, empties or removes files. A read by these clients could show another mistake first.
    workload: &filling { kind: register, clients: 4, rate: 500/s, mix: { write: 1 }, write-once: 20% }
    steps:
      - call: serve
        with: { group: nodes() }
      - let: *roles
      - call: leave-one-follower
      - fault: { crash-at: { target: One, point: &names [create, rename, truncate, remove], side: after, during: run, down: 1s, limit: none } }
        label: point
      - snapshot: { node: One, expect: any }
        only-if: takes_snapshots
      - wait: exited(One)
        within: 8s
        else: &no-snapshot
          - heal: point
            label: no_effect
            note: no snapshot was taken within 8 s. Lower the snapshot interval, or add `take-snapshot` under `actions`
        then:
          - call: crash-in-snapshot
          - let: *roles
          - call: leave-one-follower
          - fault: { crash-at: { target: One, point: *names, skip: 1, side: after, during: run, down: 1s, limit: none } }
            label: point
          - call: crash-in-snapshot
          - let: *roles
          - call: leave-one-follower
          - fault: { crash-at: { target: One, point: *names, skip: 2, side: after, during: run, down: 1s, limit: none } }
            label: point
          - call: crash-in-snapshot
          - let: *roles
          - call: leave-one-follower
          - fault: { crash-at: { target: One, point: *names, skip: 3, side: after, during: run, down: 1s, limit: none } }
            label: point
          - call: crash-in-snapshot

  snapshot-sync:
    says: A snapshot is durable before the log is cut.
    must: Sync every snapshot, also a received one, before you rename it and cut the log. A rename does not sync the content of a file.
    question: snapshot-crash-atomicity
    keys: [k]
    checks: [lost-commits, nodes-stay-up]
    cuts-log: true
    needs: [keeps, disks]
    workload: *filling
    steps:
      - call: serve
        with: { group: nodes() }
      - let: *roles
      - call: leave-one-follower
      - fault: { crash-at: { target: One, point: &cuts [rename, truncate, remove], side: after, how: power-failure, during: run, down: 1s, limit: none } }
        label: point
      - snapshot: { node: One, expect: any }
        only-if: takes_snapshots
      - wait: exited(One)
        within: 8s
        else: *no-snapshot
        then:
          - call: cut-power-in-snapshot
          - let: *roles
          - call: leave-one-follower
          - fault: { crash-at: { target: One, point: *cuts, skip: 1, side: after, how: power-failure, during: run, down: 1s, limit: none } }
            label: point
          - call: cut-power-in-snapshot
          - let: *roles
          - call: leave-one-follower
          - fault: { crash-at: { target: One, point: *cuts, skip: 2, side: after, how: power-failure, during: run, down: 1s, limit: none } }
            label: point
          - call: cut-power-in-snapshot
