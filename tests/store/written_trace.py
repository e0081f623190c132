"""The trace of three nodes through three terms of Raft, in which each bug has one opportunity in each term.

A real election or crash cannot be placed between two given events, so this trace is written in advance and is not that of raft.py.
Every node computes all of it, and writes its own lines.
"""

import json
import time

from traits import NAME, strikes

NODES = ["n1", "n2", "n3"]
SECOND = 10**9
FLAWS_OF_ENTRIES = [
    "acks-before-sync",
    "appends-other-entry",
    "applies-other-entry",
    "drops-acked-entry",
    "other-state",
]


class Trace:
    def __init__(self, file):
        self.file, self.now = file, time.clock_gettime_ns(time.CLOCK_MONOTONIC_RAW)
        self.terms, self.term, self.index = dict.fromkeys(NODES, 0), 0, 0
        # A committed entry that the next leader does not have yet.
        self.lacking = None

    def emit(self, node, event, **fields):
        self.now += 1000
        if node == NAME:
            line = {"t": self.now, "n": node, "term": self.terms[node], "ev": event, **fields}
            print(json.dumps(line), file=self.file)

    def enter(self, node, term):
        self.terms[node] = term
        self.emit(node, "term")

    def next_entry(self):
        self.index += 1
        return [self.index, self.term, f"{self.term:08x}{self.index:08x}"]

    def store(self, node, entry):
        self.emit(node, "append", entries=[entry])
        self.emit(node, "fsync", index=entry[0], hard_state=True)

    def elect(self, leader, voter, old_leader):
        self.term += 2
        for node in (leader, voter):
            self.enter(node, self.term)
        if not strikes("skips-candidacy"):
            self.emit(leader, "role", role="candidate")
        self.emit(leader, "vote", to=leader)
        if not strikes("leads-without-votes"):
            # A repeated request gets the same vote again.
            self.emit(voter, "vote", to=leader)
            self.emit(voter, "vote", to=leader)
        self.emit(leader, "role", role="leader", votes=[leader, voter])
        if self.lacking:
            self.store(leader, self.lacking)
        if self.terms[old_leader] and strikes("outlives-lease"):
            for _ in range(2):
                self.now += 60 * SECOND
                self.emit(old_leader, "read", mode="lease", index=self.index)
        self.enter(old_leader, self.term)

    def misbehave(self, leader, other):
        if strikes("votes-twice"):
            self.emit(leader, "vote", to=other)
        if strikes("second-leader"):
            for role in ("candidate", "leader", "follower"):
                self.emit(other, "role", role=role, votes=[other])
        if strikes("term-falls"):
            self.enter(other, self.term - 1)
            self.enter(other, self.term)
        if strikes("commit-falls"):
            self.emit(other, "commit", index=self.index - 1, entry_term=self.term)

    def replicate(self, leader, follower, other, flaw):
        entry = self.next_entry()
        wrong = [*entry[:2], "f" * 16]
        self.store(leader, entry)
        self.store(other, wrong if flaw == "appends-other-entry" else entry)
        if flaw == "acks-before-sync":
            self.emit(follower, "append", entries=[entry])
        else:
            self.store(follower, entry)
        self.emit(follower, "ack", to=leader, index=self.index)
        if flaw == "drops-acked-entry":
            self.emit(follower, "truncate", **{"from": self.index})
            self.store(follower, entry)
        for node in NODES:
            self.emit(node, "commit", index=self.index, entry_term=self.term)
            self.emit(node, "apply", entries=[wrong if (node, flaw) == (other, "applies-other-entry") else entry])
            self.emit(
                node, "state", index=self.index, hash=(wrong if (node, flaw) == (other, "other-state") else entry)[2]
            )
        self.emit(leader, "read", mode="lease", index=self.index)

    def commit_before_successor(self, leader, successor, other):
        """The next leader gets this entry last."""
        entry = self.next_entry()
        self.store(leader, entry)
        self.store(other, entry)
        if not strikes("commits-alone"):
            self.emit(other, "ack", to=leader, index=self.index)
        self.emit(leader, "commit", index=self.index, entry_term=self.term)
        self.lacking = entry if strikes("leads-without-entry") else None
        if not self.lacking:
            self.store(successor, entry)

    def abandon_change(self, leader, other):
        """The leader logs a change of members, steps down, and loses that entry."""
        entry = self.next_entry()
        self.store(leader, entry)
        members = [leader] if strikes("removes-two") else [leader, other]
        self.emit(leader, "config", index=self.index, members=members, state="append")
        steps = [("role", {"role": "follower"}), ("truncate", {"from": self.index})]
        for event, fields in reversed(steps) if strikes("leader-truncates") else steps:
            self.emit(leader, event, **fields)
        if not strikes("keeps-removed-config"):
            self.emit(leader, "config", index=0, members=NODES, state="rollback")
        self.index -= 1


def write(path):
    with open(path, "a") as file:
        trace = Trace(file)
        for node in NODES:
            trace.emit(node, "boot", boot=1, members=NODES)
        for turn in range(3):
            leader, follower, other = NODES[turn:] + NODES[:turn]
            trace.elect(leader, follower, other)
            for flaw in FLAWS_OF_ENTRIES:
                trace.replicate(leader, follower, other, flaw if strikes(flaw) else None)
            trace.misbehave(leader, other)
            trace.commit_before_successor(leader, follower, other)
            trace.abandon_change(leader, other)
