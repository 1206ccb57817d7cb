"""The hosts of the life of backups: one that stores mail and saves it, and a spare one that only restores.

All programs share one shifted clock. The data folder and the backups lie on two small disks, or together on one.

SPDX-License-Identifier: Apache-2.0
"""
import contextlib
import datetime
import json
import os
import pathlib
import shutil
import subprocess
import time
from collections.abc import Iterable, Iterator

from backup_model import Message
from backup_rules import Outcome
from testenv.clock import Clock
from testenv.cloud import Cloud
from testenv.cluster import PASSING, PATIENTLY, Node, World
from testenv.data_folder import lineage
from testenv.disk import RESERVE_MIB, run
from testenv.wait import Failure, check, wait_for

DISK_SIZE = 2 << 30  # Only what is written takes memory.
SENDER = "ann@a.example"
BATCH_COUNT = 200


class Volume:
    """A disk whose free space can be chosen."""

    def __init__(self, world: World, name: str) -> None:
        self.path = pathlib.Path(world.directory, name)
        self.path.mkdir()
        run("mount", "-t", "tmpfs", "-o", f"size={DISK_SIZE},mode=0700", "tmpfs", str(self.path))
        world.cleanups.append(lambda: unmount(self.path))

    def free_size(self) -> int:
        return shutil.disk_usage(self.path).free

    @contextlib.contextmanager
    def leaving(self, free_size: int) -> Iterator[None]:
        """The disk has only so many bytes free at the beginning of the block."""
        size = max(1, shutil.disk_usage(self.path).used + free_size)  # To tmpfs, 0 means no limit.
        run("mount", "-o", f"remount,size={size}", str(self.path))
        yield
        run("mount", "-o", f"remount,size={DISK_SIZE}", str(self.path))


def unmount(path: pathlib.Path | str) -> None:
    subprocess.run(["umount", "--lazy", path], capture_output=True, check=False)


class Machine:
    """A node, and the tool beside it."""

    def __init__(self, world: World, cloud: Cloud, name: str, disk: Volume) -> None:
        self.node = Node(world, name, cloud, log_level="info", disk_reserve_mib=RESERVE_MIB)
        self.node.data = self.node.settings["data_directory"] = str(disk.path / name)
        self.world = world

    def start_empty(self) -> None:
        os.mkdir(self.node.data, 0o700)
        self.node.start_alone()

    def discard(self) -> None:
        self.node.kill()
        shutil.rmtree(self.node.data)

    def store_path(self) -> pathlib.Path:
        return pathlib.Path(lineage(self.node), "store", "data.mdb")

    def argv(self, *words: object) -> list[str]:
        return [self.world.program("muster"), "--socket", self.node.socket, *PATIENTLY, *map(str, words)]

    def environment(self) -> dict[str, str]:
        return {**self.world.environment(), **self.node.environment, "TMPDIR": self.world.directory}

    def run(self, argv: list[str]) -> Outcome:
        done = subprocess.run(argv, env=self.environment(), stdin=subprocess.DEVNULL, capture_output=True, text=True,
                              errors="replace", check=False)
        return Outcome(done.returncode, done.stderr + done.stdout)

    def muster(self, *words: object) -> str:
        """Runs a command that must succeed, and returns its output."""
        done = subprocess.run(self.argv(*words), env=self.environment(), stdin=subprocess.DEVNULL, capture_output=True,
                              text=True, check=False)
        check(done.returncode == 0, f"muster {' '.join(map(str, words))}: exit code {done.returncode}: {done.stderr}")
        return done.stdout

    def wait_until_it_leads(self) -> None:
        wait_for(f"{self.node.name} leads its cluster",
                 lambda: self.node.status(stale=False)["standing"] == "member", ignore=PASSING)

    def restore(self, backup: pathlib.Path, key: pathlib.Path) -> None:
        self.muster("backup", "restore", backup, "--recovery-key-file", key, "--yes")
        self.wait_until_it_leads()

    def submit(self, mail: list[Message]) -> None:
        records = [{"serial": "S", "mid": mid, "revision": at_s * 1000, "complete": True, "start_ms": at_s * 1000,
                    "last_ms": at_s * 1000, "direction": "incoming", "disposition": "delivered", "sender": SENDER,
                    "recipients": [f"user{mid}@b.example"], "recipient_count": 1,
                    "observables": [{"type": "url", "value": link}]}
                   for mid, at_s, link in mail]
        try:
            for at in range(0, len(records), BATCH_COUNT):
                self.node.call("records.submit", {"records": records[at:at + BATCH_COUNT]})
        except PASSING as problem:
            raise Failure(f"mail is not stored: {problem}") from problem

    def stored_mail(self) -> list[Message]:
        return messages_of(map(json.loads, self.muster("records", "follow", "--no-wait").splitlines()))

    def found_mail(self) -> list[Message]:
        """The same by a search, which needs the index as well."""
        mail: list[Message] = []
        page: list[str] = []
        while rows := json.loads(self.muster("records", "search", f"from:{SENDER}", "--limit", BATCH_COUNT, *page,
                                             "-o", "json")).get("records"):
            mail += messages_of(rows)
            page = ["--before", rows[-1]["sequence"]]
        return mail


def messages_of(rows: Iterable[dict]) -> list[Message]:
    return [Message(record["mid"], int(datetime.datetime.fromisoformat(record["start"]).timestamp()),
                    " ".join(one["value"] for one in record["observables"] if one["type"] == "url"))
            for record in (row["record"] for row in rows)]


class Hosts:
    def __init__(self, world: World) -> None:
        self.world, self.cloud = world, Cloud(world)
        self.data_disk, self.backup_disk = Volume(world, "data-disk"), Volume(world, "backup-disk")
        self.spare = Machine(world, self.cloud, "spare", Volume(world, "spare-disk"))
        self.clock, self.shift_s = Clock(self.spare.node), 0
        self.main = self.make_main()
        self.folder = pathlib.Path(world.directory, "backups")
        self.folder.mkdir()
        self.folder_disk = self.backup_disk
        (self.folder_disk.path / "backups").mkdir()
        run("mount", "--bind", str(self.folder_disk.path / "backups"), str(self.folder))
        world.cleanups.append(lambda: unmount(self.folder))

    def make_main(self) -> Machine:
        """Every such machine gives its node the same name, as a site does that replaces a host."""
        machine = Machine(self.world, self.cloud, f"main{len(self.world.nodes)}", self.data_disk)
        machine.node.settings["name"] = "mx1"
        machine.node.environment = self.spare.node.environment
        return machine

    def now_s(self) -> float:
        return time.time() + self.shift_s

    def set_clock(self, at_s: int) -> None:
        self.shift_s = at_s - int(time.time())
        self.clock.shift(self.shift_s)

    def move_backups(self, disk: Volume) -> None:
        """The folder keeps its path."""
        if disk is not self.folder_disk:
            run("umount", str(self.folder))
            run("mv", str(self.folder_disk.path / "backups"), str(disk.path))
            run("mount", "--bind", str(disk.path / "backups"), str(self.folder))
            self.folder_disk = disk

    def replace_main(self) -> None:
        """A fresh host takes the place of the lost one, and gets its backup folder."""
        self.main.discard()
        self.main = self.make_main()
        self.main.start_empty()

    def empty_main(self) -> None:
        """As "Empty a node" of the manual says. A node with a damaged store may have ended, or may end badly."""
        node = self.main.node
        node.must_live = False
        node.stop()
        os.rename(node.data, f"{node.data}.old")
        self.main.start_empty()
        shutil.rmtree(f"{node.data}.old")
