"""A load for the store of this folder. It writes a key and reads it back, and exits with 1 at any error.

With `exit`, a wrong value gives the exit code 3. With `assert`, it fails an assertion. With `record`, the calls go into the history.
"""

import json
import os
import socket
import sys
import time
import urllib.request
from typing import Any

ADDRESS, MODE = sys.argv[1:]


def post(path: str, body: str = "") -> str:
    with urllib.request.urlopen(f"http://{ADDRESS}:8000{path}", body.encode(), timeout=30) as answer:
        return str(answer.read().decode())


def tell(**request: object) -> Any:
    if MODE != "record":
        return {"call": 0}
    RUN.sendall(json.dumps(request).encode() + b"\n")
    return json.loads(RUN.recv(4096))


RUN = socket.socket(socket.AF_UNIX)
RUN.connect(os.environ["RAFTCHECK_SOCKET"])
value = time.monotonic_ns()
call = tell(op="invoke", f="write", key="own", value=value)["call"]
post("/write/own", str(value))
tell(op="complete", call=call, type="ok")
call = tell(op="invoke", f="read", key="own")["call"]
seen = int(post("/read/own"))
tell(op="complete", call=call, type="ok", value=seen)
if MODE == "exit" and seen != value:
    print("a write was lost")
    sys.exit(3)
if MODE == "assert":
    assertion = {"assert_type": "always", "hit": True, "must_hit": True, "condition": seen == value, "message": "a write is read"}
    with open(os.environ["ANTITHESIS_SDK_LOCAL_OUTPUT"], "w") as output:
        json.dump({"antithesis_assert": assertion}, output)
