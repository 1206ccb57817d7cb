"""Numbered messages come by every way in, under faults. Each is stored once and whole, or lies in a remembered gap.

testenv/ways_in.py has the ways, and testenv/numbered_mail.py the rules. A round plays one fault on all ways at once:

1. Mail flows, and the cluster stores it.
2. The fault begins. More mail flows, and the followed files are rotated two or three times.
3. The fault ends. After a burst, there is a lull in which the spool is cleared. Then mail flows until the cluster has
   the newest message of each way.
4. A gap must appear for what was lost. That is checked now, because a later round's gap may reach back over it.

The verdict follows the last round. Then the whole logs are imported, which must complete every message and close every
gap. MUSTER_SEED fixes the logs and the faults, but not their timing; see testenv/exploration.py. Needs root: it mounts,
in a mount namespace of its own.

SPDX-License-Identifier: Apache-2.0
"""
import dataclasses
import pathlib
import random
import signal
import time

import pytest

from testenv.cloud import Cloud
from testenv.cluster import PASSING, STEADY, Cluster, World
from testenv.disk import HostDisk
from testenv.exploration import SEED, draw_rounds
from testenv.feed import write
from testenv.log_lines import stamp
from testenv.numbered_mail import SILENT, Gateway, Verdict, has_newest, verdict_on
from testenv.wait import Failure, check, wait_for
from testenv.ways_in import RESERVE_MIB, Daemon, Surroundings, Trouble, every_way

ROUND_S, TICK_S = 3600, 20  # By the log's clock.
MESSAGES, BURST_MESSAGES = 6, 150  # Of each gateway, in a tick.

pytestmark = pytest.mark.usefixtures("own_mounts")


@dataclasses.dataclass(frozen=True)
class Fault:
    name: str
    node: signal.Signals | None = None  # The signals that end the node and the feeds.
    feeds: signal.Signals | None = None
    is_frozen: bool = False  # The feeds read nothing of the last lines before their end.
    fills_disk: bool = False
    cuts_power: bool = False
    has_burst: bool = False
    has_long_lines: bool = False


FAULTS = (
    Fault("long lines", has_long_lines=True),
    Fault("restart", feeds=signal.SIGTERM),
    Fault("kill", feeds=signal.SIGKILL, is_frozen=True),
    Fault("burst without a node", node=signal.SIGTERM, has_burst=True),
    Fault("crash of the host", node=signal.SIGKILL, feeds=signal.SIGKILL),
    Fault("full disk", fills_disk=True),
    Fault("kill on a full disk", feeds=signal.SIGKILL, fills_disk=True),
)
MORE_FAULTS = (
    Fault("power cut", node=signal.SIGKILL, feeds=signal.SIGKILL, cuts_power=True),
    Fault("power cut on a full disk", node=signal.SIGKILL, feeds=signal.SIGKILL, fills_disk=True, cuts_power=True),
    Fault("reboot", node=signal.SIGTERM, feeds=signal.SIGTERM),
    Fault("restart on a full disk", feeds=signal.SIGTERM, fills_disk=True),
    Fault("burst", has_burst=True),
)


class Intake:
    """One host with a node and the feeds of every way."""

    def __init__(self, world: World, cloud: Cloud, faults: list[Fault]) -> None:
        self.world, self.faults, self.chance, self.trouble = world, faults, random.Random(SEED), Trouble()
        cuts_power = any(fault.cuts_power for fault in faults)
        self.disk = HostDisk(world, cuts_power)
        cluster = Cluster(world, 1, cloud, log_level="info", disk_reserve_mib=2 * RESERVE_MIB, **STEADY)
        self.node = cluster.nodes[0]
        # A node rests for many seconds after a full disk, so in the short run it has another disk.
        if cuts_power:
            self.node.settings["data_directory"] = self.disk.folder / "node"
            self.node.settings["data_directory"].mkdir(mode=0o700)
        cluster.form()
        self.ways = every_way(Surroundings(self.node, self.disk.folder, SEED, self.trouble))
        self.gateways = [gateway for way in self.ways for gateway in way.gateways]
        self.feeds = [feed for way in self.ways for feed in way.feeds]
        self.now_s = (int(time.time()) // ROUND_S - len(faults) - 1) * ROUND_S

    def tick(self, count: int = MESSAGES, has_long: bool = False, leaves_open: bool = True) -> None:
        self.now_s += TICK_S
        for way in self.ways:
            way.set_time(self.now_s)
            for gateway in way.gateways:
                way.send(gateway, gateway.write(self.now_s, count, has_long, leaves_open))

    def await_arrival(self) -> None:
        for way in self.ways:
            way.await_arrival()

    def rotate(self) -> None:
        for way in self.ways:
            way.rotate()

    def check_alive(self) -> None:
        for process in (self.node, *self.feeds):
            process.check_alive()

    def await_storing(self) -> None:
        self.await_arrival()
        for gateway in self.gateways:
            wait_for(f"MID {gateway.newest_mid} of {gateway.name} is stored",
                     lambda: self.check_alive() or has_newest(self.node, gateway), ignore=PASSING)

    def await_gaps(self, since_s: int) -> None:
        def check_noted(gateway: Gateway) -> bool:
            verdict = verdict_on(self.node, gateway)
            check(SILENT not in verdict.faults, str(verdict))
            return True
        for gateway in self.gateways:
            if any(message.is_at_risk and message.last_s >= since_s for message in gateway.messages.values()):
                wait_for("each lost message lies in a gap", lambda: check_noted(gateway), ignore=(Failure,), poll_s=0.2)

    def fill_disk(self) -> None:
        """Again and again, because the feeds make room."""
        def is_noticed() -> bool:
            self.check_alive()
            self.disk.keep_full()
            return all(receiver.is_full() for way in self.ways for receiver in way.receivers())
        self.trouble.is_full = True
        wait_for("all receivers find the disk full", is_noticed)

    def free_disk(self) -> None:
        self.fill_disk()
        self.disk.empty()
        wait_for("all receivers go on", lambda: not any(one.is_full() for way in self.ways for one in way.receivers()))
        self.trouble.is_full = False

    def end_node(self, how: signal.Signals) -> None:
        if how == signal.SIGKILL:
            self.node.kill()
        else:
            self.node.stop()

    def end_feeds(self, fault: Fault) -> list[Daemon]:
        """Just after they were sent more lines."""
        victims = [way.victim(fault.fills_disk or fault.cuts_power) for way in self.ways]
        self.trouble.is_doomed = fault.feeds == signal.SIGKILL
        for feed in victims if fault.is_frozen else ():
            feed.process.send_signal(signal.SIGSTOP)
        self.tick()
        for way in self.ways if fault.feeds == signal.SIGTERM else ():
            way.await_relay()
        if fault.cuts_power:
            self.disk.cut_power()
        for feed in victims:
            feed.process.send_signal(fault.feeds)
        if fault.cuts_power:
            self.node.kill()
        for feed in victims:
            feed.reap()
        self.trouble.is_doomed, self.trouble.is_killed = False, self.trouble.is_doomed
        return victims

    def begin(self, fault: Fault) -> list[Daemon]:
        """Gives the feeds that it has ended."""
        self.trouble.is_on = bool(fault.node or fault.feeds or fault.fills_disk)
        # What waits in a socket for room on the disk, or on the disk for a sync, is lost with the last lines.
        self.trouble.is_doomed = fault.cuts_power or (fault.fills_disk and fault.feeds == signal.SIGKILL)
        if fault.node and not fault.cuts_power:
            self.end_node(fault.node)
        if fault.fills_disk:
            self.fill_disk()
        self.tick(has_long=fault.has_long_lines)
        self.await_arrival()
        return self.end_feeds(fault) if fault.feeds else []

    def burst(self) -> None:
        """Nothing is open before or after the burst, so nothing holds a checkpoint back. A message or connection
        whose end was lost in the round before expires after ten minutes, which must pass in smaller steps."""
        for _ in range(2):
            self.now_s += 400
            self.tick(leaves_open=False)
            self.await_arrival()
        self.trouble.is_burst = True
        self.tick(BURST_MESSAGES, leaves_open=False)
        self.trouble.is_burst = False
        self.await_arrival()

    def mend(self, fault: Fault, ended: list[Daemon]) -> None:
        if fault.cuts_power:
            self.disk.restore_power()
        if fault.node:
            self.node.start()
        for feed in ended:
            feed.start()
        if fault.fills_disk:
            self.free_disk()
        self.trouble.is_on = self.trouble.is_killed = False

    def play(self, fault: Fault) -> None:
        begin_s = self.now_s
        self.tick()
        self.await_storing()
        for way in self.ways:
            way.await_recovery(self.now_s)
        ended = self.begin(fault)
        for _ in range(self.chance.randint(2, 3)):
            self.rotate()
            self.tick()
            self.await_arrival()
        if fault.has_burst:
            self.burst()
            self.rotate()
        self.mend(fault, ended)
        for way in self.ways if fault.has_burst else ():
            way.await_cleanup()
        self.tick()
        self.await_arrival()
        self.tick(leaves_open=False)
        self.await_storing()
        self.await_gaps(begin_s)

    def play_all(self) -> None:
        for way in self.ways:
            way.set_time(self.now_s)
        for feed in self.feeds:
            feed.start()
        for fault in (*self.faults, Fault("nothing")):
            print(f"{stamp(self.now_s)}  {fault.name}", end="", flush=True)
            begun = time.monotonic()
            self.play(fault)
            print(f"  [{time.monotonic() - begun:.1f} s]", flush=True)
            self.now_s += ROUND_S - self.now_s % ROUND_S

    def stop_feeds(self) -> None:
        """A feed that stops says all that it has left to say."""
        for feed in self.feeds:
            feed.process.terminate()
        for feed in self.feeds:
            feed.reap()
            check(feed.process.returncode == 0, f"the feed {feed.name} ended with {feed.process.returncode}")

    def judge(self, title: str) -> list[Verdict]:
        verdicts = [verdict_on(self.node, gateway) for gateway in self.gateways]
        print(title, *verdicts, sep="\n", flush=True)
        check(not any(verdict.faults for verdict in verdicts),
              "\n".join([f"seed {SEED}, {title}", *(str(verdict) for verdict in verdicts if verdict.faults)]))
        return verdicts

    def import_whole_logs(self) -> None:
        """Afterwards nothing has an excuse."""
        folder = pathlib.Path(self.world.directory, "whole")
        for gateway in self.gateways:
            if any(message.is_at_risk for message in gateway.messages.values()):
                write(folder / gateway.name / "log",
                      gateway.header(gateway.lines[0].at_s) + gateway.as_file(gateway.lines))
            for message in gateway.messages.values():
                message.is_at_risk = False
        self.node.muster("records", "import", "--timezone", "UTC", str(folder))


def conserve(world: World, cloud: Cloud, faults: list[Fault]) -> None:
    intake = Intake(world, cloud, faults)
    intake.play_all()
    intake.stop_feeds()
    verdicts = intake.judge("after the faults:")
    check(any(verdict.excused for verdict in verdicts), "no fault has cost a line, so no gap was needed")
    intake.import_whole_logs()
    intake.judge("after the import of the whole logs:")


def test_kills_and_full_disks(world: World, cloud: Cloud) -> None:
    conserve(world, cloud, draw_rounds(FAULTS))


def test_power_cuts_too(world: World, cloud: Cloud) -> None:
    conserve(world, cloud, draw_rounds(FAULTS + MORE_FAULTS))
