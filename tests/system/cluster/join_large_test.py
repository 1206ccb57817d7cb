"""A join with a large store outlasts join_timeout_s and restarts, or is refused for lack of room.

SPDX-License-Identifier: Apache-2.0
"""
import os
import re
import time

import pytest

from testenv.catchup import MIB, Filler, row_of
from testenv.cluster import PASSING, Cluster, Node, World
from testenv.disk import RESERVE_MIB, Disk
from testenv.wait import check, check_equal, wait_for

STORE_MIB = 66  # Above the least store_size_max_mib.
FIGURES = r"[0-9.]+ \S+ of [0-9.]+ MiB \([0-9]+ %\), [0-9.]+ \S+/s, [0-9]+ (s|min) left"


@pytest.fixture(scope="module")
def cluster(own_mounts: None, module_world: World) -> Cluster:
    made = Cluster(module_world, 1, join_timeout_s=8, catchup_rate_max_mib=1, snapshot_after_mib=1)
    # A busy machine lengthens the time-out, which must stay well below the time of the transfer.
    settings = made.nodes[0].settings
    settings["join_timeout_s"] = min(settings["join_timeout_s"], STORE_MIB // 2)
    made.form()
    leader = made.leader()
    # The store shrinks a little when the last records have been compressed.
    Filler().until(leader, lambda: leader.status()["store_used"] > (STORE_MIB + 4) * MIB)
    return made


def join(node: Node, token: str, *options: str, expect: int) -> str:
    return node.muster("cluster", "join", "--token-file", "-", *options, secret=token, expect=expect)


def test_a_store_that_cannot_fit_is_refused(cluster: Cluster) -> None:
    leader = cluster.leader()
    small = Node(cluster.world, "small", cluster.cloud, store_size_max_mib=64, disk_reserve_mib=RESERVE_MIB)
    Disk(cluster.world, small)
    small.start_alone()
    token = leader.muster("cluster", "token", "create").strip()
    for text in (join(small, token, "--check", expect=3), join(small, token, "--yes", expect=3)):
        words = " ".join(text.split())
        check("store_size_max_mib is 64" in words and "Set it to 16384" in words, f"no word of the limit: {text}")
        disk = re.search(r"The disk of small has ([0-9]+) MiB free, but the join needs ([0-9]+) MiB", words)
        check(disk and int(disk[2]) >= STORE_MIB + 64 + 2 * RESERVE_MIB, f"no figures of the disk: {text}")
    check("[joiner_store_limit]" in text and "[joiner_disk]" in text, f"the refusals have no names: {text}")
    check_equal("members", [member["name"] for member in leader.status()["members"]], ["a"])
    check_equal("tokens", [row["state"] for row in leader.call("cluster.token.list")["tokens"]], ["usable"])
    small.stop()


def test_a_long_join_survives_restarts(cluster: Cluster) -> None:
    world, leader = cluster.world, cluster.leader()
    new = Node(world, "b", cluster.cloud, join_timeout_s=8)
    new.start_alone()
    token, log = os.path.join(new.directory, "token"), os.path.join(new.directory, "tool.log")
    with open(token, "w", opener=lambda path, flags: os.open(path, flags, 0o600)) as file:
        file.write(leader.muster("cluster", "token", "create"))
    tool = world.spawn([world.program("muster"), "--socket", new.socket, "cluster", "join", "--yes",
                        "--token-file", token], log)

    def printed() -> str:
        with open(log) as file:
            return file.read()

    def is_fetching() -> bool:
        check(tool.poll() is None, f"the tool has ended: {printed()}")
        return any(member.get("image_done") for member in new.status()["members"])

    wait_for("the transfer begins", is_fetching, 60, PASSING)
    overdue = time.monotonic() + leader.settings["join_timeout_s"]
    wait_for("the tool shows the progress", lambda: re.search(f"State transfer: {FIGURES}", printed()), 60)
    for node, exit_code in ((leader, 0), (new, 4)):
        text = node.muster("status", expect=exit_code)
        check(re.search(f"catching up +b, {FIGURES}", text), f"{node.name} shows no progress: {text}")
    check("still fetching the cluster's state" in text, f"the joining node gives no reason: {text}")
    for guess in ("no members", "0 voters", "earlier release", "Problems"):
        check(guess not in text, f"the joining node says {guess!r}: {text}")
    wait_for("the join has outlasted its time-out", lambda: is_fetching() and time.monotonic() > overdue, 120, PASSING)

    new.kill()
    wait_for("the leader misses the node", lambda: row_of(leader.status(), "b")["heard_ms_ago"] > 1000, 30, PASSING)
    new.start()
    wait_for("the transfer continues", is_fetching, 60, PASSING)
    leader.kill()
    leader.settings["catchup_rate_max_mib"] = 0
    leader.start()
    check_equal(f"exit code after {printed()}", tool.wait(120), 0)
    check_equal("standing", row_of(leader.status(), "b")["standing"], "member")


def test_the_only_member_is_warned_before_it_leaves(world: World) -> None:
    pair = Cluster(world, 2)
    pair.form()
    warnings = []
    for node in reversed(pair.nodes):
        asked = world.muster(node, "cluster", "leave")[2]
        code, _, errors = world.muster(node, "cluster", "leave", "--yes")
        check_equal("the warning without --yes", "last copy" in asked, "last copy" in errors)
        check_equal(f"{node.name} leaves: {errors}", code, 0)
        warnings.append("deletes the last copy" in errors)
    check_equal("warnings for the first and the last to leave", warnings, [False, True])
