"""Incremental backups: a night adds little, shared damage is found and healed, and pruning can be killed anywhere.

SPDX-License-Identifier: Apache-2.0
"""
import fcntl
import itertools
import os
import pathlib
import shutil
import signal

import pytest

from testenv.cloud import Cloud
from testenv.cluster import Cluster, Node, World
from testenv.nights import Nights, begin_nights, flip
from testenv.packs import FRONT_SIZE, listed
from testenv.privileges import require
from testenv.stored import kept, submit_noise
from testenv.wait import check, check_equal, contains, wait_for

ERROR, REFUSED = 1, 3  # Exit codes.


@pytest.fixture
def nights(world: World, cloud: Cloud) -> Nights:
    cluster = Cluster(world, 1, cloud=cloud)
    cluster.form()
    return begin_nights(cluster.leader())


def save_mail_and_its_deletion(nights: Nights) -> None:
    """Two nights. Only the first needs most of the first pack."""
    submit_noise(nights.node, 1, 600, days_ago=30)
    nights.save()
    nights.node.muster("retention", "set", "mail", "14", "--yes")
    nights.node.muster("retention", "confirm", "--yes")
    wait_for("the mail is deleted", lambda: kept(nights.node)["mail"] == 0, 60)
    nights.save()


def test_a_night_adds_what_has_changed(world: World, cloud: Cloud, nights: Nights) -> None:
    whole = nights.folder / "muster-20000101T000000.000Z.snapshot"
    nights.run("snapshot", "save", whole)
    submit_noise(nights.node, 1, 6000)

    def adds_little() -> bool:
        """The node compresses new records for a while."""
        before, files = nights.size(), {pack: pack.read_bytes() for pack in nights.packs()}
        submit_noise(nights.node, 10000 * len(nights.nights()), 6)
        nights.save()
        check(all(pack.read_bytes() == data for pack, data in files.items() if pack.exists()), "a pack has changed")
        return nights.size() - before < 600_000
    nights.save()
    check(nights.size() > 5_000_000, f"the first night has {nights.size()} bytes")
    wait_for("a night adds little", adds_little, 60)
    nights.verify_all()
    nights.save("--keep", "2")
    check(len(nights.nights()) == 2 and not whole.exists(), f"kept: {nights.nights()}")
    nights.verify_all()

    night = nights.nights()[0]
    contains(nights.run("snapshot", "status", night).stdout, next(iter(nights.packs())).parent.name)
    alone = shutil.copy(night, world.directory)
    contains(nights.verify(alone, ERROR), "Copy the folder muster-pieces")
    latest = pathlib.Path(world.directory, "latest.snapshot")
    latest.symlink_to(night)
    nights.verify(latest)
    fresh = Node(world, "n", cloud)
    fresh.start_alone()
    fresh.muster("snapshot", "restore", str(night), "--recovery-key-file", nights.key, "--yes")
    check_equal("records", kept(fresh), kept(nights.node))


def test_damage_is_named_and_healed(nights: Nights) -> None:
    save_mail_and_its_deletion(nights)
    first, second = nights.nights()
    nights.save()
    shared = next(name for name in listed(first) if name in listed(nights.nights()[-1]))
    pack = nights.spoil(shared)
    contains(nights.verify(second, ERROR), shared.hex(), pack.name, first.name, second.name)
    contains(nights.run("snapshot", "status", first, expect=ERROR).stderr, "muster backup save FOLDER")
    check_equal("the states", set(nights.states().values()), {"damaged"})
    contains(nights.save(), "1 damaged piece.")
    check_equal("the states", set(nights.states().values()), {"good"})
    nights.verify_all()
    check("damaged" not in nights.save(), "healed damage is reported again")
    check(not pack.exists(), "the damaged pack is kept")
    nights.verify_all()

    pack = nights.places()[shared][0]
    flip(pack, -1)
    nights.verify(first)
    nights.save()
    nights.save()
    check(not pack.exists(), "a pack with a damaged index is kept")

    places = nights.places()
    lost = max(set(listed(first)) - set(listed(second)), key=lambda name: places[name][2])
    pack, count = nights.spoil(lost), len(nights.nights())
    told = nights.save(expect=ERROR)
    contains(told, "was saved, but", first.name, lost.hex())
    check(second.name not in told and pack.exists() and len(nights.nights()) == count + 1, told)
    check_equal("the damaged nights", [name for name, state in nights.states().items() if state != "good"],
                [first.name])
    pack.unlink()
    contains(nights.verify(first, ERROR), "is missing", first.name)
    contains(nights.save(expect=ERROR), first.name)
    nights.verify(nights.nights()[-1])
    nights.save("--keep", "1")
    nights.verify_all()


def test_the_loss_of_all_pieces_is_noticed(nights: Nights) -> None:
    save_mail_and_its_deletion(nights)
    first = nights.nights()[0]
    shutil.rmtree(nights.folder / "muster-pieces")
    contains(nights.save(expect=ERROR), "was saved, but", first.name)
    check(nights.packs(), "the folder has gone back to whole files")
    nights.verify(nights.nights()[-1])


def test_no_night_shares_damage(nights: Nights) -> None:
    """Whichever pack is hit, and although the damaged night is the only other one."""
    for number in range(3):
        submit_noise(nights.node, 1 + 1000 * number, 200)
        nights.save("--keep", "1")
    for place in 0, 0.5, 0.999:
        names = listed(nights.nights()[-1])
        nights.spoil(names[int(place * len(names))])
        contains(nights.save("--keep", "1"), "damaged piece")
        nights.verify_all()
        nights.save("--keep", "1")


def test_an_interrupted_mirror_keeps_a_night(nights: Nights) -> None:
    """rsync deletes before it copies, so a mirror may be left with only the files that two days have in common."""
    save_mail_and_its_deletion(nights)
    mirror, large = nights.folder.with_name("mirror"), max(nights.packs(), key=lambda one: one.stat().st_size)
    for number in range(3):
        shutil.copytree(nights.folder, mirror)
        submit_noise(nights.node, 1000 + number, 1)
        nights.save("--keep", "2")
        for path in list(mirror.rglob("*")):
            if not (nights.folder / path.relative_to(mirror)).exists():
                path.unlink()
        nights.verify(max(mirror.glob("*.snapshot")))
        shutil.rmtree(mirror)
    check(not large.exists(), "the wasteful pack was never replaced")


def test_what_other_programs_leave_is_no_night(nights: Nights) -> None:
    save_mail_and_its_deletion(nights)
    first, second = nights.nights()
    size, hidden = nights.size(), shutil.copy(second, nights.folder / ".held")
    for name in ".snapshot", "@eaDir", "old.snapshot", "muster-20200101T000000.000Z.snapshot":
        (nights.folder / name / "inside").mkdir(parents=True)
    (nights.folder / f"._{first.name}").write_bytes(bytes(4096))
    (nights.folder / f".{second.name}.Xy12zW").write_bytes(second.read_bytes()[:FRONT_SIZE])
    (nights.folder / "other.snapshot").write_text("of a virtual machine")
    os.mkfifo(nights.folder / "pipe.snapshot")
    submit_noise(nights.node, 1000, 1)
    for _ in range(2):
        nights.save("--keep", "1")
    check(nights.size() < size / 2, f"{nights.size()} of {size} bytes are left")
    nights.verify(hidden)
    check(not any(name.startswith(("._", "o", "pipe")) for name in nights.states()), f"listed: {nights.states()}")


def test_pruning_needs_every_list_and_the_lock(nights: Nights) -> None:
    save_mail_and_its_deletion(nights)
    held = nights.nights()[0].rename(nights.folder / "before the deletion")
    nights.save("--keep", "1")
    nights.verify(held)
    held = held.rename(nights.folder / "held.snapshot")
    for at in 0, 60, FRONT_SIZE - 1, FRONT_SIZE, -1:
        packs = nights.packs()
        flip(held, at)
        contains(nights.save("--keep", "1", expect=ERROR), held.name, "No pieces are removed")
        check(packs <= nights.packs(), f"packs are removed although byte {at} of a night is damaged")
        flip(held, at)
    nights.verify(held)
    held.unlink()
    packs, size = nights.packs(), nights.size()
    reader = os.open(next(iter(packs)).parent, os.O_RDONLY)
    fcntl.flock(reader, fcntl.LOCK_SH)
    nights.save("--keep", "1")
    check(packs <= nights.packs(), "packs are removed while they are read")
    os.close(reader)
    nights.save("--keep", "1")
    nights.save("--keep", "1")
    check(nights.size() < size / 2, f"{nights.size()} of {size} bytes are left")
    nights.verify_all()


@pytest.mark.parametrize("call", ["fsync", "rename", "unlink", "unlinkat"])
def test_a_night_is_killed_at_each_step(nights: Nights, call: str) -> None:
    require("tracing")
    save_mail_and_its_deletion(nights)
    size = nights.size()
    if call == "unlinkat":  # Packs go in the run after the one that has replaced them.
        nights.save("--keep", "1")
    start = shutil.copytree(nights.folder, nights.folder.with_name("start"))
    for number in itertools.count(1):
        shutil.rmtree(nights.folder)
        shutil.copytree(start, nights.folder)
        killer = ["strace", "-o", os.devnull, "-E", "ASAN_OPTIONS=detect_leaks=0", "-e", f"trace={call}",
                  "-e", f"inject={call}:signal=KILL:when={number}"]
        done = nights.run("snapshot", "save", nights.folder, "--keep", "1", expect=None, before=killer)
        check(done.returncode in (0, -signal.SIGKILL) and nights.nights(), f"at {call} {number}: {done.stderr}")
        nights.verify_all()
        nights.save("--keep", "1")
        nights.save("--keep", "1")
        nights.verify_all()
        check(nights.size() < size / 2, f"after {call} {number}, {nights.size()} of {size} bytes are left")
        check_equal("drafts of packs", list(nights.folder.glob("muster-pieces/*/*.tmp")), [])
        if done.returncode == 0:
            check(number > 1, f"there is no {call}")
            return


def test_an_interrupted_save_keeps_its_packs(nights: Nights) -> None:
    submit_noise(nights.node, 1, 200)
    nights.save()
    (pack,) = nights.packs()
    data, places = pack.read_bytes(), nights.places()
    nights.nights()[0].unlink()
    nights.save()
    now = b"".join(path.read_bytes() for path in nights.packs())
    check(any(data[at:at + size] in now for _, at, size in places.values()), "every piece is sealed again")


def test_members_share_a_folder_and_no_secret(cluster: Cluster) -> None:
    ours = begin_nights(cluster.leader())
    theirs = Nights(cluster.followers()[0], ours.folder, ours.key)
    ours.save()
    theirs.save()
    first, foreign = ours.nights()
    check(not set(listed(first)) & set(listed(foreign)), "another member knows the names, and so the keys")
    revoked = Nights(ours.node, ours.folder, ours.key)
    ours.key = f"{ours.key}.new"
    ours.node.muster("cluster", "recovery-key", ours.key, "--replace", "--yes")
    ours.save("--keep", "1")
    check_equal("the oldest night", ours.nights()[0], foreign)
    revoked.verify(foreign)
    contains(revoked.verify(ours.nights()[1], REFUSED), "does not match")
    ours.verify(ours.nights()[1])
