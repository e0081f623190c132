"""The part of HTTP that the store needs. Importing `http.server` and `http.client` would cost more than the rest of a start."""

import io
import json
import socket

PORT = 8000


class Message:
    """A request or a response. Reading one raises an `OSError` if the connection ends first."""

    def __init__(self, stream: io.BufferedReader) -> None:
        lines = []
        while (line := stream.readline()) != b"\r\n":
            if not line:
                raise ConnectionError("the connection ended before the body")
            lines.append(line.decode().rstrip())
        self.start_line = lines[0].split()
        fields = (line.partition(":") for line in lines[1:])
        self.headers = {name.lower(): value.strip() for name, _, value in fields}
        length = int(self.headers.get("content-length", 0))
        body = stream.read(length)
        if len(body) < length:
            raise ConnectionError("the connection ended within the body")
        self.body = body.decode()


class Link:
    """A connection to a peer. After `close`, the next request resolves the name and connects again."""

    def __init__(self, host: str, timeout: float | None) -> None:
        self.host, self.timeout = host, timeout
        self.connection: socket.socket | None = None

    def connect(self) -> socket.socket:
        if not self.connection:
            self.connection = socket.socket()
            self.connection.settimeout(self.timeout)
            self.connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            self.connection.connect((self.host, PORT))
        return self.connection

    def post(self, path: str, body: object) -> tuple[int, object]:
        connection, text = self.connect(), json.dumps(body)
        connection.sendall(f"POST {path} HTTP/1.1\r\nContent-Length: {len(text)}\r\n\r\n{text}".encode())
        with connection.makefile("rb") as stream:
            response = Message(stream)
        return int(response.start_line[1]), json.loads(response.body)

    def close(self) -> None:
        if self.connection:
            self.connection.close()
            self.connection = None
