"""Run with `pytest -n 2`: no test may see the fault of another one, or lose its own."""

import pytest


@pytest.mark.parametrize("victim", ["n1", "n2", "n3"] * 2)
def test_a_fault_belongs_to_its_test(cluster, victim):
    cluster.kill(victim)
    assert [node.name for node in cluster.nodes if node.process == "down"] == [victim]
    cluster.leader()
    cluster.step("put x 1")
    cluster.step("wait 300ms")
    assert [node.name for node in cluster.nodes if node.process == "down"] == [victim]
