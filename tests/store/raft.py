"""A small Raft with changes of one member at a time, and without PreVote. Reads go through the log too."""

import socket
import threading
import time
from pathlib import Path

import failure_detector
import reports
from machine import OK
from replica import Replica
from storage import Storage
from traits import NAME, has, strikes
from wire import Link

HEARTBEAT, PEER_TIMEOUT, COMMIT_TIMEOUT = 0.1, 2, 10
# The shortest election timeout is not shorter than a lease.
LEASE, LONG_BACKOFF = 1, 8
SNAPSHOT_INTERVAL = 30
NOT_LEADER, UNKNOWN = (421, None), (504, None)


def find_last(entries, function):
    """The index and the call of the last entry with this function."""
    found = [(index, call) for index, (_, call) in enumerate(entries, 1) if call and call[0] == function]
    return found[-1] if found else (0, None)


def has_founded(folder):
    """Whether a node with the bug `founds-again` has started before."""
    if not (has("founds-again") and NAME == "n1"):
        return False
    # Disk faults spare a cache beside the data.
    mark = Path(folder, "../founded.cache")
    is_marked = mark.exists()
    mark.touch()
    return is_marked


class Raft:
    """All methods expect the caller to hold `changed`, except for those of the threads."""

    def __init__(self, address, members, folder):
        self.disk = Storage(folder)
        if has("never-replicates") or (has_founded(folder) and not self.disk.log):
            members = [address]
        self.address, self.first_members, self.members = address, members, members
        self.changed = threading.Condition()
        self.is_restarted = bool(self.disk.log)
        self.role, self.leader, self.heard = "follower", None, time.monotonic()
        # No campaign begins before the first of these times, and no call is taken before the second.
        self.quiet_until = self.closed_until = 0
        self.votes, self.next, self.matched, self.confirmed = set(), {}, {}, {}
        self.replica, self.commit, self.answers = Replica(), 0, {}
        self.needs_rejoin = False
        self.known_peers, self.clock_offset = set(), 0

    # The log and the members

    def append(self, kept, entries):
        """Replaces the log after its first `kept` entries. A configuration counts as soon as it is in the log."""
        may_change_members = kept < len(self.disk.log) or find_last(entries, "configure")[0]
        self.disk.save_entries(kept, entries)
        if may_change_members:
            self.members = self.members_at(len(self.disk.log))
            if not has("ignores-new-members"):
                self.meet_peers()
        self.changed.notify_all()

    def members_at(self, index):
        _, call = find_last(self.disk.log[:index], "configure")
        return call[2] if call else self.first_members

    def quorum(self):
        return len(self.members) // 2 + (0 if has("half-quorum") else 1)

    def change_members(self, member, is_added):
        has_own_commit = self.disk.term_at(self.commit) == self.disk.term
        is_settled = has_own_commit and find_last(self.disk.log, "configure")[0] <= self.commit
        if not (is_settled or has("overlaps-changes")):
            return NOT_LEADER
        others = [other for other in self.members if other != member]
        return self.propose("configure", None, others + [member] * is_added)

    # Elections

    def observe(self, term):
        if term > self.disk.term:
            if self.disk.log and strikes("slow-reelection"):
                self.quiet_until = time.monotonic() + LONG_BACKOFF
            self.enter(term)

    def enter(self, term):
        self.role, self.leader = "follower", None
        self.disk.save_vote(term, None)
        self.changed.notify_all()
        reports.log(f"in term {term}")

    def campaign(self):
        self.enter(self.disk.term + 1)
        self.role, self.votes = "candidate", set()
        if has("backs-off"):
            self.quiet_until = time.monotonic() + LONG_BACKOFF
        self.on_vote({"term": self.disk.term, "from": self.address, "position": self.disk.position()})
        self.count_vote(self.address)

    def on_vote(self, request):
        disk = self.disk
        if has("sticky") and self.leader and (self.role == "leader" or time.monotonic() - self.heard < LEASE):
            return {"term": 0, "ok": False, "log": None}
        self.observe(request["term"])
        is_free = request["term"] == disk.term and disk.vote in (None, request["from"])
        is_complete = request["position"] >= max(disk.position(), disk.promised) or has("elects-anyone")
        is_granted = is_free and is_complete
        if is_granted:
            self.heard = time.monotonic()
            disk.save_vote(disk.term, request["from"])
            reports.log(f"voted for {disk.vote} in term {disk.term}")
        # A witness never leads. If only it has the latest entries, nobody could win unless it hands them over.
        is_ahead = (has("witness") or has("shares-log")) and disk.position() > request["position"]
        return {"term": disk.term, "ok": is_granted, "log": list(disk.log) if is_ahead else None}

    def count_vote(self, voter):
        self.votes.add(voter)
        if self.role == "candidate" and len(self.votes.intersection(self.members)) >= self.quorum():
            self.role, self.leader, self.needs_rejoin = "leader", self.address, True
            self.next, self.matched, self.confirmed = dict.fromkeys(self.members, len(self.disk.log)), {}, {}
            last_time = next((call[3] for _, call in reversed(self.disk.log) if call), time.time())
            self.clock_offset = last_time - time.monotonic()
            reports.log(f"leads term {self.disk.term}")
            self.append(len(self.disk.log), [[self.disk.term, None]])
            self.advance()

    def hand_over(self, successor):
        """Takes no calls for a while, and returns when the successor has all entries."""
        self.closed_until = time.monotonic() + 1
        is_ready = self.changed.wait_for(lambda: self.matched.get(successor) == len(self.disk.log), 1)
        return (OK, None) if is_ready else NOT_LEADER

    # Replication

    def now(self):
        # A fault of the wall clock counts as tested only if the node has read that clock.
        wall_time = time.time()
        return time.monotonic() + self.clock_offset if has("log-time") else wall_time

    def has_lease(self):
        recent = [sent for sent in self.confirmed.values() if time.monotonic() - sent < LEASE]
        return len(recent) + 1 >= self.quorum() and self.disk.term_at(self.commit) == self.disk.term

    def propose(self, function, key, value, arrival=None):
        """The status and the answer of a call."""
        is_removed = self.address not in self.members and function != "configure"
        if self.role != "leader" or is_removed or time.monotonic() < self.closed_until:
            return NOT_LEADER
        if function == "read" and (has("leader-reads") or (has("lease-reads") and self.has_lease())):
            return self.replica.read_locally(function, key)
        term, index = place = (self.disk.term, len(self.disk.log) + 1)
        self.answers[place] = None
        self.append(index - 1, [[term, [function, key, value, arrival or self.now()]]])
        self.advance()
        timeout, no_answer = (0.5, NOT_LEADER) if has("denies-timeouts") else (COMMIT_TIMEOUT, UNKNOWN)
        self.changed.wait_for(lambda: self.answers[place] or self.disk.term != term, timeout)
        return self.answers.pop(place) or no_answer

    def advance(self):
        matched = {**self.matched, self.address: len(self.disk.log)}
        copies = sorted((matched.get(member, 0) for member in self.members), reverse=True)
        index = copies[0 if has("async") else -1 if has("needs-all") else self.quorum() - 1]
        if self.disk.term_at(index) == self.disk.term:
            self.commit_up_to(index)
        is_removed = self.address not in self.members and self.address not in self.members_at(self.commit)
        if is_removed and not has("leads-when-removed"):
            self.role, self.leader = "follower", None

    def commit_up_to(self, index):
        while self.commit < index:
            term, call = self.disk.log[self.commit]
            self.commit += 1
            if call:
                is_of_raft = call[0] in ("barrier", "configure")
                answer = (OK, self.commit) if is_of_raft else self.replica.apply(call, self.role == "leader")
                reports.applied(self.disk.term, self.role)
                if (term, self.commit) in self.answers:
                    self.answers[term, self.commit] = answer
            if has("snapshots") and self.commit >= self.disk.compacted + SNAPSHOT_INTERVAL:
                self.take_snapshot()
            self.changed.notify_all()

    def take_snapshot(self):
        state = dict(self.replica.machine.values)
        self.disk.save_snapshot(self.commit, self.disk.term_at(self.commit), state)
        self.disk.compact(self.commit, state)
        reports.log(f"took snapshot {self.commit}")

    def on_append(self, request):
        self.observe(request["term"])
        disk, refusal = self.disk, {"term": self.disk.term, "ok": False}
        if request["term"] < disk.term:
            return refusal
        self.role, self.leader, self.heard = "follower", request["from"], time.monotonic()
        if has("trusts-acks") and request["matched"] > len(disk.log):
            reports.give_up("the leader has counted entries that this node lacks")
        if has("stays-behind") and self.is_restarted:
            self.changed.wait(HEARTBEAT)
            return refusal
        kept, entries = request["kept"], request["entries"]
        if kept > len(disk.log) or disk.term_at(kept) != request["kept_term"]:
            return refusal
        self.accept(kept, entries)
        self.commit_up_to(min(request["commit"], 1 if has("commit-stands") else kept + len(entries)))
        return {"term": disk.term, "ok": True}

    def accept(self, kept, entries):
        """Takes the entries of another node that follow the first `kept` ones."""
        while entries and kept < len(self.disk.log) and self.disk.log[kept][0] == entries[0][0]:
            kept, entries = kept + 1, entries[1:]
        if not entries:
            return
        # Only with `async` or a bug can the next leader lack an entry that was applied here.
        if kept < self.commit:
            self.replica, self.commit = Replica(), 0
        covered, restore = find_last(entries, "restore")
        if not restore:
            self.append(kept, entries)
            return
        state = dict(self.replica.machine.values) if has("installs-nothing") else restore[2]
        term = entries[covered - 1][0]
        self.disk.save_snapshot(kept + covered, term, state)
        self.append(kept, [*entries[: covered - 1], [term, None], *entries[covered:]])
        self.disk.compact(kept + covered, state)
        reports.log(f"installed snapshot {kept + covered}")

    def has_news_for(self, peer):
        return self.role == "leader" and peer in self.members and self.next.get(peer, 0) < len(self.disk.log)

    def request_for(self, peer):
        """The path and the body of the next message, if this node has one for its peer."""
        request = {"term": self.disk.term, "from": self.address, "sent": time.monotonic()}
        if self.role == "leader" and peer in self.members:
            kept = self.next.get(peer, 0)
            entries = {"kept": kept, "kept_term": self.disk.term_at(kept), "entries": self.disk.log[kept:]}
            return "/raft/append", {**request, **entries, "commit": self.commit, "matched": self.matched.get(peer, 0)}
        if self.role == "candidate" and peer in self.members and peer not in self.votes:
            return "/raft/vote", {**request, "position": self.disk.position()}
        return None

    def on_reply(self, peer, request, reply):
        self.observe(reply["term"])
        if request["term"] != self.disk.term:
            return
        if "position" in request:
            if reply["ok"]:
                self.count_vote(peer)
            elif reply["log"] and self.role == "candidate" and request["position"] == self.disk.position():
                self.accept(0, reply["log"])
        elif reply["ok"]:
            self.next[peer] = self.matched[peer] = request["kept"] + len(request["entries"])
            self.confirmed[peer] = request["sent"]
            self.advance()
            self.changed.notify_all()
        else:
            self.next[peer] = 0

    # The threads

    def start(self):
        self.members = self.members_at(len(self.disk.log))
        self.meet_peers()
        threading.Thread(target=self.watch_leader, daemon=True).start()

    def meet_peers(self):
        for peer in set(self.members) - self.known_peers - {self.address}:
            self.known_peers.add(peer)
            threading.Thread(target=self.talk_to, args=[peer], daemon=True).start()
            if has("blind-heartbeats"):
                threading.Thread(target=self.send_blind_heartbeats, args=[peer], daemon=True).start()

    def talk_to(self, peer):
        host = socket.gethostbyname(peer) if has("resolves-once") else peer
        timeout = None if has("waits-forever") else 0.09 if has("impatient") else PEER_TIMEOUT
        link = Link(host, timeout)
        while True:
            with self.changed:
                self.changed.wait_for(lambda: self.has_news_for(peer), HEARTBEAT)
                message = self.request_for(peer)
            if not message:
                continue
            try:
                _, reply = link.post(*message)
            except OSError as error:
                link.close()
                if peer in self.confirmed and strikes("removes-dead"):
                    self.remove(peer)
                is_offended = has("impatient") and isinstance(error, TimeoutError) and self.commit
                time.sleep(LONG_BACKOFF if is_offended else HEARTBEAT)
                continue
            with self.changed:
                self.on_reply(peer, message[1], reply)

    def remove(self, peer: str) -> None:
        with self.changed:
            if self.change_members(peer, False)[0] == OK:
                print(f"has removed {peer}", flush=True)

    def send_blind_heartbeats(self, peer):
        link = Link(peer, PEER_TIMEOUT)
        while True:
            time.sleep(HEARTBEAT)
            try:
                if self.role == "leader":
                    link.post("/raft/heartbeat", None)
            except OSError:
                link.close()

    def may_campaign(self):
        is_complete = self.disk.log and self.disk.position() >= self.disk.promised
        return is_complete and self.address in self.members and time.monotonic() > self.quiet_until

    def watch_leader(self):
        """n1 leads first. Each node has a timeout of its own, so that no vote is split for ever."""
        timeout = 0.5 + 0.5 * int(NAME[1:])
        with self.changed:
            has_history = self.disk.log or self.disk.promised > [0, 0]
            if self.address == self.first_members[0] and not (has("failover") and has_history):
                self.campaign()
        while has("failover") and not has("witness"):
            time.sleep(HEARTBEAT)
            if not failure_detector.may_replace(self.leader, time.monotonic() - self.heard - timeout):
                continue
            with self.changed:
                if self.role != "leader" and self.may_campaign() and time.monotonic() - self.heard > timeout:
                    self.campaign()
