"""A damaged page hides rows from every read. Whatever reads the whole store must fail, and the node must say why.

SPDX-License-Identifier: Apache-2.0
"""
import os
import pathlib
import signal
import struct

from testenv.cloud import Cloud
from testenv.cluster import PASSING, Cluster, Node, World
from testenv.data_folder import is_damaged, lineage
from testenv.stored import submit_noise
from testenv.wait import check, check_equal, contains, wait_for

MESSAGES = 3000
BRANCH = 1
PAGE = os.sysconf("SC_PAGESIZE")


def hide_row(node: Node) -> None:
    """Lowers the count of the audit log's first leaf, which nothing writes to again. The numbers are LMDB's layout."""
    path = pathlib.Path(lineage(node), "store", "data.mdb")
    node.process.send_signal(signal.SIGSTOP)
    data = path.read_bytes()
    node.process.send_signal(signal.SIGCONT)

    def number(form: str, at: int) -> int:
        return struct.unpack_from(form, data, at)[0]

    def nodes(page: int) -> list[int]:
        return [page * PAGE + number("H", page * PAGE + at) for at in range(16, number("H", page * PAGE + 12), 2)]

    meta = max((0, PAGE), key=lambda at: number("Q", at + 144))
    root, = (number("Q", at + 13 + 40) for at in nodes(number("Q", meta + 128)) if data[at + 8:at + 13] == b"audit")
    check(number("H", root * PAGE + 10) == BRANCH, "the audit log has only one leaf")
    count_at = number("I", nodes(root)[0]) * PAGE + 12
    with path.open("r+b") as file:
        file.seek(count_at)
        file.write(struct.pack("H", number("H", count_at) - 2))


def filled(world: World, cloud: Cloud) -> Cluster:
    cluster = Cluster(world, 1, cloud=cloud, snapshot_after_mib=1)
    cluster.form()
    cluster.leader().muster("cluster", "recovery-key", f"{world.directory}/key")
    for number in range(PAGE // 64):
        cluster.call("operator.add", {"name": f"feed{number}", "role": "feed"})
    submit_noise(cluster.leader(), 1, MESSAGES)
    cluster.leader().muster("backup", "save", f"{world.directory}/good")
    return cluster


def check_told(node: Node) -> None:
    wait_for("the node is suspended", lambda: is_damaged(node), 60, PASSING)
    problem, = (one for one in node.status()["problems"] if one["code"] == "damaged")
    contains(problem["what"], "are due")
    contains(problem["remedy"], "restore its last good backup")


def test_a_backup_fails(world: World, cloud: Cloud) -> None:
    node = filled(world, cloud).leader()
    hide_row(node)
    check(world.muster(node, "backup", "save", f"{world.directory}/bad")[0] != 0, "the backup succeeds")
    check(not os.path.exists(f"{world.directory}/bad"), "the backup is kept")
    check_told(node)
    node.stop()
    node.start()
    check_told(node)

    fresh = Node(world, "fresh", cloud)
    fresh.start_alone()
    fresh.muster("backup", "restore", f"{world.directory}/good", "--recovery-key-file", f"{world.directory}/key",
                 "--yes")
    check_equal("records", fresh.call("export.status")["produced"], MESSAGES)


def test_a_transfer_fails(world: World, cloud: Cloud) -> None:
    node = filled(world, cloud).leader()
    joiner = Node(world, "joiner", cloud)
    joiner.start_alone()
    token = node.muster("cluster", "token", "create").strip()
    hide_row(node)
    joiner.call("cluster.join", {"token": token})
    check_told(node)


def test_a_deep_digest_fails(world: World, cloud: Cloud) -> None:
    node = filled(world, cloud).leader()
    hide_row(node)
    check(world.muster(node, "digest", "--deep")[0] != 0, "the digest succeeds")
    check_told(node)
