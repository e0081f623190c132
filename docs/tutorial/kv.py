"""A replicated key-value store on Raft, with one bug for the tutorial of raftcheck.

PUT /kv/KEY    stores the body
GET /kv/KEY    returns the value, or 404
GET /status    returns the role, the term, the commit index and the last index

A node that is not the leader answers 421 and does nothing. After a 503, the outcome is unknown.
There are no snapshots and no membership changes. The algorithm is that of figure 2 in the Raft paper.
"""

from __future__ import annotations

import argparse
import contextlib
import json
import os
import random
import sys
import threading
import time
from dataclasses import dataclass
from http.client import HTTPConnection, HTTPException
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any, NamedTuple

PORT = 8000
HEARTBEAT = 0.05  # All times are in seconds.
ELECTION_TIMEOUT = (0.3, 0.6)
PEER_TIMEOUT = 0.5
COMMIT_TIMEOUT = 2.0
ENTRIES_PER_MESSAGE = 32
MAX_VALUE_BYTES = 64 * 1024

Message = dict[str, Any]


class Entry(NamedTuple):
    """An entry of the log. One without a key changes nothing."""

    term: int
    key: str | None = None
    value: str = ""


class NotLeader(Exception):
    """The call was refused, and has no effect."""


class NotCommitted(Exception):
    """The entry is in the log, and may still be committed later."""


class Journal:
    """The term, the vote and the log. Each change is one line of JSON, and is synced before it counts."""

    def __init__(self, folder: Path) -> None:
        self.term = 0
        self.vote: str | None = None
        self.log: list[Entry] = []
        path = folder / "journal"
        lines = path.read_bytes().splitlines() if path.exists() else []
        for line in lines[:-1]:
            self.load(line)
        for line in lines[-1:]:
            with contextlib.suppress(ValueError):  # A crash can tear the last line.
                self.load(line)
        # What was just read may exist only in the page cache, so it goes into a new file that is synced.
        new = folder / "journal.new"
        self.file = new.open("wb")
        self.save(0)
        new.replace(path)
        directory = os.open(folder, os.O_RDONLY)
        os.fsync(directory)
        os.close(directory)

    def load(self, line: bytes) -> None:
        self.term, self.vote, start, entries = json.loads(line)
        self.log[start:] = [Entry(*entry) for entry in entries]

    def save(self, start: int) -> None:
        """Persists the term, the vote, and the entries after the first `start`."""
        try:
            self.file.write(json.dumps([self.term, self.vote, start, self.log[start:]]).encode() + b"\n")
            self.file.flush()
            os.fsync(self.file.fileno())
        except OSError as error:
            print(f"cannot write the journal: {error}", file=sys.stderr, flush=True)
            os._exit(1)

    def set_term(self, term: int, vote: str | None) -> None:
        self.term, self.vote = term, vote
        self.save(len(self.log))

    def set_entries(self, start: int, entries: list[Entry]) -> None:
        self.log[start:] = entries
        self.save(start)

    def term_at(self, index: int) -> int:
        return self.log[index - 1].term if index else 0


@dataclass
class Peer:
    address: str
    answered_in: int = 0  # The last term in which it answered our request for a vote.
    voted_in: int = 0  # The last term in which it voted for us.
    sent: int = 0  # The next message carries the entries after this index.
    matched: int = 0  # Its log equals ours up to this index.


class Node:
    """One member of the cluster. `lock` guards all of its state, and wakes the threads that wait for a change."""

    def __init__(self, name: str, peers: list[Peer], journal: Journal) -> None:
        self.name, self.peers, self.journal = name, peers, journal
        self.lock = threading.Condition()
        self.role = "follower"
        self.commit_index = 0
        self.values: dict[str, str] = {}
        self.reset_election_timer()

    # The calls of clients.

    def write(self, key: str, value: str) -> None:
        with self.lock:
            self.replicate(key, value)

    def read(self, key: str) -> str | None:
        with self.lock:
            self.replicate()  # An empty entry proves that no other node has taken over.
            return self.values.get(key)

    def status(self) -> Message:
        with self.lock:
            indexes = {"commit_index": self.commit_index, "last_index": len(self.journal.log)}
            return {"role": self.role, "term": self.journal.term, **indexes}

    def replicate(self, key: str | None = None, value: str = "") -> None:
        """Appends an entry, and waits until it is committed."""
        if self.role != "leader":
            raise NotLeader
        term = self.journal.term
        index = self.append(Entry(term, key, value))
        self.lock.wait_for(lambda: self.commit_index >= index or self.journal.term != term, COMMIT_TIMEOUT)
        if self.commit_index < index or self.journal.term_at(index) != term:
            raise NotCommitted

    # Elections.

    def reset_election_timer(self) -> None:
        self.election_at = time.monotonic() + random.uniform(*ELECTION_TIMEOUT)

    def become(self, role: str) -> None:
        if role != self.role:
            print(f"{self.name} is {role} in term {self.journal.term}", flush=True)
            self.reset_election_timer()
        self.role = role
        self.lock.notify_all()

    def observe_term(self, term: int) -> None:
        if term > self.journal.term:
            self.journal.set_term(term, None)
            self.become("follower")

    def run_election_timer(self) -> None:
        while True:
            time.sleep(HEARTBEAT / 2)
            with self.lock:
                if self.role != "leader" and time.monotonic() >= self.election_at:
                    self.journal.set_term(self.journal.term + 1, self.name)
                    self.reset_election_timer()
                    self.become("candidate")
                    self.count_votes()

    def count_votes(self) -> None:
        votes = 1 + sum(peer.voted_in == self.journal.term for peer in self.peers)
        if self.role == "candidate" and 2 * votes > 1 + len(self.peers):
            for peer in self.peers:
                peer.sent, peer.matched = len(self.journal.log), 0
            self.become("leader")
            self.append(Entry(self.journal.term))

    def on_vote(self, request: Message) -> Message:
        last = len(self.journal.log)
        is_up_to_date = (request["last_term"], request["last"]) >= (self.journal.term_at(last), last)
        if not is_up_to_date or self.journal.vote not in (None, request["candidate"]):
            return {"ok": False}
        self.journal.set_term(self.journal.term, request["candidate"])
        self.reset_election_timer()
        return {"ok": True}

    # Replication.

    def append(self, entry: Entry) -> int:
        self.journal.set_entries(len(self.journal.log), [entry])
        self.lock.notify_all()
        self.count_replicas()
        return len(self.journal.log)

    def count_replicas(self) -> None:
        """Commits the entries that a majority has stored."""
        stored = sorted([len(self.journal.log)] + [peer.matched for peer in self.peers], reverse=True)
        majority = len(stored) // 2
        index = stored[majority - 1]
        if self.journal.term_at(index) == self.journal.term:
            self.commit(index)

    def commit(self, index: int) -> None:
        if index > self.commit_index:
            for entry in self.journal.log[self.commit_index : index]:
                if entry.key is not None:
                    self.values[entry.key] = entry.value
            self.commit_index = index
            self.lock.notify_all()

    def on_append(self, request: Message) -> Message:
        self.become("follower")
        self.reset_election_timer()
        log, previous = self.journal.log, request["previous"]
        if previous > len(log) or self.journal.term_at(previous) != request["previous_term"]:
            return {"ok": False, "retry_after": min(len(log), max(0, previous - ENTRIES_PER_MESSAGE))}
        entries = [Entry(*entry) for entry in request["entries"]]
        end = previous + len(entries)
        if log[previous:end] != entries:  # A late message must not cut off newer entries.
            self.journal.set_entries(previous, entries)
        self.commit(min(request["commit_index"], end))
        return {"ok": True}

    # The messages between nodes.

    def on_request(self, request: Message) -> Message:
        with self.lock:
            self.observe_term(request["term"])
            if request["term"] < self.journal.term:
                return {"term": self.journal.term, "ok": False}
            reply = self.on_vote(request) if request["type"] == "vote" else self.on_append(request)
            return {"term": self.journal.term, **reply}

    def on_reply(self, peer: Peer, request: Message, reply: Message) -> None:
        self.observe_term(reply["term"])
        if request["term"] != self.journal.term:
            return
        if request["type"] == "vote":
            peer.answered_in = request["term"]
            if reply["ok"]:
                peer.voted_in = request["term"]
                self.count_votes()
        elif reply["ok"]:
            peer.sent = peer.matched = request["previous"] + len(request["entries"])
            self.count_replicas()
        else:
            peer.sent = reply["retry_after"]

    def has_news_for(self, peer: Peer) -> bool:
        if self.role == "candidate":
            return peer.answered_in < self.journal.term
        return self.role == "leader" and peer.sent < len(self.journal.log)

    def request_for(self, peer: Peer) -> Message:
        term, last = self.journal.term, len(self.journal.log)
        if self.role == "candidate":
            last_term = self.journal.term_at(last)
            return {"type": "vote", "term": term, "candidate": self.name, "last": last, "last_term": last_term}
        return {
            "type": "append",
            "term": term,
            "previous": peer.sent,
            "previous_term": self.journal.term_at(peer.sent),
            "entries": self.journal.log[peer.sent : peer.sent + ENTRIES_PER_MESSAGE],
            "commit_index": self.commit_index,
        }

    def talk_to(self, peer: Peer) -> None:
        """Sends one request at a time: at once if there is news, and otherwise as a heartbeat."""
        connection = HTTPConnection(peer.address, PORT, timeout=PEER_TIMEOUT)
        while True:
            with self.lock:
                self.lock.wait_for(lambda: self.has_news_for(peer), HEARTBEAT)
                if self.role == "follower":
                    continue
                request = self.request_for(peer)
            try:
                connection.request("POST", "/raft", json.dumps(request).encode())
                reply = json.loads(connection.getresponse().read())
            except (OSError, HTTPException, ValueError):
                connection.close()
                time.sleep(HEARTBEAT)
                continue
            with self.lock:
                self.on_reply(peer, request, reply)


class Handler(BaseHTTPRequestHandler):
    """The HTTP interface, for clients and for the other nodes."""

    node: Node
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True
    timeout = 30  # Ends the connections that a partition has left half open.

    def handle(self) -> None:
        with contextlib.suppress(OSError):  # The other side has gone.
            super().handle()

    def log_message(self, format: str, *args: object) -> None:
        """Keeps single requests out of the log."""

    def serve(self) -> None:
        length = int(self.headers.get("Content-Length", 0))
        body = self.rfile.read(length)
        if len(body) < length:
            raise ConnectionError("the request was cut off")
        try:
            status, answer = self.route(body.decode("latin-1"))
        except NotLeader:
            status, answer = 421, "not the leader"
        except NotCommitted:
            status, answer = 503, "not committed in time"
        self.send_response(status)
        self.send_header("Content-Length", str(len(answer)))
        self.end_headers()
        self.wfile.write(answer.encode("latin-1"))

    do_GET = do_PUT = do_POST = serve

    def route(self, body: str) -> tuple[int, str]:
        if (self.command, self.path) == ("POST", "/raft"):
            return 200, json.dumps(self.node.on_request(json.loads(body)))
        if (self.command, self.path) == ("GET", "/status"):
            return 200, json.dumps(self.node.status())
        if self.command == "POST" or not self.path.startswith("/kv/"):
            return 400, "no such request"
        key = self.path.removeprefix("/kv/")
        if self.command == "GET":
            value = self.node.read(key)
            return (404, "no such key") if value is None else (200, value)
        if len(body) > MAX_VALUE_BYTES:
            return 413, "the value is too large"
        self.node.write(key, body)
        return 200, "ok"


class Server(ThreadingHTTPServer):
    request_queue_size = 128


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--id", required=True, help="the name of this node")
    parser.add_argument("--listen", required=True, help="its IP address")
    parser.add_argument("--peers", required=True, help="all nodes, as NAME=ADDRESS,NAME=ADDRESS")
    parser.add_argument("--data", required=True, type=Path, help="an existing directory for its journal")
    args = parser.parse_args()

    members = dict(member.split("=") for member in args.peers.split(","))
    peers = [Peer(address) for name, address in members.items() if name != args.id]
    node = Handler.node = Node(args.id, peers, Journal(args.data))
    server = Server((args.listen, PORT), Handler)
    threading.Thread(target=node.run_election_timer, daemon=True).start()
    for peer in peers:
        threading.Thread(target=node.talk_to, args=[peer], daemon=True).start()
    server.serve_forever()


if __name__ == "__main__":
    main()
