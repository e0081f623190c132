"""A node that replaces a checkpoint again and again, and prints what became of each try.

It serves registers from files that all nodes share, so only its `bug` can make it fail.
"""

import http.server
import os
import socketserver
import sys
import threading
import time

ADDRESS, DATA, SHARED, BUG = sys.argv[1:]


def say(text):
    os.write(1, f"{text}\n".encode())


def write(name, text):
    file = os.open(name, os.O_CREAT | os.O_TRUNC | os.O_WRONLY)
    try:
        os.write(file, text.encode())
        os.fsync(file)
    finally:
        os.close(file)


def content(name):
    try:
        with open(name) as file:
            return file.read()
    except FileNotFoundError:
        return None


def begin():
    """With the bug `in-place`, a first start and a recovery each have a window in which a file is empty."""
    say(f"found tmp={content('snap.tmp')!r} snap={content('snap')!r}")
    for name in ["identity"] if content("identity") is None else ["identity", "epoch"]:
        if content(name) == "":
            sys.exit(f"FATAL: {DATA}/{name} is empty in process {os.getpid()}")
        if content(name) is None or name == "epoch":
            write(name if BUG == "in-place" else "draft", "1")
            if BUG != "in-place":
                os.rename("draft", name)
    if BUG == "slow-start" and content("snap") is None:
        time.sleep(11)
        write("snap", "0")


def checkpoints():
    for number in range(1, 10**9):
        begun = time.monotonic()
        try:
            write("snap.tmp", str(number))
            say(f"renaming {number}")
            os.rename("snap.tmp", "snap")
            say("slow" if time.monotonic() - begun > 0.4 else f"renamed {number}")
        except OSError as error:
            say(f"errno {error.errno}")
        time.sleep(0.05)


class Registers(http.server.BaseHTTPRequestHandler):
    def answer(self, status, body=""):
        self.wfile.write(f"HTTP/1.1 {status} X\r\nconnection: close\r\ncontent-length: {len(body)}\r\n\r\n{body}".encode())

    def do_GET(self):
        value = content(REGISTERS + self.path)
        self.answer(404) if value is None else self.answer(200, value)

    def do_PUT(self):
        if BUG == "crash":
            say("panic: no write is known")
            os._exit(3)
        draft = f"{REGISTERS}/{ADDRESS}-{threading.get_ident()}"
        length = int(self.headers["content-length"])
        value = self.rfile.read(length)
        if BUG == "drops-large" and length > 5000:
            self.answer(200)
        elif len(value) == length:
            with open(draft, "wb") as file:
                file.write(value)
            os.rename(draft, REGISTERS + self.path)
            self.answer(200)


class Server(socketserver.ThreadingTCPServer):
    allow_reuse_address = True
    request_queue_size = 64


os.chdir(DATA)
REGISTERS = os.path.normpath(os.path.join(DATA, SHARED))
os.makedirs(REGISTERS, exist_ok=True)
begin()
threading.Thread(target=checkpoints, daemon=True).start()
Server((ADDRESS, 8000), Registers).serve_forever(0.1)
