"""The daily routine of the life of backups, and what its administrator does. Every step is followed by its rules.

SPDX-License-Identifier: Apache-2.0
"""
import dataclasses
import json
import pathlib
import random
from collections.abc import Callable

import backup_rules as rules
from backup_host import Hosts
from backup_interruption import kill_group, run_until_call
from backup_model import DAY_S, HOUR_S, Backup, Message, Model, digest_of
from backup_rules import Outcome
from backup_survey import Surveyor, backup_files
from backup_vault import Vault
from testenv.cluster import World
from testenv.stored import kept
from testenv.wait import check, wait_for

LINK_SIZE = 800  # Random bytes, which make a message about 3 KiB of a backup.

# Runs the tool with these arguments, perhaps under a fault.
Runner = Callable[[list[str]], Outcome]


class Site:
    def __init__(self, world: World, seed: int, keep: int, retention_days: int) -> None:
        self.vault = Vault(world)
        self.hosts = Hosts(world)
        self.folder, self.mirror_folder = self.hosts.folder, pathlib.Path(world.directory, "mirror")
        self.model = Model(retention_days)
        self.surveyor = Surveyor(self.model, self.hosts.spare, seed)
        self.survey = self.surveyor.survey
        self.seed, self.keep = seed, keep
        today = int(self.hosts.now_s()) // DAY_S
        self.day, self.hour = today + (seed - today) % 7, 0  # The weekdays name the copies, so the seed chooses them.
        self.last_mid = self.key_count = 0
        self.steps: list[str] = []
        self.hosts.main.start_empty()
        self.muster("cluster", "init", "office")
        self.muster("retention", "set", "mail", retention_days, "--yes")
        self.add_key()

    def note(self, step: str) -> None:
        self.steps.append(f"  {step}")

    def muster(self, *words: object) -> str:
        return self.hosts.main.muster(*words)

    def run(self, argv: list[str]) -> Outcome:
        return self.hosts.main.run(argv)

    def run_short_of_room(self, argv: list[str]) -> Outcome:
        outcome = self.run(argv)
        return dataclasses.replace(outcome, may_fail=outcome.code != 0)

    # ---- Mail ----

    def begin_day(self, days_later: int = 1) -> None:
        self.day, self.hour = self.day + days_later, 0
        self.pass_hour()
        self.expire()

    def pass_hour(self) -> None:
        """Every save, copy and damage has an hour of its own, so that their times tell their order."""
        self.hour += 1
        self.hosts.set_clock(self.day * DAY_S + self.hour * HOUR_S)

    def expire(self) -> None:
        """All mail is dated noon, so none expires during the hours of the night."""
        self.model.expire(self.day * DAY_S)
        self.muster("retention", "confirm", "--yes")
        wait_for("the expired mail is deleted", lambda: kept(self.hosts.main.node)["mail"] <= len(self.model.mail))

    def receive(self, count: int) -> None:
        mids = range(self.last_mid + 1, self.last_mid + 1 + count)
        mail = [Message(mid, self.day * DAY_S - 12 * HOUR_S,
                        f"https://a.example/?{random.Random(f'{self.seed} {mid}').randbytes(LINK_SIZE).hex()}")
                for mid in mids]
        self.last_mid += count
        self.hosts.main.submit(mail)
        self.model.mail.update(mail)

    def check_that_mail_is_stored(self) -> None:
        self.receive(1)
        rules.check_mail("the node", self.hosts.main.stored_mail(), self.model.mail)

    # ---- The night ----

    def save(self, run: Runner | None = None) -> Outcome:
        self.pass_hour()
        before = self.survey(self.folder)
        outcome = (run or self.run)(self.hosts.main.argv("backup", "save", self.folder, "--keep", self.keep))
        new = set(backup_files(self.folder)) - {backup.path for backup in before}
        self.note(f"save: {outcome.summary()}; {', '.join(sorted(path.name for path in new)) or 'no night'}")
        for path in sorted(new):
            self.model.add_night(digest_of(path), int(self.hosts.now_s()))
        after = self.survey(self.folder)
        rules.check_saved(outcome, [backup for backup in after if backup.path in new])
        rules.check_kept(before, after, len(self.model.restored))
        self.delete(rules.check_alarm("a save", outcome, after, self.model.damages))
        if outcome.code == 0:
            rules.check_listed(max(new).name, self.rows(self.folder))
        return outcome

    def copy(self, run: Runner | None = None) -> Outcome:
        """As muster-copy.timer does, also after a save that has failed."""
        self.pass_hour()
        source, before = self.survey(self.folder)[-1], self.survey(self.vault.folder)
        argv = self.hosts.main.argv("backup", "copy", self.folder, self.vault.destination, "--if-new")
        outcome = (run or self.run)(argv)
        self.note(f"copy: {outcome.summary()}")
        read = self.vault.take_read_files()
        for damage in self.model.damages:
            damage.is_read |= damage.path in read and not outcome.may_fail
        after = self.survey(self.vault.folder)
        rules.check_copied(outcome, source, after, self.model.damages)
        rules.check_kept(before, after, source.night.restores)
        if source.is_good:
            self.delete(rules.check_alarm("a copy", outcome, after, self.model.damages))
        for copy in after:
            if outcome.code == 0 and copy.is_good and copy.digest not in {old.digest for old in before}:
                rules.check_listed(copy.path.name, self.rows(self.vault.folder))
        return outcome

    def mirror(self, deletion: str, renames: int) -> None:
        """rsync is killed after so many files have arrived, and then runs again to its end."""
        argv = ["rsync", "-a", deletion, f"{self.folder}/", str(self.mirror_folder)]
        before, source = self.survey(self.mirror_folder), self.survey(self.folder)
        if run_until_call(self.hosts.main, argv, "rename", renames, kill_group).may_fail:
            self.note(f"mirror with {deletion}: killed after {renames} files")
            rules.check_cut_mirror(before, source, self.survey(self.mirror_folder))
        outcome = self.run(argv)
        check(outcome.code == 0, f"rsync fails with {outcome}")

    def rows(self, folder: pathlib.Path) -> list[dict]:
        """What `muster backup list` says of the host's folder, or of the destination's."""
        rows = json.loads(self.muster("backup", "list", self.folder, "-o", "json")).get("backups", [])
        return [row for row in rows if bool(row.get("copied_to")) == (folder == self.vault.folder)]

    def check_list(self) -> None:
        for folder in (self.folder, self.vault.folder):
            backups = self.survey(folder)
            for row in self.rows(folder):
                rules.check_row(row, backups, self.model.damages)

    def rehearse(self, chance: random.Random) -> None:
        """The spare host restores one of the good backups, wherever it lies."""
        backup = chance.choice(self.good_backups())
        self.note(f"rehearse with {self.name_of(backup.path)}")
        self.surveyor.rehearse(backup.path, backup.digest)

    # ---- The administrator ----

    def good_backups(self) -> list[Backup]:
        folders = (self.folder, self.vault.folder, self.mirror_folder)
        return [backup for folder in folders for backup in self.survey(folder) if backup.is_good]

    def name_of(self, path: pathlib.Path) -> str:
        return str(path.relative_to(self.hosts.world.directory))

    def delete(self, spoiled: list[Backup]) -> None:
        """As the manual advises for backups that muster has named as beyond repair. The list is checked first."""
        if spoiled:
            self.check_list()
        for backup in spoiled:
            self.note(f"delete {self.name_of(backup.path)}")
            backup.path.unlink()

    def add_key(self, *options: str) -> None:
        self.key_count += 1
        key = pathlib.Path(self.hosts.world.directory, f"recovery{self.key_count}.key")
        self.muster("cluster", "recovery-key", key, *options)
        self.model.keys = (key,) if "--replace" in options else (*self.model.keys, key)

    def restore(self, backup: Backup, is_fresh_host: bool) -> None:
        self.note(f"restore {self.name_of(backup.path)} on {'a fresh' if is_fresh_host else 'the emptied'} host")
        if is_fresh_host:
            self.hosts.replace_main()
        else:
            self.hosts.empty_main()
        self.hosts.main.restore(backup.path, self.surveyor.key_for(backup.digest))
        self.model.restore(backup.night)
        rules.check_mail("the restored node", self.hosts.main.stored_mail(), self.model.mail)
        self.muster("cluster", "resume", "--yes")
        self.expire()
