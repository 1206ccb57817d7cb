"""What a node knows about registrations outlasts its join, its reset and a restore.

SPDX-License-Identifier: Apache-2.0
"""
from testenv.cluster import PASSING, Cluster, Node, World
from testenv.connector import Connector
from testenv.wait import check_equal, contains, wait_for

EXIT_REFUSED, EXIT_WARNING = 3, 7


def register(node: Node, method: str = "appliance") -> None:
    node.muster("registration", "enable", "AMERICAS", "--through", method)
    node.muster("registration", "register", *(["--yes"] if method == "appliance" else ["--token-file", "-"]),
                secret=node.name * 32)


def register_alone_and_forget(node: Node, method: str = "appliance") -> None:
    node.start_alone()
    register(node, method)
    node.muster("registration", "deregister", "--forget", "--yes")


def check_reported(node: Node, *holders: Node) -> None:
    status = wait_for(f"{node.name} answers", lambda: node.status(stale=False), ignore=PASSING)
    check_equal("the leftovers", [one["serial"] for one in status["registration"].get("leftovers", [])],
                [one.serial for one in holders])
    check_equal("their problems", sum(one["code"] == "device_left" for one in status.get("problems", [])), len(holders))


def test_a_forgotten_registration_joins_with_its_node(world: World) -> None:
    cluster = Cluster(world, 2)
    a, b = cluster.nodes
    b.settings["connector_url"] = Connector(world, "b").url
    a.start_alone()
    a.muster("cluster", "init", "office")
    register(a)
    register_alone_and_forget(b, "connector")
    cluster.join(b, a)
    check_reported(a, b)
    contains(a.muster("status", "--exit-code", expect=EXIT_WARNING), "the connector of b may still hold")
    contains(a.muster("audit", "list", "--method", "member_admit"), "may still be in the cloud")

    b.muster("cluster", "leave", "--yes")
    cluster.wait_standalone(b)
    check_reported(b, b)
    a.muster("registration", "confirm", "--yes")
    cluster.join(b, a)
    check_reported(a)


def test_a_registration_after_the_snapshot_comes_back_with_any_member(world: World) -> None:
    cluster = Cluster(world, 3)
    cluster.form()
    a, b, c = cluster.nodes
    key, snapshot = f"{world.directory}/key", f"{world.directory}/snapshot"
    a.muster("cluster", "recovery-key", key)
    a.muster("snapshot", "save", snapshot)
    register(a)
    for node in (b, c):
        wait_for(f"{node.name} knows", lambda: node.status()["registration"]["state"] == "registered")
    for node in cluster.nodes:
        node.stop()

    spare = Node(world, "d", cluster.cloud)
    register_alone_and_forget(spare)
    spare.muster("snapshot", "restore", snapshot, "--recovery-key-file", key, "--yes")
    cluster.nodes = [spare]
    cluster.wait_voters(1)
    check_reported(spare, spare)
    b.start()
    cluster.join(b, spare)
    check_reported(spare, spare, a)
    spare.muster("registration", "confirm", "--yes")
    c.start()
    cluster.join(c, spare)
    check_reported(spare)
