"""What happens to a life's backup folders: an upgraded site makes its folder incremental, and a pack is damaged.

SPDX-License-Identifier: Apache-2.0
"""
import pathlib

from life_site import Site
from testenv.packs import listed
from testenv.wait import check, check_equal, contains, wait_for

ERROR = 1  # An exit code.


def make_incremental(site: Site) -> None:
    """After an upgrade, the nights stay whole files until the administrator says otherwise. Those then age out."""
    whole = pathlib.Path(site.back_up("nightly"))
    nights = site.nights("nightly")
    check_equal("the packs of a folder that nobody has made incremental", nights.packs(), set())
    nights.run("snapshot", "incremental", nights.folder)
    first = site.back_up("nightly")
    check(set(listed(first)) <= nights.places().keys(), f"the pieces of {first} are not in packs")
    nights.verify(whole)
    site.back_up("nightly")
    check(not whole.exists(), "a whole file does not age out")


def save_with_damage(site: Site) -> None:
    """Saves site.snapshot. Its night and the next one share a damaged piece, and a third night writes that again.

    That works only while the store has the piece's data, which its background work may change at any time. The
    administrator then deletes the spoilt nights, as the manual says, and all begins again."""
    def is_healed() -> bool:
        site.save_snapshot()
        nights = site.nights("kept")
        first, second = pathlib.Path(site.snapshot.path), pathlib.Path(site.back_up("kept"))
        places = nights.places()
        piece = max(set(listed(first)) & set(listed(second)), key=lambda name: places[name][2])
        pack = nights.spoil(piece)
        contains(nights.verify(first, ERROR), piece.hex(), pack.name, first.name, second.name)
        before = set(nights.nights())
        done = nights.run("snapshot", "save", nights.folder, expect=None)
        (third,) = set(nights.nights()) - before
        nights.verify(third)
        if piece not in listed(third):
            contains(done.stderr, "was saved, but", first.name, second.name)
            first.unlink()
            second.unlink()
            return False
        check(done.returncode == 0, f"{pack.name} is not replaced: {done.stderr}")
        nights.save()
        check(not pack.exists(), f"{pack.name} outlasts the next night")
        nights.verify(first)
        return True
    wait_for("a night has written a damaged piece again", is_healed)
