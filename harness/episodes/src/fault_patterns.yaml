# The faults that `hunt` draws. A correct store survives all of them, apart from the damage that `--with` adds.
#
# Each name has a list of alternatives. An alternative is a text of steps, with `;` between them.
#   $name    one alternative of that name
#   <a|b>    one of these texts
#   1..3T    a time between 1 and 3 times the failover time, which the store needs to replace its leader
# An alternative that the store cannot take is drawn again.

# A fault that has `is_drawn_by_hunts` in its description and stands nowhere below is drawn too, with its default settings:
# it gets an alternative of `pattern` and one of `fault`.

pattern:
  # Any fault at any moment.
  - "wait: leader; $leader-failure; $fault-at-moment; $fault-at-moment"
  - "wait: <leader|write>; $fault; $fault-at-moment; $fault-at-moment"
  - "wait: write; $crash; wait: <restart|healed>; $short-delay; $fault"
  # Each new leader is cut off at once, so that the logs differ.
  - "wait: leader; $any-partition; wait: elected; $short-delay; $any-partition; wait: elected; $short-delay; <$any-partition|$crash>"
  - "$latency; wait: leader; $any-partition; wait: <elected|vote>; $any-partition; wait: elected; wait: <commit|ack|write>; $any-partition"
  - "$latency; wait: leader; $isolate; wait: elected; $isolate; wait: elected; wait: <commit|commit|write>; <$isolate|$crash>"
  # A deposed leader comes back while its successor fails.
  - "wait: leader; $any-partition; wait: healed; $short-delay; $fault-elsewhere"
  # Votes are late or come twice, and voters restart.
  - "$bad-votes; wait: leader; $leader-failure; wait: <vote|campaign|elected>; <$quick-restart|$quick-restart|$any-partition|$force-election>"
  - "$bad-votes; wait: leader; $leader-failure; wait: <campaign|0.5..0.7T>; $force-election; wait: <vote|campaign>; <$force-election|$quick-restart|>"
  - $voter-restarts
  - $late-pre-vote
  # Two majorities in a row have as few nodes in common as possible.
  - $majority-loses-power
  - $majority-catches-up
  # The leader is cut off, and an election begins early, perhaps after a restart of the voters.
  - "$wait-for-leader; $isolate; campaign: { target: neighbour }"
  - "$wait-for-leader; $isolate; kill: { target: others, limit: none, for: 0.01T }; wait: restart; campaign: { target: actor }"
  # The leader is cut off while its clock is wrong, while it takes a snapshot, or while it hands over.
  - "$wait-for-leader; $isolate; $clock"
  - "$wait-for-leader; $isolate; $short-delay; take-snapshot: { target: actor }; wait: healed"
  - "$wait-for-leader; $delay-incoming; transfer-leader: { target: neighbour }; <|wait: transfer; $drop-incoming>"
  # A disk fails or lags, and then the power fails.
  - "wait: <leader|ack|write>; $bad-disk; wait: healed; $short-delay; $power-failure-many"
  - "wait: write; disk-error: { target: all, errors: 1, limit: none, for: 0.3..0.6T }; wait: healed; $power-failure-all"
  - "wait: leader; <$leader-failure|$force-election>; wait: <vote|campaign|truncate>; $power-failure-many"
  - "wait: leader; disk-slow: { target: <actor|pair|others>, sync: 0.1..0.5T, for: 2..3T }; <$cut-off-neighbour|>; wait: 0.5..1T; $crash-many"
  - "wait: <write|commit|snapshot>; $crash-many; <$fault-at-moment|>"
  # Old messages arrive under a new leader.
  - $stale-leader
  - "wait: leader; $stale-messages; wait: 0.1..0.5T; $leader-failure; <$fault-at-moment|>"
  - "$bad-entries; wait: leader; $leader-failure; wait: <elected|healed>; <$fault|>"
  # One slow link keeps old answers on their way while the leader is cut off.
  - "wait: leader; network: { target: actor, peer: neighbour, direction: <incoming|both>, delay: 0.5..2T, for: 3..5T }; wait: 0..1T; <$any-partition|$pause|$cut-off-rest>"
  # One link stays cut through many elections.
  - "network: { target: n1, peer: n2, loss: 100% }; wait: leader; <wait: 2..3T|$leader-failure; wait: elected; wait: 1..2T>"
  # A node falls behind and needs a snapshot.
  - "<$bad-snapshots|$bad-snapshots|>; wait: <leader|ack>; $fall-behind; wait: 0.5..1T; take-snapshot: { target: others }; wait: <install|healed>; <$fault|$leader-failure>"
  - "$replayed-snapshots; wait: ack; $fall-behind; wait: 0.5..1T; take-snapshot: { target: others }; wait: install"
  - "$slow-disks; wait: <leader|ack>; take-snapshot: { target: all }; wait: <0.02..0.15T|snapshot>; <$crash|$crash-many>"
  - "wait: <leader|ack>; $crash-in-snapshot; wait: 0.1T; <$fault-elsewhere|>"
  - "wait: <leader|ack>; $crash-at; <$fault-elsewhere|>"
  # The members change while the leaders do.
  - "$wait-for-leader; $isolate-or-split; $member-change; wait: elected; <$isolate-or-split|>; $member-change"
  - "$wait-for-leader; $split; $member-change; wait: config; $member-change; wait: config; $member-change"
  - "$wait-for-leader; $isolate; wait: 0.1..0.4T; $member-change; wait: elected; wait: commit; take-snapshot: { target: all }; wait: install"
  - "wait: leader; $member-change; wait: 0.2..0.5T; $member-change; wait: config; $short-delay; <$any-partition|$crash|$crash-many>"

# What a store gets when it is the turn of a pattern that it cannot take. Actions and faults on single messages force a rare order of events.
# Without them that takes timing, which succeeds less often, so those patterns get more turns.
substitute: [$late-pre-vote, $late-pre-vote, $stale-leader, $majority-loses-power, $majority-catches-up, $majority-catches-up, $pattern, $pattern, $pattern]

# The messages of a leader arrive after its successor has acknowledged a write, and has been cut off.
stale-leader:
  - "$wait-for-leader; hold-traffic: { target: actor, direction: <outgoing|both>, for: 2.5..3T }; wait: elected; wait: write;
    partition: { shape: isolate, target: actor, for: 3..3.5T }; wait: 2T"
# Two candidates cannot reach each other, and the node between them restarts after its vote.
voter-restarts:
  - "$wait-for-leader; network: { target: actor, delay: 0.05..0.1T, for: 4T }; $separate-halves; $kill-and-restart; wait: vote; <|wait: vote>;
    $quick-restart; wait: 2T"
# The same for a store with pre-votes. The node grants both of them. One grant arrives only after the node has voted for the other
# candidate, and has restarted. The delay keeps the winner's first entry away from it until then.
late-pre-vote:
  - "$wait-for-leader; $separate-halves; $kill-and-restart; wait: restart;
    hold-traffic: { target: actor, peer: predecessors, for: 1.8..1.9T }; hold-traffic: { target: actor, peer: successors, for: 1.3T };
    wait: 1T; network: { target: actor, peer: successors, direction: incoming, delay: 0.2..0.25T, for: 1.5T };
    wait: healed; wait: vote; $kill-and-restart; wait: 2T"
separate-halves: ["network: { target: successors, peer: predecessors, loss: 100%, for: 5T }"]
kill-and-restart: ["kill: { target: actor, limit: none, for: 0.01T }"]
# The smallest majority takes writes. Its nodes with slow disks lose power, and must form the next majority without its other nodes.
majority-loses-power:
  - "$wait-for-leader; network: { target: actor, peer: predecessors, loss: 100%, for: 1.2T };
    <$leader-loses-power|$leader-loses-power|$followers-lose-power>; wait: 2.5T"
leader-loses-power:
  - "disk-slow: { target: actor, sync: 0.6T, for: 1.2T }; wait: 0.3..0.5T;
    partition: { shape: isolate, target: successors, for: 3.5T }; power-failure: { target: actor, limit: none, for: 0.3T }"
followers-lose-power:
  - "disk-slow: { target: successors, sync: 0.6T, for: 1.2T }; wait: 0.3..0.5T;
    partition: { shape: isolate, target: actor, for: 3.5T }; power-failure: { target: successors, limit: none, for: 0.3T }"
# Followers lose messages, and catch up on slow disks, so the leader repeats itself. It depends on them for its majority, and crashes
# between their first sync and their second.
majority-catches-up:
  - "$wait-for-leader; disk-slow: { target: successors, sync: 0.9T, for: 2.5T }; network: { target: actor, peer: successors, loss: 100%, for: 0.7T };
    wait: 0.3T; network: { target: actor, peer: predecessors, loss: 100%, for: 2.2T };
    wait: 0.3T; connections: { target: successors, how: reset, for: 0.3T };
    wait: 1.5..1.8T; kill: { target: actor, limit: none, for: 2.5T }; wait: 2.5T"
# For reads at a deposed leader. It was frozen while it was replaced, and wakes up where only clients reach it.
leader-wakes-alone:
  - "$wait-for-leader; partition: { shape: isolate, target: actor, for: 3T }; pause: { target: actor, limit: none, for: 2..2.3T }; wait: 3.5T"
# The replies of its smallest majority queue up, so it still gets them after it was replaced. The delays add up in small steps,
# because TCP would stall after one large step.
congested-leader:
  - "$wait-for-leader; $late-replies 0.2T }; wait: 1.1T; $late-replies 0.35T }; wait: 1.3T; $late-replies 0.55T }; wait: 1.7T;
    $late-replies 0.7..1T }; wait: 4T; network: { target: actor, peer: predecessors, loss: 100% }; wait: 2.4..3T;
    network: { target: actor, peer: successors, direction: outgoing, loss: 100% }; wait: 2.7T"
late-replies: ["network: { target: actor, peer: successors, direction: incoming, delay:"]
# For leases: the leader is stuck until its own deadlines have passed, while clients renew at its successor.
stuck-leader:
  - "wait: write; wait: 0.5..1T; wait: leader; $hang-beyond-ttl"
hang-beyond-ttl:
  - "disk-slow: { target: actor, hold: syncs, for: $beyond-ttl }"
  - "disk-slow: { target: actor, hold: syncs, for: $beyond-ttl }"
  - "<pause: {|partition: { shape: isolate,> target: actor, for: $beyond-ttl }"
# An episode has a time that fits its TTL in the place of this one.
beyond-ttl: [3..5T]

# What an episode adds to its first pattern, and what it has if no pattern fits the store.
second-pattern: ["wait: 0.5..2T; $pattern"]
final-wait: ["wait: 1..3T"]
fault-after-write: ["wait: write; $fault"]
# With --upgrade-from, each node gets this step. NODE stands for its name.
upgrade: ["upgrade: { target: NODE, back: false, for: 0.01T }; wait: 0.3..1T"]

# Planned restarts. An episode has a `cluster-stop` and an `operation`. A node that ignores SIGTERM is killed, as by a service manager.
cluster-stop:
  # The followers learn late what is committed. The leader comes back last, so they must have kept all that they acknowledged.
  - "$wait-for-leader; network: { target: actor, direction: outgoing, delay: 0.2..0.3T, for: 1.5T }; wait: 0.4..0.6T; wait: write; wait: leader;
    $sigterm target: others, for: 0.01..0.2T }; $sigterm target: actor, for: 2.3..2.8T }; wait: 2T; wait: healed; wait: 0.5T"
# The nodes come back in any order. A store that does not report its leader has this in the place of `cluster-stop`.
unordered-stop:
  - "$replication-lag; $sigterm target: actor, for: 0.01..2T }; $sigterm target: neighbour, for: 0.01..2T }; $sigterm target: rest, for: 0.01..2T }; wait: 2.5..3T"
operation:
  - $unordered-stop
  - "wait: write; $stop-signal target: all, for: 0.01..0.3T }; wait: restart; wait: 1..2T"
  - "wait: write; rolling-restart: { then: kill, grace: 2T, out: 0.01..0.2T, between: 0.2..1.2T }; wait: restart; wait: 3T"
  - "wait: write; rolling-restart: { then: kill, $short-grace, out: 0.01T, between: 0.1..0.6T }; wait: restart; wait: 2T"
  - "wait: <leader|write>; $stop-signal target: <actor|pair|others>, for: 0.1..1.5T }; wait: healed; wait: 0.5..1T"
  - "wait: <snapshot|install|elected|restart>; $stop; wait: healed; wait: 0.5T"
  - $replacement
  - $replacement
# A member is replaced, and then the leader is stopped, so that the new one matters.
replacement: ["$wait-for-leader; $member-change; wait: <healed|config>; $wait-for-leader; $sigterm target: actor, for: 1..2T }; wait: healed"]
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

# One cycle of an episode that looks for leaks. It has one fault, and some node runs through all cycles.
election-cycle: ["$wait-for-leader; pause: { target: actor, limit: none, for: 1.7T }; wait: healed; wait: 0.2T"]
leak-cycle:
  - $election-cycle
  - $election-cycle
  - "$wait-for-leader; partition: { shape: isolate, target: actor, for: 1.7T }; wait: healed; wait: 0.2T"
  - "wait: write; kill: { target: n1, limit: none, for: 0.3T }; wait: restart; wait: 1T"
  - "wait: write; $sigterm target: n2, for: 0.3T }; wait: restart; wait: 1T"
  - "$wait-for-leader; <transfer-leader: { target: neighbour }|take-snapshot: { target: all }>; wait: 1T"
# An episode with many keys begins with this. The node misses so many writes that it needs a snapshot.
long-absence:
  - "wait: leader; <kill: {|partition: { shape: isolate,> target: neighbour, for: 2..2.8T }; wait: healed; wait: 1T"
  - "wait: write; kill: { target: neighbour, for: 2..2.8T }; wait: healed; wait: 1T"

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
operator-activity: ["wait: write; $store-action; wait: 0.3..1T"]
restart: ["wait: <write|leader>; kill: { target: actor, limit: none, for: <0.01|0.5..2>T }; wait: restart; wait: 0.5..1T"]
restart-all: ["wait: write; kill: { target: all, limit: none, for: 0.01T }; wait: restart; wait: 1T"]

# A fault that lasts for the whole episode.
background: [$latency, $latency, $slow-disks, $bad-entries, $bad-votes, $bad-snapshots]
wait-for-leader: ["wait: write; wait: leader"]
fault-at-moment: ["wait: $moment; $short-delay; $fault"]
moment: [leader, campaign, vote, elected, elected, deposed, append, ack, commit, snapshot, restart, healed, write, 0.2..1.5T]
short-delay: ["", "", "wait: 0.01..0.1T", "wait: 0.05..0.5T"]
fault: [$any-partition, $any-partition, $crash, $crash, $quick-restart, $pause, $crash-many, $fault-elsewhere, $stop, $bad-disk, $clock, $admin-command, $member-change, $bad-link, $crash-at]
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
cut-off-neighbour: ["network: { target: actor, peer: neighbour, loss: 100%, for: 2.5..4T }"]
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
power-failure-all: ["power-failure: { target: all, limit: none, for: 0.01..0.3T }"]
power-failure-many: [$power-failure-all, $power-failure-all, "power-failure: { target: pair, limit: none, for: 0.01..0.5T }"]
crash-many:
  - $power-failure-many
  - "$kill-or-power-failure target: <all|others|majority>, limit: none, for: 0.01..0.5T }"
crash-at:
  - "crash-at: { target: actor, point: <hard_state_mid_write|wal_mid_record|before_fsync|after_local_append>, for: 1..2T }"
  - "crash-at: { target: actor, point: <after_send_to_k|mid_apply|after_apply_before_reply|config_append>, for: 1..2T }"
crash-in-snapshot:
  - "crash-at: { target: actor, point: <snapshot_write|snapshot_fsync|snapshot_rename|snapshot_compact|install_chunk_n>, for: 1..2T }"

slow-disks: ["disk-slow: { target: all, sync: 0.02..0.08T }"]
bad-disk:
  - "disk-error: { target: <actor|pair|all>, on: <sync|sync|write>, errors: <1|1|0>, limit: none, for: 0.2..1T }"
  - "disk-full: { target: <actor|pair|all>, as: <full|read-only>, limit: none, for: 0.3..1T }"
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
with-action:
  - "wait: <write|leader>; $store-action; $short-delay; $store-action"
  # Actions such as a compaction run on a timer in production, so they meet every state of the data.
  - "$action-after-write; $action-after-write; $action-after-write; $action-after-write; $action-after-write; $action-after-write"
  - "wait: <write|leader>; $store-action; $short-delay; $fault"
  - "wait: <write|leader>; $fall-behind; wait: 0.3..1T; $store-action; wait: healed"

duplicate-or-delay: ["how: duplicate", "how: delay, by: 0.1..0.4T", "how: delay, share: 50%, by: 0.2..1.5T"]
bad-votes: ["messages: { target: all, kinds: <[vote-reply]|[request-vote]|[request-vote, vote-reply, pre-vote-reply]>, $duplicate-or-delay }"]
bad-entries: ["messages: { target: all, kinds: <[append-entries]|[append-entries, probe]|[append-reply, heartbeat-reply]>, $duplicate-or-delay }"]
bad-snapshots: ["messages: { target: all, kinds: <[install-snapshot]|[install-snapshot]|[install-reply]>, $duplicate-or-delay }"]
replayed-snapshots: ["messages: { target: all, kinds: [install-snapshot, install-reply, probe], how: replay, for: 3..5T }"]
stale-messages:
  - "hold-traffic: { target: actor, peer: <neighbour|others>, direction: outgoing, for: 2..3T }"
  - "hold-traffic: { target: actor, peer: <neighbour|others>, direction: incoming, for: 2..4T }"
  # TCP delivers nothing twice, so only the bundled node can do these.
  - "messages: { target: actor, direction: outgoing, kinds: [append-entries, install-snapshot], how: replay, for: 2..3T }"
  - "messages: { target: <actor|all>, kinds: [append-reply, heartbeat-reply, vote-reply], how: replay, for: 2..4T }"
