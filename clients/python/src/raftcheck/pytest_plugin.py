"""The fixture `cluster`. pytest finds it when this package is installed.

Invariant: without a cluster a test fails, and is never skipped. Each test leaves all nodes running and connected.
"""

import fcntl
import os
from collections.abc import Iterator
from contextlib import contextmanager

import pytest

from . import Cluster, Error


def _connect() -> Cluster:
    try:
        return Cluster()
    except Error as error:
        why = str(error)
    pytest.fail(why, pytrace=False)


@contextmanager
def _alone() -> Iterator[None]:
    """Keeps out the tests of other processes, such as the workers of pytest-xdist: each would heal the faults of the others."""
    folder = os.open(os.path.dirname(os.path.abspath(os.environ["RAFTCHECK_SOCKET"])), os.O_RDONLY)
    try:
        fcntl.flock(folder, fcntl.LOCK_EX)
        yield
    finally:
        # A child that the test has forked may still have the descriptor.
        fcntl.flock(folder, fcntl.LOCK_UN)
        os.close(folder)


@pytest.fixture
def cluster() -> Iterator[Cluster]:
    """The cluster of `raftcheck up`. All tests share its data, and its history."""
    connected = _connect()
    try:
        if connected.request("status")["takes_steps"]:
            with _alone():
                yield connected
                connected.restore()
        else:
            # Under `raftcheck run`, the faults belong to the suite.
            yield connected
    finally:
        connected.close()
