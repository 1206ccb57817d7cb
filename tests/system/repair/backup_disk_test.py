"""Backups on disks that are full, or that give back other bytes than they took.

SPDX-License-Identifier: Apache-2.0
"""
import os
import pathlib

import pytest

from testenv.cloud import Cloud
from testenv.cluster import Cluster, Node, World
from testenv.disk import RESERVE_MIB, HostDisk, enter_own_mounts
from testenv.nights import Nights, begin_nights
from testenv.packs import HEAD_SIZE, listed
from testenv.privileges import require
from testenv.stored import kept, submit_noise
from testenv.wait import check, check_equal, contains, wait_for

ERROR = 1  # An exit code.
MIB = 1 << 20
# What a backup leaves free on a disk of 256 MiB that the node does not use: a sixteenth.
OWN_DISK_KEPT_MIB = 16


def found_node(world: World, cloud: Cloud, **settings: object) -> Node:
    cluster = Cluster(world, 1, cloud=cloud, **settings)
    cluster.form()
    return cluster.leader()


def save_with_wrong_writes(nights: Nights, path: pathlib.Path, when: str, expect: int) -> str:
    """These writes of the tool put other bytes on the disk than it has given."""
    require("tracing")
    liar = ["strace", "-o", os.devnull, "-E", "ASAN_OPTIONS=detect_leaks=0", "-e", "trace=write",
            "-e", f"inject=write:poke_enter=@arg2=2a2a2a2a:when={when}"]
    options = ["--keep", "1"] if path.is_dir() else []
    return nights.run("backup", "save", path, *options, expect=expect, before=liar).stderr


def test_a_backup_is_read_back_before_it_counts(world: World, cloud: Cloud) -> None:
    nights = begin_nights(found_node(world, cloud))
    whole = pathlib.Path(world.directory, "whole.snapshot")
    nights.run("backup", "save", whole)
    nights.save()
    before, old = nights.nights(), whole.read_bytes()

    submit_noise(nights.node, 1, 1000)
    contains(save_with_wrong_writes(nights, whole, "5", ERROR), "reads back damaged")
    check(whole.read_bytes() == old, "a damaged backup has replaced a good one")
    contains(save_with_wrong_writes(nights, nights.folder, "2+2", ERROR), "reads back damaged")
    check_equal("the nights", nights.nights(), before)
    nights.verify_all()

    submit_noise(nights.node, 2001, 1000)
    contains(save_with_wrong_writes(nights, nights.folder, "5", 0), "damaged piece")
    check(nights.nights() != before, "the second attempt has not replaced the old night")
    nights.verify_all()


def test_the_disk_is_read_and_not_the_cache(world: World, cloud: Cloud) -> None:
    enter_own_mounts()
    disk = HostDisk(world, can_lose_power=True)
    nights = begin_nights(found_node(world, cloud), disk.folder)
    submit_noise(nights.node, 1, 200)
    nights.save()
    places = nights.places()
    pack, at, _ = max((places[name] for name in listed(nights.nights()[0])), key=lambda place: place[2])
    cached = pack.read_bytes()
    block = (at + HEAD_SIZE) // 4096 * 4096 + 4096
    with open(disk.image, "r+b") as image:
        image.seek(image.read().index(cached[block:block + 4096]))
        image.write(bytes([cached[block] ^ 1]))
    check(pack.read_bytes() == cached, "the cache does not hide the damage")
    contains(nights.save("--keep", "1"), "1 damaged piece")
    nights.verify_all()


@pytest.mark.parametrize("kind", ["night", "whole file", "folder of whole files"])
def test_a_backup_leaves_the_node_its_room(world: World, cloud: Cloud, kind: str) -> None:
    enter_own_mounts()
    disk = HostDisk(world, can_lose_power=False)
    node = found_node(world, cloud, data_directory=str(disk.folder / "data"), disk_reserve_mib=RESERVE_MIB)
    nights = begin_nights(node, disk.folder)
    if kind != "night":
        (nights.folder / "muster-pieces").rmdir()
    path = nights.folder / "one.snapshot" if kind == "whole file" else nights.folder
    submit_noise(node, 1, 6000)
    disk.fill(leave_mib=2 * RESERVE_MIB + 5)
    contains(nights.run("backup", "save", path, expect=ERROR).stderr, "does not fit", "for the node's data")
    check(nights.size() < 1000, f"the failed backup keeps {nights.size()} bytes")
    submit_noise(node, 10001, 10)
    disk.empty()
    nights.run("backup", "save", path)
    nights.verify_all()


def test_deleting_a_night_makes_room(world: World, cloud: Cloud) -> None:
    """The old night's pack also has pieces that the newer night needs, so it must be replaced, and at once."""
    enter_own_mounts()
    disk = HostDisk(world, can_lose_power=False)
    node = found_node(world, cloud)
    nights = begin_nights(node, disk.folder)
    submit_noise(node, 1, 12000, days_ago=30)
    nights.save()
    node.muster("retention", "set", "mail", "14", "--yes")
    node.muster("retention", "confirm", "--yes")
    wait_for("the mail is deleted", lambda: kept(node)["mail"] == 0, 120)
    nights.save()
    first, second = nights.nights()
    submit_noise(node, 20001, 4000)
    disk.fill(leave_mib=OWN_DISK_KEPT_MIB + 1)
    told = nights.save(expect=ERROR)
    contains(told, "does not fit", "Delete the oldest backups")
    check("node's data" not in told, told)
    check_equal("the states", nights.states(), {first.name: "good", second.name: "good"})
    nights.verify_all()
    first.unlink()
    nights.save()
    check_equal("the nights", len(nights.nights()), 2)
    nights.verify_all()
    check(disk.free() >= OWN_DISK_KEPT_MIB * MIB, f"{disk.free()} bytes are free")
