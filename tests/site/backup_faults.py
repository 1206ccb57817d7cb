"""What can happen in the life of backups: faults around a save, faults around a copy, and the events of a day.

A fault runs its save or copy itself, and is lifted before it returns. Each function returns whether it has come about;
a kill does not if the program never reaches the drawn point.

SPDX-License-Identifier: Apache-2.0
"""
import contextlib
import dataclasses
import mmap
import os
import pathlib
import signal
from collections.abc import Callable, Iterator
from random import Random

from backup_interruption import Action, kill_group, run_until, run_until_call
from backup_model import DAY_S, Backup, Damage, digest_of
from backup_rules import Outcome, check_reserve, newest_good, number_of
from backup_site import Site
from backup_survey import backup_files, pack_files
from backup_vault import kill_with_descendants
from store_pages import COUNT_AT, PAGE_HEAD, StoreFile
from testenv.cluster import PASSING
from testenv.data_folder import is_damaged
from testenv.disk import RESERVE_MIB, run
from testenv.packs import stored
from testenv.wait import wait_for

KIB, MIB = 1 << 10, 1 << 20
Happening = Callable[[Site, Random], bool]


def flip(path: pathlib.Path, at: int, bit: int) -> None:
    """As a disk does it: in place, and without a new time of change."""
    times = path.stat()
    with path.open("r+b", buffering=0) as file:
        os.pwrite(file.fileno(), bytes([os.pread(file.fileno(), 1, at)[0] ^ 1 << bit]), at)
    os.utime(path, ns=(times.st_atime_ns, times.st_mtime_ns))


# ---- Damage in the running node's store ----

@contextlib.contextmanager
def held_store(site: Site) -> Iterator[tuple[pathlib.Path, StoreFile]]:
    node = site.hosts.main.node
    node.process.send_signal(signal.SIGSTOP)
    os.waitid(os.P_PID, node.process.pid, os.WSTOPPED)
    path = site.hosts.main.store_path()
    yield path, StoreFile(path.read_bytes())
    node.process.send_signal(signal.SIGCONT)


def save_damaged_store(site: Site, chance: Random) -> bool:
    """A save that fails must leave the node suspended or ended. The site then goes back to its last good night, and
    so it does if the save has not met the damage."""
    node = site.hosts.main.node
    if site.save(lambda argv: dataclasses.replace(site.run(argv), may_fail=True)).code != 0:
        wait_for("the node is suspended as damaged", lambda: not node.is_running() or is_damaged(node), 10, PASSING)
    backups = site.good_backups()
    chance.shuffle(backups)
    site.restore(newest_good(backups), is_fresh_host=chance.random() < 0.5)
    return True


def hide_rows(site: Site, chance: Random) -> bool:
    """A leaf page's count of entries loses a bit. The page keeps some entries, and looks whole."""
    with held_store(site) as (path, store):
        counts = {(table, leaf): PAGE_HEAD.size + 2 * len(store.entries(leaf))
                  for table, leaves in store.tables().items() for leaf in leaves}
        choices = [(table, leaf, bit) for (table, leaf), count in counts.items() for bit in range(8)
                   if PAGE_HEAD.size < count ^ 1 << bit < count]
        table = chance.choice(sorted({table for table, _, _ in choices}))
        _, leaf, bit = chance.choice([choice for choice in choices if choice[0] == table])
        site.note(f"flip bit {bit} of the count of page {leaf}, in the table {table}")
        flip(path, leaf * mmap.PAGESIZE + COUNT_AT, bit)
    return save_damaged_store(site, chance)


def change_row(site: Site, chance: Random) -> bool:
    with held_store(site) as (path, store):
        table, leaves = chance.choice(sorted(store.tables().items()))
        row = chance.choice(list(store.rows(chance.choice(leaves))))
        at = chance.choice(chance.choice([part for part in row if part]))
        site.note(f"flip a bit of a {'key' if at in row.key else 'value'}, in the table {table}")
        flip(path, at, chance.randrange(8))
    return save_damaged_store(site, chance)


# ---- Damage in the backups ----

def spoil(site: Site, path: pathlib.Path, at: int, pieces: frozenset[bytes], chance: Random) -> None:
    site.pass_hour()
    site.note(f"flip a bit of byte {at} of {site.name_of(path)}")
    night = site.model.nights.get(digest_of(path))
    flip(path, at, chance.randrange(8))
    site.model.damages.append(Damage(path, digest_of(path), pieces, site.hosts.now_s()))
    if night:
        site.model.nights[digest_of(path)] = night


def spoil_file(site: Site, folder: pathlib.Path, chance: Random) -> bool:
    backups = [backup for backup in site.survey(folder) if backup.is_good]
    if backups:
        path = chance.choice(backups).path
        spoil(site, path, chance.randrange(path.stat().st_size), frozenset(), chance)
    return bool(backups)


def spoil_pack(site: Site, folder: pathlib.Path, chance: Random) -> bool:
    """The bit is in a piece of the newest night, or in the index of that piece's pack. A piece that more nights need is
    drawn more often, because the next night will probably need it too."""
    backups = site.survey(folder)
    night = newest_good(backups)
    spoiled = {damage.path for damage in site.model.damages}
    packs = {pack: stored(pack.read_bytes(), 0, pack.stat().st_size)
             for pack in (pack_files(folder, night.path) if night else []) if pack not in spoiled}
    weights = {(pack, name): size * sum(name in backup.pieces for backup in backups) ** 2
               for pack, places in packs.items() for name, (_, size) in places.items() if name in night.pieces}
    if not weights:
        return False
    is_in_index = chance.random() < 0.25
    ((pack, name),) = chance.choices(list(weights), list(weights.values()))
    if is_in_index:
        index_at = sum(max(packs[pack].values()))
        spoil(site, pack, chance.randrange(index_at, pack.stat().st_size), frozenset(packs[pack]), chance)
    else:
        at, size = packs[pack][name]
        spoil(site, pack, at + chance.randrange(size), frozenset([name]), chance)
    return True


def spoil_local_night(site: Site, chance: Random) -> bool:
    is_spoiled = spoil_file(site, site.folder, chance)
    site.save()
    return is_spoiled


def spoil_local_pack(site: Site, chance: Random) -> bool:
    is_spoiled = spoil_pack(site, site.folder, chance)
    site.save()
    return is_spoiled


def spoil_copied_night(site: Site, chance: Random) -> bool:
    is_spoiled = spoil_file(site, site.vault.folder, chance)
    site.copy()
    return is_spoiled


def spoil_copied_pack(site: Site, chance: Random) -> bool:
    is_spoiled = spoil_pack(site, site.vault.folder, chance)
    site.copy()
    return is_spoiled


# ---- Full disks and refused writes ----

def fill_backup_disk(site: Site, chance: Random) -> bool:
    site.hosts.move_backups(site.hosts.backup_disk)
    site.receive(200)
    with site.hosts.backup_disk.leaving(chance.randrange(100 * KIB)):
        return site.save(site.run_short_of_room).may_fail


def fill_shared_disk(site: Site, chance: Random) -> bool:
    """The night of a busy day fits on the disk, but not above the node's reserve. The store gets room to grow
    beforehand, so that only the night can take that reserve."""
    site.hosts.move_backups(site.hosts.data_disk)
    site.receive(400)
    store = site.hosts.main.store_path()
    run("fallocate", "--keep-size", "--length", str(store.stat().st_size + 16 * MIB), str(store))
    with site.hosts.data_disk.leaving(RESERVE_MIB * MIB + chance.randrange(200 * KIB, 500 * KIB)):
        outcome = site.save(site.run_short_of_room)
        check_reserve(site.hosts.data_disk.free_size(), RESERVE_MIB * MIB)
        site.check_that_mail_is_stored()
    return outcome.may_fail


def fill_destination(site: Site, chance: Random) -> bool:
    with site.vault.disk.leaving(chance.randrange(100 * KIB)):
        return site.copy(site.run_short_of_room).may_fail


def draw_upload(site: Site, chance: Random) -> int:
    """Which of a copy's files meets a fault. An incremental night sends its file of needs, a pack and itself."""
    return chance.randint(1, 3) if pack_files(site.folder, backup_files(site.folder)[-1]) else 1


def copy_to_faulty_server(site: Site, fault: str, chance: Random) -> bool:
    """A file whose sync was refused has never reached the disk, so it reads as zeros after the copy."""
    def copy(argv: list[str]) -> Outcome:
        outcome = site.run(argv)
        if fault == "refuse-syncs":
            for path in site.vault.faulted_files():
                path.write_bytes(bytes(path.stat().st_size))
        return dataclasses.replace(outcome, may_fail=bool(site.vault.faulted_files()))

    with site.vault.misbehaving(fault, draw_upload(site, chance)):
        return site.copy(copy).may_fail


# ---- Kills ----

def interrupt_save(site: Site, call: str, nth: int, action: Action) -> bool:
    site.note(f"hold the tool after {call} {nth}")
    return site.save(lambda argv: run_until_call(site.hosts.main, argv, call, nth, action)).may_fail


def kill_saving_tool(site: Site, chance: Random) -> bool:
    call, most = chance.choice([("write", 6), ("fsync", 6), ("rename", 2), ("unlink", 2)])
    return interrupt_save(site, call, chance.randint(1, most), kill_group)


def kill_saving_node(site: Site, chance: Random) -> bool:
    """The node is back at once, as under systemd, and the tool may still be running then."""
    def restart(_: int) -> None:
        site.hosts.main.node.kill()
        site.hosts.main.node.start()
        site.hosts.main.wait_until_it_leads()
    return interrupt_save(site, "sendto", chance.randint(4, 9), restart)


def interrupt_copy(site: Site, chance: Random, action: Action) -> bool:
    with site.vault.misbehaving("stall", draw_upload(site, chance)):
        return site.copy(lambda argv: run_until(site.hosts.main, argv, lambda: bool(site.vault.faulted_files()),
                                                action)).may_fail


def kill_copying_tool(site: Site, chance: Random) -> bool:
    return interrupt_copy(site, chance, kill_with_descendants)


def kill_ssh_server(site: Site, chance: Random) -> bool:
    is_killed = interrupt_copy(site, chance, lambda _: site.vault.kill())
    if is_killed:
        site.vault.start()
    return is_killed


# ---- Events of the day ----

def leave_litter(site: Site, _: Random) -> bool:
    """What file servers, macOS, Windows and rsync leave in a folder."""
    for top in (site.folder, site.vault.folder):
        for folder in (top, *top.glob("muster-pieces"), *top.glob("muster-pieces/" + "[0-9a-f]" * 16)):
            names = [path.name for path in folder.iterdir() if path.suffix in (".snapshot", ".pack", ".needs")]
            last = max((name for name in names if not name.startswith(".")), default="notes")
            for name in (".snapshot", "lost+found", "@eaDir"):
                (folder / name).mkdir(exist_ok=True)
            for name in (f"._{last}", f".{last}.Xq3a9Z", ".DS_Store", "Thumbs.db"):
                (folder / name).write_bytes(b"another program's file")
    return True


def rotate_key(site: Site, _: Random) -> bool:
    site.muster("cluster", "rotate-key", "--yes")
    return True


def add_recovery_key(site: Site, _: Random) -> bool:
    site.add_key()
    return True


def replace_recovery_key(site: Site, _: Random) -> bool:
    site.add_key("--replace", "--yes")
    return True


def restore_any_night(site: Site, chance: Random) -> bool:
    site.restore(chance.choice(site.good_backups()), is_fresh_host=chance.random() < 0.5)
    return True


def restore_again(site: Site, chance: Random, is_fresh_host: bool) -> bool:
    """The last restore turns out to have been from the wrong night, so the site goes back to an earlier one of that
    time. It is down until the weekday of its last night, whose copy then has the same weekday as the next."""
    def is_earlier(backup: Backup) -> bool:
        last = site.model.restored[-1]
        return backup.night.restores == last.restores and number_of(backup) <= last.number

    backups = site.good_backups()
    earlier = list(filter(is_earlier, backups)) if site.model.restored else []
    is_second = bool(earlier) and newest_good(backups).night.restores == len(site.model.restored)
    if is_second:
        site.begin_day(7 - (site.day - newest_good(backups).night.at_s // DAY_S) % 7)
        site.restore(chance.choice(earlier), is_fresh_host)
    return is_second


SAVE_FAULTS: dict[str, Happening] = {
    "store-count": hide_rows,
    "store-row": change_row,
    "local-night": spoil_local_night,
    "local-pack": spoil_local_pack,
    "backup-disk": fill_backup_disk,
    "shared-disk": fill_shared_disk,
    "kill-save": kill_saving_tool,
    "kill-node": kill_saving_node,
}
COPY_FAULTS: dict[str, Happening] = {
    "copied-night": spoil_copied_night,
    "copied-pack": spoil_copied_pack,
    "destination-disk": fill_destination,
    "refused-write": lambda site, chance: copy_to_faulty_server(site, "refuse-write", chance),
    "refused-sync": lambda site, chance: copy_to_faulty_server(site, "refuse-syncs", chance),
    "changed-write": lambda site, chance: copy_to_faulty_server(site, "flip-bit", chance),
    "kill-copy": kill_copying_tool,
    "kill-sshd": kill_ssh_server,
}
EVENTS: dict[str, Happening] = {
    "litter": leave_litter,
    "rotate-key": rotate_key,
    "add-key": add_recovery_key,
    "replace-key": replace_recovery_key,
    "restore": restore_any_night,
    "restore-again-fresh": lambda site, chance: restore_again(site, chance, is_fresh_host=True),
    "restore-again-emptied": lambda site, chance: restore_again(site, chance, is_fresh_host=False),
}
