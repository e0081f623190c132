"""Replicas for the tests of the audit. Usage: mirrors.py NAME ADDRESS DATA NODES BUG

The nodes share one log, and each applies it in its own way. Every node answers ordinary reads from the state of the leader.
"""

import fcntl
import json
import sys
import zlib
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

NAME, ADDRESS, DATA, NODES, BUG = sys.argv[1:]
LOG = (Path(DATA) if NODES == "1" else Path(DATA).parent.parent) / "log"
# The audit deletes half of its first 16 keys, and which ones depends on the timing. Some of these always stay.
LOST_KEYS = {f"audit-{number}" for number in range(12)}


def append(*entry):
    with LOG.open("a") as file:
        fcntl.flock(file, fcntl.LOCK_EX)
        file.write(json.dumps(entry) + "\n")


def entries():
    with LOG.open("a+") as file:
        fcntl.flock(file, fcntl.LOCK_SH)
        file.seek(0)
        return [json.loads(line) for line in file]


def leader():
    return ["n1", *(key for kind, key, _ in entries() if kind == "lead")][-1]


def members():
    removed = [key for kind, key, _ in entries() if kind == "remove" and (BUG, NAME) != ("forgets-removal", "n2")]
    return [name for name in (f"n{number}" for number in range(1, int(NODES) + 1)) if name not in removed]


def state(node):
    bug = BUG if node == "n3" else "none"
    values = {}
    log = entries()[: 5 if bug == "stuck" else None]
    has_led = False
    for index, (kind, key, value) in enumerate(log):
        has_led = has_led or (kind, key) == ("lead", node)
        is_dropped = {
            "loses": key in LOST_KEYS,
            "hash-shard-lags": zlib.crc32(key.encode()) % 2 == 0,
            "drops-half": index % 2 == 0,
            "drops-all-as-follower": not has_led,
        }.get(bug)
        if kind == "put" and not is_dropped:
            values[key] = value
        elif kind == "delete" and bug != "keeps-deleted":
            values.pop(key, None)
    return values


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def do_GET(self):
        _, kind, key = self.path.split("/")
        if kind == "leader":
            self.answer(str(leader() == NAME))
        elif kind == "members":
            self.answer(json.dumps(members()))
        elif kind == "digest":
            self.answer(str(zlib.crc32(json.dumps(state(NAME)).encode())))
        else:
            self.answer(state(NAME if kind == "local" else leader()).get(key))

    def do_POST(self):
        _, kind, key = self.path.split("/")
        append(kind, key or NAME, self.rfile.read(int(self.headers.get("Content-Length", 0))).decode())
        self.answer("")

    def answer(self, text):
        body = (text or "").encode()
        self.send_response(404 if text is None else 200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_):
        pass


ThreadingHTTPServer.request_queue_size = 64
ThreadingHTTPServer((ADDRESS, 8000), Handler).serve_forever()
