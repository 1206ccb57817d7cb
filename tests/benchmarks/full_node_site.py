"""The node of full_node.py in its lasting folder, the DuckDB beside it, and the record of what was measured.

SPDX-License-Identifier: Apache-2.0
"""
import concurrent.futures
import contextlib
import datetime
import json
import math
import os
import pathlib
import resource
import string
import subprocess
import time
from collections.abc import Callable, Iterator

from processor_time import HOURS_S, processor_s
from testenv.cloud import Cloud
from testenv.cluster import PASSING, Node, World
from testenv.steady_load import own_memory
from testenv.wait import wait_for

FIRST_DAY = datetime.date(2026, 1, 1)
MESSAGES_A_DAY = 100_000
WEEK_DAYS = 7  # Its first day ends with large mailings.
MEMORY_SIZE = 4_000_000_000
MAIL = string.Template(pathlib.Path(__file__).with_name("full_node_mail.sql").read_text())
SETTINGS = {"log_level": "notice", "scrub_mib_per_s": 0, "records_max": 1_000_000_000, "heartbeat_ms": 100,
            "election_timeout_ms": 1000}


def date_of(day: int) -> datetime.date:
    return FIRST_DAY + datetime.timedelta(day)


def tools_s() -> float:
    return sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2])


def node_s(node: Node) -> float:
    return processor_s(node.process.pid) if node.is_running() else 0


def wait_searchable(node: Node) -> None:
    def finds() -> list[dict]:
        node.check_alive()
        return node.call_once("records.search", {"limit": 1})["records"]
    wait_for(f"{node.name} finds a message", finds, HOURS_S, PASSING)


def limit_memory(world: World, group: pathlib.Path) -> list[str]:
    """Makes the cgroup, of version 1 or 2. Gives the words that run a program in it."""
    group.mkdir()
    world.cleanups.append(group.rmdir)
    [limit] = [path for path in (group / "memory.max", group / "memory.limit_in_bytes") if path.exists()]
    limit.write_text(str(MEMORY_SIZE))
    return ["sh", "-c", 'echo $$ > "$0" && exec "$@"', str(group / "cgroup.procs")]


def drop_cache(folder: pathlib.Path) -> None:
    """Pages that are cached already would count against no limit."""
    for path in folder.rglob("*"):
        if path.is_file():
            with path.open("rb") as file:
                os.fsync(file.fileno())
                os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)


class Site:
    def __init__(self, world: World, folder: pathlib.Path, cgroup: pathlib.Path | None) -> None:
        self.cgroup = cgroup
        self.world, self.folder, self.cloud = world, folder, Cloud(world)
        self.key, self.backups, self.state = folder / "recovery.key", folder / "backups", folder / "state.json"
        self.days, identity = json.loads(self.state.read_text()) if self.state.exists() else (0, {})
        (folder / "data").mkdir(0o700, exist_ok=True)
        if cgroup:
            drop_cache(folder / "data")
        self.node = self.new_node("a", data_directory=str(folder / "data"), **identity)
        # A node that was killed while it checked its store reads all of it before it answers.
        self.node.spawn()
        wait_for("a leads", lambda: self.node.status()["leader"] == "a", HOURS_S, PASSING)
        if not identity:
            self.node.muster("cluster", "init", "office")
            self.node.muster("cluster", "recovery-key", str(self.key))
            self.save()

    def new_node(self, name: str, **settings: str) -> Node:
        prefix = limit_memory(self.world, self.cgroup / f"muster-{name}") if self.cgroup else ()
        return Node(self.world, name, self.cloud, prefix=prefix, **SETTINGS, **settings)

    def save(self) -> None:
        identity = {name: self.node.settings[name] for name in ("serial", "rpc_listen", "peer_listen")}
        self.state.write_text(json.dumps([self.days, identity]))

    def duckdb(self, script: str) -> str:
        return subprocess.check_output(["duckdb", "-bail", "-list", "-noheader", self.folder / "mail.duckdb"],
                                       input=f"SET threads = 1;\n{script}\n", text=True)

    def note(self, what: str, figures: dict[str, object]) -> None:
        line = json.dumps({"what": what, "days": self.days, **figures, "load": round(os.getloadavg()[0], 1)})
        print(line, flush=True)
        with (self.folder / "figures.jsonl").open("a") as file:
            print(line, file=file)

    @contextlib.contextmanager
    def timed(self, *nodes: Node) -> Iterator[dict[str, object]]:
        """Afterwards the dictionary has the costs of the block. Private memory is that of the largest node."""
        def clocks() -> dict[str, float]:
            return {"elapsed_s": time.monotonic(), "nodes_s": sum(map(node_s, nodes)), "tools_s": tools_s()}
        figures: dict[str, object] = {}
        before = clocks()
        yield figures
        figures.update({name: round(value - before[name], 3) for name, value in clocks().items()},
                       private_mb=max(own_memory(node.process.pid) for node in nodes) // 1_000_000)

    def write_day(self, day: int) -> list[pathlib.Path]:
        logs = {name: self.folder / f"{name}-{day % 2}" for name in ("arrivals", "releases")}
        self.duckdb(MAIL.substitute(logs, date=date_of(day), count=MESSAGES_A_DAY, first_mid=1 + day * MESSAGES_A_DAY,
                                    has_mailings=day % WEEK_DAYS == 0))
        return list(logs.values())

    def fill(self, size: float) -> None:
        self.add_days(lambda: self.node.status()["store_used"] < size)

    def add_hundredth(self) -> None:
        last = self.days + math.ceil(self.days / 100)
        self.add_days(lambda: self.days < last)

    def add_days(self, goes_on: Callable[[], bool]) -> None:
        """An interrupted day is read again, which stores nothing twice. DuckDB ends a day ahead."""
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            coming = pool.submit(self.write_day, self.days)
            while goes_on():
                with self.timed(self.node) as figures:
                    logs, coming = coming.result(), pool.submit(self.write_day, self.days + 1)
                    for log in logs:
                        subprocess.run([self.world.program("muster-feed"), "--quiet", "--socket", self.node.socket,
                                        "--serial=MX1", "--timezone=UTC", "--give-up-after=600", log], check=True)
                self.days += 1
                self.save()
                self.note("fill", {**figures, "store_used": self.node.status()["store_used"]})
