"""A client of etcd's JSON gateway for raftcheck. One JSON object a line in, one out: see docs/reference/store-clients.md of raftcheck.

A call sends a further request only if the earlier ones have provably changed nothing. So the last request decides its outcome.
The gateway writes bytes in base64 and 64-bit numbers as strings, and leaves out the fields that are zero or empty.
"""
from __future__ import annotations

import base64
import http.client
import json
import select
import sys
import time
import urllib.parse
from collections.abc import Callable
from typing import Any

Json = dict[str, Any]

START = json.loads(sys.stdin.readline())
TIMEOUT: float = START["timeout_ms"] / 1000
NODES = list(START["nodes"])
# These statuses reject the request itself. 408 also stands for a request that was cancelled half-way.
REJECTIONS = (400, 401, 403, 404, 405)
# A list is stored as this byte and its JSON. No text begins with it, because it is not in UTF-8.
LIST = b"\xff"


class NoEffect(Exception):
    """Nothing was done, and never will be."""


class Gateway:
    """The connections to the nodes. Each call begins at the home node."""

    def __init__(self) -> None:
        self.connections: dict[str, http.client.HTTPConnection] = {}

    def begin(self) -> None:
        home = NODES.index(START["home"]) if START["home"] in NODES else 0
        self.node, *self.untried = NODES[home:] + NODES[:home]
        self.deadline: float = time.monotonic() + TIMEOUT

    def time_left(self) -> float:
        left = self.deadline - time.monotonic()
        if left <= 0:
            raise NoEffect("the time was over before the request was sent")
        return left

    def connect(self) -> http.client.HTTPConnection:
        """A connection to the present node, or to the next one that accepts it."""
        while True:
            connection = self.connections.pop(self.node, None)
            # An idle connection is readable only if the node has closed it.
            if connection and connection.sock and not select.select([connection.sock], [], [], 0)[0]:
                return connection
            connection = http.client.HTTPConnection(START["nodes"][self.node], START["port"], timeout=min(self.time_left(), TIMEOUT / 2))
            try:
                connection.connect()
                return connection
            except OSError as error:
                if not self.untried:
                    raise NoEffect(f"no connection: {error}") from error
                self.node = self.untried.pop(0)

    def ask(self, method: str, request: Json) -> Json:
        connection = self.connect()
        connection.sock.settimeout(self.time_left())
        connection.request("POST", f"/v3/kv/{method}", json.dumps(request).encode())
        response = connection.getresponse()
        body = response.read()
        self.connections[self.node] = connection
        if response.status != 200:
            raise (NoEffect if response.status in REJECTIONS else OSError)(f"HTTP {response.status}: {reason(body)}")
        answer = json.loads(body)
        if not isinstance(answer, dict) or "header" not in answer:
            raise ValueError(f"an answer to {method} that etcd does not give")
        return answer


def reason(body: bytes) -> str:
    try:
        error = json.loads(body)
        return str(error.get("message") or error["error"])
    except (ValueError, KeyError, AttributeError):
        return "no reason given"


def encoded(value: object) -> str:
    stored = LIST + json.dumps(value).encode() if isinstance(value, list) else str(value).encode()
    return base64.b64encode(stored).decode()


def decoded(pair: Json) -> str:
    return base64.b64decode(pair.get("value", "")).decode()


def path(kind: str, call: Json, rest: str = "") -> str:
    return encoded(f"{kind}/{urllib.parse.quote(call['key'], safe='')}{rest}")


def content(pairs: list[Json]) -> object:
    """The register or the list that a range has found."""
    if not pairs:
        return None
    stored = base64.b64decode(pairs[0].get("value", ""))
    return json.loads(stored[1:]) if stored.startswith(LIST) else stored.decode()


def find(**request: object) -> list[Json]:
    try:
        return list(etcd.ask("range", request).get("kvs", []))
    except (OSError, ValueError, http.client.HTTPException) as error:
        raise NoEffect(str(error)) from error


def put_if(key: str, value: object, comparison: Json) -> list[Json] | None:
    """Returns None if the comparison has held, and else what a read of the key has found."""
    put = {"request_put": {"key": key, "value": encoded(value)}}
    answer = etcd.ask("txn", {"compare": [{"key": key, **comparison}], "success": [put], "failure": [{"request_range": {"key": key}}]})
    return None if answer.get("succeeded") else answer["responses"][0]["response_range"].get("kvs", [])


def cas(call: Json) -> Json:
    expected = call["expected"]
    comparison = {"target": "VERSION", "version": "0"} if expected is None else {"target": "VALUE", "value": encoded(expected)}
    found = put_if(path("kv", call), call["new"], comparison)
    return {"ok": None} if found is None else {"mismatch": content(found)}


def append(call: Json) -> Json:
    """etcd has no append. This reads the list and writes it back, unless another client was faster."""
    key = path("kv", call)
    found: list[Json] | None = find(key=key)
    while found is not None:
        elements = content(found) or []
        if not isinstance(elements, list):
            raise NoEffect(f"the value of {call['key']} is no list")
        revision = found[0]["mod_revision"] if found else "0"
        found = put_if(key, [*elements, str(call["value"])], {"target": "MOD", "mod_revision": revision})
    return {"ok": None}


def change(method: str, **request: object) -> Json:
    etcd.ask(method, request)
    return {"ok": None}


CALLS: dict[str, Callable[[Json], Json]] = {
    "read": lambda call: {"ok": content(find(key=path("kv", call)))},
    "local-read": lambda call: {"ok": content(find(key=path("kv", call), serializable=True))},
    "write": lambda call: change("put", key=path("kv", call), value=encoded(call["value"])),
    "delete": lambda call: change("deleterange", key=path("kv", call)),
    "cas": cas,
    "append": append,
    # A set is the keys below a prefix. `0` follows `/`.
    "add": lambda call: change("put", key=path("set", call, f"/{call['value']}"), value=encoded(call["value"])),
    "members": lambda call: {"ok": [decoded(pair) for pair in find(key=path("set", call, "/"), range_end=path("set", call, "0"))]},
}

etcd = Gateway()
for call in map(json.loads, sys.stdin):
    etcd.begin()
    try:
        answer = CALLS[call["op"]](call) if call["op"] in CALLS else {"failed": f"etcd has no `{call['op']}`"}
    except NoEffect as error:
        answer = {"failed": str(error)}
    except (OSError, ValueError, LookupError, http.client.HTTPException) as error:
        answer = {"unknown": str(error)}
    print(json.dumps({**answer, "node": etcd.node}), flush=True)
