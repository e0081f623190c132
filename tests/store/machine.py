"""The state machine, with every function of the workloads. Its answers depend only on the entries and on the traits."""

import math
import zlib

from traits import has, strikes

OK, MISSING, MISMATCH = 200, 404, 409
READS = ("read", "members", "page", "poll", "watch", "balances")


class Machine:
    def __init__(self):
        self.values = {}
        self.deadlines = {}
        # The value before the last write of each key, and the keys that were read since that write.
        self.previous, self.seen = {}, set()
        # The time of the last write of each key.
        self.written = {}
        self.tombstones = set()
        self.deleted = {}
        self.number = 0
        # The leader's clock when it logged the current entry.
        self.now = 0

    def execute(self, function, key, value, now):
        """The status and the answer of a call."""
        self.now = now
        if self.deadlines.get(key, math.inf) <= now and not has("never-expires"):
            if has("revives") and function == "read":
                del self.deadlines[key]
                return MISSING, None
            self.values.pop(key, None)
        if function in ("write", "append", "add", "enqueue", "grant-lease") and strikes("forgets"):
            return OK, None
        return getattr(self, function.replace("-", "_"))(key, value)

    def next_number(self):
        self.number += 3 if has("gaps") else 1
        return self.number

    def dump(self, *_: object) -> tuple[int, object]:
        items = list({**self.deleted, **self.values}.items())
        return OK, items[: len(items) // 2] if has("old-backup") else items

    def restore(self, _, values):
        self.values = dict(values)
        return OK, None

    def digest(self, *_: object) -> tuple[int, int]:
        return OK, zlib.crc32(repr(self.values).encode())

    # Registers

    def read(self, key, _):
        if strikes("constant-reads"):
            return OK, 7
        if key not in self.values:
            return MISSING, None
        if key in self.seen and key in self.previous and strikes("stale"):
            return OK, self.previous[key]
        self.seen.add(key)
        return OK, self.values[key]

    def write(self, key, value):
        if has("last-write-wins") and self.now < self.written.get(key, 0):
            return OK, None
        if (has("first-write-wins") and key in self.values) or key in self.tombstones:
            return OK, None
        if has("loses-first-keys-everywhere") and key in ("audit-0", "audit-2", "audit-4"):
            return OK, None
        self.written[key] = self.now
        if key in self.values:
            self.previous[key] = self.values[key]
        self.seen.discard(key)
        self.values[key] = value[:500] if isinstance(value, str) and strikes("truncates") else value
        return OK, None

    def delete(self, key, _):
        if has("deletes-for-good"):
            self.tombstones.add(key)
        if has("backup-revives") and key in self.values:
            self.deleted[key] = self.values[key]
        if not has("ignores-deletes"):
            self.values.pop(key, None)
        return OK, None

    # Leases

    def grant_lease(self, key, lease):
        value, ttl = lease
        seconds = ttl / (1000 if has("ttl-in-ms") else 1) / (2 if has("halves-ttl") else 1)
        if has("drops-short-leases") and ttl < 60:
            seconds = 0
        self.values[key] = value
        self.deadlines[key] = math.floor(self.now + seconds) if has("whole-seconds") else self.now + seconds
        return OK, None

    def renew_lease(self, key, lease):
        return self.grant_lease(key, lease) if key in self.values else (MISSING, None)

    # Lists, sets, queues, transactions and banks

    def append(self, key, value):
        if has("deduplicates") and value in self.values.get(key, []):
            return OK, None
        self.values[key] = self.values.get(key, []) + [value] * (2 if strikes("repeats") else 1)
        return OK, None

    add = enqueue = append

    def members(self, key, _):
        return OK, self.values.get(key, [])

    def page(self, key: str, first: int) -> tuple[int, object]:
        elements, end = self.values.get(key, []), first + 3
        has_more = end < len(elements)
        return OK, {"elements": elements[first:end], "resume": end if has_more else None, "rest": int(has_more)}

    def dequeue(self, key, _):
        items = self.values.get(key)
        return (OK, items.pop(-1 if has("unordered") else 0)) if items else (MISSING, None)

    def txn(self, _, steps):
        answers = []
        for function, key, value in steps:
            items = self.values.setdefault(key, [])
            if function == "append":
                items.append(value)
            else:
                value = items[:-1] if items and strikes("stale") else list(items)
            answers.append([function, key, value])
        return OK, answers

    def transfer(self, key: str, parts: list[int]) -> tuple[int, None]:
        source, target, amount = parts
        accounts = self.values.setdefault(key, {})
        accounts[source] = accounts.get(source, 0) - amount
        accounts[target] = accounts.get(target, 0) + (0 if strikes("halves-transfer") else amount)
        return OK, None

    def balances(self, key: str, _: object) -> tuple[int, object]:
        return OK, sorted(self.values.get(key, {}).items())

    # Logs and watches

    def send(self, key, value):
        self.values.setdefault(key, []).append([self.next_number(), value])
        return OK, self.number

    change = send

    def poll(self, key, first):
        entries = [entry for entry in self.values.get(key, []) if entry[0] >= first]
        if len(entries) > 1 and strikes("skips"):
            del entries[0]
        return OK, entries[:2] if has("short-pages") else entries

    def watch(self, key, first):
        return OK, {"events": self.poll(key, first)[1]}

    # Locks, ids and echoes

    def acquire(self, key, owner):
        if self.values.setdefault(key, owner) != owner:
            return MISMATCH, None
        if has("expiring-locks"):
            self.deadlines[key] = self.now + 1
        token = self.next_number()
        return OK, 1000 + (-token if strikes("token-falls") else token)

    def release(self, key, owner):
        return self.delete(key, None) if self.values.get(key) == owner else (OK, None)

    def fenced_write(self, key, fenced):
        token, value = fenced
        if token < self.values.get(("fence", key), 0) and not has("ignores-tokens"):
            return MISMATCH, None
        self.values["fence", key] = token
        return self.write(key, value)

    def generate(self, *_):
        return OK, self.number if self.number and strikes("repeats") else self.next_number()

    def echo(self, _, text):
        return OK, text[:-1] if strikes("garbles") else text
