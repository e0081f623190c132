#!/usr/bin/env python3
"""A client of ZooKeeper for raftcheck. Needs no packages.

One JSON object a line in, one out. The protocol is in docs/reference/store-clients.md of raftcheck. Each connection has a new session.
A lock or a lease has a session of its own, which outlives its connection until it expires.
"""
import json
import re
import socket
import struct
import sys
from collections.abc import Iterator
from contextlib import closing, contextmanager

CREATE, DELETE, GET_DATA, SET_DATA, SYNC, CHECK, MULTI, RECONFIG = 1, 2, 4, 5, 9, 13, 14, 16
NEW_CONFIG_NO_QUORUM, RECONFIG_IN_PROGRESS = -13, -14
NO_NODE, BAD_VERSION, NODE_EXISTS = -101, -103, -110
# The leader finds these errors before it proposes a change, and logs the error in its place. Errors about the session prove nothing.
NO_EFFECT = {NO_NODE, BAD_VERSION, NODE_EXISTS, NEW_CONFIG_NO_QUORUM, RECONFIG_IN_PROGRESS}
OPEN_TO_ALL = struct.pack(">ii", 1, 31) + b"\0\0\0\5world\0\0\0\6anyone"
EPHEMERAL = 1
NO_TEXT = struct.pack(">i", -1)
# The id of a session, and its password with the length before it.
NEW_SESSION = struct.pack(">qi", 0, 16) + bytes(16)
# The kind of a part of a transaction, whether it is the end, and its error.
MULTI_HEADER = struct.Struct(">i?i")
LOCK_LIFETIME_MS = 2000
LEASE_KEY = re.compile(r"/(try-)?lease-\d+")

# The kind of a request and its body.
Request = tuple[int, bytes]


class NoEffect(Exception):
    """Nothing was done, and never will be. `code` is that of the server, if it gave one."""

    def __init__(self, why, code=None):
        super().__init__(why)
        self.code = code


class Unknown(Exception):
    """It may have been done, or may yet."""


def text(value):
    data = value.encode()
    return struct.pack(">i", len(data)) + data


def creation(path: str, value: object, flags: int = 0) -> Request:
    return CREATE, text(path) + text(json.dumps(value)) + OPEN_TO_ALL + struct.pack(">i", flags)


def setting(path: str, value: object, version: int = -1) -> Request:
    return SET_DATA, text(path) + text(json.dumps(value)) + struct.pack(">i", version)


def version_in(stat: bytes) -> int:
    return struct.unpack(">i", stat[32:36])[0]


def raise_error(code: int) -> None:
    raise NoEffect(f"error {code}", code) if code in NO_EFFECT else Unknown(f"error {code}")


@contextmanager
def before_the_change() -> Iterator[None]:
    """The requests in this block only prepare the call, so it has had no effect if one of them is not answered."""
    try:
        yield
    except Unknown as error:
        raise NoEffect(f"nothing was written yet: {error}") from error


class Session:
    """One session on one connection, one request at a time."""

    def __init__(self, address, port, timeout, lifetime_ms, credentials):
        self.number = 0
        try:
            self.socket = socket.create_connection((address, port), timeout)
            self.socket.settimeout(timeout)
            self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            self.send(struct.pack(">iqi", 0, 0, lifetime_ms) + credentials + b"\0")
            answer = self.receive()
        except (OSError, EOFError) as error:
            raise NoEffect(f"no session: {error!r}") from error
        self.lifetime_ms, self.credentials = struct.unpack(">i", answer[4:8])[0], answer[8 : 8 + len(NEW_SESSION)]
        if self.lifetime_ms <= 0:
            raise NoEffect("no session: the server refused it")

    def close(self) -> None:
        """Closes the connection. The session stays until it expires."""
        self.socket.close()

    def send(self, body):
        self.socket.sendall(struct.pack(">i", len(body)) + body)

    def exactly(self, size):
        data = b""
        while len(data) < size:
            part = self.socket.recv(size - len(data))
            if not part:
                raise EOFError("closed")
            data += part
        return data

    def receive(self):
        return self.exactly(struct.unpack(">i", self.exactly(4))[0])

    def request(self, kind, body):
        self.number += 1
        try:
            self.send(struct.pack(">ii", self.number, kind) + body)
            answer = self.receive()
        except (OSError, EOFError) as error:
            raise Unknown(repr(error)) from error
        number, _, code = struct.unpack(">iqi", answer[:16])
        if number != self.number:
            raise Unknown(f"an answer to request {number}")
        if code:
            raise_error(code)
        return answer[16:]

    def multi(self, *requests: Request) -> bytes:
        """Makes all of the changes or none. If one part fails, each part answers with an error code, which is 0 before that part."""
        body = b"".join(MULTI_HEADER.pack(kind, False, -1) + part for kind, part in requests)
        answer = self.request(MULTI, body + MULTI_HEADER.pack(-1, True, -1))
        if MULTI_HEADER.unpack_from(answer)[0] == -1:
            parts = struct.iter_unpack(MULTI_HEADER.format + "i", answer[: -MULTI_HEADER.size])
            raise_error(next(code for *_, code in parts if code))
        return answer

    def get(self, path):
        """The value and its version."""
        answer = self.request(GET_DATA, text(path) + b"\0")
        size = max(struct.unpack(">i", answer[:4])[0], 0)
        return json.loads(answer[4 : 4 + size]), version_in(answer[4 + size :])

    def find(self, path: str) -> tuple[object, int | None]:
        """Like `get`, but an absent node has None for both."""
        try:
            return self.get(path)
        except NoEffect as error:
            if error.code != NO_NODE:
                raise
            return None, None

    def ensure(self, path: str) -> None:
        """Creates the node without a value, unless it exists."""
        if self.find(path)[1] is None:
            try:
                self.request(*creation(path, None))
            except NoEffect as error:
                if error.code != NODE_EXISTS:
                    raise

    def catch_up(self) -> None:
        """After a write, the server of this session has applied everything that was acknowledged before."""
        self.put("/raftcheck-marker", 0)

    def set(self, path, value, version=-1):
        self.request(*setting(path, value, version))

    def put(self, path, value):
        """Writes, whether the node is there or not. Each request before the last provably changed nothing."""
        while True:
            try:
                return self.set(path, value)
            except NoEffect as error:
                if error.code != NO_NODE:
                    raise
            try:
                self.request(*creation(path, value))
                return None
            except NoEffect as error:
                if error.code != NODE_EXISTS:
                    raise

    def append(self, path: str, value: int) -> None:
        """Replaces the list by a longer one, unless it has changed since it was read."""
        with before_the_change():
            found, version = self.find(path)
        self.request(*(creation(path, [value]) if version is None else setting(path, [*found, value], version)))


class Client:
    def __init__(self, start):
        self.start, self.session = start, None

    def connect(self, lifetime_ms: int = 30000, credentials: bytes = NEW_SESSION) -> Session:
        address = self.start["nodes"][self.start["home"]]
        return Session(address, self.start["port"], self.start["timeout_ms"] / 1000, lifetime_ms, credentials)

    def perform(self, call):
        if self.session is None:
            self.session = self.connect()
        return getattr(self, call["op"].replace("-", "_"))(f"/{call.get('key')}", call)

    def write(self, path: str, call: dict) -> dict:
        self.session.put(path, call["value"])
        return {"ok": None}

    def append(self, path: str, call: dict) -> dict:
        self.session.append(path, call["value"])
        return {"ok": None}

    def read(self, path: str, _call: dict) -> dict:
        reads = self.start["settings"]["reads"]
        # A stale read of a lease would look like an early expiry.
        if reads == "after-write" or LEASE_KEY.fullmatch(path):
            self.session.catch_up()
        elif reads == "after-sync":
            self.session.request(SYNC, text(path))
        return {"ok": self.session.find(path)[0]}

    def local_read(self, path: str, _call: dict) -> dict:
        return {"ok": self.session.find(path)[0]}

    def cas(self, path: str, call: dict) -> dict:
        """The read may be old, so another value than the expected one says nothing about the store."""
        with before_the_change():
            found, version = self.session.get(path)
        if found != call["expected"]:
            return {"failed": f"another value was found: {found}"}
        self.session.set(path, call["new"], version)
        return {"ok": None}

    def acquire(self, path: str, call: dict) -> dict:
        """A lock is an ephemeral node of a session that nobody keeps alive. Its token is the version of a second node."""
        with before_the_change():
            self.session.ensure(f"{path}-token")
        with closing(self.connect(LOCK_LIFETIME_MS)) as holder:
            try:
                answer = holder.multi(setting(f"{path}-token", call["owner"]), creation(path, call["owner"], EPHEMERAL))
            except NoEffect as error:
                if error.code != NODE_EXISTS:
                    raise
                return {"mismatch": None}
        return {"ok": version_in(answer[MULTI_HEADER.size :])}

    def release(self, path: str, call: dict) -> dict:
        with before_the_change():
            self.session.catch_up()
            owner, token = self.session.find(f"{path}-token")
        if owner != call["owner"]:
            return {"mismatch": None}
        return self.if_current(path, token, (DELETE, text(path) + struct.pack(">i", -1)))

    def fenced_write(self, path: str, call: dict) -> dict:
        with before_the_change():
            self.session.ensure(path)
        return self.if_current(f"/{call['lock']}", call["token"], setting(path, call["value"]))

    def if_current(self, lock: str, token: int, change: Request) -> dict:
        """Makes the change unless the lock has been acquired again since this token."""
        try:
            self.session.multi((CHECK, text(f"{lock}-token") + struct.pack(">i", token)), change)
        except NoEffect:
            return {"mismatch": None}
        return {"ok": None}

    def grant_lease(self, path: str, call: dict) -> dict:
        """A lease is an ephemeral node of its own session. A second one tells any client how to resume that session."""
        with closing(self.connect(call["ttl"] * 1000)) as holder:
            if holder.lifetime_ms != call["ttl"] * 1000:
                return {"failed": f"the server grants a session of {holder.lifetime_ms} ms"}
            holder.multi(creation(path, call["value"], EPHEMERAL), creation(f"{path}-session", holder.credentials.hex(), EPHEMERAL))
        return {"ok": None}

    def renew_lease(self, path: str, call: dict) -> dict:
        with before_the_change():
            self.session.catch_up()
            credentials = self.session.find(f"{path}-session")[0]
        if credentials is None:
            return {"missing": True}
        # A leader that was replaced still resumes sessions, so only a write in the session proves the renewal.
        try:
            with closing(self.connect(call["ttl"] * 1000, bytes.fromhex(credentials))) as holder:
                holder.catch_up()
        except NoEffect as error:
            raise Unknown(f"the session may have been resumed: {error}") from error
        return {"ok": None}

    def add_member(self, _path: str, call: dict) -> dict:
        server = f"server.{call['target'][1:]}={call['target']}:2888:3888;{self.start['port']}"
        return self.reconfigure(text(server) + NO_TEXT)

    def remove_member(self, _path: str, call: dict) -> dict:
        return self.reconfigure(NO_TEXT + text(call["target"][1:]))

    def reconfigure(self, joining_and_leaving: bytes) -> dict:
        self.session.request(RECONFIG, joining_and_leaving + NO_TEXT + struct.pack(">q", -1))
        return {"ok": None}

    def answer(self, call):
        try:
            return self.perform(call)
        except NoEffect as error:
            if error.code is None:
                self.session = None
            return {"failed": str(error)}
        except Unknown as error:
            self.session = None
            return {"unknown": str(error)}


client = Client(json.loads(sys.stdin.readline()))
for line in sys.stdin:
    print(json.dumps(client.answer(json.loads(line))), flush=True)
