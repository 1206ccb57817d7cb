"""Which backups are kept, and what is known of them: after restores, an upgrade and a wrong clock.

SPDX-License-Identifier: Apache-2.0
"""
import json
import pathlib
import shutil

import pytest

from testenv.clock import Clock
from testenv.cloud import Cloud
from testenv.cluster import PASSING, Cluster, Node, World
from testenv.nights import Nights, begin_nights, flip
from testenv.packs import listed, spoil
from testenv.releases import release_build
from testenv.stored import kept, submit_noise
from testenv.wait import check, check_equal, contains, wait_for

ERROR, USAGE = 1, 2  # Exit codes.
LISTED_MAX = 40
YEAR_S = 365 * 86400
RESTORED_LEVEL = 8  # From this level on, a backup tells the time of its cluster's last restore.


def found_node(world: World, cloud: Cloud) -> Node:
    cluster = Cluster(world, 1, cloud=cloud)
    cluster.form()
    return cluster.leader()


def save_nights(nights: Nights, count: int) -> list[pathlib.Path]:
    """Each with one more message, and --keep 2. Gives those that are left."""
    before = set(nights.nights())
    for _ in range(count):
        submit_noise(nights.node, 1 + kept(nights.node)["mail"], 1)
        nights.save("--keep", "2")
    return sorted(set(nights.nights()) - before)


def go_back(nights: Nights, night: pathlib.Path) -> None:
    """The node keeps its key, and so its folder of pieces."""
    node = nights.node
    node.muster("cluster", "leave", "--yes")
    wait_for("the node is alone", lambda: not node.status(stale=False).get("name"), 60, PASSING)
    nights.run("backup", "restore", night, "--recovery-key-file", nights.key, "--yes")
    wait_for("the node is paused", lambda: node.call("cluster.resume", {"trial": True})["was_paused"], 60, PASSING)


def problem_codes(node: Node) -> set[str]:
    return {problem["code"] for problem in node.status(stale=False).get("problems", [])}


def header(nights: Nights, night: pathlib.Path) -> dict:
    return json.loads(nights.run("backup", "status", night, "-o", "json").stdout)


def test_nights_of_different_restores_are_kept_apart(world: World, cloud: Cloud) -> None:
    nights = begin_nights(found_node(world, cloud))
    first = save_nights(nights, 2)
    go_back(nights, first[1])
    between = save_nights(nights, 3)
    go_back(nights, first[0])
    last = save_nights(nights, 3)
    check_equal("the nights", nights.nights(), [*first, *between, *last])
    check_equal("their number", len(nights.nights()), 6)
    check_equal("the lineages and folders of pieces of both restores",
                len({(one["lineage"], one["piece_folder"]) for one in (header(nights, between[0]),
                                                                       header(nights, last[0]))}), 1)
    go_back(nights, between[1])
    check_equal("the messages of the first restore's last night", kept(nights.node)["mail"], 5)


@pytest.mark.older_releases
def test_a_folder_of_0_7_0_is_continued(world: World, cloud: Cloud) -> None:
    """That release has restored twice, and its nights do not tell which restore they are of."""
    current, world.build = world.build, release_build("0.7.0")
    nights = begin_nights(found_node(world, cloud))
    node = nights.node
    submit_noise(node, 1, 600)
    first = save_nights(nights, 2)
    go_back(nights, first[1])
    (between,) = save_nights(nights, 1)
    go_back(nights, first[0])
    (last,) = save_nights(nights, 1)

    previous, world.build = world.build, current
    node.stop()
    node.binary = world.program("musterd")
    node.start()
    wait_for("the level rises", lambda: node.status(stale=False)["level"] >= RESTORED_LEVEL, 60, PASSING)
    check_equal("the states", set(nights.states().values()), {"unread"})
    size = nights.size()
    new = save_nights(nights, 2)
    check_equal("the nights", nights.nights(), [*first, between, *new])
    check(not last.exists() and nights.size() < 2 * size, f"{nights.size()} bytes, and {size} before")
    check_equal("the states", set(nights.states().values()), {"good"})

    world.build = previous
    contains(nights.run("backup", "status", new[0], expect=USAGE).stderr, "format 5")
    whole = pathlib.Path(world.directory, "whole.snapshot")
    nights.run("backup", "save", whole)
    check_equal("the format for the older tool", header(nights, whole)["format"], 4)
    world.build = current
    go_back(nights, between)
    check_equal("the messages", kept(node)["mail"], 603)


def test_a_clock_that_was_ahead_hides_nothing(world: World, cloud: Cloud) -> None:
    nights = begin_nights(found_node(world, cloud))
    node, clock = nights.node, Clock(nights.node)
    node.stop()
    node.start()
    clock.shift(YEAR_S)
    nights.save()
    clock.shift(0)
    wait_for("the status warns", lambda: "backup_in_future" in problem_codes(node), 30, PASSING)
    (line,) = [one for one in nights.run("status", expect=None).stdout.splitlines() if one.startswith("backup ")]
    check(" ago" not in line, line)
    nights.save()
    check("backup_in_future" not in problem_codes(node), "the warning outlasts the next backup")


def test_the_list_has_what_was_read_back(cluster: Cluster) -> None:
    nights = begin_nights(cluster.leader())
    other = cluster.followers()[0]
    first, second = save_nights(nights, 2)

    def rows(*folder: pathlib.Path) -> dict[str, dict]:
        found = json.loads(other.muster("backup", "list", *map(str, folder), "-o", "json"))["backups"]
        return {row["name"]: row for row in found}
    wait_for("another member lists both", lambda: list(rows()) == [second.name, first.name], 60)
    row = rows()[first.name]
    check_equal("a row", (row["host"], row["folder"], row["state"]), (nights.node.name, str(nights.folder), "good"))
    check(row["read_back_at"] >= rows()[second.name]["taken_at"] > row["taken_at"], f"the times of {rows()}")

    copy = shutil.copytree(nights.folder, nights.folder.with_name("copy"))
    check_equal("the states of a copy", {one["state"] for one in rows(copy).values()}, {"unread"})
    held = first.rename(first.with_name("held \udcff.snapshot"))
    flip(second, -1)
    nights.verify(second, ERROR)
    check_equal("the states", nights.states(), {"held  .snapshot": "good", second.name: "damaged"})
    nights.save(expect=ERROR)
    wait_for("another member warns", lambda: "backups_damaged" in problem_codes(other), 60, PASSING)
    second.unlink()
    nights.save()
    wait_for("the warning ends", lambda: "backups_damaged" not in problem_codes(other), 60, PASSING)
    flip(held, 0)
    check_equal("the state without a header", nights.states()["held  .snapshot"], "damaged")
    shutil.rmtree(nights.folder)
    nights.folder.mkdir()
    nights.run("backup", "copy", nights.folder, "nobody@localhost:/none", expect=None)
    wait_for("the list of an emptied folder is empty", lambda: not rows(), 60)


def test_matching_checksums_do_not_overrule_the_key(world: World, cloud: Cloud) -> None:
    nights = begin_nights(found_node(world, cloud))
    whole = nights.folder / "whole.snapshot"
    nights.save()
    nights.run("backup", "save", whole)
    good = whole.read_bytes()
    whole.write_bytes(spoil(whole, is_forged=True))
    nights.verify(whole, ERROR)
    nights.run("backup", "status", whole)
    check_equal("the state", nights.states()[whole.name], "damaged")
    whole.write_bytes(good)
    nights.verify(whole)
    check_equal("the state", nights.states()[whole.name], "good")


def test_a_pack_that_is_put_back_heals_all_its_nights(world: World, cloud: Cloud) -> None:
    """No nightly run reads the nights of a former host."""
    nights = begin_nights(found_node(world, cloud))
    first, second = save_nights(nights, 2)
    shared = next(name for name in listed(first) if name in listed(second))
    nights.spoil(shared)
    nights.verify(first, ERROR)
    check_equal("the states", set(nights.states().values()), {"damaged"})
    nights.spoil(shared)  # The bit is right again.
    nights.run("backup", "status", first)
    check_equal("the states", set(nights.states().values()), {"good"})


def test_a_long_list_keeps_the_damaged(world: World, cloud: Cloud) -> None:
    nights = begin_nights(found_node(world, cloud))
    (first,) = save_nights(nights, 1)
    for number in range(LISTED_MAX + 1):
        shutil.copy(first, nights.folder / f"held {number}")
    flip(first, -1)
    nights.save(expect=ERROR)
    told = json.loads(nights.node.muster("backup", "list", "-o", "json"))
    check_equal("the rows, and those left out", (len(told["backups"]), told["left_out"]), (LISTED_MAX, 3))
    check_equal("the oldest row", (told["backups"][-1]["name"], told["backups"][-1]["state"]), (first.name, "damaged"))


def test_an_earlier_whole_file_is_read_again(world: World, cloud: Cloud) -> None:
    nights = Nights(found_node(world, cloud), pathlib.Path(world.directory, "whole"), "")
    nights.folder.mkdir()
    for _ in range(3):
        nights.save()
    flipped, cut, intact = nights.nights()
    flip(flipped, flipped.stat().st_size // 2)
    cut.write_bytes(cut.read_bytes()[:-1])
    nights.save()
    check_equal("the states", [nights.states()[one.name] for one in (flipped, cut, intact)],
                ["damaged", "damaged", "good"])
    check("backups_damaged" in problem_codes(nights.node), "the status is silent")
