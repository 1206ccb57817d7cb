"""Each report counts once through a new leader, a restore and its pause, and none vanishes after retention.

SPDX-License-Identifier: Apache-2.0
"""
from testenv.canary import Search
from testenv.cluster import PASSING, Cluster, Node, World
from testenv.dovecot import PASSWORD, USER, Dovecot, collect, logged, original, report
from testenv.stored import DAY_S, alerts, kept
from testenv.wait import check_equal, contains, wait_for

REFUSED = 3


def figures(cluster: Cluster) -> list[tuple[int, int, int]]:
    """The number, the reports and the recipients of each open alert."""
    collect(cluster)
    return sorted((one["number"], one["reports"]["count"], one["reports"]["delivered"]) for one in alerts(cluster))


def test_mailbox(world: World) -> None:
    cluster, box, search = Cluster(world, 3), Dovecot(world), Search()
    backup, key = f"{world.directory}/backup", f"{world.directory}/key"
    search.plant("the password", PASSWORD.encode())
    search.plant("a body", b"A private sentence")
    cluster.form()
    cluster.call("records.submit", {"records": [logged("pay", 1, 3 * DAY_S), logged("pay", 2), logged("pay", 3)]})
    box.deliver(report("u1", original("pay", 1)))
    box.deliver(report("u9", original("late", 9)))
    cluster.followers()[0].muster("mailbox", "enable", *box.options, secret=PASSWORD)
    check_equal("one report waits for its log", (figures(cluster), box.counts()), ([(1, 1, 3)], [1, 1, 0]))

    for words in (("cluster", "rotate-key", "--yes"), ("cluster", "recovery-key", key), ("snapshot", "save", backup)):
        cluster.leader().muster(*words)
    cluster.leader().kill()
    box.deliver(report("u2", original("pay", 2)))
    check_equal("under a new leader", (figures(cluster), box.counts()), ([(1, 2, 3)], [1, 2, 0]))

    cluster.kill_together(cluster.running())
    check_equal("stored or logged", [search.of_tree(node.directory) for node in cluster.nodes], [[], [], []])
    box.move_back("Collected")
    cluster.nodes = [node := Node(world, "restored", cluster.cloud)]
    node.start_alone()
    node.muster("snapshot", "restore", backup, "--recovery-key-file", key, "--yes")
    wait_for("the pause names it", lambda: USER in str(node.call("cluster.resume", {"trial": True})), 60, PASSING)
    cluster.call("records.submit", {"records": [logged("late", 9)]})
    contains(node.muster("mailbox", "collect", expect=REFUSED), "paused")
    contains(node.muster("triage", "--alert", "1"), "Received it: 3")
    check_equal("while paused", box.counts(), [3, 0, 0])
    node.muster("cluster", "resume", "--yes")
    check_equal("resumed", (figures(cluster), box.counts()), ([(1, 2, 3), (2, 1, 1)], [0, 3, 0]))

    node.muster("alert", "done", "1", "2")
    node.muster("retention", "set", "mail", "1", "--yes")
    wait_for("the first reported mail is deleted", lambda: kept(node)["mail"] == 3, 60)
    cluster.call("records.submit", {"records": [logged("pay", 4)]})
    box.deliver(report("u4", original("pay", 4)))
    check_equal("the campaign goes on", figures(cluster), [(3, 1, 3)])
