"""Copies by SFTP: what counts as copied can be restored, whatever the server, the line, the disks and the clock do.

SPDX-License-Identifier: Apache-2.0
"""
import json
import os
import pathlib
import secrets
import shutil
import struct
import time

import pytest

from testenv import sftp_line
from testenv.clock import Clock
from testenv.cloud import Cloud
from testenv.cluster import Cluster, World
from testenv.nights import Nights, flip
from testenv.packs import FRONT_SIZE, HEAD_SIZE, listed, stored
from testenv.privileges import require
from testenv.stored import submit_noise
from testenv.tokens import crc32c
from testenv.wait import check, check_equal, contains, wait_for

ERROR = 1  # The exit code.
DAY_S = 86400
ALWAYS = 10**9
SLACK_SIZE = 50_000
OWN_KEYS = 'mount -t tmpfs tmpfs /var/lib; mkdir /var/lib/muster-copy; : >/var/lib/muster-copy/key; exec "$@"'


class Site:
    """A node, its folder of backups `here`, and the destination `there`."""

    def __init__(self, world: World, cloud: Cloud) -> None:
        cluster = Cluster(world, 1, cloud=cloud)
        self.clock = Clock(cluster.nodes[0])
        # A copy is named after its weekday, so midnight must be far.
        self.morning_s = DAY_S + 3600 - int(time.time()) % DAY_S
        self.set_day(0)
        cluster.form()
        self.node, self.home = cluster.leader(), pathlib.Path(world.directory)
        self.here, self.there = (Nights(self.node, self.home / name, f"{self.home}/key") for name in ("here", "there"))
        for name in ("here", "there", "bin"):
            (self.home / name).mkdir()
        (self.home / "bin/ssh").symlink_to(sftp_line.__file__)
        self.node.muster("cluster", "recovery-key", self.here.key)
        self.requests: list[list[str]] = []

    def set_day(self, day: int) -> None:
        self.day = day
        self.clock.shift(self.morning_s + day * DAY_S)

    def begin(self, messages: int = 300) -> None:
        self.node.muster("backup", "incremental", str(self.here.folder))
        submit_noise(self.node, 1, messages)
        self.here.save()
        self.repack(1)

    def next_night(self, *options) -> None:
        self.set_day(self.day + 1)
        submit_noise(self.node, 10000 * self.day, 20)
        self.here.save(*options)

    def copy(self, *options, expect: int | None = 0, **faults) -> str:
        """The faults are those of sftp_line.py."""
        log = self.home / "requests"
        log.write_text("")
        before = ["unshare", "--mount", "sh", "-ec", OWN_KEYS, "sh", "env", f"SFTP_LOG={log}",
                  f"SFTP_FAULTS={json.dumps(faults)}", f"PATH={self.home}/bin:{os.environ['PATH']}"]
        said = self.here.run("backup", "copy", self.here.folder, f"backup@vault:{self.there.folder}", *options,
                             expect=expect, before=before).stderr
        self.requests = [line.split() for line in log.read_text().splitlines()]
        check(self.requests.count(["login"]) <= 1, "a copy makes several connections")
        return said

    def sent_packs(self) -> set[str]:
        return {pathlib.Path(one[1]).stem for one in self.requests if one[0] == "write" and ".pack" in one[1]}

    def read_packs(self) -> set[str]:
        return {pathlib.Path(one[1]).name for one in self.requests
                if one[0] == "read" and one[1].endswith(".pack") and one[2] == "0"}

    def files_there(self) -> dict[pathlib.Path, bytes]:
        return {file: file.read_bytes() for file in self.there.folder.rglob("*") if file.is_file()}

    def empty_there(self) -> None:
        shutil.rmtree(self.there.folder)
        self.there.folder.mkdir()

    def lose_ledger(self) -> None:
        (ledger,) = self.here.folder.glob(".copy-ledger-*")
        flip(ledger, 20)

    def pieces(self) -> list[bytes]:
        """The stored pieces that the local nights need. A store that changes during a save leaves others, too."""
        needed = {name for night in self.here.nights() for name in listed(night)}
        return [pack.read_bytes()[at:at + size] for name, (pack, at, size) in self.here.places().items()
                if name in needed]

    def write_pack(self, pieces: list[bytes]) -> pathlib.Path:
        (folder,) = self.here.folder.glob("muster-pieces/*")
        index = b"".join(piece[:HEAD_SIZE] for piece in pieces) + struct.pack("<I", len(pieces))
        path = folder / f"{secrets.token_hex(8)}.pack"
        path.write_bytes(b"".join(pieces) + index + crc32c(index)[::-1])
        return path

    def repack(self, count: int) -> set[str]:
        """Deals the local pieces out to so many new packs, as pruning might. Their names."""
        old, pieces = self.here.packs(), sorted(self.pieces(), key=len)
        check(len(pieces) >= count, f"there are only {len(pieces)} pieces")
        new = {self.write_pack(pieces[first::count]).name for first in range(count)}
        for pack in old:
            pack.unlink()
        return new


@pytest.fixture
def site(world: World, cloud: Cloud) -> Site:
    require("mounts")
    return Site(world, cloud)


def names(packs) -> set[str]:
    return {pack.name for pack in packs}


def test_a_failed_upload_is_no_copy_and_replaces_none(site: Site) -> None:
    site.begin()
    site.copy()
    (night,) = site.there.nights()
    good = night.read_bytes()
    for part in ("*.needs.part", "*.pack.part", "*/there/.*.part"):
        for faults, reason in (({"refuse": ["write", part, 0, 1]}, "did not write"),
                               ({"refuse": ["sync", part, 0, 1]}, "did not sync"),
                               ({"refuse": ["close", part, 0, 1]}, "did not close"),
                               ({"refuse": ["read", part, 0, 1]}, "did not read"),
                               ({"refuse": ["rename", part, 0, ALWAYS]}, "did not rename"),
                               ({"flip": part}, "differs from what was sent")):
            if names(site.here.packs()) & names(site.there.packs()):
                site.here.save()
                site.repack(2)
            said = site.copy(expect=ERROR, **faults)
            contains(said, reason, "was not copied")
            check("Copied to" not in said and night.read_bytes() == good, f"{faults}: {said}")
    site.there.verify(night)
    site.copy("--if-new")
    check_equal("the copy", night.read_bytes(), site.here.nights()[-1].read_bytes())
    check_equal("packs", names(site.there.packs()), names(site.here.packs()))
    check_equal("parts", list(site.there.folder.rglob("*.part")), [])
    site.there.verify(night)


def test_a_whole_file_is_continued_or_begun_anew(site: Site) -> None:
    submit_noise(site.node, 1, 4000)
    site.here.save()
    whole = site.here.nights()[0].read_bytes()

    def first_offset_after(spoil, **faults) -> int:
        site.empty_there()
        site.copy(expect=ERROR, refuse=["write", "*", 90, 1])
        (part,) = site.there.folder.iterdir()
        spoil(part)
        site.copy(**faults)
        check_equal("the files", list(site.files_there().values()) == [whole], True)
        return min(int(one[2]) for one in site.requests if one[0] == "write")
    check(first_offset_after(lambda part: None) > 0, "the upload is not continued")
    first_offset_after(lambda part: None, refuse=["resume", "*", 0, ALWAYS])
    first_offset_after(lambda part: flip(part, 5000))
    first_offset_after(lambda part: part.write_bytes(whole + b"more"))
    site.empty_there()
    site.copy(expect=ERROR, refuse=["sync", "*", 0, 1])
    check_equal("a part that was not synced", list(site.there.folder.iterdir()), [])


def test_simple_and_awkward_servers_get_a_copy(site: Site) -> None:
    site.begin()
    contains(site.copy(expect=ERROR, greeting="Welcome to vault\n"), "is not SFTP")
    for faults in ({"without": "posix-rename,fsync,lstat,stat,fstat"}, {"awkward": True}):
        for _ in range(2):
            site.here.save()
            site.copy(**faults)
        (night,) = site.there.nights()
        check_equal("the copy", night.read_bytes(), site.here.nights()[-1].read_bytes())
        site.there.verify(night)
    site.here.save()
    site.copy(expect=ERROR, without="posix-rename,rename")
    site.there.verify(night)


def test_the_line_can_break_at_any_request(site: Site) -> None:
    site.begin(20)
    site.copy()
    site.here.save()
    site.repack(2)
    start = shutil.copytree(site.there.folder, site.home / "start")
    site.copy()
    changes = [number for number, one in enumerate(site.requests) if one[0] in ("sync", "rename", "remove")]
    check(len(changes) > 10, f"{site.requests}")
    for cut in changes:
        shutil.rmtree(site.there.folder)
        shutil.copytree(start, site.there.folder)
        said = site.copy(expect=None, cut=cut)
        check(("Copied to" in said) != ("was not copied" in said), said)
        (night,) = site.there.nights()
        check(set(listed(night)) <= set(site.there.places()), f"a cut at {cut} has cost the copy a piece")
        check("warning" not in site.copy(), "a cut counts as damage")
        check_equal("files", sorted(file.suffix for file in site.files_there()),
                    [".needs", ".pack", ".pack", ".snapshot"])
    site.there.verify(night)


def test_the_destination_keeps_a_week(site: Site) -> None:
    site.begin(20)
    site.copy()
    site.copy()
    check_equal("packs that are sent twice", site.sent_packs(), set())
    (subfolder,) = site.there.folder.glob("muster-pieces/*")
    first, (needs,) = site.there.packs(), subfolder.glob("*.needs")
    foreign = [site.there.folder / name for name in ("._x.snapshot", "other.snapshot", ".other.1.part", ".snapshot/x",
                                                     "folder.snapshot/x")]
    foreign += [subfolder / name for name in (f"._{needs.name}", "._0123456789abcdef.pack.part", "a.part", "@eaDir/x")]
    for file in foreign:
        file.parent.mkdir(exist_ok=True)
        file.write_text("not muster's")
    for _ in range(8):
        site.next_night("--keep", "1")
        site.repack(1)
        check("warning" not in site.copy(), "a warning without a fault")
    for file in foreign:
        file.unlink()
    (site.there.folder / ".snapshot").rmdir()
    (site.there.folder / "folder.snapshot").rmdir()
    site.there.verify_all()
    check(not first & site.there.packs(), "packs that no night needs are kept")
    counts = [len(list(site.there.folder.rglob(pattern))) for pattern in ("*.snapshot", "*.needs", "*.part")]
    check_equal("nights, their lists of packs, and parts", counts, [7, 7, 0])


def test_packs_are_read_in_turns_whatever_the_clock_says(site: Site) -> None:
    site.begin(1500)
    packs = site.repack(14)
    site.copy()
    read = []
    for _ in range(7):
        site.copy()
        read.append(site.read_packs())
    check_equal("what seven copies read", set().union(*read), packs)
    sizes = {pack.name: pack.stat().st_size for pack in site.there.packs()}
    for turn in (sorted(sizes[name] for name in one) for one in read):
        # A turn ends with the pack that takes it to a seventh of all bytes.
        check(7 * sum(turn[:-1]) < sum(sizes.values()) <= 7 * sum(turn), f"a turn has read {turn} of {sizes}")
    for day in (7, 400, 8):
        site.set_day(day)
        site.copy()
        check_equal("after a jump of the clock", site.read_packs(), packs)
    site.lose_ledger()
    site.copy()
    check_equal("without a ledger", site.read_packs(), packs)

    for pack in sorted(site.there.packs())[2:]:
        flip(pack, HEAD_SIZE)
    wait_for("damage is found", lambda: "is damaged" in site.copy())
    check_equal("after damage", site.read_packs(), packs)
    site.there.verify_all()


def test_damage_at_the_destination_is_mended(site: Site) -> None:
    site.begin()
    site.repack(3)
    site.copy()
    (old,) = site.there.nights()
    site.next_night()
    site.copy()
    good, pack = site.files_there(), site.there.places()[listed(old)[-1]][0]
    needs = next(site.there.folder.rglob(f"{old.name}.*.needs"))
    for spoil in (lambda: flip(pack, HEAD_SIZE), lambda: flip(pack, -1), pack.unlink, lambda: os.truncate(pack, 100),
                  lambda: flip(old, FRONT_SIZE + 3), lambda: flip(old, FRONT_SIZE - 20), lambda: flip(needs, 0)):
        spoil()
        site.lose_ledger()
        site.copy()
        check(site.files_there() == good, "the destination is not as it was")

    site.repack(2)
    site.there.spoil(listed(old)[-1])
    site.lose_ledger()
    contains(site.copy(), f"{old.name} was damaged, and has been mended")
    site.there.verify_all()


def test_copies_that_cannot_be_mended_are_named(site: Site) -> None:
    site.begin()
    site.copy()
    (old,) = site.there.nights()
    site.next_night()
    site.copy()
    shutil.rmtree(site.here.folder / "muster-pieces")
    for night in site.here.nights():
        night.unlink()
    site.node.muster("backup", "incremental", str(site.here.folder))
    site.next_night()
    others = {name for night in [*site.there.nights(), *site.here.nights()] if night != old for name in listed(night)}
    lost = next(name for name in listed(old) if name not in others)
    pack = site.there.spoil(lost)
    site.lose_ledger()
    for _ in range(2):
        said = site.copy(expect=ERROR)
        contains(said, "Copied to", f"{old.name} cannot be restored", "1 older copy at")
        check("not copied" not in said and said.count("cannot be restored: ") == 1 and pack.exists(), said)
    for night in set(site.there.nights()) - {old}:
        site.there.verify(night)

    packs = site.there.packs()
    flip(old, 0)
    flip(next(site.there.folder.rglob(f"{old.name}.*.needs")), 0)
    contains(site.copy(expect=ERROR), "and so is its file *.needs")
    check_equal("packs of a night that is unknown", site.there.packs(), packs)
    old.unlink()
    site.copy()
    site.there.verify_all()


def test_local_damage_replaces_nothing_good(site: Site) -> None:
    site.begin()
    first, second = listed(site.here.nights()[0])[:2]
    (pack,) = site.here.packs()
    good = pack.read_bytes()
    site.here.spoil(first)
    contains(site.copy(expect=ERROR), "fails its checksum")
    check_equal("copies", site.there.nights(), [])
    pack.write_bytes(good)
    site.copy()
    (copy,) = site.there.packs()

    site.here.spoil(first)
    site.there.spoil(second)
    site.copy()
    check(copy.read_bytes() == good, "the intact pieces of both packs are not put together")
    pack.write_bytes(good[:-1])
    site.copy()
    check(copy.read_bytes() == good, "a cut pack has replaced a whole one")


def test_one_good_copy_of_each_piece_is_sent(site: Site) -> None:
    site.begin()
    (full,), pieces = site.here.packs(), site.pieces()
    waste = [piece[:8] + secrets.token_bytes(16) + piece[HEAD_SIZE:] for piece in pieces]
    wasteful = site.write_pack(pieces + waste)
    site.copy()
    check_equal("the pack with less waste", site.sent_packs(), {full.name})
    site.write_pack(pieces)
    site.copy()
    check_equal("beside a pack that is there", site.sent_packs(), set())

    site.empty_there()
    for pack in site.here.packs() - {wasteful}:
        flip(pack, stored(pack.read_bytes(), 0, pack.stat().st_size)[listed(site.here.nights()[0])[0]][0] + HEAD_SIZE)
    site.copy()
    site.there.verify_all()


def test_a_full_destination_is_pruned_first(site: Site) -> None:
    site.begin()
    site.copy()
    needed_size = site.there.size()
    site.repack(1)
    contains(site.copy(expect=ERROR, flip="*/there/.*.part"), "differs")
    check(site.there.size() > needed_size + SLACK_SIZE, "the failed copy has left no pack")
    site.repack(1)
    site.copy(room=[str(site.there.folder), needed_size + site.here.size() + SLACK_SIZE])
    site.there.verify_all()

    site.here.save("--keep", "1")
    site.repack(1)
    said = site.copy(expect=ERROR, refuse=["remove", "*", 0, ALWAYS])
    contains(said, "Copied to", "did not remove", "could not be removed")
    check("not copied" not in said, said)
    site.there.verify_all()


def test_a_ledger_that_cannot_be_written_stops_no_copy(site: Site) -> None:
    site.begin(20)
    site.copy()
    (ledger,) = site.here.folder.glob(".copy-ledger-*")
    ledger.unlink()
    ledger.mkdir()
    site.next_night()
    check_equal("warnings", site.copy().count("will be read again"), 1)
    check_equal("copies", len(site.there.nights()), 2)


def test_a_wrong_clock_hides_no_failure(site: Site) -> None:
    site.copy("--if-new")
    site.set_day(7)
    site.begin(20)
    site.set_day(0)
    contains(site.copy("--if-new", expect=ERROR), "dated in the future")

    site.here.save()
    site.set_day(6)
    site.next_night()
    site.copy()
    good = site.files_there()
    site.set_day(0)
    contains(site.copy("--if-new", expect=ERROR), "is newer than this backup")
    check(good.items() <= site.files_there().items(), "an older backup has replaced a newer copy")
