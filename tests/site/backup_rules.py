"""The rules of the life of backups. Each takes what the life has seen, and raises a Failure if muster broke a promise.

SPDX-License-Identifier: Apache-2.0
"""
import dataclasses
import datetime
import re
from collections.abc import Iterable

from backup_model import Backup, Damage, Message
from testenv.wait import check


@dataclasses.dataclass(frozen=True)
class Outcome:
    """How a run of the tool ended."""
    code: int
    said: str
    may_fail: bool = False  # The run has met a fault that can keep it from its work.

    def __str__(self) -> str:
        return f"exit code {self.code}: {self.said.strip()}"

    def summary(self) -> str:
        """The exit code, and the tool's warnings and errors."""
        problems = [line for line in self.said.splitlines() if line.startswith("muster: ")]
        return "; ".join([f"exit code {self.code}", *problems])


def number_of(backup: Backup) -> int:
    return backup.night.number if backup.night else 0


def newest_good(backups: Iterable[Backup]) -> Backup | None:
    return max((backup for backup in backups if backup.is_good), key=number_of, default=None)


def is_damaged(backup: Backup, damages: Iterable[Damage]) -> bool:
    """Whether the life itself has spoiled this backup."""
    return not backup.is_good and any(damage.concerns(backup) for damage in damages)


def is_damaged_unseen(backup: Backup, damages: Iterable[Damage]) -> bool:
    return is_damaged(backup, (damage for damage in damages if not damage.is_read))


# ---- What muster calls good holds what was stored ----

def check_mail(what: str, found: list[Message], stored: Iterable[Message]) -> None:
    missing, strange = set(stored) - set(found), set(found) - set(stored)
    check(not missing, f"{what} lacks {len(missing)} messages, such as MID {min(missing, default=(0,))[0]}")
    check(not strange, f"{what} has {len(strange)} messages that were not stored, "
                       f"such as MID {min(strange, default=(0,))[0]}")
    check(len(found) == len(set(found)), f"{what} has a message twice")


def check_saved(outcome: Outcome, new: list[Backup]) -> None:
    """A save reads back all that its night needs, so no earlier damage excuses it."""
    if outcome.code == 0:
        check(newest_good(new), f"a save has succeeded, but has left no night that restores; {outcome}")


def check_copied(outcome: Outcome, source: Backup, copies: list[Backup], damages: list[Damage]) -> None:
    if outcome.code == 0:
        check(any(copy.night == source.night and (copy.is_good or is_damaged_unseen(copy, damages)) for copy in copies),
              f"a copy has succeeded, but the destination cannot restore {source.path.name}; {outcome}")


def check_row(row: dict, backups: list[Backup], damages: list[Damage]) -> None:
    """A row of `muster backup list`, and the backups of its place. Only damage that came later excuses a good row."""
    if row["state"] == "good":
        read_at_s = datetime.datetime.fromisoformat(row["read_back_at"]).timestamp()
        later = [damage for damage in damages if damage.at_s > read_at_s]
        check(any(backup.path.name == row["name"] and (backup.is_good or is_damaged_unseen(backup, later))
                  for backup in backups), f"the list calls a backup good that cannot be restored: {row}")


# ---- Good backups stay ----

def check_kept(before: list[Backup], after: list[Backup], restores: int) -> None:
    """One folder, around a run that brings it a night with so many restores before it."""
    for old in (backup for backup in before if backup.is_good):
        same = [backup for backup in after if backup.digest == old.digest]
        if same:
            check(newest_good(same), f"{old.path} is kept, but cannot be restored any more")
            continue
        check(old.night.restores == restores, f"{old.path} is gone, although it is a night of another restore")
        check(any(backup.is_good and number_of(backup) > number_of(old) for backup in after),
              f"{old.path} is gone, although no newer night there restores")


def check_cut_mirror(before: list[Backup], source: list[Backup], after: list[Backup]) -> None:
    """The mirror was complete before the source's last save. Of the nights that both had, it must keep the newest, or
    have a newer one."""
    kept = {backup.digest for backup in source if backup.is_good}
    shared = newest_good(backup for backup in before if backup.digest in kept)
    if shared:
        check(any(backup.is_good and number_of(backup) >= number_of(shared) for backup in after),
              f"the interrupted mirror can restore neither {shared.path.name} nor a newer night")


# ---- The site goes on working ----

def check_reserve(free_size: int, reserve_size: int) -> None:
    """The node looks at its disk only now and then, so a message that it takes just after a night proves too little."""
    check(free_size >= reserve_size,
          f"the night has left {free_size} bytes, and the node stores no mail with less than {reserve_size}")


def check_alarm(what: str, outcome: Outcome, backups: list[Backup], damages: list[Damage]) -> list[Backup]:
    """A run may fail because of a fault, or to name backups that the life has spoiled. Returns those that it names."""
    names = re.findall(r"[\w.-]*\w", outcome.said)
    named = [backup for backup in backups if backup.path.name in names and is_damaged(backup, damages)]
    check(outcome.code == 0 or outcome.may_fail or named, f"{what} fails although nothing hinders it; {outcome}")
    return named if outcome.code != 0 else []


def check_listed(name: str, rows: list[dict]) -> None:
    """A backup that was just saved or copied, and the rows of its place."""
    check(any(row["name"] == name and row["state"] == "good" for row in rows),
          f"the list does not call the new backup {name} good: {rows}")
