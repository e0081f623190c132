"""The habits and the bugs of the store. A habit is unusual but correct, and a bug breaks a promise.

The settings `habits` and `bugs` each take names joined by `+`. A name applies at every node and at every opportunity, unless it is
narrowed: `drifts@n3` applies at one node, `stale:3` only at the third opportunity, and `drifts/7` at every seventh. Opportunities are
counted and never drawn, so a run does not depend on chance.

To add one, describe it here, ask `has` or `strikes` where it acts, and use it in a test, such as a row of `../live/checks/rows.rs`.
"""

import collections
import os
import re
import sys

HABITS = {
    "async": "The leader acknowledges a write before any follower has it.",
    "backs-off": "After a campaign, the node leaves the elections to the others for 8 s.",
    "block-aligned": "The log is preallocated, and each record fills whole blocks of 4 KiB.",
    "busy": "The node refuses a call, and says that it had no effect.",
    "checkpoints": "Before each write, the node saves the value in the file `snap`. It prints what it finds there at its start.",
    "deduplicates": "An append of an element that the list already has changes nothing.",
    "drains": "After SIGTERM the node serves for a while, and then exits with the code 143.",
    "escapes": "The node puts sequences that control a terminal into its log, and into the error with which it refuses a delete.",
    "expiring-locks": "A lock expires after one second.",
    "failover": "Every node may stand for election. Otherwise only n1 does.",
    "file-cache": "The node opens a file after each pause, and keeps the last eight open.",
    "flickers": "A write of 99 has an unknown outcome, and only the next read shows it. That is not linearizable.",
    "follower-reads": "A node reads its own state, once it has applied all that was committed before the read.",
    "gaps": "Offsets, revisions, tokens and ids grow by more than one.",
    "has-child": "At the action `break`, a child process of the node dies by the signal in the variable CHILD_SIGNAL.",
    "identity": "The node writes the file `identity` at its first start, and the file `epoch` at each later one.",
    "ignores-cuts": "The node replaces a leader that is paused, but none that is cut off.",
    "ignores-sigterm": "The node goes on after SIGTERM.",
    "in-memory": "The node keeps nothing across a restart, which is correct if no client relies on it.",
    "in-other-folder": "The node keeps its vote and its entries below the folder in the variable OTHER_FOLDER.",
    "in-working-directory": "The node keeps its vote and its entries in `./db`.",
    "keeps-reserve": "After the action `break`, the node silently refuses writes while its disk has less than 16 MiB left.",
    "lagging-range": "A follower postpones the writes to one range of keys.",
    "lagging-shard": "A follower postpones the writes to half of the keys, by their hash.",
    "late-add": "The node gives an add an unknown outcome, and shows its element one read late.",
    "late-routes": "For its first 4 s, the node answers all but its peers with 404.",
    "late-writes": "A restarted node refuses writes until it has got a read.",
    "lists-spare": "The list of members calls the last one a spare.",
    "local-reads": "Every node answers reads from its own state.",
    "log-time": "The time of the log follows the leader's monotonic clock, and not its wall clock.",
    "makes-files": "At the action `break`, the node makes 200 files. If that fails, it exits without a message.",
    "needs-bootstrap": "A restarted node serves no client until it has got POST /bootstrap/now.",
    "needs-format": "The node serves no client until it has got POST /format/now. It refuses a second such request.",
    "needs-token": "A client's POST needs the header `X-Key: sesame`.",
    "no-length": "An answer has no length, and ends with its connection. TLS ends without close_notify.",
    "preallocates": "At the action `break`, the node preallocates 64 MiB. If that fails, it removes the file and gives up.",
    "prints-message": "The node prints the variable MESSAGE at each start.",
    "quiet-leader": "The leader refuses clients, and takes only the calls that followers pass on.",
    "read-repair": "A follower misses a write, and gets it when the key is read.",
    "redirects": "A follower answers calls with 307, and does not pass them on.",
    "removes-dead": "The leader removes a member that has answered before, and that it now fails to reach.",
    "renamed-files": "The names of the files beside the log end with `.dat`.",
    "retires": "A leader that has been replaced serves no client and is not ready, until it has got POST /rejoin/now.",
    "second-disk": "The node keeps its vote and the position of its log outside its data too. So it knows what it has lost.",
    "shares-log": "A voter hands its entries to a candidate that lacks them. So a campaign succeeds at any node.",
    "short-pages": "A poll or a watch returns at most two entries.",
    "size-limit": "A value of more than 4 KiB is refused.",
    "slow-after-cuts": "The node waits 3 s longer for a leader that is cut off than for one that is paused.",
    "slow-first-start": "The first start takes 11 s.",
    "slow-members": "The node takes 1.5 s to list the members.",
    "slow-restart": "A restart takes 2 s.",
    "slow-role": "The node takes 500 ms to say whether it leads.",
    "snapshots": "The node replaces its log by a snapshot after every 30 entries.",
    "spare-writer": "A restarted follower takes writes only in the place of a member that does not answer.",
    "stamps-on-arrival": "An entry has the time of the follower that took the call, and not that of the leader.",
    "takes-over": "A follower campaigns when it gets a call.",
    "ttl-in-ms": "A TTL arrives in milliseconds.",
    "unanswered-appends": "The node carries out an append, and gives it an unknown outcome.",
    "unanswered-deletes": "The node carries out each delete, and gives it an unknown outcome.",
    "unanswered-dequeues": "The node carries out a dequeue that finds an element, and gives it an unknown outcome.",
    "unanswered-writes": "The node does the same for the writes to some keys of the audit.",
    "unanswered-writes-lag": "A follower misses those writes, and gets each one when its key is read.",
    "unordered": "A queue delivers its newest element first.",
    "unready-until-format": "The node answers GET /ready with 501 until it has got POST /format/now.",
    "unsaved-votes": "Each start reports term 1 and a vote in it that is never saved, in a log file of its own.",
    "whole-seconds": "The deadline of a lease is rounded down to a whole second.",
    "witness": "The node votes and keeps the log, but has no data.",
}

BUGS = {
    # The start and the files beside the log, in startup.py, side_files.py and storage.py.
    "compares-clocks": "The node prints a forbidden line if its clock outruns the start times of threads. With `crashes`, it exits.",
    "crashes-at-long-value": "The node aborts when a client writes more than 500 bytes.",
    "crashes-at-text": "The node holds only numbers, and aborts when a client writes a text.",
    "crashes-in-audit": "The node aborts when the audit reads a key.",
    "crashes-in-format": "The node aborts at POST /format/now.",
    "crashes-on-write": "The node exits with the variable MESSAGE when a client writes.",
    "hangs-at-restart": "A restarted node never listens.",
    "hangs-in-rewrite": "A thread hangs after it has opened a file beside the log, and before it writes to that file.",
    "in-place": "The files beside the log are written under their final names, so a crash can leave them empty.",
    "migrates-in-place": "The new version empties the file `layout` before it writes it again, and does not start if that is empty.",
    "never-restarts": "A restarted node exits with the variable MESSAGE.",
    "never-starts": "The node exits with the variable MESSAGE at each start.",
    "panics-in-audit": "The node prints a forbidden line without a line feed when the audit reads a key.",
    "reads-once": "A restarted node refuses all reads.",
    "retires-after-pause": "The node also waits for POST /rejoin/now after a pause, although it has never led.",
    "starts-empty": "A node that cannot read its files starts without its data.",
    "unsynced-version": "The node does not sync the contents of the file `version`, and raises an exception if they are lost.",
    # The answers to clients, in machine.py.
    "constant-reads": "Every read returns 7.",
    "deletes-for-good": "A key that was deleted ignores all later writes.",
    "drops-short-leases": "A lease with a TTL below a minute expires at once.",
    "first-write-wins": "A key that has a value ignores all later writes.",
    "forgets": "An update is acknowledged and not applied.",
    "garbles": "An echo loses its last character.",
    "halves-ttl": "A lease expires after half of its TTL.",
    "ignores-deletes": "A delete is acknowledged and not applied.",
    "ignores-tokens": "A write with an old fencing token is accepted.",
    "last-write-wins": "A write is dropped if the key's last write has a later wall-clock time.",
    "loses-first-keys-everywhere": "Writes to the first keys of the audit are acknowledged and not applied.",
    "never-expires": "A lease never expires.",
    "halves-transfer": "A transfer takes from one account, and gives nothing to the other.",
    "backup-revives": "A backup has the keys that were deleted.",
    "old-backup": "A backup lacks the newer half of the keys.",
    "repeats": "An update is applied twice, or an id is given out twice.",
    "revives": "An expired key is missing for one read, and then stays for ever.",
    "skips": "A poll or a watch leaves out its first entry.",
    "stale": "A repeated read returns the value before the last write.",
    "token-falls": "A lock gets a lower fencing token than the holder before.",
    "truncates": "Only the first 500 bytes of a value are stored.",
    # The replicas, in replica.py and raft.py.
    "commit-stands": "A follower stops advancing its commit index.",
    "drifts": "A follower skips an update for good.",
    "keeps-deleted": "A follower skips a delete.",
    "loses-first-keys": "A follower skips all writes to the first twelve keys of the audit.",
    "new-entries": "The new version logs a write as a new kind of entry, which the old version skips.",
    "skips-unanswered": "A follower skips the writes of the habit `unanswered-writes`.",
    # Elections, quorums and members, in raft.py.
    "blind-heartbeats": "A thread of its own sends heartbeats, even if the leader is stuck.",
    "denies-timeouts": "A call that is not committed within 500 ms is reported as failed.",
    "elects-anyone": "A node votes for a candidate whose log lacks entries.",
    "expels": "The leader removes the last member after a write.",
    "half-quorum": "Half of the members are a quorum.",
    "ignores-new-members": "A new member counts for the quorum, but gets no messages.",
    "impatient": "A peer that has not answered within 90 ms gets no message for 8 s.",
    "installs-nothing": "A follower takes the index of a received snapshot, and keeps its own state.",
    "leader-reads": "The leader answers reads without asking whether it still leads.",
    "leads-when-removed": "A removed leader takes no calls, but does not step down.",
    "lease-reads": "The leader answers reads for a second after a round of heartbeats, by its own clock.",
    "needs-all": "An entry is committed only when all members have it.",
    "never-replicates": "The node takes itself for the only member.",
    "overlaps-changes": "A change of members does not wait for the commit of the one before.",
    "resolves-once": "The node resolves the names of its peers only when it starts.",
    "slow-reelection": "A node that hears of a later term does not campaign for 8 s.",
    "stays-behind": "A restarted node accepts no entries.",
    "sticky": "A node ignores candidates while it hears a leader, although leaders do not check their quorum.",
    "trusts-acks": "A follower gives up if it lacks an entry that it has acknowledged.",
    "waits-forever": "Messages to peers have no timeout.",
    # The files, in journal.py and storage.py.
    "fresh-without-vote": "A node without a vote file discards its log.",
    "hangs-until-restart": "After an error of its disk, the node does nothing until it is restarted.",
    "hangs-on-errors": "After an error of its disk, or if it cannot accept a connection, the node does nothing for 8 s.",
    "ignores-disk-errors": "The node goes on after a failed write or sync.",
    "mishandles-errors": "After an error of its disk, the node dies of a call on `None`.",
    "never-syncs": "The node does not sync the contents of its files.",
    "refuses-torn-tail": "The node does not start if the last record of its log is torn.",
    "skips-damage": "The node silently drops a damaged snapshot, or its log from a damaged record on.",
    "snapshots-in-place": "A snapshot is written under its final name.",
    "syncs-often": "Each record is synced twelve times.",
    # The connections, in server.py.
    "leaks-connections": "The node never closes a connection that it has accepted.",
    "overstates-length": "A page of a set is one byte shorter than its header says. This needs `no-length`.",
    # The process, in node.py. The last six begin with the action `break`.
    "botches-shutdown": "After SIGTERM the node leaves a file that keeps it from starting.",
    "drops-deletes": "The new version refuses every delete.",
    "forgets-member": "The node does not list the last member.",
    "forgets-removal": "The node lists the members of its first start.",
    "founds-again": "If n1 restarts without its data, it founds a new cluster of its own.",
    "forwards-once": "A restarted follower refuses writes.",
    "half-made": "The node does not start if it has crashed between the creation of two files.",
    "hasty-transfer": "The target of a transfer campaigns before it has caught up.",
    "refuses-reads": "The node refuses a read, and says that it had no effect.",
    "rare-reads": "The node refuses 15 of 16 reads.",
    "serves-early": "A restarted node answers reads before it has applied its log.",
    "serves-once": "A restarted node refuses all calls.",
    "shard-needs-all": "While a member is down, a restarted node refuses half of the keys. The key `marker` is in the other half.",
    "sulks": "After a pause, the node refuses all calls, even after a restart.",
    "watchdog": "The node aborts when it notices that it has stood still.",
    "floods": "The node opens 100 descriptors after each pause, until it nears its limit.",
    "leaks": "The node opens one descriptor after each pause.",
    "blames-disk": "The node gives up with a disk error that it has not got.",
    "blames-space": "The node gives up for a lack of space that it has not met.",
    "crashes": "The node aborts.",
    "exits": "The node exits with the code 0.",
    "refuses-writes": "The node serves only reads, even after a restart.",
    "refuses-until-restart": "The node serves only reads until it is restarted.",
    # The logs, the status and the assertions, in reports.py. Some also act in written_trace.py.
    "all-lead": "The status of every node says that it leads.",
    "asserts": "An assertion fails.",
    "commit-falls": "The commit index falls by one.",
    "commit-resets": "The commit index falls to the first entry.",
    "panics": "The node prints a forbidden line.",
    "second-leader": "Another node says that it leads the same term.",
    "term-falls": "The term falls by one.",
    "votes-twice": "The node votes for a second candidate.",
    # The rules of Raft that only a trace shows, in written_trace.py.
    "acks-before-sync": "A follower acknowledges an entry that is not durable.",
    "appends-other-entry": "A follower logs another entry at the same index and term.",
    "applies-other-entry": "A follower applies another entry at the same index.",
    "commits-alone": "The leader commits an entry that nobody has acknowledged.",
    "drops-acked-entry": "A follower removes an entry that it has acknowledged in this term.",
    "keeps-removed-config": "A node keeps a configuration whose entry has left its log.",
    "leader-truncates": "The leader removes an entry of its own log.",
    "leads-without-entry": "A node that lacks a committed entry is elected.",
    "leads-without-votes": "A candidate leads with its own vote alone.",
    "other-state": "A follower derives another state from the same entries.",
    "outlives-lease": "A deposed leader goes on answering reads by its lease.",
    "removes-two": "One change removes two of three members.",
    "skips-candidacy": "A follower becomes the leader without standing for election.",
}

NAME = os.environ["NODE"]
IS_OLD_VERSION = os.environ.get("VERSION") == "old"
FORM = re.compile(r"(?P<name>[a-z-]+)(@(?P<node>n\d+))?(:(?P<only>\d+)|/(?P<every>\d+))?")


def chosen(setting, known):
    for word in os.environ[setting].split("+"):
        trait = FORM.fullmatch(word)
        if word != "none" and not (trait and trait["name"] in known):
            sys.exit(f"{word!r} is not among the {setting} of traits.py")
        if word != "none" and trait["node"] in (None, NAME):
            yield trait["name"], trait


CHOSEN = dict([*chosen("HABITS", HABITS), *chosen("BUGS", BUGS)])
opportunities = collections.Counter()


def has(name):
    assert name in HABITS or name in BUGS, name
    return name in CHOSEN


def strikes(name):
    """Counts an opportunity, and says whether the habit or the bug takes it."""
    if not has(name):
        return False
    opportunities[name] += 1
    count, trait = opportunities[name], CHOSEN[name]
    return count == int(trait["only"]) if trait["only"] else count % int(trait["every"] or 1) == 0
