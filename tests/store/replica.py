"""How one node applies the committed entries. The leader applies all of them in order, and a follower may postpone or skip some."""

import time
import zlib

from machine import MISSING, OK, READS, Machine
from traits import IS_OLD_VERSION, has, strikes

FIRST_KEYS = {f"audit-{number}" for number in range(12)}
UNANSWERED_KEYS = {"audit-3", "audit-13", "audit-23"}


class Replica:
    def __init__(self):
        self.machine = Machine()
        self.postponed = {}
        self.to_skip: set[str] = set(UNANSWERED_KEYS) if has("skips-unanswered") else set()

    def apply(self, call, is_leader):
        """The status and the answer of a call of the log."""
        if call[0] == "new-write":
            return (OK, None) if IS_OLD_VERSION else self.apply(["write", *call[1:]], is_leader)
        function, key = call[:2]
        if has("witness"):
            return MISSING, None
        if not is_leader and self.postpones(function, key):
            self.postponed.setdefault(key, []).append(call)
            return None
        if not is_leader and function not in READS and self.skips(function, key):
            return None
        if not is_leader and function == "write" and key in self.to_skip:
            self.to_skip.remove(key)
            return None
        for earlier in self.postponed.pop(key, []):
            self.machine.execute(*earlier)
        return self.machine.execute(*call)

    @staticmethod
    def postpones(function, key):
        if has("lagging-range") and "audit-1" <= key < "audit-3":
            return True
        if has("lagging-shard") and zlib.crc32(key.encode()) % 2 == 0:
            return True
        if has("unanswered-writes-lag") and function == "write" and key in UNANSWERED_KEYS:
            return True
        return function not in READS and strikes("read-repair")

    @staticmethod
    def skips(function, key):
        if has("loses-first-keys") and key in FIRST_KEYS:
            return True
        return strikes("drifts") or (function == "delete" and strikes("keeps-deleted"))

    def read_locally(self, function, key):
        return self.machine.execute(function, key, None, time.time())
