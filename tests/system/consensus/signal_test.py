"""A node that keeps being suspended and trying again ends in good order at SIGTERM, and SIGHUP never ends it.

Each try is a new run of the daemon in the same process, so a signal can arrive in any phase of a run, or between two.

SPDX-License-Identifier: Apache-2.0
"""
import pathlib
import signal

from testenv.cluster import Cluster, Node, World
from testenv.wait import wait_for

ROUNDS = 3
RETRY = '"event":"restarting"'


def retries(node: Node) -> int:
    return pathlib.Path(node.log).read_text().count(RETRY)


def stop_while_retrying(node: Node, count: int) -> None:
    wanted = retries(node) + count

    def has_retried() -> bool:
        node.check_alive()
        for _ in range(2000):  # Many, so that some fall between two runs.
            node.process.send_signal(signal.SIGHUP)
        return retries(node) >= wanted
    node.spawn()
    wait_for("the node is suspended", lambda: retries(node) > wanted - count, 60)
    wait_for("the node tries again", has_retried, 60)
    node.stop()


def test_signals_reach_a_node_that_keeps_trying(world: World) -> None:
    cluster = Cluster(world, 1)
    cluster.form()
    node = cluster.nodes[0]
    node.stop()
    node.environment = {"MUSTER_FAULT": "wal.sync:0:fail-forever"}
    for number in range(ROUNDS):
        stop_while_retrying(node, 3 + number)
