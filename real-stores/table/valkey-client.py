"""A client of Valkey that finds the primary as the "Sentinel client spec" of its manual demands.

Each connection begins with SENTINEL get-master-addr-by-name and ROLE, and any error or timeout ends it.
A call is sent at most once. It is `failed` only if it was not sent, or if Valkey refused to run it.
"""

import json
import select
import socket
import sys
import time
from contextlib import closing
from typing import Any

Json = dict[str, Any]

SERVICE = "m"
SENTINEL_PORT = 26379
# The specification asks for a few hundred milliseconds for both.
SENTINEL_TIMEOUT_S = 0.3
RETRY_PAUSE_S = 0.2
# Valkey gives these errors before it runs a command, and never after a script has written.
REFUSALS = ("READONLY", "LOADING", "MASTERDOWN", "NOREPLICAS", "MISCONF", "OOM", "BUSY")

READ = """if redis.call('type', KEYS[1]).ok == 'list' then return redis.call('lrange', KEYS[1], 0, -1) end
return redis.call('get', KEYS[1])"""
# A lock expires after 200 ms. A replica refuses a script that begins with `#!lua`.
ACQUIRE = "#!lua\nreturn redis.call('set', KEYS[1], ARGV[1], 'nx', 'px', 200) and redis.call('incr', KEYS[2])"
RELEASE = "#!lua\nreturn redis.call('get', KEYS[1]) == ARGV[1] and redis.call('del', KEYS[1])"
SET_IF = "#!lua\nreturn redis.call('get', KEYS[1]) == ARGV[1] and redis.call('set', KEYS[2], ARGV[2])"
COMMANDS = {
    "read": ["EVAL_RO", READ, "1", "{key}"],
    "write": ["SET", "{key}", "{value}"],
    "cas": ["EVAL", SET_IF, "2", "{key}", "{key}", "{expected}", "{new}"],
    "delete": ["DEL", "{key}"],
    "append": ["RPUSH", "{key}", "{value}"],
    "acquire": ["EVAL", ACQUIRE, "2", "{key}", "{key}-token", "{owner}"],
    "release": ["EVAL", RELEASE, "1", "{key}", "{owner}"],
    "fenced-write": ["EVAL", SET_IF, "2", "{lock}-token", "{key}", "{token}", "{value}"],
    "grant-lease": ["SET", "{key}", "{value}", "EX", "{ttl}"],
    "renew-lease": ["EXPIRE", "{key}", "{ttl}"],
}


class ErrorReply(OSError):
    """The server has answered with an error."""


def time_left(deadline: float) -> float:
    return max(deadline - time.monotonic(), 0.001)


class Connection:
    def __init__(self, address: str, port: int, deadline: float) -> None:
        self.socket = socket.create_connection((address, port), time_left(deadline))
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.replies = self.socket.makefile("rb")

    def close(self) -> None:
        self.replies.close()
        self.socket.close()

    def is_closed_by_server(self) -> bool:
        """Between two calls, only the end of the connection makes the socket readable."""
        return bool(select.select([self.socket], [], [], 0)[0])

    def ask(self, deadline: float, *words: str) -> Any:
        parts = [f"${len(word.encode())}\r\n{word}\r\n" for word in words]
        self.socket.settimeout(time_left(deadline))
        self.socket.sendall(f"*{len(parts)}\r\n{''.join(parts)}".encode())
        return self.reply()

    def reply(self) -> Any:
        line = self.replies.readline().decode(errors="replace")
        if not line.endswith("\r\n"):
            raise ConnectionError("the server closed the connection")
        kind, text = line[0], line[1:-2]
        if kind == "-":
            raise ErrorReply(text)
        if kind == "+":
            return text
        number = int(text)
        if kind == ":":
            return number
        if number < 0:
            return None
        if kind == "*":
            return [self.reply() for _ in range(number)]
        data = self.replies.read(number + 2)
        if len(data) < number + 2:
            raise ConnectionError("the server closed the connection")
        return data[:-2].decode(errors="replace")


class Client:
    def __init__(self, start: Json) -> None:
        self.names: dict[str, str] = {address: node for node, address in start["nodes"].items()}
        self.node: str = start["home"]
        self.sentinels = sorted(self.names, key=lambda address: self.names[address] != self.node)
        self.port: int = start["port"]
        self.timeout_s: float = start["timeout_ms"] / 1000
        self.waits: bool = start["settings"]["wait"] == "majority"
        self.replicas = 0
        self.primary: Connection | None = None

    def ask_sentinels(self, deadline: float) -> str:
        """Returns the address of the primary. The Sentinel that has answered is asked first the next time."""
        for _ in range(len(self.sentinels)):
            limit = min(deadline, time.monotonic() + SENTINEL_TIMEOUT_S)
            try:
                with closing(Connection(self.sentinels[0], SENTINEL_PORT, limit)) as sentinel:
                    if found := sentinel.ask(limit, "SENTINEL", "get-master-addr-by-name", SERVICE):
                        # This count includes the replicas that are down.
                        state = sentinel.ask(limit, "SENTINEL", "MASTER", SERVICE)
                        self.replicas = int(state[state.index("num-slaves") + 1])
                        return str(found[0])
            except OSError as error:
                print(f"Sentinel {self.sentinels[0]}: {error}", file=sys.stderr)
            self.sentinels.append(self.sentinels.pop(0))
        raise ConnectionError("no Sentinel that knows the primary can be reached")

    def connect(self, deadline: float) -> Connection:
        if self.primary and not self.primary.is_closed_by_server():
            return self.primary
        self.disconnect()
        address = self.ask_sentinels(deadline)
        # A step that names a node gives its client only that one.
        if address not in self.names:
            raise ConnectionError("Sentinel names another node as the primary")
        self.node = self.names[address]
        self.primary = Connection(address, self.port, deadline)
        if self.primary.ask(deadline, "ROLE")[0] != "master":
            time.sleep(min(RETRY_PAUSE_S, time_left(deadline)))
            raise ConnectionError("the node that Sentinel names is a replica")
        return self.primary

    def disconnect(self) -> None:
        if self.primary:
            self.primary.close()
        self.primary = None

    def perform(self, primary: Connection, call: Json, deadline: float) -> Json:
        function = call["op"]
        try:
            result = primary.ask(deadline, *(word.format_map(call) for word in COMMANDS[function]))
        except ErrorReply as error:
            self.disconnect()
            return {"failed" if str(error).partition(" ")[0] in REFUSALS else "unknown": str(error)}
        if function == "read":
            return {"ok": result}
        if result is None:
            return {"mismatch": True}
        if function == "renew-lease" and result == 0:
            return {"missing": True}
        # Together with the primary, this many replicas are a majority of the nodes.
        needed = (self.replicas + 1) // 2
        if self.waits and primary.ask(deadline, "WAIT", str(needed), "2000") < needed:
            return {"unknown": "too few replicas have confirmed the update"}
        return {"ok": result if function == "acquire" else None}

    def answer(self, call: Json) -> Json:
        deadline = time.monotonic() + self.timeout_s
        outcome = "failed"
        try:
            primary = self.connect(deadline)
            outcome = "unknown"
            result = self.perform(primary, call, deadline)
        except OSError as error:
            self.disconnect()
            result = {outcome: str(error)}
        return {**result, "node": self.node}


def main() -> None:
    client = Client(json.loads(sys.stdin.readline()))
    for line in sys.stdin:
        print(json.dumps(client.answer(json.loads(line))), flush=True)


main()
