"""A node of three processes: the first, one in a session of its own, and a daemon. Each prints what it has felt.

The first process also serves registers from files that all nodes share, so the store is correct under any fault.
"""

import errno
import fcntl
import http.server
import mmap
import os
import select
import signal
import socket
import socketserver
import sys
import threading
import time

ADDRESS, DATA, SHARED, PEER = sys.argv[1:]
BLOCK = b"x" * 4096
role, felt = "first", set()


def feel(sign: str) -> None:
    felt.add(sign)
    os.write(1, f"{role} {sign}\n".encode())


def true_time() -> float:
    return time.clock_gettime(time.CLOCK_MONOTONIC_RAW)


def content(path: str) -> bytes | None:
    try:
        with open(path, "rb") as file:
            return file.read()
    except FileNotFoundError:
        return None


def begin() -> int:
    """Looks at what an earlier start has left, and leaves the same for the next. Returns a file on the node's disk."""
    again = os.path.exists(f"{role}.lock")
    # This fails while the process of an earlier start lives.
    fcntl.flock(os.open(f"{role}.lock", os.O_CREAT | os.O_RDWR), fcntl.LOCK_EX | fcntl.LOCK_NB)
    feel("restarted" if again else "started")
    if os.getuid() == 0:
        feel("root")
    if not ADDRESS.startswith("10.77.0.") and socket.gethostbyname(socket.gethostname()) == ADDRESS:
        feel("moved")
    if "UPGRADED" in os.environ:
        feel("upgraded")
    if again and content(f"{DATA}/{role}.synced") is None:
        feel("wiped")
    elif again and content(f"{DATA}/{role}.unsynced") != BLOCK:
        feel("lost-unsynced")
    os.write(os.open(f"{DATA}/{role}.unsynced", os.O_CREAT | os.O_RDWR), BLOCK)
    file = os.open(f"{DATA}/{role}.synced", os.O_CREAT | os.O_RDWR)
    os.fsync(file)
    return file


def try_disk(file: int) -> None:
    begun = true_time()
    os.write(file, BLOCK)
    os.fsync(file)
    if true_time() - begun > 0.3:
        feel("slow-sync")
    os.posix_fadvise(file, 0, 0, os.POSIX_FADV_DONTNEED)
    if os.pread(file, len(BLOCK), os.lseek(file, 0, os.SEEK_CUR) - len(BLOCK)) != BLOCK:
        feel("wrong-bit")


def try_resources() -> None:
    # The descriptor is kept: a call that was open when the limit came leaves a free number behind.
    if "EMFILE" not in felt:
        os.dup(1)
    mmap.mmap(-1, 64 << 20, flags=mmap.MAP_PRIVATE).close()


def watch_machine(file: int, last: float, offset: float) -> None:
    while True:
        try:
            time.sleep(0.1)
            now = true_time()
            if now - last > 0.8:
                feel("stood-still")
            last = now
            if time.time() - last - offset > 3000:
                feel("clock-ahead")
            try_resources()
            try_disk(file)
        except OSError as error:
            feel(errno.errorcode[error.errno])
        except MemoryError:
            feel("ENOMEM")


def is_echoed(link: socket.socket) -> bool:
    """Waits for an echo however long it takes, so that only a fault ends the connection."""
    link.send(b"?")
    while not select.select([link], [], [], 0.3)[0]:
        feel("silence")
    return bool(link.recv(1))


def watch_network() -> None:
    while True:
        try:
            with socket.create_connection((PEER, 7000)) as link:
                if is_echoed(link):
                    feel("connected")
                while is_echoed(link):
                    time.sleep(0.1)
        except ConnectionResetError:
            feel("reset")
        except (OSError, MemoryError):
            time.sleep(0.1)


def end(*_: object) -> None:
    if role != "first":
        # The others take longer than the first process.
        time.sleep(0.1)
    feel("ended-in-order")
    os._exit(0)


def witness(name: str, ready: int) -> None:
    global role
    role = name
    signal.signal(signal.SIGTERM, end)
    file = begin()
    threading.Thread(target=watch_network).start()
    threading.Thread(target=watch_machine, args=[file, true_time(), time.time() - true_time()]).start()
    os.write(ready, b".")
    while role != "first":
        time.sleep(0.1)


class Echo(socketserver.BaseRequestHandler):
    def handle(self) -> None:
        while self.request.recv(1):
            self.request.send(b"!")


class Registers(http.server.BaseHTTPRequestHandler):
    def answer(self, status: int, body: bytes = b"") -> None:
        self.wfile.write(b"HTTP/1.1 %d X\r\nconnection: close\r\ncontent-length: %d\r\n\r\n%s" % (status, len(body), body))

    def do_GET(self) -> None:
        value = content(SHARED + self.path)
        self.answer(404) if value is None else self.answer(200, value)

    def do_PUT(self) -> None:
        draft = f"{SHARED}/{ADDRESS}-{threading.get_ident()}"
        with open(draft, "wb") as file:
            file.write(self.rfile.read(int(self.headers["content-length"])))
        os.rename(draft, SHARED + self.path)
        self.answer(200)


class Server(socketserver.ThreadingTCPServer):
    allow_reuse_address = True
    request_queue_size = 64


waiting, ready = os.pipe()
if os.fork() == 0:
    os.setsid()
    witness("session", ready)
if os.fork() == 0:
    os.setsid()
    if os.fork() != 0:
        os._exit(0)
    witness("daemon", ready)
witness("first", ready)
for _ in range(3):
    os.read(waiting, 1)
threading.Thread(target=Server((ADDRESS, 7000), Echo).serve_forever).start()
Server((ADDRESS, 8000), Registers).serve_forever(0.1)
