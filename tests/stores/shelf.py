"""One node that keeps sets in memory: shelf.py ADDRESS PEM|- MODE. It answers in pages of three, and never sends a length.

With TLS it closes without close_notify. In the mode `short`, an answer is shorter than the length that it claims.
"""

import json
import socket
import ssl
import sys

ADDRESS, PEM, MODE = sys.argv[1:]
sets = {}


def answer(method, path):
    _, key, argument = path.split("/")
    elements = sets.setdefault(key, [])
    if method == "POST":
        elements.append(int(argument))
        print("restored from a copy\ngot the vote of n1 in term 4", flush=True)
        return ""
    end = int(argument) + 3
    rest = "perhaps" if MODE == "vague" else int(end < len(elements))
    return json.dumps({"page": elements[end - 3 : end], "resume": end if end < len(elements) else None, "rest": rest})


def serve(connection):
    with connection.makefile("rb") as request:
        head = b"".join(iter(lambda: request.readline().rstrip(b"\r\n") + b" ", b" ")).decode()
    if head:
        method, path = head.split()[:2]
        body = answer(method, path)
        length = f"Content-Length: {len(body) + 1}\r\n" if MODE == "short" and body else ""
        connection.sendall(f"HTTP/1.0 200 OK\r\n{length}\r\n{body}".encode())


context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
if PEM != "-":
    context.load_cert_chain(PEM)
listener = socket.create_server((ADDRESS, 8000))
while True:
    connection, _ = listener.accept()
    try:
        connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        if PEM != "-":
            connection = context.wrap_socket(connection, server_side=True)
        serve(connection)
    except OSError:
        pass
    connection.close()
