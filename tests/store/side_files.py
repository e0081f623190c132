"""The small files that a node keeps beside its log. Their changes are the crash points that tests aim at."""

import os
import sys
import threading
import time

import journal
from traits import IS_OLD_VERSION, has, strikes

DATA = os.environ["DATA"]
LOCK = threading.Lock()


def report(line: str) -> None:
    os.write(2, f"{line}\n".encode())


def path_of(name: str) -> str:
    return f"{DATA}/{name}.dat" if has("renamed-files") else f"{DATA}/{name}"


def read(name: str) -> str | None:
    try:
        with open(path_of(name)) as file:
            return file.read()
    except FileNotFoundError:
        return None


def replace(name: str, text: str) -> None:
    draft = name if has("in-place") else f"{name}.tmp"
    with open(path_of(draft), "wb", buffering=0) as file:
        if strikes("hangs-in-rewrite"):
            threading.Event().wait()
        file.write(text.encode())
        os.fsync(file)
    if draft != name:
        os.rename(path_of(draft), path_of(name))


def refuse_if_empty(name: str) -> None:
    """The message has a folder and a process id, which must not become part of a finding's id."""
    if read(name) == "":
        sys.exit(f"FATAL: {DATA}/{name} is empty in process {os.getpid()}")


def recover() -> None:
    if has("checkpoints"):
        report(f"found tmp={read('snap.tmp')!r} snap={read('snap')!r}")
        refuse_if_empty("snap")
    if has("identity"):
        refuse_if_empty("identity")
        refuse_if_empty("epoch")
        replace("epoch" if read("identity") else "identity", "1")
    if has("migrates-in-place"):
        migrate()
    if has("unsynced-version"):
        load_version()


def migrate() -> None:
    refuse_if_empty("layout")
    layout = "old" if IS_OLD_VERSION else "new"
    if read("layout") != layout:
        with open(path_of("layout"), "w") as file:
            file.write(layout)


def load_version() -> int:
    if read("version") is None:
        with open(path_of("version"), "w") as file:
            file.write("17")
        journal.sync_folder(path_of("version"))
    return int(read("version"))


def checkpoint(text: str) -> None:
    with LOCK:
        begun = time.monotonic()
        try:
            replace("snap", text)
            report(f"saved {text} in {time.monotonic() - begun:.3f} s")
        except OSError as error:
            report(f"could not save {text}: errno {error.errno}")


def format_once() -> bool:
    """Returns False if an earlier request has created the file, even if that file is empty."""
    with LOCK:
        is_new = read("format") is None
        if is_new:
            replace("format", "1")
        return is_new
