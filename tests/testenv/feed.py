"""muster-feed as the tests run it, on what log_lines.py writes.

    def test_a_message_is_stored(node, feed):
        feed.mail("MX1", lines(7, "ann", DELIVERED))
        feed.read("WEB", request(LINK, "ann"))

SPDX-License-Identifier: Apache-2.0
"""
import io
import json
import os
import pathlib
import socket
import subprocess
import sys
import zipfile
from collections.abc import Iterable

import pytest

from testenv.cluster import Node, World
from testenv.log_lines import START_S, stamped
from testenv.wait import PATIENCE, check, wait_for

MAKE_MAIL_LOG = pathlib.Path(__file__).parents[1] / "system" / "make_mail_log.py"


def make_mail_log(path: str | pathlib.Path, *options: str) -> dict:
    """Writes a log with that program, and returns the counts that a reader must arrive at."""
    expect = pathlib.Path(f"{path}.expect")
    subprocess.run([sys.executable, "-B", MAKE_MAIL_LOG, "--output", path, "--expect", expect, *options], check=True)
    return json.loads(expect.read_text())


def write(path: pathlib.Path, data: bytes | str, age: int = 1) -> pathlib.Path:
    """A whole file, old enough to be read at once. The files of a folder are read in the order of `age`."""
    path.parent.mkdir(parents=True, exist_ok=True)
    part = path.with_name(".part")
    part.write_bytes(data.encode() if isinstance(data, str) else data)
    os.utime(part, (age, age))
    return part.rename(path)


def zipped(files: dict[str, bytes], method: int = zipfile.ZIP_DEFLATED) -> bytes:
    """A zip file of these names and contents."""
    data = io.BytesIO()
    with zipfile.ZipFile(data, "w") as archive:
        for name, content in files.items():
            archive.writestr(zipfile.ZipInfo(name), content, method)
    return data.getvalue()


def run(world: World, program: str, *arguments: object, text: str = "") -> subprocess.CompletedProcess:
    """One run of muster-feed or of the tool, with `text` as its standard input. The caller judges the exit code."""
    return subprocess.run([world.program(program), *map(str, arguments)], input=text, env=world.environment(),
                          capture_output=True, encoding="utf-8", timeout=60 * PATIENCE, check=False)


def connect(port: int) -> socket.socket:
    """To a syslog receiver that has just been started."""
    return wait_for("the port is open", lambda: socket.create_connection(("127.0.0.1", port)),
                    ignore=(ConnectionError,))


class Service:
    """A muster-feed in the background. What it prints is in `log`."""

    def __init__(self, world: World, name: str, *arguments: object, environment: dict[str, str] | None = None) -> None:
        self.name = name
        self.log = pathlib.Path(world.directory, f"feed-{name}.log")
        self.process = world.spawn([world.program("muster-feed"), "-o", "json", *map(str, arguments)], self.log,
                                   environment)

    def says(self, words: str) -> None:
        wait_for(f"the feed of {self.name} says '{words}'", lambda: words in self.log.read_text())

    def wait(self) -> int:
        """Its exit code."""
        wait_for(f"the feed of {self.name} ends", lambda: self.process.poll() is not None)
        return self.process.returncode

    def stop(self) -> dict:
        """Its summary."""
        self.process.terminate()
        self.wait()
        text = self.log.read_text()
        return json.JSONDecoder().raw_decode(text, text.index("{\n"))[0]


class Feed:
    """muster-feed on the socket of a node."""

    def __init__(self, node: Node) -> None:
        self.node = node

    def run(self, *arguments: object, text: str = "") -> subprocess.CompletedProcess:
        """The caller judges the exit code."""
        return run(self.node.world, "muster-feed", "--socket", self.node.socket, *arguments, text=text)

    def read(self, serial: str, text: str, *options: str) -> None:
        """Stores a log whose times are in UTC. Each call is a new run, which knows nothing of earlier ones."""
        done = self.run("--serial", serial, "--timezone", "UTC", *options, "-", text=text)
        check(done.returncode == 0, f"muster-feed ended with {done.returncode}: {done.stdout}{done.stderr}")

    def mail(self, serial: str, texts: str | Iterable[str], at_s: float = START_S) -> None:
        """Stores lines of mail_logs that have no times yet."""
        self.read(serial, stamped(at_s, texts))

    def start(self, name: str, *arguments: object) -> Service:
        return Service(self.node.world, name, "--socket", self.node.socket, *arguments)


@pytest.fixture
def feed(node: Node) -> Feed:
    """muster-feed on the socket of `node`."""
    return Feed(node)
