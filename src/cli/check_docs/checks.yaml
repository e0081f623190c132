# The explanation of every check, for `raftcheck list checks` and docs/reference/checks.md.
# `CheckDoc` in mod.rs describes the keys.

- title: Checks of the history
  about: |
    These checks read the *history*: the calls of the clients, with their answers and times.
    A call of unknown outcome, as after a timeout, may take effect at any later time
    or never. The *final reads* are made after all faults are healed.
  checks:
    - name: linearizable
      about: >-
        The cluster behaves like a single copy of the data. Once a write is acknowledged or
        read, no later read returns an older value. Concurrent calls may take effect in either order.
      anomaly: |
        Client A writes x = 1, and the write is acknowledged.
        Client A sends a write of x = 2, and is still waiting for the answer.
        Client B reads x and gets 2, so that write has taken effect.
        Client C then reads x and gets 1.
    - name: read-after-write
      about: >-
        This is the promise of a store with overlapping quorums, such as Dynamo. Reads may disagree on a write
        that is not acknowledged. The check replaces `linearizable` if the store file has
        `consistency: read-after-write`.
      see: workloads.md#read-after-write-stores
      anomaly: |
        Client A writes x = 1 and then x = 2. Both writes are acknowledged.
        n3 has missed the second write, and answers a read without asking a quorum.
        Client B gets 1 from n3.
    - name: lost-commits
      about: >-
        Any final read counts, so one lagging replica is not a loss.
      see: workloads.md#lost-commits
      anomaly: |
        A client adds 7 to the set s, and the leader acknowledges it.
        The leader crashes, and another node takes over.
        After the healing, no node has 7 in s.
    - name: stale-read
      about: >-
        With the default of 0 s, each violation also violates `linearizable`. Raise `max-age` for a store
        that promises bounded staleness, as with reads from followers.
      anomaly: |
        Client A writes x = 1, and the leader n1 acknowledges it.
        n1 is cut off, and n2 becomes the leader.
        Client A writes x = 2, and n2 acknowledges it.
        Client B then reads x at n1 and gets 1.
    - name: monotonic-reads
      about: >-
        Reads may be stale. After a call of unknown outcome, a client counts as a new one.
      anomaly: |
        Client A writes x = 1 and then x = 2. Both writes are acknowledged.
        Client B reads x at n1 and gets 2.
        Client B reads x at n3 and gets 1.
    - name: read-your-writes
      about: >-
        It may miss the writes of others. After a call of unknown outcome, a client counts as a new one.
      anomaly: |
        Client A writes x = 1 and then x = 2. Both writes are acknowledged.
        Client A reads x at a follower and gets 1.
    - name: exactly-once
      about: >-
        A duplicate shows only in data that accumulates, such as a list. An update of unknown outcome may
        count once.
      anomaly: |
        A client appends 7 to an empty list, once.
        A follower forwards the call, gets no answer, and forwards it again.
        A read of the list returns [7, 7].
    - name: mutual-exclusion
      about: >-
        Each `acquire` returns a fencing token. A lock may expire while its holder is paused, so the store
        must refuse the writes that carry an outdated token.
      anomaly: |
        Client A acquires the lock with token 33, and pauses until it expires.
        Client B acquires the lock with token 34, and writes x = 2.
        Client A resumes and writes x = 1, and the write is acknowledged.
    - name: converges
      about: >-
        Earlier reads may be stale. The check runs by default if the store file has `converges`.
      see: workloads.md#eventually-consistent-stores
      anomaly: |
        While n3 is cut off, n1 acknowledges that 7 was added to the set s.
        The partition heals, and the time under `converges` passes.
        The final reads find 7 in s at n1 and n2, but not at n3.
    - name: delivery
      about: >-
        The order of the elements is not judged; name `linearizable` for that. Each dequeue of unknown
        outcome excuses one missing element.
      anomaly: |
        A client enqueues 1, 2 and 3. All three calls are acknowledged.
        The only two dequeues of the run return 1 and 3.
        After the healing, a final dequeue finds the queue empty.
    - name: log-order
      about: >-
        As in Kafka, offsets may have gaps, and a poll may stop early.
      see: workloads.md#limits-of-the-checks
      anomaly: |
        Client A sends the message 17, and gets the offset 5.
        The leader crashes, and another node takes over.
        Client B sends the message 18 to the same log, and also gets the offset 5.
    - name: isolation
      about: >-
        The key `isolation` of the store file sets the level, unless the suite does. For example,
        serializability forbids write skew, and snapshot isolation allows it.
      see: histories.md#transactions
      anomaly: |
        T1 finds the list x empty, and appends 1 to the list y.
        At the same time, T2 finds y empty, and appends 2 to x.
        Both commit, and a later transaction reads x = [2] and y = [1].
        In any serial order, T1 or T2 would have seen the other's append.
    - name: total-balance
      about: >-
        Snapshot isolation and every stronger level keep the total, so a store that promises less gets this
        check only if the suite names it. A transfer that is lost as a whole leaves the total as it is.
      anomaly: |
        The accounts 1, 2 and 3 are at 0.
        Two concurrent transfers move 5 from account 1 to 2, and 7 from 1 to 3.
        Both have read account 1 as 0, so the second write overwrites the first.
        A read finds the balances -7, 5 and 7, which add up to 5.
    - name: echoes
      about: It comes from Maelstrom.
      anomaly: |
        A client sends an echo with the value 41.
        The node answers 40.
    - name: unique-ids
      about: An id may be any value.
      anomaly: |
        Client A asks for an id, and gets 100.
        The node crashes, and restarts with an older counter.
        Client B asks the same generator for an id, and gets 100.
    - name: watch-order
      about: >-
        A watch may lag or be refused, so a gap shows only once a later event arrives.
      anomaly: |
        Three changes of x are acknowledged with the revisions 5, 6 and 7.
        A watch of x from revision 5 delivers the revisions 5 and 7.
    - name: lease-expiry
      about: >-
        A key that has expired must also stay gone. Stores restart their TTLs after a failover, so a lease
        is overdue only after a period without faults and leader changes.
      see: workloads.md#leases
      anomaly: |
        A client is granted a lease with a TTL of 10 s.
        After 8 s, it renews the lease, and the renewal is acknowledged.
        Only 3 s after that, a read finds the lease gone.

- title: Checks of Raft's invariants
  about: |
    These checks read [the trace](trace.md) in which each node records its votes, entries and commits, so
    they can see a bug before it harms a client. Most are rules of
    [the Raft paper](https://raft.github.io/raft.pdf). The bundled store writes a trace, and
    [your store can write one too](store-events.md#a-trace-of-your-own). Some checks also work from
    [logs and status](store-events.md#the-checks), but then miss most violations that span a restart.
  checks:
    - name: election-safety
      about: >-
        Two nodes may both believe that they lead, as during a partition, provided that their terms differ.
      paper: figure 3
      needs: Without a trace, it needs the log event `leader` with a `term`, or `term` under `status`.
      anomaly: |
        n1 becomes the leader of term 4.
        n3 also becomes the leader of term 4.
    - name: vote-once
      about: A second vote can elect a second leader. A node may repeat its vote for the same candidate.
      paper: section 5.2
      needs: Without a trace, it needs the log event `vote`, `saved-vote` or `got-vote`.
      anomaly: |
        n2 votes for n1 in term 4.
        n2 crashes, and restarts without that vote.
        n2 votes for n3 in term 4.
    - name: log-matching
      about: A leader relies on this when it compares only one index and term with a follower.
      paper: figure 3
      anomaly: |
        n1 appends "x = 1" at index 8 with term 4.
        n3 appends "x = 2" at index 8 with term 4.
    - name: leader-completeness
      about: A leader that lacks a committed entry will overwrite it on the other nodes.
      paper: section 5.4
      anomaly: |
        n1 leads term 4, and commits the entry at index 8.
        n3 becomes the leader of term 5 with a log that ends at index 7.
    - name: state-machine-safety
      about: That also holds for one node across a restart.
      paper: figure 3
      anomaly: |
        n1 applies "x = 1" of term 4 at index 8.
        n3 applies "x = 2" of term 5 at index 8.
    - name: commit-monotonic
      about: The commit index is volatile, so it may be lower after a restart.
      paper: figure 2
      needs: Without a trace, it needs `commit` under `status`.
      anomaly: |
        n2 has the commit index 20.
        Without a restart, n2 installs a delayed snapshot that ends at index 12.
        Its commit index falls to 12.
    - name: state-hash-equal
      about: >-
        This finds a state machine that is not deterministic, or an incomplete snapshot, although all logs
        are equal.
      paper: section 2
      anomaly: |
        n1 has applied its log up to index 100, and its state has the hash 9f3a.
        n2 installs a snapshot of index 100 that lacks one key.
        At index 100, the state of n2 has the hash 41c7.
    - name: term-monotonic
      about: A crash may lose a term only if the node had neither stored it nor acted in it.
      paper: figure 2
      needs: Without a trace, it needs a log event with the node's `term`, or `term` under `status`.
      anomaly: |
        n2 votes for n1 in term 5.
        n2 crashes, and restarts in term 4.
    - name: role-transitions
      about: >-
        A node starts as a follower. Only a candidate becomes the leader, in the term of its campaign, and a
        leader can only become a follower.
      paper: figure 4
      anomaly: |
        n2 campaigns in term 4, and becomes a follower when it hears of term 5.
        A delayed vote arrives, and n2 goes straight from follower to leader.
    - name: leader-append-only
      about: Compacting the log after a snapshot does not count as a removal.
      paper: figure 3
      anomaly: |
        n1 becomes the leader of term 4, and appends the entries 8 and 9.
        While it still leads term 4, n1 removes entry 9.
    - name: commit-has-quorum
      about: >-
        The acknowledgements come from the followers' own traces, and the leader counts as one. A store that
        uses smaller quorums on purpose violates this check.
      paper: section 5.3
      anomaly: |
        n1 leads five nodes in term 4, and appends entry 8.
        Only n2 ever acknowledges that entry.
        n1 commits entry 8, which two of the five nodes have.
    - name: durable-before-ack
      about: This finds a missing fsync without a power failure at just the right moment.
      paper: figure 2
      anomaly: |
        n2 syncs its log up to index 7.
        n2 appends entry 8, and acknowledges it before the next sync.
    - name: quorum-overlap
      about: >-
        Two disjoint majorities could elect two leaders. Joint consensus passes this check, and so does a
        change of one member at a time.
      paper: section 6
      anomaly: |
        The voters are n1, n2 and n3.
        One entry adds both n4 and n5, without a joint configuration.
        The old majority {n1, n2} shares no node with the new one {n3, n4, n5}.
    - name: lease-overlap
      about: >-
        A violation takes two such answers that are more than `slack` apart, because a paused process may
        write one line of its trace late.
      anomaly: |
        n1 leads term 4. It is cut off, and its clock runs slowly.
        At 5.0 s, n2 becomes the leader of term 5.
        At 5.1 s and again at 5.6 s, n1 answers a read under its lease of term 4.
    - name: election-has-quorum
      about: >-
        The votes come from the voters' own traces. A store that uses smaller quorums on purpose violates
        this check.
      paper: section 5.2
      anomaly: |
        In a cluster of five nodes, only n1 and n2 vote for n1 in term 4.
        The network duplicates the vote of n2, and n1 counts it twice.
        n1 becomes the leader of term 4.
    - name: keeps-promises
      about: >-
        This finds a bug before further faults let it harm a client. Faults that damage stored data
        violate it by their nature.
      paper: figure 2
      anomaly: |
        n2 acknowledges its log up to index 9 to the leader.
        n2 crashes, and restarts with a log that ends at index 7.
    - name: config-in-log
      about: >-
        A configuration counts as soon as it is in the log. If a later leader replaces that entry, the node
        must return to the configuration before it.
      paper: section 6
      anomaly: |
        n2 appends entry 8, which adds the member n4.
        A new leader makes n2 remove entry 8, and append an ordinary write there.
        n2 still counts n4 as a member.

- title: Checks of logs, status and assertions
  about: |
    These checks read [what the nodes report](store-events.md) about themselves. They need no trace.
  checks:
    - name: commit-advances
      about: This finds a follower that never catches up, which the clients of the leader would not notice.
      see: store-events.md#the-checks
      anomaly: |
        After the healing, the commit index of n1 and n2 rises from 500 to 900.
        n3 reports the commit index 212 throughout these 30 s.
    - name: never
      about: Such a line does not count during a fault of the node's disk or memory, or after damage to its data.
      see: store-events.md#the-checks
      anomaly: |
        The store file has `logs: { never: "out of range" }`.
        During a partition, n2 logs "commit index 12 is out of range".
    - name: assertions
      about: >-
        A false `always` or a reached `unreachable` is a violation. The check is added to every run in which
        the store makes assertions.
      see: store-events.md#assertions
      anomaly: |
        The store asserts with `always` that applied <= committed.
        After a restart, n2 gets there with applied = 9 and committed = 7.

- title: Checks of the cluster and its processes
  about: |
    These checks read the exits of processes, and the probes that raftcheck sends after the healing. You do
    not list them under `checks`.
  checks:
    - name: recovers
      summary: After the healing, the cluster serves writes and reads, and every node comes back.
      about: >-
        The deadline is the suite's `quiesce`, which defaults to the store file's `recovery`. A
        node may stay down if a fault has damaged its data, or if it is no longer a member. At least as many
        nodes must serve as before the faults.
      needs: Nothing. It is part of every run that heals its faults.
      see: results.md#after-the-healing
      anomaly: |
        A partition cuts off the leader, and then heals.
        All nodes run, but they never elect a leader again.
        No write is acknowledged within `quiesce`, nor during a longer wait.
    - name: nodes-stay-up
      summary: No node crashes or exits unless a fault has caused it.
      about: >-
        A node may exit after a fault has damaged its data, after it was removed from the cluster, or while
        the cluster waits for its `repair`. A child process that dies by SIGSEGV or a similar signal
        also counts, unless the store file's `crashes` says otherwise.
      needs: Nothing. It is part of every run.
      anomaly: |
        n3 is cut off, and falls behind.
        The partition heals, and the leader sends n3 a snapshot.
        n3 panics and exits.
    - name: audit
      summary: Every replica has the acknowledged data, even if no client reads from it.
      example: "audit: {}"
      about: >-
        The audit writes keys of its own, deletes some, and reads a sample from each replica after the
        healing. It also compares the replicas' lists of members. A difference counts only if no lag
        explains it.
      needs: >-
        The key `audit` in the suite, and a store with `read` and `write`. To reach each replica, it needs
        `local-read`, `digest` or `leader` in the store file.
      see: workloads.md#the-audit
      anomaly: |
        While n3 is down, the leader acknowledges the deletion of the key k.
        n3 restarts, catches up from a snapshot, and shows the newest writes.
        A local read at n3 still finds k.
    - name: command
      summary: Your own command, which runs beside the faults, exits with 0.
      about: This makes the result of your own tests part of the verdict.
      needs: A command after `--` on the command line.
      anomaly: |
        You start `raftcheck run partition -- pytest`.
        A test fails during the partition, and pytest exits with 1.
    - name: load
      summary: The load of the store file finds no violation, and still works after the faults.
      about: Only an exit code under `violation` reports one. After any other exit it is restarted, because a fault may cut its connection.
      needs: "`load` in the store file."
      see: application.md#the-load
      anomaly: |
        pgbench works on the new cluster.
        After a power failure, it always fails with "invalid page in block 7".
    - name: invariants
      summary: Each invariant of the store file gets its expected answer.
      about: An invariant that got an answer before the faults must also get one after the recovery.
      needs: "`invariants` in the store file."
      see: application.md#invariants
      anomaly: |
        The store file says that the balances add up to 100.
        After a failover, n2 answers 93.

- title: Checks of a suite's expectations
  about: |
    Each [expectation](suites.md#expectations) about progress or behaviour gets a verdict of its own, from
    the history and the traces. You write it under `expect`.
  checks:
    - name: live
      summary: Clients never wait longer than the bound for progress.
      example: "expect: { live: { within: 2s } }"
      about: >-
        `within` is the bound, and `of` is `writes` (the default), `reads` or `elections`. Time without
        requests is not an outage.
      needs: Clients that keep calling, or traces for `elections`.
      see: suites.md#expectations
      anomaly: |
        The leader is killed at 3 s, and the clients keep trying to write.
        The next write is acknowledged at 8 s, still before the healing.
    - name: stalls
      summary: The cluster makes no progress for at least the given time.
      example: "expect: { stalls: { for: 2s } }"
      about: >-
        Use it where a store must stop, as without a majority. `for` is the time, and `of` is `writes` (the
        default), `reads` or `elections`.
      needs: Clients that keep calling, or traces for `elections`.
      see: suites.md#expectations
      anomaly: |
        Two of three nodes are down for 5 s.
        The third node acknowledges writes throughout that time.
    - name: degrades
      summary: A measure is worse than in another cell of the matrix, by at least or at most a factor.
      example: |
        expect:
          degrades: { measure: latency.p99, at-most: 2x, control: healthy }
      about: >-
        `control` names the other cell, which runs with the same seed. `at-least` or `at-most` gives the
        factor, and `node` picks one node.
      needs: A suite with a `matrix`.
      see: suites.md#expectations
      anomaly: |
        In the cell `healthy`, the 99th percentile of the latency is 10 ms.
        In this cell, one follower is slow, and that percentile is 80 ms.
    - name: behaviour
      summary: An event of the nodes occurs, or never occurs, as the suite expects.
      example: "expect: { behaviour: { never: elected, node: n3 } }"
      about: >-
        `occurs` or `never` names the event, and `node` and `term` narrow it down.
      needs: Traces that show the event. `never` needs the whole traces of all nodes.
      see: suites.md#expectations
      anomaly: |
        A step kills the leader n1.
        n3 wins the election that follows.
