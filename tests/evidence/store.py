"""A primary with backups that copy it now and then. The mode plants one weakness."""

import json
import os
import sys
import threading
import time
import urllib.request
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

name, address, others, data, mode = sys.argv[1:]
with open(data + "/starts", "a") as file:
    file.write("x")
starts, born = os.path.getsize(data + "/starts"), time.monotonic()
state = {"term": int(name == "n1"), "values": {}}
if os.path.exists(data + "/state"):
    with open(data + "/state") as file:
        state = json.load(file)
leads, lock = name == "n1", threading.Lock()
direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))


def follow():
    """Copies the primary. In the mode `async`, takes over after 3 s without one."""
    global leads
    heard = time.monotonic()
    while True:
        time.sleep(0.1)
        for other in filter(None, others.split(",")):
            try:
                theirs = json.load(direct.open(f"http://{other}:8000/copy", timeout=0.5))
            except (OSError, ValueError):
                continue
            with lock:
                if theirs.pop("leads") and theirs["term"] >= state["term"] + leads:
                    state.update(theirs)
                    leads, heard = False, time.monotonic()
        with lock:
            if mode == "async" and not leads and time.monotonic() - heard > 3:
                leads, state["term"] = True, state["term"] + 1


def refuses_writes():
    return {"slow": starts == 2 and time.monotonic() - born < 7, "wedged": starts == 2, "dead": starts >= 2}.get(mode)


class Handler(BaseHTTPRequestHandler):
    protocol_version, disable_nagle_algorithm = "HTTP/1.1", True

    def log_message(self, *_):
        pass

    def answer(self, body):
        if self.path == "/copy":
            return 200, json.dumps({**state, "leads": leads})
        if self.path.startswith("/status"):
            return 200, json.dumps({"role": "primary" if leads else "backup", "term": state["term"]})
        if mode == "stuck" and starts > 1:
            return 421, "catching up"
        if self.command == "GET" and (leads or mode == "stuck"):
            return (200, state["values"][self.path]) if self.path in state["values"] else (404, "")
        if not leads or refuses_writes():
            return 421, "no"
        state["values"][self.path] = body
        if not others:
            with open(data + "/new", "w") as file:
                json.dump(state, file)
            os.replace(data + "/new", data + "/state")
        return 200, ""

    def do_GET(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0))).decode()
        if mode == "sluggish" and self.path == "/status?role":
            time.sleep(0.5)
        with lock:
            status, text = self.answer(body)
        self.wfile.write(f"HTTP/1.1 {status} X\r\nContent-Length: {len(text)}\r\n\r\n{text}".encode())

    do_PUT = do_GET


threading.Thread(target=follow, daemon=True).start()
ThreadingHTTPServer.request_queue_size = 64
ThreadingHTTPServer((address, 8000), Handler).serve_forever()
