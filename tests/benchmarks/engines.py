#!/usr/bin/env python3
"""One node beside DuckDB and OpenSearch, on a month of the invented site: size, ingest, look-ups and reports.

Run it with MUSTER_BUILD=build/release and `duckdb` in PATH. The data goes to TMPDIR; allow 8 KB for each message.
All times are processor time, so they mean something on a busy machine, too.

SPDX-License-Identifier: Apache-2.0
"""
import argparse
import contextlib
import dataclasses
import gzip
import json
import pathlib
import re
import resource
import shutil
import statistics
import subprocess
import sys
from collections.abc import Callable

TESTS = pathlib.Path(__file__).resolve().parent.parent
sys.path[:0] = [str(TESTS), str(TESTS / "archive")]
from archived import Archive  # noqa: E402
from bench_common import say, table  # noqa: E402
from testenv.cluster import Cluster, Node, World  # noqa: E402
from testenv.wait import check, wait_for  # noqa: E402
from opensearch import OpenSearch, ask  # noqa: E402
from processor_time import HOURS_S, processor_s, wait_idle  # noqa: E402

DAY_MS = 86_400_000
ROUNDS = 5
SERIALS_BEGIN = b"564D0A1B2C"  # Those of the invented site.
JVM_OPTIONS = "-Xms4g\n-Xmx4g\n-XX:+UseParallelGC\n"
REPORT_TRIES = 30
CHUNK = 1 << 22
Figures = dict[str, str]


@dataclasses.dataclass
class Field:
    """What muster, DuckDB and OpenSearch call it."""
    key: str
    column: str
    field: str
    is_list: bool = False


SENDER = Field("sender", "sender", "email.sender.address")
URL = Field("url", "urls", "url.full", is_list=True)
LOOKED_UP = {"a sender": SENDER, "a Message-ID": Field("message_id", "message_id", "email.message_id"), "a URL": URL}
RANKED = {"senders": SENDER, "recipients": Field("recipient", "recipients", "email.to.address", is_list=True),
          "URLs": URL, "domains": Field("domain", "domains", "related.hosts", is_list=True)}


def timed(pid: int, action: Callable[[], object]) -> str:
    """The median in ms, and in parentheses the first time."""
    times = []
    for _ in range(1 + ROUNDS):
        before = processor_s(pid)
        action()
        times.append(1000 * (processor_s(pid) - before))
    return f"{statistics.median(times[1:]):,.1f} ({times[0]:,.0f})"


class DuckDB:
    def __init__(self, folder: pathlib.Path) -> None:
        self.file = folder / "records.duckdb"
        self.lines = folder / "records.ndjson"
        self.loading_s = 0.0

    def run(self, *options: str, **streams: object) -> str:
        setup = "SET autoinstall_known_extensions = false; SET threads = 1"
        return subprocess.run(["duckdb", self.file, "-bail", "-cmd", setup, *options],
                              check=True, text=True, stdout=subprocess.PIPE, **streams).stdout

    def value(self, sql: str) -> object:
        return next(iter(json.loads(self.run("-json", "-c", sql))[0].values()))

    def timed(self, sql: str) -> str:
        found = re.findall(r"user (\S+) sys (\S+)", self.run("-csv", input=".timer on\n" + f"{sql};\n" * (1 + ROUNDS)))
        times = [1000 * (float(user) + float(system)) for user, system in found]
        return f"{statistics.median(times[1:]):,.1f} ({times[0]:,.0f})"

    def fetch(self, node: Node) -> None:
        """Every record of the first copy with all its fields, as `records follow` prints it."""
        with self.lines.open("wb") as out:
            subprocess.run([node.world.program("muster"), "--socket", node.socket, "records", "follow", "--no-wait"],
                           stdout=out, check=True)

    def load(self, copy: int) -> None:
        def observed(kind: str) -> str:
            return f"list_distinct([one.value FOR one IN record.observables IF one.type = '{kind}']) AS {kind}s"
        copied = self.lines.with_suffix(".copy")
        with self.lines.open("rb") as lines, copied.open("wb") as out:
            while chunk := lines.read(CHUNK) + lines.readline():
                out.write(chunk.replace(serials_of(0), serials_of(copy)))
        before = resource.getrusage(resource.RUSAGE_CHILDREN)
        with copied.open("rb") as lines:
            self.run("-c", ("INSERT INTO records" if copy else "CREATE TABLE records AS") +
                     f" SELECT record.*, class, {observed('url')}, {observed('domain')} FROM read_json('/dev/stdin', "
                     "format = 'newline_delimited', sample_size = 100000, ignore_errors = true)", stdin=lines)
        after = resource.getrusage(resource.RUSAGE_CHILDREN)
        self.loading_s += after.ru_utime + after.ru_stime - before.ru_utime - before.ru_stime
        copied.unlink()

    @staticmethod
    def ranking(field: Field) -> str:
        value = f"unnest({field.column})" if field.is_list else field.column
        return (f"SELECT value, count(*) AS n FROM (SELECT {value} AS value FROM records WHERE direction <> 'web') "
                "WHERE value <> '' GROUP BY value ORDER BY n DESC, value")

    def answer(self, count: int, values: dict[str, str]) -> Figures:
        # Its copies are all alike. In muster, a late verdict makes a revision or not, depending on when it is read.
        lacking = count - self.value("SELECT count(*) FROM records")
        check(abs(lacking) <= count // 10_000, f"DuckDB lacks {lacking} records")
        figures = stored(self.file.stat().st_size, self.loading_s, count)
        for name, field in LOOKED_UP.items():
            text = "'" + values[name].replace("'", "''") + "'"
            fits = f"list_contains({field.column}, {text})" if field.is_list else f"{field.column} = {text}"
            figures[f"find {name}, ms"] = self.timed(f"SELECT start, sender, recipients, subject FROM records "
                                                     f"WHERE {fits} ORDER BY start DESC LIMIT 100")
        figures["flow by day, ms"] = self.timed(
            "SELECT start::DATE, class, count(*) FROM records WHERE direction <> 'web' GROUP BY ALL")
        for name, field in RANKED.items():
            figures[f"top 20 {name}, ms"] = self.timed(f"{self.ranking(field)} LIMIT 20")
        return figures


def stored(size: int, took_s: float, count: int) -> Figures:
    return {"bytes a record": f"{size / count:,.0f}", "store a record, µs": f"{1e6 * took_s / count:,.0f}"}


def serials_of(copy: int) -> bytes:
    return SERIALS_BEGIN[:-2] + b"%02X" % copy


def copy_logs(source: pathlib.Path, target: pathlib.Path, serials_begin: bytes) -> None:
    target.mkdir()
    for file in source.iterdir():
        text = gzip.decompress(file.read_bytes()) if file.suffix == ".gz" else file.read_bytes()
        (target / file.name.removesuffix(".gz")).write_bytes(text.replace(SERIALS_BEGIN, serials_begin))


def load_muster(node: Node, site: pathlib.Path, copy: int) -> None:
    feeds = (site / "feeds").read_bytes().replace(SERIALS_BEGIN, serials_of(copy)).decode()
    for logs, *options in map(str.split, feeds.splitlines()):
        folder = pathlib.Path(node.world.directory) / f"{logs}-{copy}"
        copy_logs(site / logs, folder, serials_of(copy))
        subprocess.run([node.world.program("muster-feed"), "--quiet", "--socket", node.socket, *options, folder],
                       check=True)
        shutil.rmtree(folder)


def ask_muster(node: Node, values: dict[str, str]) -> Figures:
    def measure(method: str, **params: object) -> str:
        def call() -> None:
            """A list that is not proven in time is asked for again, as its answer advises. All tries count."""
            answers = (node.call(method, {**params, "deadline_ms": 60_000}, 60) for _ in range(REPORT_TRIES))
            answer = next((one for one in answers if method != "report.top" or one.get("exact")), {})
            check(any(map(answer.get, ("records", "steps", "values"))), f"{method} {params} has no exact answer")
        return timed(node.process.pid, call)
    until_ms = node.call("records.search", {"limit": 1})["records"][0]["record"]["start_ms"] + 1
    month = {"from_ms": until_ms - 31 * DAY_MS, "until_ms": until_ms}
    return {**{f"find {name}, ms": measure("records.search", key=field.key, value=values[name])
               for name, field in LOOKED_UP.items()},
            "flow by day, ms": measure("report.flow", step="day", **month),
            **{f"top 20 {name}, ms": measure("report.top", kind=field.key, limit=20, **month)
               for name, field in RANKED.items()}}


class ArchiveSide:
    """OpenSearch as muster's archive, so it also has muster's keys and the whole record."""

    def __init__(self, cluster: Cluster, engine: OpenSearch) -> None:
        self.archive, self.pid = Archive(cluster, engine.ports), engine.processes[0].pid
        self.loading_s = 0.0

    def load(self) -> None:
        """Afterwards it is out of reach, so that muster sends nothing while its own ingest is measured."""
        archive, before = self.archive, processor_s(self.pid)
        archive.front.fault = archive.front.forward
        archive.enable(archive.cluster.nodes[0])
        wait_for("the archive has every record", lambda: archive.status()["waiting"] == 0, HOURS_S, poll_s=1)
        archive.front.fault = lambda _request: None
        ask(archive.port, "POST", "/_flush")
        wait_idle(self.pid)
        self.loading_s += processor_s(self.pid) - before

    def answer(self, count: int, values: dict[str, str]) -> Figures:
        port, path = self.archive.port, f"/{self.archive.prefix}-mail-*/_search?request_cache=false"
        size = ask(port, "GET", "/_stats/store")["_all"]["primaries"]["store"]["size_in_bytes"]
        figures = stored(size, self.loading_s, count)

        def measure(**body: object) -> str:
            return timed(self.pid, lambda: check(ask(port, "POST", path, body)["hits"]["total"]["value"], body))
        for name, field in LOOKED_UP.items():
            figures[f"find {name}, ms"] = measure(size=100, query={"term": {field.field: values[name].strip("<>")}},
                                                  sort={"@timestamp": "desc"})
        days = {"date_histogram": {"field": "@timestamp", "calendar_interval": "day"},
                "aggs": {"classes": {"terms": {"field": "muster.class"}}}}
        figures["flow by day, ms"] = measure(size=0, aggs={"days": days})
        for name, field in RANKED.items():
            top = {"terms": {"field": field.field, "size": 20}}
            figures[f"top 20 {name}, ms"] = measure(size=0, aggs={"top": top})
        return figures


@dataclasses.dataclass
class Size:
    """What is known of one number of records."""
    count: int
    values: dict[str, str]  # Those that are looked up.
    data: pathlib.Path  # Of muster's node.
    sides: dict[str, Figures]


def fill(cluster: Cluster, site: pathlib.Path, engine: OpenSearch | None, arguments: argparse.Namespace) -> list[Size]:
    """Store one copy and then all, and ask the peers each time."""
    node, folder = cluster.nodes[0], pathlib.Path(cluster.world.directory)
    duckdb, archive = DuckDB(folder), engine and ArchiveSide(cluster, engine)
    sizes, loading_s = [], 0.0
    for copies in filter(None, (range(1), range(1, arguments.copies))):
        before = processor_s(node.process.pid)
        for copy in copies:
            load_muster(node, site, copy)
        wait_idle(node.process.pid)
        loading_s += processor_s(node.process.pid) - before
        count = cluster.export()["produced"]
        sides = {"muster": stored(node.status()["store_used"], loading_s, count)}
        if not sizes:
            duckdb.fetch(node)
        for copy in copies:
            duckdb.load(copy)
        values = {name: duckdb.value(f"{duckdb.ranking(field)} LIMIT 1 OFFSET {arguments.messages // 1000}")
                  for name, field in LOOKED_UP.items()}
        sides["DuckDB"] = duckdb.answer(count, values)
        say(f"{count:,} records: {sides}")
        if archive:
            archive.load()
            sides["OpenSearch"] = archive.answer(count, values)
            say(f"{count:,} records in OpenSearch: {sides['OpenSearch']}")
        sizes.append(Size(count, values, folder / f"data-{count}", sides))
        node.stop()
        subprocess.run(["cp", "--archive", node.data, sizes[-1].data], check=True)
        node.start()
        cluster.leader()
    return sizes


def ask_after_start(cluster: Cluster, size: Size) -> Figures:
    node = cluster.nodes[0]
    node.stop()
    shutil.rmtree(node.data)
    size.data.rename(node.data)
    node.start()
    if cluster.call("archive.status").get("enabled"):
        node.muster("archive", "disable", "--yes")
    wait_idle(node.process.pid)
    return ask_muster(node, size.values)


def parse() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__.split("SPDX")[0])
    parser.add_argument("messages", type=int, help="with a fifth as many web requests")
    parser.add_argument("--copies", type=int, default=1, metavar="N",
                        help="also measure with the site stored N times, each with serial numbers of its own")
    parser.add_argument("--site", type=pathlib.Path, help="a folder of tests/site/make_site.py, instead of a new one")
    parser.add_argument("--opensearch", type=pathlib.Path, metavar="FOLDER",
                        help="the conda environment that tests/archive/run has installed")
    return parser.parse_args()


def main() -> None:
    arguments = parse()
    with contextlib.ExitStack() as stack:
        home = arguments.opensearch
        engine = stack.enter_context(OpenSearch(home, 1, JVM_OPTIONS)) if home else None
        world = stack.enter_context(World("engines"))
        folder = pathlib.Path(world.directory)
        site = arguments.site or folder / "site"
        if not arguments.site:
            subprocess.run([TESTS / "site/make_site.py", site, f"--mails={arguments.messages}",
                            f"--requests={arguments.messages // 5}"], check=True)
        cluster = Cluster(world, 1, log_level="notice", scrub_mib_per_s=0, records_max=100_000_000,
                          store_size_max_mib=262_144)
        cluster.form()
        for size in fill(cluster, site, engine, arguments):
            sides = size.sides
            sides["muster"] |= ask_after_start(cluster, size)
            print(table([f"{size.count:,} records", *sides],
                        [[name, *(figures[name] for figures in sides.values())] for name in sides["muster"]]),
                  flush=True)


if __name__ == "__main__":
    main()
