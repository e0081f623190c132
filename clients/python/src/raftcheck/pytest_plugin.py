"""The fixture `cluster`. pytest finds it when this package is installed.

Invariant: without a cluster a test fails, and is never skipped. Each test leaves all nodes running and connected.
"""

from collections.abc import Iterator

import pytest

from . import Cluster, Error


def _connect() -> Cluster:
    try:
        return Cluster()
    except Error as error:
        why = str(error)
    pytest.fail(why, pytrace=False)


@pytest.fixture
def cluster() -> Iterator[Cluster]:
    """The cluster of `raftcheck up`. All tests share its data, and its history."""
    connected = _connect()
    try:
        yield connected
        # Under `raftcheck run`, the faults belong to the suite.
        if connected.request("status")["takes_steps"]:
            connected.restore()
    finally:
        connected.close()
