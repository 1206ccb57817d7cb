#!/usr/bin/env python3
"""The life of backups: nights, copies, mirrors, restores and key changes under faults, chosen by a seed.

It runs the programs in $MUSTER_BUILD, OpenSSH and rsync, and needs root for its namespaces. backup_faults.py has what
can happen, and backup_rules.py what must hold. A failure prints the steps, and the command that plays them again.

Each day brings mail, deletes what has expired, saves a night with --keep, copies it by SFTP, and mirrors the folder
with rsync, which is killed in the middle and then runs again. A model knows which messages and recovery keys the
cluster had at each save, and which files the life has damaged. A second node restores every new night that `muster
backup verify` accepts, and must find exactly the model's messages. On a day without a new night, and on the last day,
it restores an older night, a copy or a night of the mirror.

The names of packs and the cuts between pieces are random, so a flipped bit may hit another piece the next time.

SPDX-License-Identifier: Apache-2.0
"""
import argparse
import dataclasses
import pathlib
import random
import shutil
import sys

sys.path.append(str(pathlib.Path(__file__).resolve().parent.parent))
from backup_faults import COPY_FAULTS, EVENTS, SAVE_FAULTS  # noqa: E402
from backup_site import Site  # noqa: E402
from testenv.cluster import World  # noqa: E402

HAPPENINGS = {**SAVE_FAULTS, **COPY_FAULTS, **EVENTS}
FULL_DISKS = ("backup-disk", "shared-disk")
SHORT_DAYS = 1 + len(SAVE_FAULTS) + len(COPY_FAULTS) + 1


@dataclasses.dataclass
class Day:
    """The names of what happens, or "" where nothing does."""
    event: str = ""
    save_fault: str = ""
    copy_fault: str = ""


@dataclasses.dataclass(frozen=True)
class Life:
    """What a seed decides beforehand."""
    seed: int
    keep: int
    retention_days: int
    whole_days: int  # The folder becomes incremental after so many nights of whole files.
    days: list[Day]


def life_of(seed: int, day_count: int = SHORT_DAYS) -> Life:
    """Every fault and event comes once. The first day has none, so that there is a good night, and so has the last.
    In the shortest life the faults of saves and of copies take turns, so a run without a fault follows each."""
    chance = random.Random(f"backups {seed}")
    days = [Day() for _ in range(day_count)]
    inner = days[1:-1]
    save_days, copy_days = (inner[0::2], inner[1::2]) if day_count == SHORT_DAYS else (inner, inner)
    for field, names, free in (("save_fault", SAVE_FAULTS, save_days), ("copy_fault", COPY_FAULTS, copy_days),
                               ("event", EVENTS, inner)):
        for name, day in zip(names, chance.sample(free, len(names))):
            setattr(day, field, name)
    restores = [day for day in days if day.event.startswith("restore")]
    first = next(day for day in restores if day.event == "restore")
    first.event, restores[0].event = restores[0].event, "restore"
    return Life(seed, chance.randint(2, 4), chance.randint(2, 6), chance.choice((0, 0, 3, 3, day_count // 2)), days)


def play_day(site: Site, life: Life, number: int, met: set[str]) -> None:
    def draw(purpose: str) -> random.Random:
        return random.Random(f"{life.seed} {number} {purpose}")

    def happen(name: str) -> None:
        site.note(name)
        if HAPPENINGS[name](site, draw(name)):
            met.add(name)
        else:
            site.note(f"{name} has not come about")

    day, restored_count = life.days[number], len(site.surveyor.restored)
    site.steps.append(f"day {number + 1}")
    site.begin_day()
    if number == life.whole_days:
        site.note("make the folder incremental")
        site.muster("backup", "incremental", site.folder)
    if day.event:
        happen(day.event)
    site.receive(draw("mail").randint(40, 100))
    if day.save_fault:
        happen(day.save_fault)
    else:
        site.save()
    if day.copy_fault:
        happen(day.copy_fault)
    else:
        site.copy()
    site.check_that_mail_is_stored()
    site.check_list()
    # On a full disk, a save removes a replaced pack at once. The manual advises --delete-after for that reason.
    site.mirror("--delete-after" if day.save_fault in FULL_DISKS else "--delete", draw("mirror").randint(1, 2))
    if len(site.surveyor.restored) == restored_count or number == len(life.days) - 1:
        site.rehearse(draw("rehearsal"))


def play(world: World, life: Life) -> set[str]:
    """Returns the names of the faults and events that have come about."""
    site, met = Site(world, life.seed, life.keep, life.retention_days), set()
    try:
        for number in range(len(life.days)):
            play_day(site, life, number, met)
    except BaseException:
        print(f"seed {life.seed}: --keep {life.keep}, mail for {life.retention_days} days", *site.steps,
              f"To play it again: tests/site/backup_life.py --seed {life.seed} --days {len(life.days)}",
              sep="\n", file=sys.stderr)
        for folder in (site.folder, site.vault.folder):  # Their disks end with the life.
            shutil.copytree(folder, pathlib.Path(world.directory, f"last-{folder.name}"))
        raise
    return met


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--days", type=int, default=SHORT_DAYS, help="at least %(default)s, which is the default")
    options = parser.parse_args()
    if options.days < SHORT_DAYS:
        parser.error(f"a life has at least {SHORT_DAYS} days")
    with World("backup-life") as world:
        met = play(world, life_of(options.seed, options.days))
    print(f"seed {options.seed} has passed; it has not met: {', '.join(sorted(HAPPENINGS.keys() - met)) or 'nothing'}")


if __name__ == "__main__":
    main()
