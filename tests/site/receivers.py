"""The machines that receive the site's logs, and the appliances' ends of the transports.

SPDX-License-Identifier: Apache-2.0
"""
import collections
import dataclasses
import datetime
import gzip
import os
import pathlib
import re
import shutil
import signal
import socket
import subprocess

import syslog_relay
from events import Appliance
from installation import check, wait_for
from make_site import source_of
from testenv.cluster import Node

DISK_MIB = 160
NODE_RESERVE_MIB = 8


@dataclasses.dataclass(frozen=True)
class Log:
    """One subscription of an appliance."""
    appliance: Appliance
    form: str
    by_syslog: bool

    @property
    def name(self) -> str:
        return f"{self.appliance.name}-{self.form}"

    def files(self, site: pathlib.Path) -> list[pathlib.Path]:
        folder = site / source_of(self.appliance, self.form)[0]
        return sorted(folder.glob(f"{self.appliance.name}.*"), key=lambda path: (path.stat().st_mtime, path.name))

    def messages(self, site: pathlib.Path) -> list[tuple[float, str]]:
        """As syslog, each with the time at which it is sent."""
        if self.form == "mail_logs":
            return list(syslog_relay.messages_of(self.appliance, site / "mail"))
        found = []
        for path in self.files(site):
            with (gzip.open if path.suffix == ".gz" else open)(path, "rt", encoding="utf-8") as lines:
                found += [(float(line.split()[0]), line) for line in lines]
        return [(at, f"<22>1 {datetime.datetime.fromtimestamp(at, datetime.timezone.utc).isoformat('T', 'seconds')} "
                     f"{self.appliance.name} access - - - {line}") for at, line in found]


class Feed:
    """A service of muster-feed."""

    def __init__(self, node: Node, log: Log, options: list[str]) -> None:
        self.world, self.log = node.world, log
        self.folder = pathlib.Path(node.directory, "disk", log.name)
        self.folder.mkdir()
        self.journal = pathlib.Path(node.directory, f"{log.name}.log")
        self.command = [self.world.program("muster-feed"), *options, str(self.folder)]
        self.process: subprocess.Popen | None = None
        # Messages of which it may have got only some lines.
        self.missed_mids: set[str] = set()

    def start(self, *options: str) -> None:
        self.process = self.world.spawn([*self.command, *options], str(self.journal))

    def signal(self, by_force: bool) -> None:
        assert self.process is not None
        check(self.process.poll() is None, f"the feed of {self.folder} ended by itself")
        self.process.send_signal(signal.SIGKILL if by_force else signal.SIGTERM)

    def await_stop(self, by_force: bool) -> None:
        self.wait()

    def wait(self) -> int:
        process, self.process = self.process, None
        assert process is not None
        wait_for("the feed ends", lambda: process.poll() is not None, 120)
        return process.returncode


class FolderFeed(Feed):
    """The appliance pushes each file when it is closed, and again later if that fails."""

    def __init__(self, node: Node, log: Log, options: list[str], site: pathlib.Path) -> None:
        super().__init__(node, log, options)
        self.command += [*source_of(log.appliance, log.form)[1].split()[2:], "--remove", f"--state={self.folder}.state"]
        self.waiting = collections.deque(log.files(site))

    def start(self, *options: str) -> None:
        super().start("--follow", *options)

    def deliver(self, until: float, is_reachable: bool) -> None:
        part = self.folder / "next.part"
        while is_reachable and self.waiting and self.waiting[0].stat().st_mtime <= until:
            try:
                shutil.copyfile(self.waiting[0], part)
            except OSError:
                return
            os.utime(part, (until - 10, until - 10))
            part.rename(self.folder / self.waiting.popleft().name)

    def catch_up(self) -> None:
        """Files are safe where they are."""

    def finish(self) -> None:
        """A single run ends well only if everything is stored."""
        super().start()
        check(self.wait() == 0, f"a last run over {self.folder} failed")
        left = sorted(path.name for path in self.folder.iterdir() if path.is_file())
        check(len(left) <= 2, f"--remove has left {left}")


class SyslogFeed(Feed):
    """The appliance buffers what the receiver does not take, and drops what it has while nobody listens."""

    def __init__(self, node: Node, log: Log, options: list[str], site: pathlib.Path) -> None:
        super().__init__(node, log, options)
        self.port = self.world.free_port()
        self.command += [f"--listen=tcp:127.0.0.1:{self.port}", f"--disk-reserve={2 * NODE_RESERVE_MIB}",
                         f"--format={log.form}",
                         f"--serial={log.appliance.name}={log.appliance.serial}"]
        self.waiting = collections.deque(log.messages(site))
        self.sample = next(text for _, text in self.waiting if log.form == "access" or "Start MID" in text)
        self.link: socket.socket | None = None
        self.unsent = bytearray()
        self.marks = self.exit_code = 0
        # Since the feed last caught up.
        self.unconfirmed: list[str] = []

    def start(self, *options: str) -> None:
        super().start(*options)
        self.link = wait_for("the feed listens", lambda: socket.create_connection(("127.0.0.1", self.port)),
                             ignore=(ConnectionError,))
        self.link.setblocking(False)

    def await_stop(self, by_force: bool) -> None:
        self.exit_code = self.wait()
        assert self.link is not None
        self.link.close()
        self.link, self.unsent = None, bytearray()
        if by_force:
            self.note_missed("".join(self.unconfirmed))

    def note_missed(self, text: str) -> None:
        self.missed_mids.update(re.findall(r"MID (\d+)", text))

    def send(self) -> None:
        try:
            while self.unsent and self.link is not None:
                del self.unsent[:self.link.send(self.unsent)]
        except BlockingIOError:
            pass

    def deliver(self, until: float, is_reachable: bool) -> None:
        while self.waiting and self.waiting[0][0] <= until:
            text = self.waiting.popleft()[1]
            if is_reachable and self.link is not None:
                self.unsent += text.encode()
                self.unconfirmed.append(text)
            else:
                self.note_missed(text)
        self.send()

    def catch_up(self) -> None:
        """The journal names a host without a serial number when the feed gets to its line."""
        self.marks += 1
        self.unsent += self.sample.replace(self.log.appliance.name, f"mark{self.marks}", 1).encode()
        wait_for(f"the feed of {self.folder} has read everything",
                 lambda: self.send() or f"--serial mark{self.marks}=" in self.journal.read_text(), 120)
        self.unconfirmed.clear()

    def finish(self) -> None:
        check(self.exit_code == 0, f"the feed of {self.folder} ended with {self.exit_code}")


def stop_feeds(feeds: list[FolderFeed | SyslogFeed], by_force: bool) -> None:
    for feed in feeds:
        feed.signal(by_force)
    for feed in feeds:
        feed.await_stop(by_force)


class Machine:
    """A node and the feeds of all logs, on one small disk."""

    def __init__(self, node: Node) -> None:
        self.node, self.name = node, node.name
        self.disk = pathlib.Path(node.directory, "disk")
        self.disk.mkdir()
        subprocess.run(["mount", "-t", "tmpfs", "-o", f"size={DISK_MIB}m", "tmpfs", self.disk], check=True)
        node.world.cleanups.append(lambda: subprocess.run(["umount", "--lazy", self.disk], check=True))
        (self.disk / "data").mkdir(0o700)
        node.settings.update(data_directory=self.disk / "data", disk_reserve_mib=NODE_RESERVE_MIB)
        self.feeds: list[FolderFeed | SyslogFeed] = []
        self.is_up = True

    def subscribe(self, logs: list[Log], site: pathlib.Path, options: list[str]) -> None:
        options = [f"--socket={self.node.socket}", *options]
        self.feeds = [(SyslogFeed if log.by_syslog else FolderFeed)(self.node, log, options, site) for log in logs]
        self.start_feeds()

    def start_feeds(self) -> None:
        for feed in self.feeds:
            feed.start()

    def fill_disk(self) -> None:
        with open(self.disk / "ballast", "ab", buffering=0) as file:
            try:
                while True:
                    file.write(bytes(1 << 20))
            except OSError:
                pass

    def free_disk(self) -> None:
        (self.disk / "ballast").unlink()
