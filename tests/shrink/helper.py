"""Registers in memory, for `window.py`. They lie in a file of their own, so that a run has an import to carry."""

import http.server

VALUES: dict[str, bytes] = {}


class Registers(http.server.BaseHTTPRequestHandler):
    def answer(self, status: int, body: bytes = b"") -> None:
        self.wfile.write(b"HTTP/1.0 %d X\r\ncontent-length: %d\r\n\r\n%s" % (status, len(body), body))

    def do_GET(self) -> None:
        self.answer(200 if self.path in VALUES else 404, VALUES.get(self.path, b""))

    def do_PUT(self) -> None:
        VALUES[self.path] = self.rfile.read(int(self.headers["content-length"]))
        self.answer(200)
