"""The backlog of real members: a returning member replays it, and it keeps neither mail nor room that it must not.

SPDX-License-Identifier: Apache-2.0
"""
import shutil
import time

import pytest

from testenv.catchup import MIB, Filler, backlog_files, backlog_size, caught_up, images_in_log
from testenv.cluster import PASSING, STEADY, Cluster, Node, World
from testenv.disk import Disk
from testenv.ledger import check_replicas, record
from testenv.rpc import RpcError
from testenv.wait import check, check_equal, wait_for

DAY_MS = 86_400_000


def keeps(node: Node, serial: str) -> bool:
    return any(serial.encode() in path.read_bytes() for path in backlog_files(node))


def leave_one_out(world: World, **settings: object) -> tuple[Cluster, Node]:
    """A cluster whose last member is stopped, and is no longer among its nodes."""
    cluster = Cluster(world, 3, **settings, **STEADY)
    cluster.form()
    return cluster, stop_last(cluster)


def stop_last(cluster: Cluster) -> Node:
    away = cluster.nodes.pop()
    away.stop()
    return away


def submit(cluster: Cluster, serial: str) -> None:
    """One record, which is too small to be compressed, and reaches every backlog."""
    cluster.call("records.submit", {"feed": "test", "records": [record(serial, 1)]})
    wait_for(f"all keep {serial}", lambda: all(keeps(node, serial) for node in cluster.nodes), 60, PASSING)


def wait_gone(nodes: list[Node], serial: str) -> None:
    wait_for(f"none keeps {serial}", lambda: not any(keeps(node, serial) for node in nodes), 30, PASSING)


def test_a_member_returns_to_restarted_nodes(world: World) -> None:
    """Compressing the first records adds to what the member misses, so the backlog may be as large as the store."""
    cluster = Cluster(world, 3, snapshot_after_mib=1, catchup_backlog_percent=100, **STEADY)
    cluster.form()
    *others, late = cluster.nodes
    filler = Filler()
    filler.until(cluster.leader(), lambda: True, 40 * MIB)

    def keeps_none() -> bool:
        """A member may have missed another that was joining. What it has copied goes with a cut of the log."""
        filler.until(cluster.leader(), lambda: True, MIB)
        check_replicas(cluster)
        return not any(map(backlog_size, cluster.nodes))
    wait_for("no backlog is kept while all are there", keeps_none, 60, PASSING)
    late.stop()
    wait_for("the others notice the absence", lambda: all(map(backlog_size, others)), 60, PASSING)
    filler.until(cluster.leader(), lambda: True, MIB // 2)
    cluster.kill_together(others)
    for node in others:
        node.start()
    filler.until(cluster.leader(), lambda: True, 3 * MIB)  # A start reads whole segments, so the log is cut again.
    transfers = images_in_log(late, "receiving the pieces")
    late.start()
    wait_for(f"{late.name} has caught up", lambda: caught_up(cluster.leader(), late), 60, PASSING)
    check_replicas(cluster)
    check(images_in_log(late, "receiving a backlog"), "no backlog was received")
    check_equal("state transfers", images_in_log(late, "receiving the pieces"), transfers)


def test_a_member_that_was_set_back_catches_up(world: World) -> None:
    """Its leader remembers that it once had more."""
    cluster = Cluster(world, 3, **STEADY)
    cluster.form()
    leader, late = cluster.leader(), cluster.followers()[0]
    late.stop()
    earlier = shutil.copytree(late.data, f"{late.data}.earlier")
    late.start()
    Filler().until(leader, lambda: True, MIB)
    wait_for(f"{late.name} has caught up", lambda: caught_up(leader, late), 60, PASSING)
    term = leader.status()["term"]
    late.stop()
    shutil.rmtree(late.data)
    shutil.move(earlier, late.data)
    late.start()
    cluster.call("records.submit", {"feed": "test", "records": [record("AFTER", 1)]})
    wait_for(f"{late.name} has caught up again", lambda: caught_up(leader, late), 60, PASSING)
    check_replicas(cluster)
    check_equal("the term", leader.status()["term"], term)


def test_it_is_a_tenth_of_the_store(world: World) -> None:
    cluster, _ = leave_one_out(world, snapshot_after_mib=1)
    submit(cluster, "FIRST")
    Filler().until(cluster.leader(), lambda: True, 80 * MIB)
    for node in cluster.nodes:
        # A tenth of the store, the file that is being written, and the log that is not cut yet.
        wait_for(f"{node.name} keeps a tenth", lambda node=node: 3 * MIB < backlog_size(node) < 12 * MIB, 30, PASSING)


def test_an_undoing_and_a_new_key_end_it(world: World) -> None:
    cluster, away = leave_one_out(world)
    submit(cluster, "UNDONE")
    cluster.leader().muster("records", "undo", "--serial=UNDONE", "--stored-since=2h", "--live", "--yes")
    wait_gone(cluster.nodes, "UNDONE")
    submit(cluster, "OLD-KEY")
    away.start()
    check(keeps(cluster.leader(), "OLD-KEY"), "the backlog is gone before the key is")
    cluster.leader().muster("cluster", "rotate-key", "--yes")
    wait_gone(cluster.nodes, "OLD-KEY")


def make_older(node: Node, days: int) -> None:
    """A file's name ends with the time at which it was begun."""
    node.stop()
    for path in backlog_files(node):
        path.rename(path.with_name(f"{path.name[:-16]}{int(time.time() * 1000) - days * DAY_MS:016x}"))
    node.start()


def test_it_is_no_older_than_the_shortest_retention(world: World) -> None:
    cluster, _ = leave_one_out(world)
    first, second = cluster.nodes
    submit(cluster, "AGING")
    make_older(second, 13)
    check(keeps(second, "AGING"), "a backlog of 13 days is gone without a retention")
    make_older(second, 15)
    wait_gone([second], "AGING")

    make_older(first, 4)
    check(keeps(first, "AGING"), "a backlog of 4 days is gone without a retention")
    cluster.leader().muster("retention", "set", "web", "3", "--yes")
    wait_gone([first], "AGING")


@pytest.mark.usefixtures("own_mounts")
def test_it_gives_way_to_mail(world: World) -> None:
    reserve_mib = 4
    cluster = Cluster(world, 3, disk_reserve_mib=reserve_mib, **STEADY)
    leader = cluster.nodes[0]
    disk = Disk(world, leader)
    cluster.form()
    stop_last(cluster)
    submit(cluster, "BEFORE")
    Filler().until(cluster.leader(), lambda: True, 12 * MIB)
    check_replicas(cluster)
    size = backlog_size(leader)
    check(size > 2 * reserve_mib * MIB, f"a backlog of {size} bytes")
    disk.fill(leave_mib=reserve_mib - 2)
    wait_for("the backlog has made room", lambda: backlog_size(leader) < size - reserve_mib * MIB, 30, PASSING)
    wait_for("mail is stored", lambda: cluster.call("records.submit", {"records": [record("AFTER", 1)]}), 30,
             (RpcError,))
