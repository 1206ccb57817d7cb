"""A node with a large store reads that store before it starts only when something points to damage.

SPDX-License-Identifier: Apache-2.0
"""
import json
import os
import pathlib
import signal

import pytest

from testenv.cloud import Cloud
from testenv.cluster import PASSING, Cluster, Node, World
from testenv.data_folder import is_damaged, lineage
from testenv.wait import check, check_equal, wait_for

LARGE_SIZE = 1100 << 20
STARTED, VERIFIED, QUARANTINED = "started", "the store was verified", "damaged data: this node is quarantined"
# The audit log is one of the tables that are read after the start.
COMMENT = b"only in the audit log"


def data_file(node: Node) -> pathlib.Path:
    return pathlib.Path(lineage(node), "store", "data.mdb")


def events(node: Node) -> list[str]:
    lines = pathlib.Path(node.log).read_text().split("\n")[:-1]
    found = (json.loads(line)["event"] for line in lines if line.startswith("{"))
    return [event for event in found if event in (STARTED, VERIFIED, QUARANTINED)]


def start(node: Node, count: int = 2) -> list[str]:
    """The first events of this start."""
    before = len(events(node))
    node.start()
    wait_for("the store is read", lambda: len(events(node)) >= before + count)
    return events(node)[before:]


@pytest.fixture
def node(world: World, cloud: Cloud) -> Node:
    """A hole at the end of its file makes its store count as large."""
    cluster = Cluster(world, 1, cloud=cloud, scrub_mib_per_s=0)
    cluster.form()
    cluster.call("operator.add", {"name": "logs", "role": "feed", "comment": COMMENT.decode()})
    only = cluster.leader()
    only.stop()
    os.truncate(data_file(only), LARGE_SIZE)
    check_equal("after an orderly stop", start(only), [STARTED, VERIFIED])
    return only


def test_only_a_crash_delays_the_start(node: Node) -> None:
    for number in (signal.SIGSEGV, signal.SIGKILL, signal.SIGBUS, signal.SIGABRT, signal.SIGKILL):
        node.process.send_signal(number)
        check_equal("how it ended", node.process.wait(), -number)
        expected = [STARTED, VERIFIED] if number == signal.SIGKILL else [VERIFIED, STARTED]
        check_equal(f"after {number.name}", start(node), expected)


def test_a_damaged_page_crashes_the_node_once(world: World, node: Node) -> None:
    """The first row of the audit log gets a size of 2 GiB."""
    size = os.sysconf("SC_PAGESIZE")
    with data_file(node).open("r+b") as file:
        data = file.read(16 << 20)
        for page in range(0, len(data), size):
            if COMMENT in data[page:page + size]:
                file.seek(page + int.from_bytes(data[page + 16:page + 18], "little") + 3)
                file.write(b"\x7f")
    node.must_live = False
    world.muster(node, "digest", "--deep")
    check(node.process.wait(60) in (-signal.SIGBUS, -signal.SIGSEGV), "the node has not crashed")
    check_equal("the next start", start(node, 1), [QUARANTINED])
    check(is_damaged(node), "the node is not suspended")

    world.muster(node, "node", "retry")
    wait_for("the retry", lambda: events(node)[-2:] == [QUARANTINED, QUARANTINED])
    wait_for("the node is suspended again", lambda: is_damaged(node), 60, PASSING)


def test_a_retry_reads_the_store_first(world: World, node: Node) -> None:
    node.stop()
    with data_file(node).open("r+b") as file:
        data = file.read(16 << 20)
        file.seek(0)
        file.write(data.replace(COMMENT, COMMENT.upper()))
    start(node, 1)
    wait_for("the node is suspended", lambda: is_damaged(node), 60, PASSING)
    before = len(events(node))
    world.muster(node, "node", "retry")
    check_equal("the retry", wait_for("the retry", lambda: events(node)[before:]), [QUARANTINED])
