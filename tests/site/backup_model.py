"""What the life of backups knows without asking muster: the stored mail, the valid keys, and the damage it has done.

SPDX-License-Identifier: Apache-2.0
"""
import dataclasses
import hashlib
import pathlib
from typing import NamedTuple

HOUR_S, DAY_S = 3600, 86400


class Message(NamedTuple):
    mid: int
    at_s: int
    link: str


@dataclasses.dataclass(frozen=True)
class Night:
    """What the cluster held when a backup was saved."""
    number: int  # A later night has a higher one.
    restores: int  # So many restores came before this night.
    at_s: int
    mail: frozenset[Message]
    keys: tuple[pathlib.Path, ...]  # Each of these recovery keys opens the backup.


@dataclasses.dataclass(frozen=True)
class Backup:
    """A file in the host's folder, in the copy or in the mirror, as the life has found it."""
    path: pathlib.Path
    digest: bytes
    pieces: frozenset[bytes]
    night: Night | None  # None if no save has written these bytes.
    is_good: bool  # `muster backup verify` accepts the file, and a restore of these bytes gave the night's mail.


@dataclasses.dataclass
class Damage:
    """A flipped bit in a pack or in a backup's own file."""
    path: pathlib.Path
    digest: bytes  # The file's digest with the damage.
    pieces: frozenset[bytes]  # The pieces of a pack that the bit may have made unreadable.
    at_s: float
    is_read: bool = False  # A copy that ran to its end has read the whole file since.

    def concerns(self, backup: Backup) -> bool:
        return backup.path.parent in self.path.parents and (
            backup.digest == self.digest or not self.pieces.isdisjoint(backup.pieces))


def digest_of(path: pathlib.Path) -> bytes:
    return hashlib.sha256(path.read_bytes()).digest()


class Model:
    def __init__(self, retention_days: int) -> None:
        self.retention_days = retention_days
        self.mail: set[Message] = set()
        self.keys: tuple[pathlib.Path, ...] = ()
        self.restored: list[Night] = []
        self.nights: dict[bytes, Night] = {}  # By the digest of the backup's file, also after damage to it.
        self.damages: list[Damage] = []

    def expire(self, now_s: int) -> None:
        self.mail = {message for message in self.mail if message.at_s > now_s - self.retention_days * DAY_S}

    def add_night(self, digest: bytes, now_s: int) -> None:
        self.nights[digest] = Night(len(self.nights) + 1, len(self.restored), now_s, frozenset(self.mail), self.keys)

    def restore(self, night: Night) -> None:
        self.mail, self.keys = set(night.mail), night.keys
        self.restored.append(night)
