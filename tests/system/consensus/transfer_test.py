"""State transfers between real members: only what is missing is sent, also by a new leader; a transfer that cannot
fit is a problem at both ends; and members of this release and the previous one serve each other.

SPDX-License-Identifier: Apache-2.0
"""
import json
import os
import pathlib

import pytest

from testenv.catchup import (MIB, Filler, backlog_size, caught_up, images_in_log, leave_behind, sent_sizes,
                             wait_image)
from testenv.cluster import PASSING, STEADY, Cluster, Node, World
from testenv.disk import Disk
from testenv.ledger import check_replicas
from testenv.releases import PREVIOUS, release_build
from testenv.wait import check, check_equal, wait_for


def wait_caught_up(cluster: Cluster, late: Node) -> None:
    wait_for(f"{late.name} has caught up", lambda: caught_up(cluster.leader(), late), 120, PASSING)
    check_replicas(cluster)


def part_size(node: Node) -> int:
    return sum(path.stat().st_size for path in pathlib.Path(node.data).glob("*/log/state.part"))


def test_only_what_is_missing_is_sent(world: World) -> None:
    cluster = Cluster(world, 3, snapshot_after_mib=1, catchup_rate_max_mib=4, **STEADY)
    cluster.form()
    late, filler = cluster.nodes[-1], Filler()
    first = leave_behind(cluster, late, filler, 80 * MIB)
    late.start()
    whole = wait_image(first, late, 0.7)["image_size"]
    first.kill()
    [second] = [node for node in cluster.running() if node is not late]
    wait_for("the other member sends the rest", lambda: sent_sizes(second), 120)
    check(sent_sizes(second)[0] < whole * 0.6, f"a new leader has sent {sent_sizes(second)} bytes of {whole}")
    first.start()
    wait_caught_up(cluster, late)

    leader = leave_behind(cluster, late, filler, 4 * MIB)
    earlier = len(sent_sizes(leader))
    late.start()
    wait_caught_up(cluster, late)
    [sent] = sent_sizes(leader)[earlier:]
    check(2 * MIB < sent < 12 * MIB, f"{sent} bytes were sent for 4 MiB of records in a state of {whole}")
    check_equal("the part that is left", part_size(late), 0)


def test_a_backup_waits_for_the_transfer(world: World) -> None:
    """As on a host that was off for a night, and runs its missed backup at once."""
    cluster = Cluster(world, 3, snapshot_after_mib=1, catchup_rate_max_mib=1, **STEADY)
    cluster.form()
    late, filler = cluster.nodes[-1], Filler()
    leader = leave_behind(cluster, late, filler, 8 * MIB)
    late.start()
    wait_image(leader, late, 0)
    saved = json.loads(late.muster("snapshot", "save", os.path.join(world.directory, "backup"), "-o", "json"))
    check_equal("records in the backup", saved["produced"], filler.mid)


def failures_shown(node: Node) -> list[str]:
    return [problem["what"] for problem in node.status().get("problems", []) if "state transfer" in problem["what"]]


@pytest.mark.usefixtures("own_mounts")
def test_a_full_disk_is_a_problem_at_both_ends(world: World) -> None:
    cluster = Cluster(world, 3, snapshot_after_mib=1, disk_reserve_mib=1, **STEADY)
    late = cluster.nodes[-1]
    disk = Disk(world, late)
    cluster.form()
    leader = leave_behind(cluster, late, Filler(), 56 * MIB)
    disk.fill(leave_mib=36)
    late.start()
    for node in (late, leader):
        [text] = wait_for(f"{node.name} names the failure", lambda node=node: failures_shown(node), 120, PASSING)
        check(f"to {late.name}" in text and "the disk is full" in text, text)
    check(part_size(late) > 8 * MIB, f"only {part_size(late)} bytes of the part were kept")
    disk.empty()
    wait_caught_up(cluster, late)
    for node in (late, leader):
        wait_for(f"{node.name} forgets the failure", lambda node=node: not failures_shown(node), 30, PASSING)


@pytest.mark.previous_release
@pytest.mark.parametrize("leader_is_previous", (True, False))
def test_two_releases_serve_each_other(world: World, leader_is_previous: bool) -> None:
    """First the pieces, and after a second absence the backlog."""
    current, world.build = world.program("musterd"), release_build(PREVIOUS)
    cluster = Cluster(world, 3, snapshot_after_mib=1, catchup_backlog_percent=100, **STEADY)
    cluster.form()
    *others, late = cluster.nodes
    for node in [late] if leader_is_previous else others:
        node.binary = current
    filler = Filler()
    leave_behind(cluster, late, filler, 16 * MIB)
    late.start()
    wait_caught_up(cluster, late)
    transfers = images_in_log(late, "receiving the pieces")
    check(transfers, "no pieces were received")

    cluster.kill_together(cluster.nodes)
    for node in others:
        node.start()
    wait_for("the others notice the absence", lambda: all(map(backlog_size, others)), 60, PASSING)
    filler.until(cluster.leader(), lambda: True, 3 * MIB)
    late.start()
    wait_caught_up(cluster, late)
    check(images_in_log(late, "receiving a backlog"), "no backlog was received")
    check_equal("state transfers", images_in_log(late, "receiving the pieces"), transfers)
