"""muster as the site runs it: a node, the page, the relay and a simulated cloud, with all logs fed and exported.

SPDX-License-Identifier: Apache-2.0
"""
import os
import pathlib
import random
import socket
import struct
import subprocess
import sys
import time

import syslog_relay
from company import GATEWAYS, PROXIES
from questions import export_of

sys.path.append(str(pathlib.Path(__file__).resolve().parent.parent))
from testenv.cloud import SCOPES, Cloud  # noqa: E402
from testenv.cluster import PASSING, STEADY, Cluster, World  # noqa: E402
from testenv.rpc import RpcError  # noqa: E402
from testenv.wait import Failure, check, wait_for  # noqa: E402
from testenv.page import Browser, begin, password_of  # noqa: E402

__all__ = ["Failure", "Installation", "RpcError", "World", "check", "wait_for"]
OPERATOR = "anna"
RESTARTS = 3


class Clock:
    """That of every program that is started from now until the world ends; see shifted_clock.c."""

    def __init__(self, world: World, at: float) -> None:
        self.file = os.open(f"{world.directory}/clock", os.O_CREAT | os.O_WRONLY, 0o644)
        self.set(at)
        library = pathlib.Path(world.directory, "shifted_clock.so")
        library.write_bytes(pathlib.Path(world.build, "tests/site/libshifted_clock.so").read_bytes())
        before = dict(os.environ)
        world.cleanups += [lambda: os.environ.update(before), os.environ.clear]  # Called last first.
        os.environ.update(SHIFTED_CLOCK=f"{world.directory}/clock",
                          LD_PRELOAD=f"{library} {os.environ.get('LD_PRELOAD', '')}",
                          ASAN_OPTIONS=f"{os.environ.get('ASAN_OPTIONS', '')}:verify_asan_link_order=0")

    def set(self, at: float) -> None:
        self.shift_s = int(at - time.time()) + 1
        os.pwrite(self.file, struct.pack("q", self.shift_s), 0)

    def now(self) -> float:
        return time.time() + self.shift_s

    def shift_monotonic(self, seconds: int) -> None:
        os.pwrite(self.file, struct.pack("q", seconds), 8)


class Installation:
    def __init__(self, world: World) -> None:
        self.world = world
        self.sightings = pathlib.Path(world.directory, "sightings.json")
        self.cloud = Cloud(world, options=("--sightings", str(self.sightings)))
        self.cluster = Cluster(world, 1, self.cloud, web_user="nobody", log_level="info", export_interval_ms=100,
                               **STEADY)
        self.cluster.form()
        self.node = self.cluster.nodes[0]
        self.relay = Browser(f"127.0.0.1:{world.free_port()}")
        self.page = begin(world, self.node, "--relay-listen", self.relay.address)
        self.connect_to_cloud()
        self.node.muster("user", "add", OPERATOR, "operator", "--directory", self.node.directory)
        self.node.muster("user", "password", OPERATOR, "--password-file", "-", secret=password_of(OPERATOR))
        check(self.page.sign_in(OPERATOR)[0] == 200, "the operator signs in")

    def connect_to_cloud(self) -> None:
        self.cloud.add_client(Cluster.CLIENT_ID, Cluster.PASSWORD, scopes=f"{SCOPES} integration")
        self.node.muster("credentials", "add", "main", "--client-id", Cluster.CLIENT_ID, "--region", "AMERICAS",
                         "--password-file", "-", secret=Cluster.PASSWORD)
        relay = {"region": "AMERICAS", "through": "relay", "url": f"https://{self.relay.address}"}
        wait_for("the cluster's level allows a relay", lambda: self.node.call("registration.enable", relay), 30,
                 PASSING)
        self.node.muster("registration", "register", "--yes")
        self.node.muster("export", "enable", "--all", "--yes")
        (instance,) = self.cloud.json("/instances")["instances"].values()
        self.relay_secret = instance["settings"]["authorization-header"]

    def omit(self, omitted: tuple[str, ...]) -> None:
        self.node.call("export.omit", {"omitted": ",".join(["nothing", *omitted])})

    def run(self, program: str, *arguments: object, zone: str = "Pacific/Auckland") -> str:
        """By default in a zone that nothing at the site has. A CSV file that calls itself incomplete ends with 7."""
        done = subprocess.run([self.world.program(program), "--socket", self.node.socket, *map(str, arguments)],
                              env={**self.world.environment(), "TZ": zone}, stdin=subprocess.DEVNULL,
                              capture_output=True, check=False)
        expected = 7 if b'\r\n"ERROR: ' in done.stdout else 0
        check(done.returncode == expected, f"{program} ended with {done.returncode}: {done.stderr.decode()}")
        return done.stdout.decode()

    def push(self, logs: pathlib.Path, options: list[str], chance: random.Random) -> None:
        """The files arrive in the order in which they were closed, and muster-feed is restarted in between."""
        folder = pathlib.Path(self.world.directory, f"pushed-{logs.name}")
        folder.mkdir()
        files = sorted(logs.iterdir(), key=lambda path: (path.stat().st_mtime, path.name))
        stops = {*chance.choices(files, k=RESTARTS), files[-1]} if files else set()
        for path in files:
            os.link(path, folder / path.name)
            if path in stops:
                self.run("muster-feed", *options, "--state", f"{folder}.state", folder)

    def send_by_syslog(self, logs: pathlib.Path) -> None:
        port, journal = self.world.free_port(), pathlib.Path(self.world.directory, "syslog.log")
        feed = self.world.spawn([self.world.program("muster-feed"), "--socket", self.node.socket, "--listen",
                                 f"tcp:127.0.0.1:{port}", *(f"--serial={one.name}={one.serial}" for one in GATEWAYS),
                                 os.path.join(self.world.directory, "spool")], journal)
        link = wait_for("muster-feed listens", lambda: socket.create_connection(("127.0.0.1", port)),
                        ignore=(ConnectionError,))
        with link, link.makefile("w", encoding="utf-8") as stream:
            stream.writelines(syslog_relay.stream(logs))
            # The journal names a host without a serial number when it gets to its line.
            stream.write("<22>1 - last mail_logs - - - Info: Start MID 1 ICID 1\n")
        wait_for("every line is read", lambda: "--serial last=" in journal.read_text(), 600, poll_s=0.1)
        feed.terminate()
        check(feed.wait() == 0, "muster-feed ends well")

    def await_conviction(self, sha256: str, threat: str) -> None:
        """The leader gives a late verdict to the messages in the background, and each is then exported again."""
        def count(*also: dict[str, str]) -> int:
            return self.node.call("report.count", {"key": "sha256", "value": sha256, "also": list(also)})["count"]
        wait_for(f"all mail with {sha256} is convicted",
                 lambda: count({"key": "threat", "value": threat}) == count(), 600, poll_s=0.1)

    def feed(self, site: pathlib.Path, seed: int, by_syslog: bool, convictions: list[tuple[str, str]]) -> None:
        """One folder after the other, each for the whole period: most logs come weeks later than newer ones."""
        chance = random.Random(f"feed {seed}")
        sources = {name: options for name, *options in map(str.split, (site / "feeds").read_text().splitlines())}
        mail = [name for name in sources if name not in (proxy.name for proxy in PROXIES)]
        chance.shuffle(mail)
        for appliance, names in ((GATEWAYS[0], mail), *((proxy, [proxy.name]) for proxy in PROXIES)):
            self.omit(export_of(seed, appliance.serial).omitted)
            for name in names:
                if by_syslog and name == "mail":
                    self.send_by_syslog(site / name)
                else:
                    self.push(site / name, sources[name], chance)
            for sha256, threat in convictions:
                self.await_conviction(sha256, threat)
            wait_for("everything is exported", lambda: self.cluster.export()["pending"] == 0, 3600, poll_s=0.1)
