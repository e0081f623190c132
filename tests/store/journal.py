"""The files of a node: records with checksums, appended one at a time. Only the last record of a file can be torn."""

import json
import os
import threading
import time
import traceback
import zlib

import reports
from traits import has

BLOCK, PREALLOCATED = 4096, 4 << 20
HANG_SECONDS = 8


class Damaged(Exception):
    """A record that was synced is no longer valid."""


def encode(record):
    text = json.dumps(record).encode()
    if has("block-aligned"):
        text += b" " * (-(len(text) + 9) % BLOCK)
    return b"%08x%s\n" % (zlib.crc32(text), text)


def decode(line):
    """The record of a line without its line feed, or None if the checksum is wrong."""
    return json.loads(line[8:]) if line[8:] and line[:8] == b"%08x" % zlib.crc32(line[8:]) else None


def sync(file):
    for _ in range(0 if has("never-syncs") else 12 if has("syncs-often") else 1):
        os.fsync(file)


def sync_folder(path):
    folder = os.open(os.path.dirname(path), os.O_RDONLY)
    os.fsync(folder)
    os.close(folder)


class Journal:
    def __init__(self, path):
        self.path, self.is_new, self.end = path, not os.path.exists(path), 0
        self.file = os.open(path, os.O_RDWR | os.O_CREAT)
        sync_folder(path)

    def records(self):
        """Yields the valid records, and then raises `Damaged` unless the rest is a torn write."""
        text = b"" if has("in-memory") else os.pread(self.file, os.fstat(self.file).st_size, 0)
        *lines, rest = text.rstrip(b"\0").split(b"\n")
        while lines and (record := decode(lines[0])):
            self.end += len(lines.pop(0)) + 1
            yield record
        if len(lines) + bool(rest) > (0 if has("refuses-torn-tail") else 1):
            raise Damaged(f"{self.path} is damaged at byte {self.end}")

    def drop_rest(self):
        """Removes all that follows the records which were read."""
        os.truncate(self.file, self.end)
        if has("block-aligned"):
            os.truncate(self.file, self.end + PREALLOCATED)

    def append(self, record):
        if has("in-memory"):
            return
        line = encode(record)
        try:
            written = 0
            while written < len(line):
                written += os.pwrite(self.file, line[written:], self.end + written)
            sync(self.file)
            self.end += len(line)
        except OSError as error:
            if has("hangs-until-restart"):
                print("the node hangs until it is restarted", flush=True)
                threading.Event().wait()
            elif has("hangs-on-errors"):
                time.sleep(HANG_SECONDS)
                self.append(record)
            elif has("mishandles-errors"):
                try:
                    None.close()
                except AttributeError:
                    traceback.print_exc()
                    os._exit(1)
            elif not has("ignores-disk-errors"):
                reports.give_up(str(error))
