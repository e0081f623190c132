"""What a node keeps across a restart: its term and vote, its log and its snapshots.

A snapshot replaces the entries that it covers by empty ones, the last of which restores the state. So it travels like any entry.
"""

import json
import os

import journal
import reports
from journal import Damaged, Journal
from traits import has


class Storage:
    def __init__(self, folder):
        self.folder = folder
        self.term, self.vote, self.log = 1, None, []
        # The index of the newest snapshot, and the best position that the log is known to have had.
        self.compacted, self.promised = 0, [0, 0]
        self.votes, self.entries = Journal(f"{folder}/vote"), Journal(f"{folder}/raft")
        self.recover()

    def term_at(self, index):
        return self.log[index - 1][0] if index else 0

    def position(self):
        return [self.term_at(len(self.log)), len(self.log)]

    # Recovery

    def recover(self):
        try:
            for record in self.votes.records():
                self.term, self.vote = record
            if not (self.votes.is_new and has("fresh-without-vote")):
                for kept, entries in self.entries.records():
                    self.log[kept:] = entries
            self.load_snapshot()
        except Damaged as error:
            if has("second-disk"):
                self.log, self.entries.end = [], 0
            elif not has("skips-damage"):
                reports.give_up(str(error))
        except OSError:
            if not has("starts-empty"):
                raise
        self.votes.drop_rest()
        self.entries.drop_rest()
        self.term = max(self.term, self.position()[0])
        if has("second-disk"):
            # Disk faults spare a cache beside the data.
            self.second_disk = os.open(f"{self.folder}/../second-disk.cache", os.O_RDWR | os.O_CREAT)
            if promises := os.pread(self.second_disk, 200, 0):
                self.term, self.vote, self.promised = json.loads(promises)

    def load_snapshot(self):
        names = [name for name in os.listdir(self.folder) if name.startswith("snapshot-")]
        for name in sorted(names, reverse=True):
            with open(f"{self.folder}/{name}", "rb") as file:
                record = journal.decode(file.read().rstrip(b"\n"))
            _, index, term = name.split("-")
            if not record and not has("skips-damage"):
                raise Damaged(f"{name} is damaged")
            # The node may have crashed before it logged the entries of a snapshot that it had received.
            if int(index) <= len(self.log) and self.term_at(int(index)) == int(term):
                self.compact(int(index), record[0] if record else {})
                return

    # Changes

    def save_vote(self, term, vote):
        self.votes.append([term, vote])
        self.term, self.vote = term, vote
        self.save_promises()

    def save_entries(self, kept, entries):
        """Replaces the log after its first `kept` entries."""
        self.entries.append([kept, entries])
        self.log[kept:] = entries
        self.save_promises()

    def save_promises(self):
        if has("second-disk"):
            self.promised = max(self.promised, self.position())
            os.pwrite(self.second_disk, json.dumps([self.term, self.vote, self.promised]).ljust(200).encode(), 0)

    def save_snapshot(self, index, term, state):
        path = f"{self.folder}/snapshot-{index:06}-{term}"
        first_path = path if has("snapshots-in-place") else f"{self.folder}/next-snapshot-{index}"
        with open(first_path, "wb") as file:
            file.write(journal.encode([state]))
            file.flush()
            journal.sync(file.fileno())
        if first_path != path:
            os.rename(first_path, path)
        journal.sync_folder(path)

    def compact(self, index, state):
        self.log[:index] = [[term, None] for term, _ in self.log[:index]]
        self.log[index - 1][1] = ["restore", None, state, 0]
        self.compacted = index
