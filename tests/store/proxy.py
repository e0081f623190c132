"""A proxy at the address in its first argument. It passes each connection on to the last of the members in its second one."""

import contextlib
import socket
import socketserver
import sys
import threading

from wire import PORT


def relay(source: socket.socket, target: socket.socket) -> None:
    with contextlib.suppress(OSError):
        while data := source.recv(65536):
            target.sendall(data)
    with contextlib.suppress(OSError):
        target.shutdown(socket.SHUT_RDWR)


class Connection(socketserver.BaseRequestHandler):
    def handle(self) -> None:
        with contextlib.suppress(OSError), socket.create_connection((sys.argv[2].split(",")[-1], PORT)) as server:
            threading.Thread(target=relay, args=[server, self.request], daemon=True).start()
            relay(self.request, server)


socketserver.ThreadingTCPServer.allow_reuse_address = True
socketserver.ThreadingTCPServer((sys.argv[1], PORT), Connection).serve_forever()
