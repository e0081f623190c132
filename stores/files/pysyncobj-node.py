"""A key-value store on PySyncObj. pysyncobj.yaml describes its arguments and its HTTP interface."""
import json
import sys
import threading
from http.server import BaseHTTPRequestHandler
from socketserver import ThreadingTCPServer

from pysyncobj import FAIL_REASON, SyncObj, SyncObjConf, SyncObjException, replicated

ADDRESS, OTHERS, DATA, READS = sys.argv[1:]
# The command is in no log. LEADER_CHANGED is not among these: the old leader may have replicated the command.
NO_EFFECT = {FAIL_REASON.QUEUE_FULL, FAIL_REASON.MISSING_LEADER, FAIL_REASON.NOT_LEADER, FAIL_REASON.REQUEST_DENIED}


class Values(SyncObj):
    """The methods that read or write return an HTTP status and a text."""

    def __init__(self):
        settings = SyncObjConf(
            bindAddress=f"{ADDRESS}:7000",  # The default is all addresses.
            journalFile=f"{DATA}/journal",
            fullDumpFile=f"{DATA}/dump",
            autoTick=False,  # main() ticks, so nothing is applied before `values` exists.
            appendEntriesUseBatch=False,
            commandsWaitLeader=False,
            connectionRetryTime=0.5,
        )
        super().__init__(f"{ADDRESS}:7000", [f"{other}:7000" for other in OTHERS.split(",") if other], settings)
        # Only fields that are set after the constructor of SyncObj are part of a snapshot.
        self.values = {}

    def status(self) -> dict:
        """Call it only between ticks. Within one, a deposed leader has the new term before it gives up its role."""
        return {"leads": self._isLeader(), "term": self._getTerm(), "commit": self.raftCommitIndex}

    def read_local(self, key):
        return (200, self.values[key]) if key in self.values else (404, "")

    @replicated
    def read(self, key):
        return self.read_local(key)

    @replicated
    def write(self, key, value, expected):
        if expected and self.values.get(key) != expected:
            return 409, ""
        self.values[key] = value
        return 200, ""


def through_log(method, *arguments):
    try:
        return method(*arguments, sync=True, timeout=2)
    except SyncObjException as error:
        return 421 if error.errorCode in NO_EFFECT else 504, f"reason {error.errorCode}"


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def do_GET(self):
        store = self.server.store
        if self.path == "/status":
            self.answer(200, json.dumps(self.server.status))
        elif READS == "local" or self.path.endswith("?local"):
            self.answer(*store.read_local(self.path.removesuffix("?local")))
        else:
            self.answer(*through_log(store.read, self.path))

    def do_POST(self):
        self.server.store.forceLogCompaction()
        self.answer(200, "")

    def do_PUT(self):
        key, _, expected = self.path.partition("?")
        length = int(self.headers["Content-Length"])
        value = self.rfile.read(length).decode()
        if len(value) == length:
            self.answer(*through_log(self.server.store.write, key, value, expected))

    def answer(self, status, text):
        self.wfile.write(f"HTTP/1.1 {status} -\r\nContent-Length: {len(text)}\r\n\r\n{text}".encode())


class Server(ThreadingTCPServer):
    allow_reuse_address, daemon_threads, request_queue_size = True, True, 128


def main():
    server = Server((ADDRESS, 8000), Handler)
    server.store = Values()
    server.status = server.store.status()
    threading.Thread(target=server.serve_forever, daemon=True).start()
    while True:
        server.store.doTick(0.02)
        server.status = server.store.status()


main()
