"""This build beside an earlier release, one node each: what a record costs, and how old data is converted.

  tests/bench upgrade --earlier BUILD [--records N] [--log MAIL_LOG]

BUILD holds server/musterd, client/muster and client/muster-feed of that release.

SPDX-License-Identifier: Apache-2.0
"""
import argparse
import contextlib
import itertools
import pathlib
import subprocess
import tempfile
import time
from collections.abc import Iterator

from bench_common import BUILD, load, table
from clusters import BenchError, Muster, wait_for

CONVERTED = "the search index has its present format"
ROOMY = ["outbox_max = 100000000", "records_max = 100000000", "store_size_max_mib = 65536"]
FIRST_RUN = 1  # Its first record, the oldest of all, is what is looked up.


class LoneNode:
    def __init__(self, directory: pathlib.Path, build: pathlib.Path = BUILD) -> None:
        self.cluster = Muster(build, directory, ROOMY)  # Only its first node is ever started.
        self.node = self.cluster.nodes[0]
        self.runs = itertools.count(FIRST_RUN)

    def start(self) -> None:
        self.node.start()
        wait_for("a search is answered", lambda: self.cluster.ask("a", "records", "search", "mid", "1"))

    def load(self, seconds: float, *options: str) -> dict:
        return load([BUILD / "tests/benchmarks/rpc_load", "--socket", self.cluster.socket("a"), "--warm=0",
                     f"--seconds={seconds}", *options])

    def write(self, seconds: float, writers: int, batch: int) -> dict:
        return self.load(seconds, f"--writers={writers}", f"--batch={batch}", f"--run={next(self.runs)}")

    def look_up(self, seconds: float) -> dict:
        return self.load(seconds, "--call=get", "--writers=1", f"--run={FIRST_RUN}")

    def count(self) -> int:
        return self.cluster.ask("a", "export", "status")["produced"]

    def grow(self, size: int) -> int:
        while (count := self.count()) < size:
            self.write(min(10, max(0.2, (size - count) / 300_000)), writers=4, batch=500)
        return count


@contextlib.contextmanager
def node_of(build: pathlib.Path, directory: str) -> Iterator[LoneNode]:
    node = LoneNode(pathlib.Path(tempfile.mkdtemp(prefix="muster-bench-", dir=directory)), build)
    try:
        node.start()
        yield node
    finally:
        node.cluster.stop()


def fill(node: LoneNode, arguments: argparse.Namespace, feeder: pathlib.Path) -> list[str]:
    began = time.monotonic()
    if arguments.log:
        node.write(0.01, writers=1, batch=1)  # What is looked up.
        subprocess.run([feeder / "client/muster-feed", "--socket", node.cluster.socket("a"), "-q",
                        "--serial", "BENCH-a", arguments.log], check=True)
    else:
        node.grow(arguments.records)
    seconds = time.monotonic() - began
    count = node.count()
    lookup = node.look_up(2)
    used = node.cluster.ask("a", "status")["store_used"]
    return [f"{count:,}", f"{count / seconds:,.0f}", f"{used / count:,.0f}", f"{lookup['p50_ms']:.2f}"]


def convert(node: LoneNode) -> list[str]:
    node.node.stop()
    node.node.argv[0] = str(BUILD / "server/musterd")
    began = time.monotonic()
    node.start()
    wait_for(CONVERTED, lambda: CONVERTED in (node.cluster.directory / "a/a.log").read_text(), 3600)
    seconds = time.monotonic() - began
    return ["", f"{node.count() / seconds:,.0f}", "", f"{node.look_up(2)['p50_ms']:.2f}"]


def run(arguments: argparse.Namespace) -> list[list[str]]:
    if arguments.earlier is None:
        raise BenchError("upgrade needs --earlier BUILD")
    with node_of(arguments.earlier, arguments.directory) as node:
        rows = [["earlier", *fill(node, arguments, arguments.earlier)], ["its data, converted", *convert(node)]]
    with node_of(BUILD, arguments.directory) as node:
        rows.append(["this build", *fill(node, arguments, BUILD)])
    if arguments.log:
        with node_of(BUILD, arguments.directory) as node:
            rows.append(["this node, earlier feeder", *fill(node, arguments, arguments.earlier)])
    print(table(["", "records", "a second", "bytes of state each", "lookup, ms"], rows))
    return rows
