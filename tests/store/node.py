"""One node of the store: its routes, its signals and its actions. `traits.py` lists its habits and bugs."""

import collections
import json
import os
import shutil
import signal
import socket
import subprocess
import threading
import time
import zlib

import journal
import raft
import reports
import side_files
import startup
from machine import OK, READS
from replica import UNANSWERED_KEYS
from server import NO_ROUTE, Request, Server
from traits import IS_OLD_VERSION, has, opportunities, strikes
from wire import PORT, Link

ADDRESS, DATA = os.environ["ADDRESS"], os.environ["DATA"]
BUSY, TOO_LARGE, REDIRECT = (429, None), (413, None), (307, None)
DRAIN_SECONDS = 1.5
RESERVE_BYTES, SEGMENT_BYTES = 16 << 20, 64 << 20
ESCAPES = "\x1b]0;title\x07\x1b[31;1m\x9b2J\u202e"


def check_folder():
    """The bugs that keep a node from starting again."""
    if has("half-made") and not os.path.exists(f"{DATA}/first"):
        for name in ("first", "second"):
            open(f"{DATA}/{name}", "w").close()
    if (has("half-made") and not os.path.exists(f"{DATA}/second")) or os.path.exists(f"{DATA}/stopping"):
        reports.give_up("the data directory is inconsistent")


check_folder()
WAS_BROKEN = os.path.exists(f"{DATA}/broken")
startup.before_recovery()
RAFT = raft.Raft(ADDRESS, os.environ["MEMBERS"].split(","), startup.storage_folder())
cached_files = collections.deque()
hidden_elements = []
has_been_read = threading.Event()
flickering: dict[str, int] = {}


def is_down(member: str) -> bool:
    try:
        socket.create_connection((member, PORT), timeout=0.2).close()
    except OSError:
        return True
    return False


def is_silent(member: str) -> bool:
    """The timeout is long, so that a member on a busy host does not seem to be paused."""
    try:
        with socket.create_connection((member, PORT), timeout=3) as connection:
            connection.sendall(b"GET /ready HTTP/1.0\r\n\r\n")
            return not connection.recv(1024)
    except OSError:
        return True


def is_stranded(key: str) -> bool:
    is_in_shard = zlib.crc32(key.encode()) % 2 != zlib.crc32(b"marker") % 2
    return is_in_shard and RAFT.is_restarted and any(map(is_down, RAFT.members))


def is_retired() -> bool:
    return has("retires") and RAFT.needs_rejoin and RAFT.leader not in (None, ADDRESS)


def call(function, key, value):
    """The status and the answer of a client's call."""
    if has("shard-needs-all") and is_stranded(key):
        return BUSY
    if is_retired() or (function == "delete" and has("drops-deletes") and not IS_OLD_VERSION):
        return BUSY
    if has("sulks") and os.path.exists(f"{DATA}/sulking"):
        return BUSY
    if strikes("busy") or (has("serves-once") and RAFT.is_restarted):
        return BUSY
    if function in READS and strikes("refuses-reads"):
        return BUSY
    may_refuse = has("refuses-writes") or (has("refuses-until-restart") and not WAS_BROKEN)
    if function not in READS and may_refuse and os.path.exists(f"{DATA}/broken"):
        print("refused a write", flush=True)
        return BUSY
    keeps_reserve = function not in READS and has("keeps-reserve") and os.path.exists(f"{DATA}/broken")
    if keeps_reserve and shutil.disk_usage(DATA).free < RESERVE_BYTES:
        return BUSY
    is_write_at_restarted_follower = RAFT.is_restarted and RAFT.role != "leader" and function not in READS
    if has("forwards-once") and is_write_at_restarted_follower:
        return BUSY
    if has("spare-writer") and is_write_at_restarted_follower and not any(map(is_silent, RAFT.members)):
        return BUSY
    if has("quiet-leader") and RAFT.role == "leader":
        return BUSY
    if function in READS:
        has_been_read.set()
    if has("late-writes") and RAFT.is_restarted and not has_been_read.is_set():
        return BUSY
    if RAFT.leader not in (None, ADDRESS) and strikes("takes-over"):
        campaign()
    if has("redirects") and RAFT.role != "leader":
        return REDIRECT
    if function == "read" and strikes("rare-reads") and opportunities["rare-reads"] % 16:
        return BUSY
    if has("size-limit") and isinstance(value, str) and len(value) > 4096:
        return TOO_LARGE
    is_early = has("serves-early") and RAFT.is_restarted and not RAFT.commit
    if function in ("local-read", "digest") or (function in ("read", "members") and (has("local-reads") or is_early)):
        with RAFT.changed:
            return RAFT.replica.read_locally(function.removeprefix("local-"), key)
    if function == "read" and has("follower-reads"):
        return read_after_barrier(key)
    if function == "write" and value == 99 and has("flickers"):
        flickering[key] = value
        return raft.UNKNOWN
    if function == "read" and key in flickering:
        return OK, flickering.pop(key)
    status, answer = ask_leader(function, key, value)
    if function == "write" and has("unanswered-writes") and key in UNANSWERED_KEYS:
        return raft.UNKNOWN
    if function == "append" and strikes("unanswered-appends"):
        return raft.UNKNOWN
    if function == "delete" and has("unanswered-deletes"):
        return raft.UNKNOWN
    if function == "dequeue" and status == OK and strikes("unanswered-dequeues"):
        return raft.UNKNOWN
    if function == "write" and RAFT.role == "leader" and strikes("expels"):
        RAFT.remove(RAFT.members[-1])
    if function == "add" and strikes("late-add"):
        hidden_elements.append(value)
        return raft.UNKNOWN
    if function == "members" and hidden_elements:
        answer.remove(hidden_elements.pop())
    return status, answer


def read_after_barrier(key):
    status, index = ask_leader("barrier", None, None)
    with RAFT.changed:
        if status == OK and RAFT.changed.wait_for(lambda: RAFT.commit >= index, raft.PEER_TIMEOUT):
            return RAFT.replica.read_locally("read", key)
    return raft.NOT_LEADER


def ask_leader(function, key, value):
    if function == "write" and has("new-entries") and not IS_OLD_VERSION:
        function = "new-write"
    with RAFT.changed:
        leader = RAFT.leader
        if leader in (ADDRESS, None):
            return RAFT.propose(function, key, value)
    return ask_peer(leader, "propose", [function, key, value, RAFT.now() if has("stamps-on-arrival") else None])


def ask_peer(peer, kind, request):
    link = Link(peer, raft.PEER_TIMEOUT)
    try:
        return link.post(f"/raft/{kind}", request)
    except OSError:
        return raft.UNKNOWN
    finally:
        link.close()


def take_over():
    """The action `transfer-leader`, which its target gets."""
    if not has("hasty-transfer") and ask_peer(RAFT.leader or ADDRESS, "hand-over", ADDRESS)[0] != OK:
        return raft.NOT_LEADER
    return campaign()


def campaign() -> tuple[int, None]:
    with RAFT.changed:
        RAFT.campaign()
    return OK, None


def answer_peer(kind, request):
    with RAFT.changed:
        if kind == "propose":
            return RAFT.propose(*request)
        if kind == "hand-over":
            return RAFT.hand_over(request)
        if kind in ("add", "remove"):
            return RAFT.change_members(request, kind == "add")
        if kind == "heartbeat":
            RAFT.heard = time.monotonic()
            return OK, None
        return OK, RAFT.on_vote(request) if kind == "vote" else RAFT.on_append(request)


def describe(kind):
    if kind == "ready" and has("unready-until-format") and not side_files.read("format"):
        return 501, None
    if kind == "role" and has("slow-role"):
        time.sleep(0.5)
    if kind == "members" and has("slow-members"):
        time.sleep(1.5)
    with RAFT.changed:
        if kind == "ready":
            return (OK, None) if RAFT.disk.log and not is_retired() else BUSY
        if kind == "leader":
            return OK, reports.leads(RAFT.role)
        if kind == "role":
            return OK, {"leads": reports.leads(RAFT.role), "term": RAFT.disk.term}
        if kind == "members" and has("forgets-member"):
            return OK, {"members": RAFT.members[:-1]}
        if kind == "members" and has("lists-spare"):
            return OK, {"members": [*RAFT.members[:-1], f"{RAFT.members[-1]} spare"]}
        if kind == "members":
            return OK, {"members": RAFT.members_at(0 if has("forgets-removal") else RAFT.commit)}
        if kind == "status":
            return OK, reports.status(RAFT.disk.term, RAFT.commit)
        return NO_ROUTE


def preallocate() -> None:
    with open(f"{DATA}/segment", "wb") as segment:
        try:
            os.posix_fallocate(segment.fileno(), 0, SEGMENT_BYTES)
        except OSError as error:
            os.remove(segment.name)
            reports.give_up(str(error))


def make_files() -> None:
    try:
        for number in range(200):
            open(f"{DATA}/part-{number}", "w").close()
    except OSError:
        os._exit(1)


def break_down():
    if has("has-child"):
        subprocess.run(["sh", "-c", f"kill -{os.environ['CHILD_SIGNAL'].removeprefix('SIG')} $$"], check=False)
    if has("preallocates"):
        preallocate()
    if has("makes-files"):
        make_files()
    if has("blames-space"):
        reports.give_up("[Errno 28] No space left on device")
    if has("blames-disk"):
        reports.give_up("[Errno 5] Input/output error")
    if has("crashes"):
        os.abort()
    if has("exits"):
        os._exit(0)


def on_resume():
    if has("retires-after-pause"):
        RAFT.needs_rejoin = True
    if has("sulks"):
        open(f"{DATA}/sulking", "w").close()
    if has("watchdog"):
        os.abort()
    if has("file-cache"):
        cached_files.append(os.dup(reports.LOG))
        if len(cached_files) > 8:
            os.close(cached_files.popleft())
    if has("leaks"):
        os.dup(reports.LOG)
    for _ in range(100 if has("floods") else 0):
        if (descriptor := os.dup(reports.LOG)) > 900:
            os.close(descriptor)


def back_up() -> tuple[int, None]:
    status, items = ask_leader("dump", None, None)
    with open(os.environ["BACKUP"], "w") as backup:
        json.dump(items, backup)
    return status, None


def restore() -> tuple[int, object]:
    with open(os.environ["BACKUP"]) as backup:
        return ask_leader("restore", None, json.load(backup))


def post(function: str, key: str, value: object) -> tuple[int, object]:
    if intercepted := startup.intercept(function, key, value):
        return intercepted
    if function == "raft":
        return answer_peer(key, value)
    if function == "unanswered":
        return raft.UNKNOWN
    if function == "take-over":
        return take_over()
    if function == "campaign":
        return campaign()
    if function == "rejoin":
        RAFT.needs_rejoin = RAFT.role == "leader"
        return OK, None
    if function == "backup":
        return back_up() if key == "take" else restore()
    if function == "checkpoint":
        with open(f"{DATA}/checkpoint", "w") as file:
            file.write(str(RAFT.commit))
        return OK, None
    if function == "mark":
        open(f"{DATA}/{key}", "w").close()
        return OK, None
    return call(function, key, value)


def handle(request: Request) -> None:
    if request.method == "GET":
        status, answer = describe(request.path[1:])
        request.answer(status, json.dumps(answer))
        return
    _, function, key = request.path.split("/")
    if function == "delete" and has("escapes"):
        side_files.report(f"ERROR {ESCAPES}")
        request.answer(421, f"{ESCAPES} refused")
        return
    body = request.body
    is_text = function == "echo" or body[:1].isalpha() or body.endswith(".")
    status, answer = post(function, key, body if is_text else json.loads(body or "null"))
    text = answer if function == "echo" and status == OK else json.dumps(answer)
    if request.path == "/mark/broken":
        # The lock keeps the node from serving anything between this answer and its exit.
        with RAFT.changed:
            request.answer(status, text)
            break_down()
    else:
        request.answer(status, text)


def on_accept_error() -> None:
    if has("hangs-on-errors"):
        with RAFT.changed:
            time.sleep(journal.HANG_SECONDS)
    time.sleep(raft.HEARTBEAT)


def exit_without_memory(error):
    """A thread that cannot be started raises a `RuntimeError`."""
    if isinstance(error, (MemoryError, RuntimeError)):
        os._exit(1)


def on_end_of_thread(failure):
    exit_without_memory(failure.exc_value)
    threading.__excepthook__(failure)


threading.excepthook = on_end_of_thread
reports.started()
if "TRACE" in os.environ:
    import written_trace

    written_trace.write(os.environ["TRACE"])
# A handler would run only when the main thread wakes up, and two pauses could then count as one.
SIGNALS = {signal.SIGCONT, signal.SIGTERM} if has("drains") or has("botches-shutdown") else {signal.SIGCONT}
signal.pthread_sigmask(signal.SIG_BLOCK, SIGNALS)
if has("ignores-sigterm"):
    signal.signal(signal.SIGTERM, signal.SIG_IGN)
server = Server(os.environ.get("LISTEN", ADDRESS), handle, on_accept_error)
RAFT.start()
threading.Thread(target=server.serve_forever, daemon=True).start()
while signal.sigwait(SIGNALS) == signal.SIGCONT:
    on_resume()
if has("botches-shutdown"):
    open(f"{DATA}/stopping", "w").close()
else:
    time.sleep(DRAIN_SECONDS)
os._exit(143)
