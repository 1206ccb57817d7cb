"""muster as a life runs it: the nodes with their clocks, the feeds, the simulators and the archive.

Whatever changes the cluster tells the model, too. Operations that only combine these are in life_operations.py.

SPDX-License-Identifier: Apache-2.0
"""
import dataclasses
import math
import os
import pathlib
import random
import subprocess
import sys
from collections.abc import Callable, Iterable

import outside
from fates import DAY, HOUR
from installation import PASSING, STEADY, Clock, Cloud, Cluster, Failure, World, check, wait_for
from life_model import Model, Replicated
from life_traffic import SUPPLIER, SUPPLIER_LINK, Appliances, Log, Wave
from life_withheld import Transcript
from testenv.cluster import Node
from testenv.nights import Nights
from testenv.wait import PATIENCE
from registration_site import Equipment, Estate, Machine

sys.path.append(str(pathlib.Path(__file__).resolve().parent.parent / "archive"))
from front import USER, Answer, Front, Request, make_certificate  # noqa: E402
from opensearch import ask  # noqa: E402

START = 1738368300  # 2025-02-01T00:05:00Z. Every step begins five minutes after a full hour.
CERTIFICATES_FROM = START - 400 * DAY  # So that nodes with a slow clock trust the cloud and the archive.
FEED_S = 60 * PATIENCE
FEED_REFUSED = 3  # An exit code.
MACHINES_MAX = 4  # From so many on, former members are used again.
GATE_LEVEL = 4  # From this level on there are plans, and a log of deletions.
ANSWERS_LEVEL = 5  # From this level on, a search means what the truth takes it for.
STOPPED_LEVEL = 8  # From this level on, the index has the class "stopped".


class NodeClock(Clock):
    """That of one node."""

    def __init__(self, node: Node, at: float) -> None:
        node.environment["SHIFTED_CLOCK"] = f"{node.directory}/clock"
        self.file = os.open(node.environment["SHIFTED_CLOCK"], os.O_CREAT | os.O_WRONLY, 0o644)
        self.error_s = 0
        self.set(at)


@dataclasses.dataclass
class Snapshot:
    path: str
    state: Replicated
    log_count: int  # So many logs had been fed.
    organisation: str  # Of the selected API client.


def make_lasting_certificate(folder: pathlib.Path) -> pathlib.Path:
    """The archive's usual one ends after a month."""
    brief = make_certificate(folder)
    subprocess.run(["openssl", "x509", "-in", brief, "-key", brief.with_suffix(".key"), "-days", "36500",
                    "-out", brief.with_suffix(".crt")], check=True, capture_output=True)
    return brief.with_suffix(".crt")


class Site:
    def __init__(self, world: World, seed: int, store_mib: int, equipment: Equipment, previous: str | None = None,
                 archive_port: int | None = None) -> None:
        """With `previous`, it begins with the programs of that build."""
        self.world = world
        self.chance = random.Random(seed)
        self.model = Model(START, store_mib << 20)
        self.first_store_size_max = store_mib << 20
        self.appliances = Appliances(seed, pathlib.Path(world.directory, "logs"))
        self.logs: list[Log] = []
        self.waves: list[Wave] = []
        self.has_read_again = self.had_archive = self.was_refused = False
        self.logged_until = self.imported_from = START
        self.snapshot: Snapshot | None = None
        self.key_path = ""  # One key opens all snapshots of a cluster.
        self.clock = Clock(world, CERTIFICATES_FROM)
        self.cloud = Cloud(world)
        self.transcript = Transcript(self.cloud)
        self.archive_writes: list[str] = []
        self.front = None if archive_port is None else self.open_front(archive_port)
        self.clock.set(START)
        self.current_build = world.build
        world.build = previous or world.build
        self.unread_keys: set[str] = set()  # That the first release did not store.
        self.cluster = Cluster(world, 0, self.cloud)
        self.estate = Estate(world, self.cluster, equipment)
        self.clocks: dict[Node, NodeClock] = {}
        self.log_sizes: dict[Node, int] = {}  # As check_service() has read them.
        self.case = ""
        self.case_domain = outside.firm_domain(outside.zipf(random.Random(f"{seed} case"), outside.FIRMS))
        self.check: Callable[[], None] = lambda: None  # For an operation that must look in its middle.

    def open_front(self, port: int) -> Front:
        self.archive_port = port
        self.certificate = make_lasting_certificate(pathlib.Path(self.world.directory))
        self.prefix = "life" + os.urandom(4).hex()
        self.world.cleanups.append(lambda: ask(port, "DELETE", f"/{self.prefix}*?expand_wildcards=all"))
        front = Front(port, self.certificate)
        front.fault = self.forward
        return front

    def forward(self, request: Request) -> Answer:
        if request.method in ("PUT", "DELETE") or "/_bulk" in request.path:
            self.archive_writes.append(f"{request.method} {request.path}")
        return self.front.forward(request)

    # ---- Nodes ----

    @property
    def nodes(self) -> list[Machine]:
        return self.cluster.nodes

    @property
    def is_upgraded(self) -> bool:
        return self.world.build == self.current_build

    def has_gate(self) -> bool:
        return self.cluster.call("cluster.status")["level"] >= GATE_LEVEL

    def has_answers(self) -> bool:
        return self.cluster.call("cluster.status")["level"] >= ANSWERS_LEVEL

    def limits(self) -> dict[str, int]:
        records_max = {} if self.model.records_max == math.inf else {"records_max": int(self.model.records_max)}
        return {"store_size_max_mib": self.model.store_size_max >> 20, **records_max}

    def new_node(self) -> Machine:
        node = Machine(self.world, chr(ord("a") + len(self.clocks)), self.cloud, self.estate.equipment,
                       log_level="info", export_interval_ms=100, **self.limits(), **STEADY)
        self.clocks[node] = NodeClock(node, self.model.now)
        self.estate.machines.append(node)
        return node

    def spare(self, chance: random.Random) -> Machine:
        """A former member, or a new machine."""
        outsiders = self.estate.outsiders()
        if outsiders and (len(self.estate.machines) >= MACHINES_MAX or chance.random() < 0.5):
            return chance.choice(outsiders)
        return self.new_node()

    def start(self, node: Node) -> None:
        """With the model's limits and the programs of the present build."""
        node.settings.pop("records_max", None)
        node.settings.update(self.limits())
        node.binary = self.world.program("musterd")
        node.start()

    def start_alone(self, node: Machine) -> None:
        node.wipe()
        self.start(node)
        self.cluster.wait_standalone(node)

    def lose_all(self) -> None:
        self.cluster.kill_together(self.nodes)
        self.cluster.nodes = []
        for machine in self.estate.machines:
            machine.is_stranded = True

    def form(self, count: int) -> None:
        self.cluster.nodes = [self.new_node() for _ in range(count)]
        self.cluster.form()
        self.wait_level()
        if not self.has_gate():
            self.unread_keys.add("tls_out")
        self.estate.set_up()
        if self.transcript.withheld:
            self.omit(self.transcript.withheld)
        self.case = self.cluster.call("case.new", {"observables": [
            {"type": "email", "value": SUPPLIER}, {"type": "url", "value": SUPPLIER_LINK},
            {"type": "domain", "value": self.case_domain}]})["case"]["id"]

    def has_level(self) -> bool:
        status = self.cluster.call("cluster.status")
        levels = [member["level"] for member in status["members"] if member["standing"] != "removed"]
        return status["level"] == min(levels) and self.cluster.call("retention.status")["outlook"] != "converting"

    def wait_level(self) -> None:
        wait_for("the cluster has the level of its members", self.has_level)

    def is_reindexing(self) -> bool:
        """Only a triage tells of every pass over older records. Other answers tell of a pass that can change them."""
        query = {"mails": [{"from": "nobody@nowhere.example", "subject": "Never sent"}]}
        return self.has_gate() and bool(self.cluster.call("report.triage", query)["freshness"].get("reindexing"))

    def restart(self, nodes: Iterable[Node]) -> None:
        """One after the other."""
        for node in nodes:
            node.stop()
            self.start(node)
            wait_for(f"{node.name} is in touch again", lambda node=node: node.call("export.status"), ignore=PASSING)

    def lead(self, name: str) -> None:
        def leads() -> bool:
            if self.cluster.leader().name != name:
                self.muster("cluster", "transfer", name)
            return self.cluster.leader().name == name
        wait_for(f"{name} leads", leads, 60, (*PASSING, Failure))

    def muster(self, *words: str, secret: str | None = None) -> str:
        return self.cluster.leader().muster(*words, secret=secret)

    def omit(self, omissions: set[str]) -> None:
        self.cluster.call("export.omit", {"omitted": ",".join(["nothing", *sorted(omissions)])})

    # ---- Time ----

    def set_time(self, now: int) -> None:
        self.model.set_time(now, self.model.clock_errors_s | {self.clocks[node].error_s for node in self.nodes})
        self.clock.set(now)
        for clock in self.clocks.values():
            clock.set(now + clock.error_s)
        self.model.set_time(now, {self.clocks[node].error_s for node in self.nodes} or {0})

    def pass_hours(self, hours: int) -> None:
        self.set_time(self.model.now + hours * HOUR)

    def set_clock_errors(self, errors_s: dict[Node, int]) -> None:
        for node, error_s in errors_s.items():
            self.clocks[node].error_s = error_s
        self.model.set_time(self.model.now, set(errors_s.values()))
        self.set_time(self.model.now)

    # ---- Logs ----

    def feed(self, log: Log, meanwhile: Callable[[], None] = lambda: None, through: Node | None = None) -> None:
        self.model.feed(log)
        journal = pathlib.Path(self.world.directory, "feed.log")
        journal.write_text("")
        node = through or self.chance.choice(self.nodes)
        feed = self.world.spawn([self.world.program("muster-feed"), "--socket", node.socket, "--batch", "200",
                                 "--give-up-after", str(FEED_S), *log.options, str(log.folder)], journal)
        meanwhile()
        wait_for(f"muster-feed has read {log.folder.name}", lambda: self.check_service() or feed.poll() is not None,
                 2 * FEED_S, poll_s=0.01)
        said = journal.read_text()
        if feed.returncode == FEED_REFUSED and "too old to fit" in said:
            check(self.model.limits_met, f"no limit is near, but a record of {log.folder.name} is refused:\n{said}")
            self.model.note_refusal(log)
            self.was_refused = True
        else:
            check(feed.returncode == 0, f"muster-feed ended with {feed.returncode} on {log.folder.name}:\n{said}")

    def feed_new(self, logs: Iterable[Log], meanwhile: Callable[[], None] = lambda: None) -> None:
        """`meanwhile` is done while the first one is read."""
        for log in logs:
            self.logs.append(log)
            self.feed(log, meanwhile)
            meanwhile = lambda: None  # noqa: E731

    def live_logs(self) -> list[Log]:
        """What the appliances have written since the last time."""
        begin, self.logged_until = self.logged_until, self.model.now
        return self.appliances.live_logs(begin, self.logged_until)

    def check_service(self) -> None:
        """A node's log also tells of a suspension that is over."""
        self.cluster.check_alive()
        for node in self.nodes:
            size = os.path.getsize(node.log)
            if size != self.log_sizes.get(node):
                with open(node.log, errors="replace") as file:
                    lines = [line for line in file if "suspended" in line]
                check(not lines, f"{node.name} was suspended: {''.join(lines[:1])}")
                self.log_sizes[node] = size

    # ---- The archive, and snapshots ----

    def enable_archive(self, *prefix: str) -> None:
        assert self.front is not None
        self.muster("archive", "enable", *prefix, "--url", self.front.url, "--user", USER, "--password-file", "-",
                    "--archive-ca", str(self.certificate), secret=self.front.password)

    def indices(self) -> set[str]:
        """As "mail-2025.01"."""
        prefix = self.model.state.archive_prefix
        return {name.removeprefix(f"{prefix}-") for name in ask(self.archive_port, "GET", f"/{prefix}-*/_alias")}

    def delete_index(self, name: str) -> None:
        ask(self.archive_port, "DELETE", f"/{self.model.state.archive_prefix}-{name}")

    def disable_archive(self) -> None:
        self.model.state.archive_prefix = ""
        self.model.archived.clear()
        self.model.allow()
        self.muster("archive", "disable", "--yes")

    def nights(self, name: str) -> Nights:
        """The backup folder of this name, and the node that saves there in this hour. As with setup, a new folder is
        incremental unless an earlier release makes it."""
        node = self.nodes[self.model.now // HOUR % len(self.nodes)]
        nights = Nights(node, pathlib.Path(self.world.directory, f"{name}.backups"), self.key_path)
        if not nights.folder.exists():
            nights.folder.mkdir()
            if self.is_upgraded:
                nights.run("snapshot", "incremental", nights.folder)
        return nights

    def back_up(self, name: str) -> str:
        """Saves a night in the folder of this name, and opens it with the cluster's first key."""
        if not self.key_path:
            self.key_path = f"{self.world.directory}/{self.model.now}.key"
            self.muster("cluster", "recovery-key", self.key_path)
        nights = self.nights(name)
        before = set(nights.nights())
        nights.node.muster("snapshot", "save", str(nights.folder), "--keep", "2")
        (path,) = map(str, set(nights.nights()) - before)
        nights.node.muster("snapshot", "verify", path, "--recovery-key-file", self.key_path)
        return path

    def save_snapshot(self) -> None:
        self.snapshot = Snapshot(self.back_up("kept"), self.model.state.clone(), len(self.logs),
                                 self.estate.organisation)

    def restore(self, snapshot: Snapshot, node: Machine) -> None:
        """After lose_all(). The node goes on alone, and is paused. Its store has the size that the first one had."""
        self.transcript.begin()
        self.transcript.check(self.model.fed)
        self.archive_writes.clear()
        self.model.store_size_max = self.first_store_size_max
        self.start_alone(node)
        self.model.restore(snapshot.state)
        told = node.muster("snapshot", "restore", snapshot.path, "--recovery-key-file", self.key_path, "--yes")
        check("registration" in told, f"the restore does not mention the registration: {told}")
        self.cluster.nodes = [node]
        self.estate.organisation, self.estate.may_be_outdated = snapshot.organisation, True
        wait_for("the restored node leads", lambda: node.status(stale=False)["standing"] == "member", ignore=PASSING)
        self.wait_level()

    def resume(self) -> None:
        """The administrator corrects what is withheld only if muster shows that it differs."""
        shown = {one["name"]: one["value"] for one in self.cluster.call("cluster.resume", {"trial": True})["settings"]}
        if set(shown["export_omitted"].split(",")) - {"nothing"} != self.transcript.withheld:
            self.omit(self.transcript.withheld)
        self.muster("cluster", "resume", "--yes")
        self.estate.watch()

    def replace_cluster(self) -> None:
        """All nodes are lost without a snapshot. A new one adopts the archive."""
        prefix = self.model.state.archive_prefix
        self.lose_all()
        self.snapshot, self.key_path = None, ""
        self.model.adopt()
        self.form(1)
        self.enable_archive(prefix, "--yes")
