"""Sleeps for a minute. Prints how far each source of time has advanced, and the least and the most that would be right."""

import ctypes
import os
import signal
import struct
import time

libc = ctypes.CDLL(None)


def field(function, offset):
    result = ctypes.create_string_buffer(512)
    assert function(result) >= 0
    return struct.unpack_from("q", result, offset)[0]


def modified(times):
    open("stamp", "w").close()
    os.utime("stamp", times)
    return os.stat("stamp").st_mtime


SOURCES = {
    "uptime": lambda: float(open("/proc/uptime").read().split()[0]),  # noqa: SIM115
    "sysinfo": lambda: field(libc.sysinfo, 0),
    "times": lambda: os.times().elapsed,
    "adjtimex": lambda: field(libc.adjtimex, 72),
    "getitimer": lambda: -signal.getitimer(signal.ITIMER_REAL)[0],
    "mtime": lambda: modified(None),
    "utime": lambda: modified((time.time(), time.time())),
}


def read_all():
    """Each reading lies between two readings of the monotonic clock."""
    return {name: (time.monotonic(), source(), time.monotonic()) for name, source in SOURCES.items()}


signal.setitimer(signal.ITIMER_REAL, 1000)
first = read_all()
time.sleep(60)
for name, (before, value, after) in read_all().items():
    early, origin, late = first[name]
    print("source", name, value - origin, before - late, after - early)
