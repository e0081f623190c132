"""n1 has all data and leads first. n2 takes the lead when n1 has been silent, and the mode says after how long."""

import json
import os
import socket
import sys
import threading
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

name, address, members, mode, marks = sys.argv[1:]
first = members.split(",")[0]
state = {"term": int(name == "n1")}
values = {}
mark = os.path.join(marks, "seen")
is_first_cluster = not os.path.exists(mark)


def is_first_time():
    """Whether no earlier cluster has come here."""
    try:
        os.mkdir(mark)
    except FileExistsError:
        return False
    return True


def ask_first():
    """A paused node still accepts connections, and one that is cut off does not."""
    try:
        connection = socket.create_connection((first, 8000), timeout=0.3)
    except OSError:
        return "cut"
    with connection:
        try:
            connection.sendall(b"GET /ping HTTP/1.1\r\nConnection: close\r\n\r\n")
            return "heard" if connection.recv(1) else "cut"
        except OSError:
            return "paused"


def watch():
    limits = {"paused": 1, "cut": {"slow-cut": 3, "pause-only": 600}.get(mode, 1)}
    while ask_first() != "heard":
        time.sleep(0.05)
    heard = time.monotonic()
    while True:
        time.sleep(0.05)
        answer = ask_first()
        if answer == "heard":
            heard = time.monotonic()
        elif time.monotonic() - heard > limits[answer]:
            break
    if mode == "noisy" and is_first_time():
        time.sleep(3)
    if mode == "lies-once":
        os.makedirs(mark, exist_ok=True)
    state["term"] = 2


class Handler(BaseHTTPRequestHandler):
    protocol_version, disable_nagle_algorithm = "HTTP/1.1", True

    def log_message(self, *_):
        pass

    def answer(self, body):
        if not self.path.startswith("/kv/"):
            return 200, json.dumps({"role": "primary" if state["term"] else "backup", "term": state["term"]})
        # Every node lies after the first failover, so it does not matter which one the last reads go to.
        if self.command == "GET" and mode == "lies-once" and is_first_cluster and os.path.exists(mark):
            return 404, ""
        if name != "n1":
            return 421, "no"
        if self.command == "PUT":
            values[self.path] = body
            return 200, ""
        return (200, values[self.path]) if self.path in values else (404, "")

    def do_GET(self):
        status, text = self.answer(self.rfile.read(int(self.headers.get("Content-Length", 0))).decode())
        self.wfile.write(f"HTTP/1.1 {status} X\r\nContent-Length: {len(text)}\r\n\r\n{text}".encode())

    do_PUT = do_GET


if name == "n2":
    threading.Thread(target=watch, daemon=True).start()
ThreadingHTTPServer.request_queue_size = 128
ThreadingHTTPServer((address, 8000), Handler).serve_forever()
