"""One real node as it grows: a lookup over the RPC while records come in, and its first answer after a start.

  tests/bench large [--records N]

SPDX-License-Identifier: Apache-2.0
"""
import argparse
import concurrent.futures
import itertools
import pathlib
import tempfile
import time

from bench_common import BUILD, load, say, table
from clusters import Muster, wait_for

SIZES = (100_000, 1_000_000, 5_000_000, 20_000_000)
ROOMY = ["outbox_max = 100000000", "records_max = 100000000", "store_size_max_mib = 65536"]
FIRST_RUN = 1  # Its first record, the oldest of all, is what is looked up.


class LoneNode:
    def __init__(self, directory: pathlib.Path, build: pathlib.Path = BUILD) -> None:
        self.cluster = Muster(build, directory, ROOMY)  # Only its first node is ever started.
        self.node = self.cluster.nodes[0]
        self.runs = itertools.count(FIRST_RUN)

    def start(self) -> float:
        """Seconds until a search is answered."""
        began = time.monotonic()
        self.node.start()
        wait_for("a search is answered", lambda: self.cluster.ask("a", "records", "search", "mid", "1"))
        return time.monotonic() - began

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


def measure(node: LoneNode, size: int) -> dict:
    count = node.grow(size)
    idle = node.look_up(2)
    with concurrent.futures.ThreadPoolExecutor() as pool:
        writing = pool.submit(node.write, 5, writers=32, batch=1)
        busy = node.look_up(5)
    node.node.stop()
    return {"records": count, "idle": idle, "busy": busy, "writes": writing.result(), "start_s": node.start()}


def row_of(result: dict) -> list[str]:
    return [f"{result['records']:,}",
            *(f"{result[when]['p50_ms']:.2f} / {result[when]['p99_ms']:.2f}" for when in ("idle", "busy")),
            f"{result['writes']['records_per_s']:,.0f}", f"{result['start_s']:.1f}"]


def run(arguments: argparse.Namespace) -> list[dict]:
    node = LoneNode(pathlib.Path(tempfile.mkdtemp(prefix="muster-bench-", dir=arguments.directory)))
    results = []
    try:
        node.start()
        for size in [size for size in SIZES if size < arguments.records] + [arguments.records]:
            results.append(measure(node, size))
            say("  ".join(row_of(results[-1])))
    finally:
        node.cluster.stop()
    print(table(["records", "lookup, ms", "beside 32 writers, ms", "their records/s", "first answer, s"],
                [row_of(result) for result in results]))
    return results
