"""A folder of incremental backups, and the node that saves them.

SPDX-License-Identifier: Apache-2.0
"""
import json
import pathlib
import subprocess

from testenv.cluster import Node
from testenv.packs import HEAD_SIZE, stored
from testenv.wait import check


class Nights:
    def __init__(self, node: Node, folder: pathlib.Path, key: str) -> None:
        self.node, self.folder, self.key = node, folder, key

    def run(self, *words, expect: int | None = 0, before=()) -> subprocess.CompletedProcess:
        """The tool has the node's clock. `before` are the words of a program that runs it."""
        world = self.node.world
        done = subprocess.run([*before, world.program("muster"), "--socket", self.node.socket, "--timeout", "60",
                               *map(str, words)], env={**world.environment(), **self.node.environment}, text=True,
                              stdin=subprocess.DEVNULL, capture_output=True, check=False)
        check(expect in (None, done.returncode), f"{words}: exit {done.returncode}\n{done.stdout}{done.stderr}")
        return done

    def save(self, *options, expect: int = 0) -> str:
        return self.run("snapshot", "save", self.folder, *options, expect=expect).stderr

    def verify(self, night: pathlib.Path, expect: int = 0) -> str:
        return self.run("snapshot", "verify", night, "--recovery-key-file", self.key, expect=expect).stderr

    def verify_all(self) -> None:
        for night in self.nights():
            self.verify(night)

    def states(self) -> dict[str, str]:
        """What `muster backup list` says of the folder's own files."""
        rows = json.loads(self.run("backup", "list", self.folder, "-o", "json").stdout)["backups"]
        return {row["name"]: row["state"] for row in rows if not row.get("copied_to")}

    def nights(self) -> list[pathlib.Path]:
        return sorted(self.folder.glob("*.snapshot"))

    def packs(self) -> set[pathlib.Path]:
        return set(self.folder.glob("muster-pieces/*/*.pack"))

    def size(self) -> int:
        return sum(path.stat().st_size for path in self.folder.rglob("*") if path.is_file())

    def places(self) -> dict[bytes, tuple[pathlib.Path, int, int]]:
        """The pack, offset and size of each piece."""
        return {name: (pack, *place) for pack in self.packs()
                for name, place in stored(pack.read_bytes(), 0, pack.stat().st_size).items()}

    def spoil(self, name: bytes) -> pathlib.Path:
        """Flips a bit of this piece in every pack that has it, and gives the first of these packs."""
        spoilt = []
        for pack in sorted(self.packs()):
            if place := stored(pack.read_bytes(), 0, pack.stat().st_size).get(name):
                flip(pack, place[0] + HEAD_SIZE)
                spoilt.append(pack)
        return spoilt[0]


def begin_nights(node: Node, parent: pathlib.Path | None = None) -> Nights:
    """Makes a recovery key, and an incremental folder in `parent` or the test's own folder."""
    folder, key = pathlib.Path(parent or node.world.directory, "backups"), f"{node.world.directory}/key"
    folder.mkdir()
    node.muster("cluster", "recovery-key", key)
    node.muster("snapshot", "incremental", str(folder))
    return Nights(node, folder, key)


def flip(path: pathlib.Path, at: int) -> None:
    data = bytearray(path.read_bytes())
    data[at] ^= 1
    path.write_bytes(data)
