"""Two voters in one data centre and the third in another, with the default timeouts, as docs/guides/cluster.md says.

With `pytest-3 -s`, it prints the figures of that page. It asserts no speed.

SPDX-License-Identifier: Apache-2.0
"""
import random
import statistics
import time

import pytest

from testenv.cloud import Cloud
from testenv.cluster import PASSING, Cluster, Node, World
from testenv.ledger import BATCH, Ledger
from testenv.network import Network
from testenv.wait import wait_for

DEFAULTS = {"election_timeout_ms": 1000, "heartbeat_ms": 100}  # Of docs/reference/configuration.md.
UNREACHABLE = 4


def write_ms(ledger: Ledger, node: Node) -> float:
    """The median time in which the node acknowledges a record."""
    times = []
    for _ in range(40):
        mids = ledger.reserve(1)
        params = ledger.params(mids)
        begun = time.monotonic()
        node.call("records.submit", params)
        times.append(1000 * (time.monotonic() - begun))
        ledger.acknowledged.update(mids)
    return statistics.median(times)


def wait_stored(ledger: Ledger, node: Node) -> None:
    wait_for(f"{node.name} itself has every acknowledged record",
             lambda: node.call("export.status", {"stale": True})["produced"] == len(ledger.acknowledged), 60, PASSING)


@pytest.mark.parametrize("round_trip_ms", (50, 200))
def test_a_voter_in_another_data_centre(world: World, round_trip_ms: int) -> None:
    names = ["a", "b", "c"]
    network = Network(world, names)
    network.move_away(world, "c", round_trip_ms)
    cluster = Cluster(world, 0, Cloud(world, network.address(None)))
    cluster.nodes = [Node(world, name, cluster.cloud, network.address(name), network.inside(name), log_level="info")
                     for name in names]
    for node in cluster.nodes:
        node.settings.update(DEFAULTS)
    near, _, far = cluster.nodes
    cluster.form()
    ledger = Ledger(cluster)

    for leader in (far, near):
        if cluster.leader() is not leader:
            near.muster("cluster", "transfer", leader.name)
        term = leader.status(stale=False)["term"]
        near_ms, far_ms = write_ms(ledger, near), write_ms(ledger, far)
        print(f"round trip {round_trip_ms} ms, leader {leader.name}: a write takes {near_ms:.0f} ms at a, "
              f"{far_ms:.0f} ms at c; {leader.status(stale=False)['term'] - term} elections")
        assert far_ms >= round_trip_ms, "the line has no delay"

    # The two voters go on without the third, which catches up afterwards.
    network.cut("c", ["a", "b"])
    write_ms(ledger, near)
    network.heal()
    wait_stored(ledger, far)

    # The site with two voters is lost.
    cluster.kill_together(cluster.nodes[:2])
    wait_for("c knows that it has no quorum", lambda: not far.status()["quorum"], 30, PASSING)
    assert "no quorum" in far.muster("cluster", "token", "create", expect=UNREACHABLE)
    assert len(far.call("records.search", {"key": "mid", "value": "1", "stale": True})["records"]) == 1
    far.muster("cluster", "recover", "--yes")
    cluster.nodes = [far]
    ledger.submit(ledger.reserve(BATCH), random.Random(0), give_up=0)
    wait_stored(ledger, far)
