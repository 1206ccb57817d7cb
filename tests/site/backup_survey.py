"""Finding out which backups of a folder can be restored.

`muster backup verify` is asked about every file. The first time that it accepts a night, the spare host restores that
night, and must then have the mail of the model. Later, and for a copy of the same bytes, verify's word is taken.

SPDX-License-Identifier: Apache-2.0
"""
import pathlib
import random
import struct

from backup_host import Machine
from backup_model import Backup, Model, digest_of
from backup_rules import check_mail
from testenv.packs import FRONT_SIZE, listed
from testenv.wait import check


def backup_files(folder: pathlib.Path) -> list[pathlib.Path]:
    return sorted(path for path in folder.glob("[!.]*.snapshot") if path.is_file())


def pack_files(folder: pathlib.Path, backup: pathlib.Path) -> list[pathlib.Path]:
    """The packs in the subfolder that the backup's header names."""
    front = backup.read_bytes()[:FRONT_SIZE]
    return sorted(path for path in folder.glob("muster-pieces/*/[!.]*.pack") if path.parent.name.encode() in front)


def pieces_of(backup: pathlib.Path) -> frozenset[bytes]:
    try:
        return frozenset(listed(backup))
    except struct.error:  # The file is shorter than its front.
        return frozenset()


class Surveyor:
    def __init__(self, model: Model, spare: Machine, seed: int) -> None:
        self.model, self.spare, self.seed = model, spare, seed
        self.verdicts: dict[tuple[bytes, ...], bool] = {}  # By the digests of a backup and of the packs beside it.
        self.restored: set[bytes] = set()

    def survey(self, folder: pathlib.Path) -> list[Backup]:
        digests = {pack: digest_of(pack) for pack in folder.glob("muster-pieces/*/[!.]*.pack")}
        backups = []
        for path in backup_files(folder):
            digest = digest_of(path)
            files = (digest, *(digests[pack] for pack in pack_files(folder, path)))
            if files not in self.verdicts:
                self.verdicts[files] = self.verifies(path, digest)
            backups.append(Backup(path, digest, pieces_of(path), self.model.nights.get(digest), self.verdicts[files]))
        return backups

    def key_for(self, digest: bytes) -> pathlib.Path:
        night = self.model.nights.get(digest)
        return random.Random(f"{self.seed} {night.number}").choice(night.keys) if night else self.model.keys[-1]

    def verifies(self, path: pathlib.Path, digest: bytes) -> bool:
        argv = self.spare.argv("backup", "verify", path, "--recovery-key-file", self.key_for(digest))
        if self.spare.run(argv).code != 0:
            return False
        check(digest in self.model.nights, f"verify accepts {path}, whose bytes no save has written")
        if digest not in self.restored:
            self.rehearse(path, digest)
        return True

    def rehearse(self, path: pathlib.Path, digest: bytes) -> None:
        """Restores a backup on the spare host, and compares its mail with the model's."""
        self.spare.start_empty()
        self.spare.restore(path, self.key_for(digest))
        check_mail(f"the restore of {path}", self.spare.stored_mail(), self.model.nights[digest].mail)
        check_mail(f"a search in the restore of {path}", self.spare.found_mail(), self.model.nights[digest].mail)
        self.spare.discard()
        self.restored.add(digest)
