"""kill -9 at each step of a transfer of pieces, while the state changes: the member catches up all the same.

SPDX-License-Identifier: Apache-2.0
"""
from testenv.catchup import MIB, Filler, caught_up, leave_behind
from testenv.cluster import PASSING, STEADY, Cluster, World
from testenv.fault import Mortal
from testenv.ledger import check_replicas
from testenv.steady_load import SteadyWriter
from testenv.wait import check_equal, wait_for

# In the order of a transfer. Each is armed when the one before has killed, so every attempt gets a step further.
POINTS = ("image.fetch", "pieces.serve", "pieces.surveyed", "pieces.made", "pieces.taken", "store.piece.spool",
          "store.piece.commit", "image.fetched", "store.image.link", "store.image.rename", "store.image.open")


def test_each_step_is_killed(world: World) -> None:
    cluster = Cluster(world, 3, kind=Mortal, snapshot_after_mib=1, catchup_rate_max_mib=8, **STEADY)
    cluster.form()
    late = cluster.nodes[-1]
    # A member that restarts serves all the log in its files again, so more than two of those files are written.
    leader = leave_behind(cluster, late, Filler(), 56 * MIB)
    deaths: list[str] = []

    def on_death(_node: Mortal, point: str) -> None:
        deaths.append(point)
        for node in cluster.nodes:
            node.disarm()
            for following in POINTS[len(deaths):][:1]:
                node.arm(following)

    for node in cluster.nodes:
        node.on_death = on_death
    late.arm(POINTS[0])
    writer = SteadyWriter(leader.socket, "STEADY")
    late.spawn()

    def is_done() -> bool:
        for node in cluster.nodes:
            node.check_alive()
        return any(node.status()["leader"] == node.name and caught_up(node, late) for node in cluster.running())
    wait_for(f"{late.name} has caught up", is_done, 120, PASSING)
    writer.stop()
    check_equal("the steps that were killed", tuple(deaths), POINTS)
    check_replicas(cluster)
