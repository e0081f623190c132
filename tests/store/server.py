"""The HTTP server of a node, with one thread for each connection. It speaks TLS if `CERTIFICATE` names a PEM file."""

import io
import os
import socket
import threading
import time
from collections.abc import Callable

from traits import has
from wire import PORT, Message

NO_ROUTE = 404, "no route"
MOUNT_SECONDS = 4


class Request(Message):
    def __init__(self, stream: io.BufferedReader, connection: socket.socket) -> None:
        super().__init__(stream)
        self.method, self.path, self.version = self.start_line
        self.connection = connection

    def answer(self, status: int, text: str) -> None:
        body = text.encode()
        if has("overstates-length") and self.path.startswith("/page/"):
            header = f"Content-Length: {len(body) + 1}"
        elif has("no-length"):
            header = "Connection: close"
        else:
            header = f"Content-Length: {len(body)}"
        self.connection.sendall(f"HTTP/1.1 {status} -\r\n{header}\r\n\r\n".encode() + body)

    def is_last(self) -> bool:
        return has("no-length") or self.version == "HTTP/1.0" or self.headers.get("connection") == "close"


class Server:
    def __init__(self, host: str, handle: Callable[[Request], None], on_accept_error: Callable[[], None]) -> None:
        self.handle, self.on_accept_error = handle, on_accept_error
        self.listener = socket.create_server((host, PORT), backlog=64)
        self.started = time.monotonic()
        self.leaked: list[socket.socket] = []
        if "CERTIFICATE" in os.environ:
            # This import is slow, and few tests need it.
            import ssl

            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(os.environ["CERTIFICATE"])
            self.listener = context.wrap_socket(self.listener, server_side=True, do_handshake_on_connect=False)

    def serve_forever(self) -> None:
        while True:
            try:
                connection, _ = self.listener.accept()
            except OSError:
                self.on_accept_error()
            else:
                threading.Thread(target=self.serve, args=[connection], daemon=True).start()

    def serve(self, connection: socket.socket) -> None:
        try:
            connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            with connection.makefile("rb") as stream:
                while True:
                    request = Request(stream, connection)
                    self.route(request)
                    if request.is_last():
                        break
        except ConnectionError:
            pass
        finally:
            if has("leaks-connections"):
                self.leaked.append(connection)
            else:
                connection.close()

    def route(self, request: Request) -> None:
        is_of_client = not request.path.startswith("/raft/")
        lacks_token = request.method == "POST" and request.headers.get("x-key") != "sesame"
        if is_of_client and has("late-routes") and time.monotonic() - self.started < MOUNT_SECONDS:
            request.answer(*NO_ROUTE)
        elif is_of_client and has("needs-token") and lacks_token:
            request.answer(403, "who are you")
        else:
            self.handle(request)
