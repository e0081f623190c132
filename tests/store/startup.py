"""The habits and bugs that act outside Raft: before the node reads its log, and before it handles a request."""

import os
import sys
import threading
import time
import zlib

import side_files
from traits import has

MESSAGE = os.environ.get("MESSAGE", "PANIC: the node has given up")
# A hunt copies the files of a cluster whose start takes more than 10 s.
SLOW_FIRST_START_SECONDS, SLOW_RESTART_SECONDS = 11, 2
# This is well above the resolution of a thread's start time.
CLOCK_TOLERANCE_SECONDS = 0.1
least_clock_offset = float("inf")
bootstrapped = threading.Event()


def storage_folder() -> str:
    """The folder of the node's vote, entries and snapshots. Its other files are always in its data directory."""
    if has("in-working-directory"):
        folder = "db"
    elif has("in-other-folder"):
        # No two nodes or runs have the same data directory, so they do not share this folder either.
        folder = f"{os.environ['OTHER_FOLDER']}/{zlib.crc32(side_files.DATA.encode()):08x}"
    else:
        return side_files.DATA
    os.makedirs(folder, exist_ok=True)
    return folder


IS_RESTART = os.path.exists(f"{storage_folder()}/vote")


def before_recovery() -> None:
    """Runs at each start, before the node reads its log."""
    if has("prints-message"):
        side_files.report(MESSAGE)
    if has("slow-first-start") and not IS_RESTART:
        time.sleep(SLOW_FIRST_START_SECONDS)
    if has("slow-restart") and IS_RESTART:
        time.sleep(SLOW_RESTART_SECONDS)
    if has("hangs-at-restart") and IS_RESTART:
        threading.Event().wait()
    if has("never-starts") or (has("never-restarts") and IS_RESTART):
        sys.exit(MESSAGE)
    side_files.recover()


def intercept(function: str, key: str, value: object) -> tuple[int, object] | None:
    """The status and the answer of a POST request, or None if the node handles it as usual."""
    if function == "format":
        if has("crashes-in-format"):
            os.abort()
        return (200 if side_files.format_once() else 409), None
    if has("needs-format") and not side_files.read("format"):
        return 421, None
    if function == "bootstrap":
        bootstrapped.set()
        return 200, None
    if IS_RESTART and has("needs-bootstrap") and function != "raft" and not bootstrapped.is_set():
        return 421, None
    if IS_RESTART and has("reads-once") and function == "read":
        return 421, None
    if has("compares-clocks") and has_clock_jumped():
        react = crash if has("crashes") else side_files.report
        react("PANIC: the clock has jumped")
    if function == "write" and has("crashes-on-write"):
        crash(MESSAGE)
    if isinstance(value, str) and (has("crashes-at-text") or (has("crashes-at-long-value") and len(value) > 500)):
        crash(MESSAGE)
    if function == "write" and has("checkpoints"):
        side_files.checkpoint(str(value))
    if function == "read" and key.startswith("audit-"):
        if has("crashes-in-audit"):
            os.abort()
        if has("panics-in-audit"):
            os.write(2, b"PANIC without a line feed")
    return None


def crash(message: str) -> None:
    side_files.report(message)
    os._exit(1)


def has_clock_jumped() -> bool:
    """Compares a lower bound of the clock's offset with an earlier upper bound, so a delay never looks like a jump."""
    global least_clock_offset
    before, started, after = time.monotonic(), start_time_of_new_thread(), time.monotonic()
    least_clock_offset = min(least_clock_offset, after - started)
    return before - started > least_clock_offset + CLOCK_TOLERANCE_SECONDS


def start_time_of_new_thread() -> float:
    fields: list[str] = []

    def read_own_stat() -> None:
        with open("/proc/thread-self/stat") as file:
            fields.extend(file.read().rpartition(")")[2].split())

    thread = threading.Thread(target=read_own_stat)
    thread.start()
    thread.join()
    return int(fields[19]) / os.sysconf("SC_CLK_TCK")
