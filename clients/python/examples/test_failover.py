"""raftcheck up redis-sentinel -- pytest"""

from raftcheck import Cluster
from redis import Redis


def test_a_replicated_write_survives_the_loss_of_the_master(cluster: Cluster) -> None:
    old = cluster.leader()
    with cluster.write("x", 1), Redis.from_url(f"redis://{old.address}") as master:
        master.set("x", 1)
        assert master.wait(2, 30_000) == 2
    cluster.isolate(old)
    new = cluster.leader(other_than=old)
    with cluster.read("x") as read:
        read.saw(Redis.from_url(f"redis://{new.address}").get("x"))
