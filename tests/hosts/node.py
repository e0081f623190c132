"""A register in a file that all nodes share. Before it serves, it runs the script that a test gives it."""

import fcntl
import http.server
import os
import socket
import subprocess
import sys

REGISTER, SCRIPT = sys.argv[1:]


class Handler(http.server.BaseHTTPRequestHandler):
    def answer(self, status, body):
        self.send_response(status)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def open(self):
        file = open(os.open(REGISTER + self.path.replace("/", "-"), os.O_RDWR | os.O_CREAT), "r+b")  # noqa: SIM115
        fcntl.flock(file, fcntl.LOCK_EX)
        return file

    def do_GET(self):
        with self.open() as file:
            value = file.read().strip()
        self.answer(200 if value else 404, value)

    def do_PUT(self):
        value = self.rfile.read(int(self.headers["Content-Length"]))
        with self.open() as file:
            os.pwrite(file.fileno(), value.ljust(20), 0)
        self.answer(200, b"")

    def log_message(self, *_):
        pass


subprocess.run(["sh", "-e", SCRIPT], check=True)
http.server.ThreadingHTTPServer((socket.gethostname(), 8000), Handler).serve_forever()
