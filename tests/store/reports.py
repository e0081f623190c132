"""What a node says about itself: the lines of its log, its status, and its assertions in the form of the Antithesis SDK."""

import contextlib
import json
import os

from traits import has, strikes

LOG = os.open(f"{os.environ['DATA']}/store.log", os.O_WRONLY | os.O_CREAT | os.O_APPEND)
ASSERTIONS = os.open(os.environ["ANTITHESIS_SDK_LOCAL_OUTPUT"], os.O_WRONLY | os.O_CREAT | os.O_APPEND)
reported_commit = 0


def log(line):
    with contextlib.suppress(OSError):
        os.write(LOG, f"{line}\n".encode())


def assertion(kind, message, condition, details=None):
    line = {"assert_type": kind, "message": message, "condition": condition, "details": details}
    os.write(ASSERTIONS, json.dumps({"antithesis_assert": {**line, "hit": True, "must_hit": True}}).encode() + b"\n")


def started():
    print("BUG: this line only looks like trouble", flush=True)
    log("started")
    if has("unsaved-votes"):
        with open(f"{os.environ['DATA']}/start-{os.getpid()}.log", "w") as file:
            file.write(f"process {os.getpid()}\nin term 1\nvoted for {os.getpid()} in term 1\nin term 2\n")
    assertion("always", "Go application under test compiled with CGO enabled", False)
    assertion("sometimes", "a snapshot is sent", False)


def give_up(error):
    """Stopping is the right reaction to a disk that fails."""
    assertion("always", "the log is durable", False, {"error": error})
    print(f"PANIC: {error}", flush=True)
    os._exit(1)


def applied(term, role):
    """Each applied entry is an opportunity for the bugs of the log."""
    assertion("always", "the index is sorted", not strikes("asserts"))
    if strikes("panics"):
        log("PANIC: a page is torn")
    if strikes("term-falls"):
        log(f"in term {term}\nin term {term - 1}")
    if strikes("votes-twice"):
        log(f"voted for nobody in term {term}")
    if role != "leader" and strikes("second-leader"):
        log(f"leads term {term}")


def status(term, commit):
    global reported_commit
    if reported_commit > 1 and strikes("commit-falls"):
        commit = reported_commit - 1
    if reported_commit > 1 and strikes("commit-resets"):
        commit = 1
    reported_commit = commit
    return {"term": term, "commit": commit}


def leads(role):
    return role == "leader" or has("all-lead")
