# The faults that `hunt` draws. A correct store survives all of them.
#
# Each name has a list of alternatives. An alternative is a text of steps, with `;` between them.
#   $name    one alternative of that name
#   <a|b>    one of these texts
#   1..3T    a time between 1 and 3 beats. A beat is the time that the store needs to replace its leader.
# An alternative that the store cannot take is drawn again.

# A fault that has a `swarm_group` in its description and stands nowhere below is drawn too, with its default settings:
# it gets an alternative of `storm` and one of `strike`.

storm:
  # Any fault at any moment.
  - "wait: leader; $depose; $aimed; $aimed"
  - "wait: <leader|write>; $strike; $aimed; $aimed"
  - "wait: write; $crash; wait: <restart|healed>; $soon; $strike"
  # Each new leader is cut off at once, so that the logs differ.
  - "wait: leader; $cut; wait: elected; $soon; $cut; wait: elected; $soon; <$cut|$crash>"
  - "$latency; wait: leader; $cut; wait: <elected|vote>; $cut; wait: elected; wait: <commit|ack>; $cut"
  - "$latency; wait: leader; $isolate; wait: elected; $isolate; wait: elected; wait: commit; <$isolate|$crash>"
  # A deposed leader comes back while its successor fails.
  - "wait: leader; $cut; wait: healed; $soon; $around"
  # Votes are late or come twice, and voters restart.
  - "$bad-votes; wait: leader; $depose; wait: <vote|campaign|elected>; <$blink|$blink|$cut|$rivals>"
  - "$bad-votes; wait: leader; $depose; wait: <campaign|0.5..0.7T>; $rivals; wait: <vote|campaign>; <$rivals|$blink|>"
  # The leader is cut off, and an election begins early, perhaps after a restart of the voters.
  - "$serving; $isolate; campaign: { target: neighbour }"
  - "$serving; $isolate; kill: { target: others, limit: none, for: 0.01T }; wait: restart; campaign: { target: actor }"
  # The leader is cut off while its clock is wrong, while it takes a snapshot, or while it hands over.
  - "$serving; $isolate; $clock"
  - "$serving; $isolate; $soon; take-snapshot: { target: actor }; wait: healed"
  - "$serving; $late-news; transfer-leader: { target: neighbour }; <|wait: transfer; $deaf>"
  # A disk fails or lags, and then the power fails.
  - "wait: <leader|ack|write>; $bad-disk; wait: healed; $soon; $blackout"
  - "wait: write; disk-error: { target: all, errors: 1, limit: none, for: 0.3..0.6T }; wait: healed; $all-dark"
  - "wait: leader; <$depose|$rivals>; wait: <vote|campaign|truncate>; $blackout"
  - "wait: leader; disk-slow: { target: <actor|pair|others>, sync: 0.1..0.5T, for: 2..3T }; <$lose-neighbour|>; wait: 0.5..1T; $outage"
  - "wait: <write|commit|snapshot>; $outage; <$aimed|>"
  # Old messages arrive under a new leader.
  - "wait: leader; $ghosts; wait: 0.1..0.5T; $depose; <$aimed|>"
  - "$bad-entries; wait: leader; $depose; wait: <elected|healed>; <$strike|>"
  # One slow link keeps old answers on their way while the leader is cut off.
  - "wait: leader; network: { target: actor, peer: neighbour, direction: <incoming|both>, delay: 0.5..2T, for: 3..5T }; wait: 0..1T; <$cut|$pause|$lose-rest>"
  # One link stays cut through many elections.
  - "network: { target: n1, peer: n2, loss: 100% }; wait: leader; <wait: 2..3T|$depose; wait: elected; wait: 1..2T>"
  # A node falls behind and needs a snapshot.
  - "<$bad-snapshots|$bad-snapshots|>; wait: <leader|ack>; $absence; wait: 0.5..1T; take-snapshot: { target: others }; wait: <install|healed>; <$strike|$depose>"
  - "$echoes; wait: ack; $absence; wait: 0.5..1T; take-snapshot: { target: others }; wait: install"
  - "$slow-disks; wait: <leader|ack>; take-snapshot: { target: all }; wait: <0.02..0.15T|snapshot>; <$crash|$outage>"
  - "wait: <leader|ack>; $crash-in-snapshot; wait: 0.1T; <$around|>"
  - "wait: <leader|ack>; $crash-at; <$around|>"
  # The members change while the leaders do.
  - "$serving; $divide; $change; wait: elected; <$divide|>; $change"
  - "$serving; $split; $change; wait: config; $change; wait: config; $change"
  - "$serving; $isolate; wait: 0.1..0.4T; $change; wait: elected; wait: commit; take-snapshot: { target: all }; wait: install"
  - "wait: leader; $change; wait: 0.2..0.5T; $change; wait: config; $soon; <$cut|$crash|$outage>"

# What goes on while a trap waits for crash points.
stirring:
  - "wait: write; wait: 0.5..1T"
  - "wait: leader; $isolate; wait: healed; wait: 0.5T"
  - "wait: write; take-snapshot: { target: all }; wait: 0.3..0.6T"
  - "wait: write; take-snapshot: { target: all }; wait: 0.3..0.6T; take-snapshot: { target: all }; wait: 0.3..0.6T"
  - "wait: ack; $isolate; wait: 0.5..1T; take-snapshot: { target: others }; wait: healed; wait: 0.5T"
operating: ["wait: write; $action; wait: 0.3..1T"]
restart: ["wait: <write|leader>; kill: { target: actor, limit: none, for: <0.01|0.5..2>T }; wait: restart; wait: 0.5..1T"]
all-restart: ["wait: write; kill: { target: all, limit: none, for: 0.01T }; wait: restart; wait: 1T"]

# A state of the cluster for the whole episode.
weather: [$latency, $latency, $slow-disks, $bad-entries, $bad-votes, $bad-snapshots]
serving: ["wait: write; wait: leader"]
aimed: ["wait: $moment; $soon; $strike"]
moment: [leader, campaign, vote, elected, elected, deposed, append, ack, commit, snapshot, restart, healed, write, 0.2..1.5T]
soon: ["", "", "wait: 0.01..0.1T", "wait: 0.05..0.5T"]
strike: [$cut, $cut, $crash, $crash, $blink, $pause, $outage, $around, $bad-disk, $clock, $order, $change, $bad-line, $crash-at]
depose: [$cut, $cut, $isolate, $crash, $pause]
absence: [$isolate, $crash, "messages: { target: actor, kinds: [append-entries], how: drop, for: 1..1.5T }"]
permanent:
  - "<kill|pause>: { target: <leader|any> }"
  - "partition: { shape: <isolate-leader|isolate> }"

isolate: ["partition: { shape: isolate, target: actor, for: 1.2..3T }"]
split: ["partition: { shape: split, target: pair, for: 1.5..3T }"]
divide: [$isolate, $split]
cut:
  - $isolate
  - $divide
  - $divide
  - "partition: { shape: one-way, target: actor, direction: <outgoing|outgoing|incoming>, for: 1.2..3T }"
deaf: ["partition: { shape: one-way, target: actor, direction: incoming, for: 1..2T }"]
lose-neighbour: ["network: { target: actor, peer: neighbour, loss: 100%, for: 2.5..4T }"]
late-news: ["network: { target: actor, direction: incoming, delay: 0.1..0.3T, for: 1..2T }"]
lose-rest: ["network: { target: actor, peer: rest, loss: 100%, for: 2.5..4T }"]
around:
  - "partition: { shape: <majority|bridge|ring|isolate-leader|isolate-leader>, for: 1..3T }"
  - "<kill|pause>: { target: <leader|neighbour>, limit: none, for: 1..2T }"
latency: ["network: { target: all, delay: 0.02..0.08T }"]
bad-line:
  - "network: { target: actor, links: <nodes|all>, delay: 0.1T, jitter: 0.1T, loss: <5|20>%, for: 1..3T }"
  - "network: { target: actor, links: clients, direction: outgoing, delay: 0.3..1T, for: 1..2T }"
  - "connections: { target: actor, how: <reset|stall>, links: all, for: 0.5..2T }"
  - "flap: { target: actor, down: 0.3..1T, up: 0.1..0.5T, for: 2..4T }"

pause: ["pause: { target: actor, limit: none, for: 1..2.5T }"]
down: ["kill: {", "power-failure: { unsynced: <lost|lost|some>,"]
crash: ["$down target: actor, limit: none, for: 0.3..2T }"]
blink: ["$down target: actor, limit: none, for: 0.01T }"]
all-dark: ["power-failure: { target: all, limit: none, for: 0.01..0.3T }"]
blackout: [$all-dark, $all-dark, "power-failure: { target: pair, limit: none, for: 0.01..0.5T }"]
outage:
  - $blackout
  - "$down target: <all|others|majority>, limit: none, for: 0.01..0.5T }"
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

rivals: ["campaign: { target: <all|others|neighbour> }"]
order: [$rivals, "transfer-leader: { target: neighbour }", "take-snapshot: { target: <actor|all> }"]
change: ["change-members: { target: actor, how: <remove|remove|[remove, add]|[remove, add-witness]|replace> }"]
# A store file has `rejoin` in the place of `change`, and its own actions in the place of `action`.
rejoin: ["remove-member: { target: <actor|neighbour>, for: 1..2T }"]
action: ["action: { name: compact }"]
acting:
  - "wait: <write|leader>; $action; $soon; $action"
  - "wait: <write|leader>; $action; $soon; $strike"
  - "wait: <write|leader>; $absence; wait: 0.3..1T; $action; wait: healed"

disorder: ["how: duplicate", "how: delay, by: 0.1..0.4T", "how: delay, share: 50%, by: 0.2..1.5T"]
bad-votes: ["messages: { target: all, kinds: <[vote-reply]|[request-vote]|[request-vote, vote-reply, pre-vote-reply]>, $disorder }"]
bad-entries: ["messages: { target: all, kinds: <[append-entries]|[append-entries, probe]|[append-reply, heartbeat-reply]>, $disorder }"]
bad-snapshots: ["messages: { target: all, kinds: <[install-snapshot]|[install-snapshot]|[install-reply]>, $disorder }"]
echoes: ["messages: { target: all, kinds: [install-snapshot, install-reply, probe], how: replay, for: 3..5T }"]
ghosts:
  - "messages: { target: actor, direction: outgoing, kinds: [append-entries, install-snapshot], how: <hold|replay>, for: 2..3T }"
  - "messages: { target: <actor|all>, kinds: [append-reply, heartbeat-reply, vote-reply], how: <hold|replay>, for: 2..4T }"
