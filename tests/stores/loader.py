"""One node that reads its log only when it starts: loader.py ADDRESS DATA exit|start-empty."""

import json
import os
import sys
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path

ADDRESS, DATA, ON_ERROR = sys.argv[1:]
log = (Path(DATA) / "log").open("a+")
log.seek(0)
try:
    values = dict(json.loads(line) for line in log)
except OSError:
    if ON_ERROR == "exit":
        raise
    values = {}


class Handler(BaseHTTPRequestHandler):
    def answer(self, text):
        body = (text or "").encode()
        self.wfile.write(b"HTTP/1.0 %d X\r\ncontent-length: %d\r\n\r\n%s" % (404 if text is None else 200, len(body), body))

    def do_GET(self):
        self.answer(values.get(self.path))

    def do_PUT(self):
        values[self.path] = self.rfile.read(int(self.headers["content-length"])).decode()
        os.write(log.fileno(), json.dumps([self.path, values[self.path]]).encode() + b"\n")
        self.answer("")


HTTPServer((ADDRESS, 8000), Handler).serve_forever()
