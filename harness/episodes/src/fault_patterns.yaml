# The faults that `hunt` draws. A correct store survives all of them, apart from the damage that `--with` adds.
#
# Each name has a list of alternatives. An alternative is a text of steps, with `;` between them.
#   $name    one alternative of that name
#   <a|b>    one of these texts
#   1..3T    a time between 1 and 3 times the failover time, which the store needs to replace its leader
# An alternative that the store cannot take is drawn again.

# A fault that has `is_drawn_by_hunts` in its description and stands nowhere below is drawn too, with its default settings:
# it gets an alternative of `pattern` and one of `fault`.

# Rounds. `$node` is the node that goes through the situation, and `$the-fault` one of the `inject-` names.
# The actor is the leader until a `wait` for a moment names another node.
round-start: [$wait-for-leader]
round-end: ["heal: [partition, hold-traffic, network, disk-slow, messages]; wait: 0.05..0.3T"]
# Slow links and disks make short states long enough to hit.
slowness:
  - ""
  - ""
  - $latency
  - "disk-slow: { target: <$node|$node|successors>, sync: 0.1..0.6T }"
  - "<$bad-entries|$bad-votes|$bad-snapshots|$latency>"

# The situations, by their ids in situations/mod.rs.
leads-bare-majority: ["$lagging-followers; $bare-majority; $the-fault; $second-majority"]
completes-majority: [$leads-bare-majority]
leads-minority: ["$cut-off-leader; <|$burst>; wait: 0.02..0.3T; $the-fault; $until-replaced; $ending"]
# A follower is in the same situation after a quick restart, so most of these rounds try that too. Only clusters of five have them.
follows-minority:
  - "partition: { shape: split, target: pair }; wait: 0.05..0.2T; <$quick-return|$quick-return|>; $the-fault; $until-replaced; $ending"
unreplicated-tail:
  - "$replace-leader; $short-delay; $the-fault; $ending"
  - "$replace-leader; $short-delay; $the-fault; $ending"
  # The leader is frozen while it is replaced, and wakes up where only clients reach it.
  - "partition: { shape: isolate, target: actor }; wait: 0.01..0.1T; pause: { target: actor, limit: none }; after: elected; after: write; heal: pause;
    wait: 0.05..0.3T; $the-fault; $ending"
log-repaired:
  - "$replace-leader; $heal-links; <wait: 0.05..0.3T|wait: 0.3..1.2T|after: truncate>; $the-fault; $ending"
  - "$repair-by-snapshot; $the-fault; $ending"
voted:
  - "$lose-leader; wait: <vote|vote|campaign>; $the-fault; wait: 0.5..1T; $ending"
  # Two candidates cannot reach each other, so both ask the node between them.
  - "network: { target: actor, delay: 0.05..0.1T, for: 4T }; $separate-halves; $kill-and-restart; wait: vote; <|wait: vote>; $the-fault; wait: 1.5T; $ending"
  # The same for a store with pre-votes. The node grants both, and one grant arrives only after it has voted for the other candidate.
  - "$separate-halves; $kill-and-restart; wait: restart;
    hold-traffic: { target: actor, peer: predecessors, for: 1.8..1.9T }; hold-traffic: { target: actor, peer: successors, for: 1.3T };
    wait: 1T; network: { target: actor, peer: successors, direction: incoming, delay: 0.2..0.25T, for: 1.5T };
    wait: healed; wait: vote; $the-fault; wait: 1.5T; $ending"
elected: ["$lose-leader; wait: elected; <|after: write; $short-delay>; <|$heal-links>; $the-fault; $ending"]
stale-messages:
  - "hold-traffic: { target: actor, direction: <outgoing|both> }; wait: elected; after: write; $short-delay; heal: hold-traffic; $the-fault; $ending"
catching-up:
  - "$cut-off-node; wait: 0.4..1.5T; $maybe-snapshot; $heal-links; wait: 0.02..0.5T; $the-fault; $ending"
  - "$take-down-node; wait: 0.4..1.5T; $maybe-snapshot; heal: kill; after: restart; $short-delay; $the-fault; $ending"
  - "$cut-off-node; $fill; $heal-links; wait: 0.02..1T; $the-fault; $ending"
took-snapshot: ["<take-snapshot: { target: all }|>; wait: snapshot; $short-delay; $the-fault; $ending"]
installed-snapshot:
  - "<$cut-off-node|$take-down-node>; $fill; heal: [partition, hold-traffic, kill]; after: install; <$short-delay|wait: 1..2T>; $the-fault; $ending"
restarted: ["$restart-node; after: restart; $short-delay; $the-fault; $ending"]
new-members: ["$member-change; <after: healed|after: config|wait: 0.3..0.8T>; $short-delay; $the-fault; $ending"]
other: ["$short-delay; $the-fault; $ending"]

minority: [actor, pair]
cut-off-leader:
  - "partition: { shape: isolate, target: actor }"
  - "partition: { shape: split, target: $minority }"
  - "partition: { shape: split, target: $minority }"
  - "<partition: { shape: one-way,|hold-traffic: {> target: actor, direction: outgoing }"
replace-leader: ["$cut-off-leader; <|$burst>; after: elected; after: write"]
# The new leader compacts its log, so a snapshot has to replace the old leader's uncommitted entries. Stores have separate code for that.
repair-by-snapshot: ["$replace-leader; wait: 0.3..1T; take-snapshot: { target: all }; wait: 0.2T; $heal-links; wait: 0.5..1.2T"]
lose-leader: [$cut-off-leader, $cut-off-leader, "<kill|pause>: { target: actor, limit: none, for: 1.2..2T }"]
until-replaced: ["wait: 0.7..1T; after: write; wait: 0.1..0.3T"]
cut-off-node: ["<partition: { shape: isolate,|partition: { shape: isolate,|hold-traffic: { direction: incoming,> target: $node }"]
take-down-node: ["kill: { target: $node, limit: none }"]
quick-return: ["kill: { target: $node, limit: none, for: 0.01T }; after: restart; wait: 0.1..0.3T"]
lagging-followers: ["", "", "partition: { shape: isolate, target: successors }; wait: 0.2..0.7T"]
maybe-snapshot: ["", "take-snapshot: { target: actor+rest }; wait: 0.2T"]
heal-links: ["heal: [partition, hold-traffic]"]

# The ways to make the node matter. Any two majorities share a node, and the first way makes it the only one: it then has to carry
# the newest writes from one majority to the next, and it is the only node of the second one that may lead.
ending:
  - "$bare-majority; $second-majority"
  - "$bare-majority; $second-majority"
  - "$bare-majority; $second-majority"
  - "$bare-majority; $second-majority"
  - "$heal-links; after: write; $any-crash target: all, limit: none, for: 0.01..0.2T }; after: restart; after: write"
  - "$heal-links; wait: 0.3..0.6T"
bare-majority: ["$heal-links; partition: { shape: split, target: actor+successors }; wait: 0.15T; after: write; wait: 0.05..0.3T"]
second-majority:
  - "$other-majority; $new-writes"
  - "$other-majority; $new-writes"
  - "$crash-of-carrier; $other-majority; $new-writes"
  - "$crash-of-carrier; $other-majority; $new-writes"
  - "$other-majority; $inject-read-error; $new-writes"
other-majority: ["$heal-links; partition: { shape: split, target: $node+predecessors }"]
crash-of-carrier: ["$any-crash target: $node, limit: none, for: 0.1T }; wait: 0.1T"]
new-writes: ["wait: 0.3T; after: write; wait: 0.1..0.5T"]
any-crash: ["kill: {", "kill: {", "power-failure: {", "power-failure: { unsynced: <lost|some>,", "stop: { then: kill, grace: 2T,"]
restart-node: ["$any-crash target: $node, limit: none, for: 0.01T }"]
# Half of the nodes that have survived a fault are restarted, because the damage may be only on their disks.
after-fault: ["wait: 0.1..0.5T; <|$checking-restart>"]
checking-restart: ["$restart-node; wait: 0.1..0.3T", "$restart-node; wait: 0.1..0.3T", $inject-read-error]

# The faults of the rounds. Each action of a store file is one more.
inject-kill: ["kill: { target: <$node|$node|$node|$node|all>, limit: none, for: $downtime }; wait: 0.2..0.6T"]
inject-power-failure: [$one-power-failure, $one-power-failure, $torn-writes]
one-power-failure:
  - "power-failure: { target: <$node|$node|$node|all>, unsynced: <lost|lost|some>, limit: none, for: $downtime }; wait: 0.2..0.6T"
# Only a slow disk has a write in progress when the power fails. What the recovery makes of it shows after more writes and another start.
torn-writes:
  - "disk-slow: { target: all, sync: 0.3..0.5T }; wait: 0.5..0.8T;
    power-failure: { target: all, unsynced: some, keep: 100%, torn: 100%, limit: none, for: 0.1T }; wait: 0.05T; heal: disk-slow;
    $heal-links; after: restart; after: write; wait: 0.1..0.3T; kill: { target: all, limit: none, for: 0.01T }; after: restart"
inject-stop:
  - "$stop-signal target: <$node|$node|all>, for: $downtime }; wait: 0.2..0.6T"
  - "$heal-links; <$cluster-stop|$cluster-stop|$unordered-stop>"
inject-rolling-restart:
  - "$heal-links; rolling-restart: { then: kill, <grace: 2T|$short-grace>, out: 0.01..0.2T, between: 0.1..1T }; after: restart; wait: 2..3T"
downtime: [0.01T, 0.01T, 0.3..1.5T]
inject-pause: ["pause: { target: $node, limit: none }; wait: $hang; heal: pause; $after-fault"]
# An episode with leases also has a time beyond their TTL here.
hang: [0.8..2T]
inject-partition:
  - "partition: { shape: isolate, target: $node }; wait: 1..1.8T; $after-fault"
  - "partition: { shape: isolate, target: $node }; wait: 1..1.8T; $after-fault"
  - "partition: { shape: one-way, target: $node, direction: <outgoing|incoming> }; wait: 1..1.8T; $after-fault"
inject-hold-traffic: ["hold-traffic: { target: $node, direction: <outgoing|incoming> }; wait: 0.5..1.8T; $after-fault"]
inject-network:
  - "network: { target: $node, direction: <incoming|outgoing|both>, delay: 0.1..0.6T }; wait: 0.3T; $after-fault"
  - "network: { target: $node, links: <nodes|all>, delay: 0.1T, jitter: 0.1T, loss: <5|20>% }; wait: 0.3T; $after-fault"
inject-connections: ["connections: { target: $node, how: <reset|stall>, links: <nodes|all>, for: 0.3..1.5T }; $after-fault"]
inject-clock:
  - "clock: { target: $node, clocks: wall, change: <back|back|forward|freeze>, by: 5..20T, for: 2..4T }; $after-fault"
  - "clock: { target: $node, clocks: both, change: slow, drift: 9%, for: 2..4T }; $after-fault"
inject-disk-slow: ["disk-slow: { target: $node, <sync: 0.3..1T|hold: syncs> }; wait: $hang; heal: disk-slow; $after-fault"]
# Failed writes and failed syncs reach different code, and so do a leader and a follower. So most rounds add a second error.
inject-disk-error:
  - "disk-error: { target: $node, on: <sync|sync|write>, errors: <1|1|0>, limit: none }; wait: 0.2..0.6T; heal: disk-error; $after-fault;
    <$failed-write|$failed-write|$failed-write|>"
failed-write: ["$heal-links; after: write; disk-error: { target: leader, on: write, errors: 1, limit: none, for: 0.3T }; wait: 0.4T"]
inject-disk-full: ["disk-full: { target: $node, as: <full|full|read-only>, limit: none }; wait: 0.3..1T; heal: disk-full; $after-fault"]
# Most stores read their files only when they start, and refuse to start at the first error, which is correct. So the node starts twice,
# and a lower share lets the error pass its first files.
inject-read-error: ["$failing-read <100|50>% }; $failing-start; $failing-read <50|30|15>% }; $failing-start"]
failing-read: ["disk-error: { target: $node, on: read, errors: 1, limit: none, share:"]
failing-start: ["wait: 0.01T; kill: { target: $node, limit: none, for: 0.01T }; wait: 0.8..1.2T; heal: disk-error; wait: 0.1T"]
inject-campaign: ["campaign: { target: <$node|neighbour> }; $after-fault"]
inject-transfer-leader: ["transfer-leader: { target: neighbour }; $after-fault"]
inject-take-snapshot: ["take-snapshot: { target: $node }; $after-fault"]
inject-remove-member: ["remove-member: { target: $node, for: 0.5..1.5T }; wait: 0.3..1T"]

# Overlaps. An episode has the names that no list below defines: the steps of its activity and of its second event, and its hold.
window:
  - "$round-start; $before-second; $before-activity; crash-at: { target: $node, point: any, during: $its-stage, $the-hold, limit: none };
    $the-activity; after: held; $until-second; $the-second; $until-released; heal: crash-at; heal: [partition, kill]; after: write; $after-window; $round-end"
# The column without a hold.
crashes:
  - "$round-start; $before-activity; crash-at: { target: $node, point: any, $the-crashes, side: <before|after>, down: 0.02..0.1T, limit: none };
    $the-activity; $until-crashed; heal: crash-at; after: write; $after-window; $round-end"
# The damage may be only on the node's disk, and more writes or a snapshot would repair it.
after-window: [$restart-after-few-writes, $restart-after-few-writes, $restart-after-few-writes, $ending]
# What an interrupted action has left may do harm only in a later action. An episode has each action of its store file in `every-action`.
restart-after-few-writes: ["wait: 0.2..1T; $every-action; <$start-recovery|$start-recovery|$restart-node>; after: restart; wait: 0.3T"]
# While the writes pause, the file operations are those of the action. The wait lets the store finish the last write.
before-action: ["pause-writes: { for: $pause-length, last: <delete|delete|any> }; wait: 0.3T"]
# A crash point that skips every call only notes the operations of an activity, in order.
probe:
  - "$round-start; wait: 0.3T; $before-activity; crash-at: { target: $node, point: any, during: $its-stage, how: hold, skip: 1000000, limit: none };
    $the-activity; $until-it-ends; wait: 2T; heal: crash-at; $round-end"
start-calls: [""]
start-crash-at: [""]
start-many-writes: ["fill: { writes: 300 }"]
start-election: ["partition: { shape: isolate-leader }"]
start-catch-up: ["heal: partition"]
start-install: ["heal: partition"]
start-recovery: ["kill: { target: $node, limit: none, for: 0.01T }"]
start-peer-loss: ["kill: { target: rest, limit: none }"]
start-reset: ["connections: { target: $node, how: reset, for: 0.3T }"]
start-torn-writes: ["power-failure: { target: $node, unsynced: some, keep: 100%, torn: 100%, limit: none, for: 0.1T }"]
# Until its first checkpoint, a store can rebuild each page from its log.
earlier-flush: ["$the-activity; wait: 3T; after: write"]
start-transfer: ["transfer-leader: { target: neighbour }"]
short-absence: ["$cut-off-neighbour; wait: 0.3..0.8T; after: write"]
absence-beyond-log: ["$cut-off-neighbour; $quick-fill"]

# Topics. These patterns draw faults freely, or force an order of events that no round has.
pattern:
  # Any fault at any moment.
  - "wait: leader; $leader-failure; $fault-at-moment; $fault-at-moment"
  - "wait: <leader|write>; $fault; $fault-at-moment; $fault-at-moment"
  - "wait: write; $crash; wait: <restart|healed>; $short-delay; $fault"
  # Each new leader is cut off at once, so that the logs differ.
  - "wait: leader; $any-partition; wait: elected; $short-delay; $any-partition; wait: elected; $short-delay; <$any-partition|$crash>"
  - "$latency; wait: leader; $any-partition; wait: <elected|vote>; $any-partition; wait: elected; wait: <commit|ack|write>; $any-partition"
  - "$latency; wait: leader; $isolate; wait: elected; $isolate; wait: elected; wait: <commit|commit|write>; <$isolate|$crash>"
  # Votes are late or come twice, and voters restart.
  - "$bad-votes; wait: leader; $leader-failure; wait: <vote|campaign|elected>; <$quick-restart|$quick-restart|$any-partition|$force-election>"
  - "$bad-votes; wait: leader; $leader-failure; wait: <campaign|0.5..0.7T>; $force-election; wait: <vote|campaign>; <$force-election|$quick-restart|>"
  # The leader is cut off, and an election begins early, perhaps after a restart of the voters.
  - "$wait-for-leader; $isolate; campaign: { target: neighbour }"
  - "$wait-for-leader; $isolate; kill: { target: others, limit: none, for: 0.01T }; wait: restart; campaign: { target: actor }"
  # The leader is cut off while it hands over.
  - "$wait-for-leader; $delay-incoming; transfer-leader: { target: neighbour }; <|wait: transfer; $drop-incoming>"
  - "wait: <write|commit|snapshot>; $crash-many; <$fault-at-moment|>"
  # Old messages arrive under a new leader.
  - "wait: leader; $late-messages; wait: 0.1..0.5T; $leader-failure; <$fault-at-moment|>"
  - "$bad-entries; wait: leader; $leader-failure; wait: <elected|healed>; <$fault|>"
  # One slow link keeps old answers on their way while the leader is cut off.
  - "wait: leader; network: { target: actor, peer: neighbour, direction: <incoming|both>, delay: 0.5..2T, for: 3..5T }; wait: 0..1T; <$any-partition|$pause|$cut-off-rest>"
  # One link stays cut through many elections.
  - "network: { target: n1, peer: n2, loss: 100% }; wait: leader; <wait: 2..3T|$leader-failure; wait: elected; wait: 1..2T>"
  # Snapshots are late or come twice, and nodes crash in them.
  - "$bad-snapshots; wait: <leader|ack>; $fall-behind; wait: 0.5..1T; take-snapshot: { target: others }; wait: <install|healed>; <$fault|$leader-failure>"
  - "$replayed-snapshots; wait: ack; $fall-behind; wait: 0.5..1T; take-snapshot: { target: others }; wait: install"
  - "wait: <leader|ack>; $crash-in-snapshot; wait: 0.1T; <$fault-elsewhere|>"
  - "wait: <leader|ack>; $crash-at; <$fault-elsewhere|>"
  # The members change while the leaders do.
  - "$wait-for-leader; $isolate-or-split; $member-change; wait: elected; <$isolate-or-split|>; $member-change"
  - "$wait-for-leader; $split; $member-change; wait: config; $member-change; wait: config; $member-change"
  - "$wait-for-leader; $isolate; wait: 0.1..0.4T; $member-change; wait: elected; wait: commit; take-snapshot: { target: all }; wait: install"
  - "wait: leader; $member-change; wait: 0.2..0.5T; $member-change; wait: config; $short-delay; <$any-partition|$crash|$crash-many>"

# Short terms. The successors of the leader miss writes, and then elect a new leader with the predecessors. That leader is gone while
# they catch up, so the next majority has only them and the first leader.
short-terms-by-partitions:
  - "$wait-for-leader; partition: { shape: split, target: successors }; $missed-writes; $latency; <||$slow-successors>;
    heal: partition; partition: { shape: split, target: actor }; <$until-first-ack|$until-first-ack|$early-in-term>;
    heal: partition; partition: { shape: split, target: predecessors }; $third-term; heal: partition; wait: 0.5..1T"
short-terms-by-crashes:
  - "$wait-for-leader; $slow-successors; kill: { target: successors, limit: none }; $missed-writes;
    heal: kill; kill: { target: actor, limit: none }; $early-in-term; $kill-or-power-failure target: successors, limit: none, for: 0.05T };
    heal: kill; kill: { target: predecessors, limit: none }; $third-term; heal: kill; after: restart"
missed-writes: ["wait: 0.1..0.5T; after: write"]
slow-successors: ["disk-slow: { target: successors, sync: 0.05..0.3T }"]
early-in-term: ["after: elected; <|wait: 0.02..0.2T>"]
# A store that does not report the acknowledgements of its followers has the election in their place.
until-first-ack: ["after: campaign; after: ack"]
third-term: ["heal: [network, disk-slow]; after: elected; after: write; wait: 0.1..0.3T"]

# An episode has a time that fits its leases in `beyond-ttl`.
paused-leader: ["wait: write; wait: 1..2T; wait: leader; pause: { target: actor, for: $beyond-ttl }"]

# The requests still arrive over the open connections. The retries reach another leader, or nodes that have restarted.
# Without the reset, the kernel would deliver the answers in the end.
lost-answers:
  - "$round-start; wait: 0.3T; network: { target: all, links: clients, direction: outgoing, loss: 100% }; wait: 0.3..0.6T;
    connections: { target: all, how: reset, links: clients, for: 2T }; $forgetting; wait: 0.1T; heal: network; wait: 1.5T; after: write; wait: 0.5T"
forgetting:
  - "kill: { target: actor, limit: none, for: 1.5..2.5T }"
  - "partition: { shape: isolate, target: actor, links: all, for: 2..2.5T }"
  - "transfer-leader: { target: neighbour }"
  - "<take-snapshot: { target: all }; wait: 0.2T|>; kill: { target: all, limit: none, for: 0.01T }"
backup-and-restore:
  - "$round-start; wait: 0.5..2T; <||$beside-backup>; action: { name: backup, target: actor, for: 0s }; <||$fault-in-backup>;
    wait: 0.3..1T; heal: [partition, network, disk-slow, kill]; after: write; restore-backup: {}; after: restart; after: write; wait: 1T"
beside-backup: [$latency, "$cut-off-neighbour", "disk-slow: { target: actor, sync: 0.1..0.3T, read: <0ms|3ms> }", "take-snapshot: { target: all }"]
fault-in-backup: [$action-after-write, "kill: { target: neighbour, limit: none }", "partition: { shape: isolate, target: actor }"]

separate-halves: ["network: { target: successors, peer: predecessors, loss: 100%, for: 5T }"]
kill-and-restart: ["kill: { target: actor, limit: none, for: 0.01T }"]

# What an episode adds to its first pattern, and what it has if no pattern fits the store.
second-pattern: ["wait: 0.5..2T; $pattern"]
final-wait: ["wait: 1..3T"]
fault-after-write: ["wait: write; $fault"]
# A new node leads while the old ones are away. Then only the old ones get its latest writes, so that one of them has to succeed it.
# An episode has the step of each of the last three names once for each such node, with its name in the place of NODE.
mixed-versions:
  - "$old-nodes-leave; wait: 2.5..3T; $new-nodes-lag; wait: 1.5..2T; wait: write; $new-nodes-crash; heal: partition; wait: 2.5..3T"
old-nodes-leave: ["kill: { target: NODE, limit: none, for: 1.8T }"]
new-nodes-lag: ["partition: { shape: isolate, target: NODE }"]
# Without the reset, the kernel would deliver the latest writes when the partition heals.
new-nodes-crash: ["connections: { target: NODE, how: reset, for: 2T }; kill: { target: NODE, limit: none, for: 2.2T }"]
# Each node that begins with the old version gets this step. NODE stands for its name.
upgrade: ["upgrade: { target: NODE, back: false, for: 0.01T }; wait: 0.3..1T"]

# Planned restarts. A node that ignores SIGTERM is killed, as by a service manager.
cluster-stop:
  # The followers learn late what is committed. The leader comes back last, so they must have kept all that they acknowledged.
  - "$wait-for-leader; network: { target: actor, direction: outgoing, delay: 0.2..0.3T, for: 1.5T }; wait: 0.4..0.6T; wait: write; wait: leader;
    $sigterm target: others, for: 0.01..0.2T }; $sigterm target: actor, for: 2.3..2.8T }; wait: 2T; wait: healed; wait: 0.5T"
# The nodes come back in any order. A store that does not report its leader has this in the place of `cluster-stop`.
unordered-stop:
  - "$replication-lag; $sigterm target: actor, for: 0.01..2T }; $sigterm target: neighbour, for: 0.01..2T }; $sigterm target: rest, for: 0.01..2T }; wait: 2.5..3T"
# A member leaves for good. The restarts that follow must not bring it back. No fault is active until a later write is committed.
lasting-removal: ["$wait-for-leader; remove-member: { target: neighbour, back: false }; wait: 2T; wait: write; <take-snapshot: { target: all }|>; wait: 1T"]
replication-lag: ["wait: write; network: { target: all, delay: 0.02..0.08T, for: 1T }; wait: 0.3..0.5T; wait: write"]
stop: ["$stop-signal target: actor, for: 0.01..2T }"]
sigterm: ["stop: { limit: none, then: kill, grace: 2T,"]
# With a short grace period, the kill comes in the middle of the shutdown.
stop-signal: [$sigterm, "stop: { limit: none, then: kill, $short-grace,"]
short-grace: ["grace: <1ms|3ms|10ms|30ms|0.1..0.5T>"]
new-address: ["wait: write; wait: <leader|write>; change-address: { target: <actor|neighbour>, for: 0.01..1T }; wait: restart; wait: 1..2T"]

# Damage on request. NODE stands for the one node that an episode damages.
bit-rot:
  - "data-damage: { target: NODE, how: flip-bits, file: '{any}', bits: <1|1|8>, for: 0.01..0.5T }"
lost-files:
  - "data-damage: { target: NODE, how: <delete-file|delete-file|wipe>, file: '{any}', for: 0.01..0.5T }"
before-damage: ["wait: write; wait: 0.5..1T; <take-snapshot: { target: all }; wait: 0.3T|>; <$replication-lag|>"]
after-damage: ["wait: 0.5..1T; <wait: leader; $leader-failure|wait: leader; $leader-failure|wait: write; $crash|>; wait: 1.5..2.5T"]

# Stalled threads. The other steps make the rare code run, and show what a race has left on the disk.
stall-thread: ["stall-thread: { target: all, hold: <0.02..0.08|0.02..0.08|0.1..0.3>T }"]
# A node has a stalled thread for about half of the time, so these crashes often come in the middle of a stall.
crash-under-stalls: [$plain-restart, $plain-restart, $plain-restart, $plain-failover, "$activity; $restart", "$action-after-write; $restart-all"]
calm-under-stalls: [$plain-calm, $activity, $activity-with-actions]

# One turn of the plainest suites, which a hunt tries for each finding, and the stalls that it adds to an unreliable one.
plain-calm: ["wait: write; wait: 0.5T"]
plain-restart: ["wait: write; wait: 0.4T; kill: { target: all, limit: none, for: 0.01T }; wait: restart"]
plain-failover: ["$wait-for-leader; wait: 0.3T; kill: { target: actor, limit: none, for: 1.5T }; wait: healed; wait: 0.3T"]
plain-partition: ["$wait-for-leader; wait: 0.3T; partition: { shape: isolate, target: actor, for: 2T }; wait: healed; wait: 0.3T"]
plain-stalls: ["stall-thread: { target: all, hold: 0.06T }"]

# One cycle of an episode that looks for leaks. It has one fault, and some node runs through all cycles.
election-cycle: ["$wait-for-leader; pause: { target: actor, limit: none, for: 1.7T }; wait: healed; wait: 0.2T"]
leak-cycle:
  - $election-cycle
  - $election-cycle
  - "$wait-for-leader; partition: { shape: isolate, target: actor, for: 1.7T }; wait: healed; wait: 0.2T"
  - "wait: write; kill: { target: n1, limit: none, for: 0.3T }; wait: restart; wait: 1T"
  - "wait: write; $sigterm target: n2, for: 0.3T }; wait: restart; wait: 1T"
  - "$wait-for-leader; <transfer-leader: { target: neighbour }|take-snapshot: { target: all }>; wait: 1T"

# Calls that serve a fault. A store without an audit has nothing for the first two names. An episode has the writes in the place of `fill`
# after which a node needs a snapshot, and then `snapshot-of-peers` if the store has that action. If far fewer writes and `restart-of-peers`
# do the same, it has those in the place of `quick-fill`.
fill: ["fill: { writes: 200 }"]
quick-fill: [$fill]
burst: ["burst: { writes: <20|50|100|100> }"]
snapshot-of-peers: ["take-snapshot: { target: $peers }; wait: 0.2T"]
restart-of-peers: ["kill: { target: $peers, limit: none, for: 0.01T }; after: restart; after: write"]
peers: [actor+rest]
# A store that does not report an installed snapshot has a time in its place.
until-installed: ["after: install"]
measured-absence: ["$wait-for-leader; partition: { shape: isolate, target: neighbour }; $fill; heal: partition; after: install"]
cut-off-neighbour: ["partition: { shape: isolate, target: neighbour }"]
# A snapshot meets a long tail of uncommitted entries: at the old leader itself, or at the new one, which then has to send it.
long-tail:
  - "$wait-for-leader; wait: 0.2..1T; $cut-off-leader; $burst; after: elected; after: write; wait: 0.1..1T; $snapshot-beside-tail; $heal-links;
    wait: 2..3T; <|$ending>"
snapshot-beside-tail: ["take-snapshot: { target: <actor|others|all> }; wait: 0.2T", $fill]


# What follows the measurement of the failover time in the first clusters. It also shows the crash points of a snapshot and a recovery.
first-snapshot: ["wait: write; take-snapshot: { target: all }; wait: 200ms"]
first-restarts:
  - "$wait-for-leader; kill: { target: actor, limit: none, for: 10ms }; wait: restart; wait: write;
    kill: { target: all, limit: none, for: 10ms }; wait: restart; wait: write"

# What makes the nodes reach the armed crash points.
first-start-activity: ["wait: write; wait: 0.3T"]
recovery-activity: [$restart, $restart, "$activity; $restart"]
activity-with-actions: ["<$activity|$operator-activity>; <$activity|$operator-activity|$operator-activity>"]
idle: ["wait: 3T"]
activity:
  - "wait: write; wait: 0.5..1T"
  - "wait: leader; $isolate; wait: healed; wait: 0.5T"
  - "wait: write; take-snapshot: { target: all }; wait: 0.3..0.6T"
  - "wait: write; take-snapshot: { target: all }; wait: 0.3..0.6T; take-snapshot: { target: all }; wait: 0.3..0.6T"
  - "wait: ack; $isolate; wait: 0.5..1T; take-snapshot: { target: others }; wait: healed; wait: 0.5T"
  - "$wait-for-leader; $repair-by-snapshot"
operator-activity: ["wait: write; $store-action; wait: 0.3..1T"]
restart: ["wait: <write|leader>; kill: { target: actor, limit: none, for: <0.01|0.5..2>T }; wait: restart; wait: 0.5..1T"]
restart-all: ["wait: write; kill: { target: all, limit: none, for: 0.01T }; wait: restart; wait: 1T"]

# A fault that lasts for the whole episode.
background: [$latency, $latency, $bad-entries, $bad-votes, $bad-snapshots]
wait-for-leader: ["wait: write; wait: leader"]
fault-at-moment: ["wait: $moment; $short-delay; $fault"]
moment: [leader, campaign, vote, elected, elected, deposed, append, ack, commit, snapshot, restart, healed, write, 0.2..1.5T]
short-delay: ["", "", "wait: 0.01..0.1T", "wait: 0.05..0.5T"]
fault: [$any-partition, $any-partition, $crash, $crash, $quick-restart, $pause, $crash-many, $fault-elsewhere, $stop, $clock, $admin-command, $member-change, $bad-link, $crash-at]
leader-failure: [$any-partition, $any-partition, $isolate, $crash, $pause]
fall-behind: [$isolate, $crash, "hold-traffic: { target: actor, direction: incoming, for: 1..1.5T }"]
permanent:
  - "<kill|pause>: { target: <leader|any> }"
  - "partition: { shape: <isolate-leader|isolate> }"

isolate: ["partition: { shape: isolate, target: actor, for: 1.2..3T }"]
split: ["partition: { shape: split, target: pair, for: 1.5..3T }"]
isolate-or-split: [$isolate, $split]
any-partition:
  - $isolate
  - $isolate-or-split
  - $isolate-or-split
  - "partition: { shape: one-way, target: actor, direction: <outgoing|outgoing|incoming>, for: 1.2..3T }"
drop-incoming: ["partition: { shape: one-way, target: actor, direction: incoming, for: 1..2T }"]
delay-incoming: ["network: { target: actor, direction: incoming, delay: 0.1..0.3T, for: 1..2T }"]
cut-off-rest: ["network: { target: actor, peer: rest, loss: 100%, for: 2.5..4T }"]
fault-elsewhere:
  - "partition: { shape: <majority|bridge|ring|isolate-leader|isolate-leader>, for: 1..3T }"
  - "<kill|pause>: { target: <leader|neighbour>, limit: none, for: 1..2T }"
latency: ["network: { target: all, delay: 0.02..0.08T }"]
bad-link:
  - "network: { target: actor, links: <nodes|all>, delay: 0.1T, jitter: 0.1T, loss: <5|20>%, for: 1..3T }"
  - "network: { target: actor, links: clients, direction: outgoing, delay: 0.3..1T, for: 1..2T }"
  - "connections: { target: actor, how: <reset|stall>, links: all, for: 0.5..2T }"
  - "hold-traffic: { target: actor, peer: <neighbour|others>, direction: <outgoing|incoming>, for: 0.5..3T }"
  - "flap: { target: actor, down: 0.3..1T, up: 0.1..0.5T, for: 2..4T }"

pause: ["pause: { target: actor, limit: none, for: 1..2.5T }"]
kill-or-power-failure: ["kill: {", "power-failure: { unsynced: <lost|lost|some>,"]
crash: ["$kill-or-power-failure target: actor, limit: none, for: 0.3..2T }"]
quick-restart: ["$kill-or-power-failure target: actor, limit: none, for: 0.01T }"]
crash-many:
  - "power-failure: { target: <all|all|pair>, limit: none, for: 0.01..0.5T }"
  - "$kill-or-power-failure target: <all|others|majority>, limit: none, for: 0.01..0.5T }"
crash-at:
  - "crash-at: { target: actor, point: <hard_state_mid_write|wal_mid_record|before_fsync|after_local_append>, for: 1..2T }"
  - "crash-at: { target: actor, point: <after_send_to_k|mid_apply|after_apply_before_reply|config_append>, for: 1..2T }"
crash-in-snapshot:
  - "crash-at: { target: actor, point: <snapshot_write|snapshot_fsync|snapshot_rename|snapshot_compact|install_chunk_n>, for: 1..2T }"

# Leases allow for a drift of 10 % or so. The time of day may do anything.
clock:
  - "clock: { target: actor, clocks: wall, change: back, by: 5..20T, for: 2..4T }"
  - "clock: { target: actor, clocks: wall, change: <forward|freeze>, by: 2..20T, for: 2..4T }"
  - "clock: { target: actor, clocks: both, change: slow, drift: 9%, for: 2..4T }"

force-election: ["campaign: { target: <all|others|neighbour> }"]
admin-command: [$force-election, "transfer-leader: { target: neighbour }", "take-snapshot: { target: <actor|all> }"]
member-change: ["change-members: { target: actor, how: <remove|remove|[remove, add]|[remove, add-witness]|replace> }"]
# A store file has `rejoin` in the place of `member-change`, and its own actions in the place of `store-action`.
rejoin: ["remove-member: { target: <actor|neighbour>, for: 1..2T }"]
store-action: ["action: { name: compact }"]
action-after-write: ["wait: write; $store-action; wait: 0.1..0.3T"]
# Actions such as a compaction run on a timer in production, so they meet every state of the data.
periodic-actions:
  - "$action-after-write; $action-after-write; $action-after-write; $action-after-write; $action-after-write; $action-after-write"
# The first episode of each workload begins with these. What an action does depends on the last write before it, so it needs many tries.
many-actions: ["$periodic-actions; $periodic-actions; $periodic-actions"]
with-action:
  - "wait: <write|leader>; $store-action; $short-delay; $store-action"
  - $periodic-actions
  - "wait: <write|leader>; $store-action; $short-delay; $fault"
  - "wait: <write|leader>; $fall-behind; wait: 0.3..1T; $store-action; wait: healed"

duplicate-or-delay: ["how: duplicate", "how: delay, by: 0.1..0.4T", "how: delay, share: 50%, by: 0.2..1.5T"]
bad-votes: ["messages: { target: all, kinds: <[vote-reply]|[request-vote]|[request-vote, vote-reply, pre-vote-reply]>, $duplicate-or-delay }"]
bad-entries: ["messages: { target: all, kinds: <[append-entries]|[append-entries, probe]|[append-reply, heartbeat-reply]>, $duplicate-or-delay }"]
bad-snapshots: ["messages: { target: all, kinds: <[install-snapshot]|[install-snapshot]|[install-reply]>, $duplicate-or-delay }"]
replayed-snapshots: ["messages: { target: all, kinds: [install-snapshot, install-reply, probe], how: replay, for: 3..5T }"]
late-messages:
  - "hold-traffic: { target: actor, peer: <neighbour|others>, direction: outgoing, for: 2..3T }"
  - "hold-traffic: { target: actor, peer: <neighbour|others>, direction: incoming, for: 2..4T }"
  # TCP delivers nothing twice, so only the bundled node can do these.
  - "messages: { target: actor, direction: outgoing, kinds: [append-entries, install-snapshot], how: replay, for: 2..3T }"
  - "messages: { target: <actor|all>, kinds: [append-reply, heartbeat-reply, vote-reply], how: replay, for: 2..4T }"
