#!/usr/bin/env python3
"""A client of a NATS JetStream key-value bucket for raftcheck. Needs no packages.

One JSON object a line in, one out. The protocol is in docs/reference/store-clients.md of raftcheck.
"""
import base64
import json
import os
import socket
import sys
import time

BUCKET = "raftcheck"
# Together these exceed the 8 MiB of log at which a stream takes a snapshot (`compactSizeMin` in jetstream_cluster.go).
FILLERS, FILLER_BYTES = 17, 512 * 1024


class NoEffect(Exception):
    """Nothing was done, and never will be."""


class Unknown(Exception):
    """It may have been done, or may yet."""


class Connection:
    """One connection to one server, one request at a time."""

    def __init__(self, address, port, timeout):
        self.timeout, self.count = timeout, 0
        try:
            self.socket = socket.create_connection((address, port), timeout)
            self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            self.lines = self.socket.makefile("rb")
            info = json.loads(self.lines.readline()[len("INFO ") :])
            self.version = tuple(map(int, info["version"].split(".")[:2]))
            self.inbox = f"_INBOX.{info['client_id']}.{time.time_ns()}"
            options = {"verbose": False, "pedantic": False, "headers": True, "no_responders": True, "lang": "python", "version": "1"}
            self.socket.sendall(f"CONNECT {json.dumps(options)}\r\nSUB {self.inbox}.* 1\r\nPING\r\n".encode())
            while (line := self.lines.readline()) != b"PONG\r\n":
                if not line or line.startswith(b"-ERR"):
                    raise EOFError(line)
        except (OSError, EOFError, ValueError) as error:
            raise NoEffect(f"no connection: {error!r}") from error

    def request(self, subject, body=b"", headers=(), timeout=None):
        """Publishes one message and waits for the answer to it: its headers and its body."""
        self.count += 1
        reply = f"{self.inbox}.{self.count}"
        head = "".join(f"{name}: {value}\r\n" for name, value in headers)
        head = f"NATS/1.0\r\n{head}\r\n".encode() if head else b""
        sizes = f"{len(head)} {len(head) + len(body)}" if head else f"{len(body)}"
        verb = "HPUB" if head else "PUB"
        deadline = time.monotonic() + (timeout or self.timeout)
        try:
            self.socket.settimeout(self.timeout)
            self.socket.sendall(f"{verb} {subject} {reply} {sizes}\r\n".encode() + head + body + b"\r\n")
            while True:
                self.socket.settimeout(max(deadline - time.monotonic(), 0.001))
                line = self.lines.readline()
                if not line:
                    raise EOFError("closed")
                words = line.split()
                if words[0] == b"PING":
                    self.socket.sendall(b"PONG\r\n")
                elif words[0] == b"-ERR":
                    raise Unknown(line.decode().strip())
                elif words[0] in (b"MSG", b"HMSG"):
                    data = self.lines.read(int(words[-1]) + 2)[:-2]
                    if words[1].decode() != reply:
                        continue
                    size = int(words[-2]) if words[0] == b"HMSG" else 0
                    head, body = data[:size].decode(), data[size:]
                    # The server says "no responders" only of a message that it has passed to nobody.
                    if head.startswith("NATS/1.0 503"):
                        raise NoEffect("503: no server takes this request")
                    return head, body
        except (OSError, EOFError) as error:
            raise Unknown(repr(error)) from error


class Client:
    def __init__(self, start):
        self.start, self.connection = start, None

    def connect(self) -> Connection:
        return Connection(self.start["nodes"][self.start["home"]], self.start["port"], self.start["timeout_ms"] / 1000)

    def perform(self, call):
        if self.connection is None:
            self.connection = self.connect()
        if call["op"] == "prepare":
            return self.prepare()
        if call["op"] == "step-down":
            return self.step_down()
        if call["op"] == "transfer-leader":
            return self.transfer(call["target"])
        if call["op"] == "fill-log":
            return self.fill_log()
        if call["op"] == "read":
            return {"ok": self.read(call["key"])[0]}
        if call["op"] == "write":
            return self.publish(call["key"], call["value"])
        # Only the last request of a compare-and-set changes anything.
        try:
            found, revision = self.read(call["key"])
        except Unknown as error:
            raise NoEffect(f"nothing was written yet: {error}") from error
        if found != call["expected"]:
            return {"failed": f"another value was found: {found}"}
        return self.publish(call["key"], call["new"], [("Nats-Expected-Last-Subject-Sequence", revision)])

    def prepare(self):
        stream = {
            "name": f"KV_{BUCKET}", "subjects": [f"$KV.{BUCKET}.>"], "num_replicas": min(3, len(self.start["nodes"])),
            "max_msgs_per_subject": 1, "discard": "new", "storage": "file", "allow_direct": True,
            "allow_rollup_hdrs": True, "deny_delete": True,
        }
        answer = json.loads(self.connection.request(f"$JS.API.STREAM.CREATE.KV_{BUCKET}", json.dumps(stream).encode())[1])
        return {"failed": answer["error"]} if "error" in answer else {"ok": None}

    def step_down(self, body: bytes = b"") -> dict:
        answer = json.loads(self.connection.request(f"$JS.API.STREAM.LEADER.STEPDOWN.KV_{BUCKET}", body)[1])
        return {"failed": answer["error"]} if "error" in answer else {"ok": None}

    def leader(self) -> str | None:
        """The leader of the bucket. Nobody answers during an election, so the question is repeated."""
        try:
            answer = self.connection.request(f"$JS.API.STREAM.INFO.KV_{BUCKET}", timeout=0.3)[1]
        except Unknown:
            self.connection = self.connect()
            return None
        return json.loads(answer).get("cluster", {}).get("leader")

    def transfer(self, target: str) -> dict:
        """Before version 2.11, a leader cannot be told its successor. Leaders then step down until the target is chosen."""
        if self.connection.version >= (2, 11):
            return self.step_down(json.dumps({"placement": {"preferred": target}}).encode())
        deadline = time.monotonic() + self.connection.timeout
        asked = None
        try:
            while time.monotonic() < deadline:
                leader = self.leader()
                if leader == target:
                    return {"ok": None}
                if leader and leader != asked and "ok" in self.step_down():
                    asked = leader
                time.sleep(0.1)
        except NoEffect as error:
            raise Unknown(f"a leader may have stepped down: {error}") from error
        return {"unknown": f"{target} was not chosen"}

    def fill_log(self) -> dict:
        """Overwrites one key with random bytes, which the log cannot compress."""
        for _ in range(FILLERS):
            answer = json.loads(self.connection.request(f"$KV.{BUCKET}.raftcheck-filler", os.urandom(FILLER_BYTES))[1])
            if "error" in answer:
                return {"unknown": str(answer["error"])}
        return {"ok": None}

    def read(self, key):
        """The value and its revision; (None, 0) if there is none."""
        subject = f"$KV.{BUCKET}.{key}"
        if self.start["settings"].get("reads") == "direct":
            try:
                head, body = self.connection.request(f"$JS.API.DIRECT.GET.KV_{BUCKET}.{subject}")
            except NoEffect:
                # No replica listens. Only the other kind of read finds out whether the bucket is gone.
                return self.read_at_leader(subject)
            if " 404" in head.split("\r\n")[0]:
                return None, 0
            return json.loads(body), int(head.split("Nats-Sequence: ")[1].split("\r\n")[0])
        return self.read_at_leader(subject)

    def read_at_leader(self, subject: str) -> tuple[object, int]:
        body = json.dumps({"last_by_subj": subject}).encode()
        answer = json.loads(self.connection.request(f"$JS.API.STREAM.MSG.GET.KV_{BUCKET}", body)[1])
        if "error" in answer:
            if answer["error"].get("err_code") == 10037:  # no message found
                return None, 0
            if answer["error"].get("err_code") == 10059:  # stream not found. To make a bucket that exists changes nothing.
                self.prepare()
            raise Unknown(str(answer["error"]))
        return json.loads(base64.b64decode(answer["message"]["data"])), answer["message"]["seq"]

    def publish(self, key, value, headers=()):
        answer = json.loads(self.connection.request(f"$KV.{BUCKET}.{key}", json.dumps(value).encode(), headers)[1])
        if "error" not in answer:
            return {"ok": None}
        if answer["error"].get("err_code") == 10071:  # wrong last sequence: refused by the leader
            return {"failed": answer["error"]["description"]}
        # The leader says other errors while its followers may have stored the message.
        return {"unknown": str(answer["error"])}

    def answer(self, call):
        try:
            return self.perform(call)
        except NoEffect as error:
            self.connection = None
            return {"failed": str(error)}
        except Unknown as error:
            self.connection = None
            return {"unknown": str(error)}


client = Client(json.loads(sys.stdin.readline()))
for line in sys.stdin:
    print(json.dumps(client.answer(json.loads(line))), flush=True)
