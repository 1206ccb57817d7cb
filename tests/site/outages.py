#!/usr/bin/env python3
"""The invented site sends its logs to two machines of a cluster of three, by folder and by syslog, through outages.

Feeds, nodes and a machine are killed, a disk fills, and an appliance falls silent. Each outage that lasts must raise a
notice, and so must its end. Then muster's answers must equal the truth, and the cloud must have each message once.
All programs run on the site's clock, which jumps from step to step. Needs root: it mounts, in a namespace of its own.

SPDX-License-Identifier: Apache-2.0
"""
import argparse
import collections
import json
import pathlib
import random
import re
import sys
import time

import revisions
from answers import Answers
from company import GATEWAYS, PROXIES
from compare import Comparison, numbered
from expected import open_truth
from installation import OPERATOR, Clock, Failure, Installation, World, check, wait_for
from make_site import add_plan_options, plan_of, write_site
from questions import Export
from receivers import Log, Machine, stop_feeds
from testenv.cloud import Cloud
from testenv.cluster import Cluster, Node
from testenv.disk import enter_own_mounts
from testenv.page import Browser, begin, password_of
from testenv.wait import check_equal
from traffic import Plan

# Steps that an appliance is silent for; muster reports it after four usual pauses.
SILENT_STEPS = 6
# With the export, these see every record.
SHORT_TOPICS = ("everything", "stories", "hours", "appliances")


class ThreeNodes(Installation):
    """The third node receives no log, and has the page."""

    def __init__(self, world: World) -> None:
        self.world = world
        self.sightings = pathlib.Path(world.directory, "sightings.json")
        self.cloud = Cloud(world, options=("--sightings", str(self.sightings)))
        self.cluster = Cluster(world, 3, self.cloud, web_user="nobody", log_level="info", export_interval_ms=100)
        self.machines = [Machine(node) for node in self.cluster.nodes[:2]]
        self.cluster.form()
        self.node = self.cluster.nodes[2]
        self.relay = Browser(f"127.0.0.1:{world.free_port()}")
        self.page = begin(world, self.node, "--relay-listen", self.relay.address)
        self.connect_to_cloud()
        for name, role in ((OPERATOR, "operator"), ("feeder", "feed")):
            self.node.muster("user", "add", name, role, "--directory", world.directory)
        self.node.muster("user", "password", OPERATOR, "--password-file", "-", secret=password_of(OPERATOR))

    def omit(self, omitted: tuple[str, ...]) -> None:
        """The relay answers from its node's own data, and a follower learns of a change a moment later."""
        super().omit(omitted)
        index = self.node.status(stale=False)["freshness"]["index"]
        wait_for("the node has the change", lambda: self.node.status()["freshness"]["index"] >= index)

    def other_nodes(self, own: Node) -> list[str]:
        return [*(f"--address={node.settings['rpc_listen']}" for node in self.cluster.nodes if node is not own),
                f"--certificate={self.world.directory}/feeder.crt", f"--key={self.world.directory}/feeder.key"]


class Notices:
    """What `muster notify` sends from the nodes that run."""

    def __init__(self, cluster: Cluster) -> None:
        self.cluster = cluster
        self.lines: list[str] = []

    def collect(self) -> None:
        for node in self.cluster.running():
            text = node.world.muster(node, "notify", "once", "--delay=0", f"--state-file={node.directory}/notices")[1]
            self.lines += re.findall(r"^[A-Z]+: .*", text, re.MULTILINE)

    def expect(self, pattern: str) -> None:
        def has_come() -> bool:
            self.collect()
            check(any(re.match(pattern, line) for line in self.lines), "\n".join(self.lines))
            return True
        wait_for(f"a notice says '{pattern}'", has_come, 30, (Failure,), poll_s=0.2)


class Run(Comparison):
    def __init__(self, world: World, plan: Plan, rounds: int) -> None:
        self.plan, self.chance = plan, random.Random(f"outages {plan.seed}")
        self.site = pathlib.Path(world.directory, "site")
        write_site(plan, self.site)
        self.truth = open_truth(self.site / "truth.sqlite")
        self.clock, self.now = Clock(world, plan.start), float(plan.start)
        self.installation = ThreeNodes(world)
        self.answers = Answers(self.installation)
        self.cluster, self.machines = self.installation.cluster, self.installation.machines
        self.notices = Notices(self.cluster)
        self.gateway, self.proxy = GATEWAYS[(plan.seed + 1) % 2], self.chance.choice(PROXIES)
        logs = [Log(one, form, one in (self.gateway, self.proxy) and form != "cef")
                for one in GATEWAYS + PROXIES for form in one.logs]
        for machine in self.machines:
            machine.subscribe(logs, self.site, self.installation.other_nodes(machine.node))
        self.outages = [self.kill_feeds, self.kill_leader, self.kill_node, self.kill_machine, self.fill_disk,
                        self.restart_feeds] * rounds
        if rounds > 1:
            self.chance.shuffle(self.outages)
        self.unresolved: list[str] = []
        self.step_s = (plan.end - plan.start) / (len(self.outages) + SILENT_STEPS + 1)
        self.is_silent = False

    # ---- Time ----

    def pass_time(self, steps: float) -> None:
        self.now += steps * self.step_s
        self.clock.set(self.now)
        for machine in self.chance.sample(self.machines, 2):
            for feed in machine.feeds:
                if not (self.is_silent and feed.log.appliance == self.gateway):
                    feed.deliver(self.now, machine.is_up)

    def catch_up(self) -> None:
        for machine in self.machines:
            for feed in machine.feeds:
                if feed.process is not None:
                    feed.catch_up()

    def settle(self) -> None:
        """Two outages at once may lose lines. The cluster learns the habits from the arrivals."""
        def has_arrived() -> bool:
            last = {one["serial"]: one["last_arrival_ms"] for one in self.cluster.call("appliance.list")["appliances"]}
            return last.get((self.proxy if self.is_silent else self.gateway).serial, 0) >= self.now * 1000
        self.catch_up()
        wait_for("the cluster has noted an arrival", has_arrived, poll_s=0.1)

    # ---- Outages: each takes one step ----

    def kill_feeds(self, machine: Machine, by_force: bool = True) -> None:
        """While they are at work. Their service manager starts them again, so there is nothing to report."""
        self.pass_time(0.4)
        stop_feeds(machine.feeds, by_force)
        self.pass_time(0.2)
        machine.start_feeds()
        self.pass_time(0.4)

    def restart_feeds(self, machine: Machine) -> None:
        self.kill_feeds(machine, by_force=False)

    def await_recovery(self) -> None:
        """A full disk takes a while to resolve. Only the outages of nodes wait for that."""
        while self.unresolved:
            self.notices.expect(f"RESOLVED: {self.unresolved.pop()}")
        self.notices.collect()
        self.notices.lines.clear()

    def lose_node(self, node: Node) -> None:
        """The feeds beside it go on through another node."""
        self.pass_time(0.4)
        node.kill()
        self.pass_time(0.3)
        self.notices.expect(f"FAILURE: {node.name} is unreachable")
        self.catch_up()
        node.start()
        self.notices.expect(f"RESOLVED: {node.name} is unreachable")
        self.pass_time(0.3)

    def kill_node(self, machine: Machine) -> None:
        self.await_recovery()
        self.lose_node(machine.node)
        wait_for("a feed says that it has changed to another node",
                 lambda: any("now submitting to" in feed.journal.read_text() for feed in machine.feeds))

    def kill_leader(self, _machine: Machine) -> None:
        self.await_recovery()
        self.lose_node(self.cluster.leader())

    def kill_machine(self, machine: Machine) -> None:
        self.await_recovery()
        self.pass_time(0.4)
        machine.node.kill()
        stop_feeds(machine.feeds, by_force=True)
        machine.is_up = False
        self.pass_time(0.3)
        self.notices.expect(f"FAILURE: {machine.name} is unreachable")
        machine.is_up = True
        machine.start_feeds()
        machine.node.start()
        self.notices.expect(f"RESOLVED: {machine.name} is unreachable")
        self.pass_time(0.3)

    def fill_disk(self, machine: Machine) -> None:
        self.await_recovery()
        self.pass_time(0.3)
        machine.fill_disk()
        self.pass_time(0.4)
        problems = (rf".*(disk of {machine.name}\b|\b{machine.name} is suspended)",
                    f"the feed of .*/{machine.name}/disk/.* has no room for syslog")
        for problem in problems:
            self.notices.expect(f"FAILURE: {problem}")
        machine.free_disk()
        self.unresolved += problems
        self.pass_time(0.3)

    def fall_silent(self) -> None:
        """The gateway's feeds are down on both machines, and it sends its lines later."""
        feeds = [feed for machine in self.machines for feed in machine.feeds if feed.log.appliance == self.gateway]
        stop_feeds(feeds, by_force=False)
        self.is_silent = True
        # The first step is short: the leader may not have noted the last arrivals yet.
        for steps in (1, SILENT_STEPS - 1):
            self.pass_time(steps)
            self.settle()
        self.notices.expect(f"FAILURE: the appliance {self.gateway.name} .* is silent")
        # A feed reports every 5 s, and here hours pass in less, so one of the two may seem to lag.
        # For the same reason a killed receiver's gap is told before the other one fills it.
        told = [line for line in self.notices.lines
                if self.proxy.serial in line and "although another feed has" not in line
                and "a receiver ended uncleanly" not in line]
        check(not told, f"{self.proxy.name} was not silent: {told}")
        self.is_silent = False
        for feed in feeds:
            feed.start()
        self.pass_time(1)
        self.notices.expect(f"RESOLVED: the appliance {self.gateway.name} .* is silent")

    def go_through_outages(self) -> None:
        for outage in self.outages:
            machine, begun = self.chance.choice(self.machines), time.monotonic()
            outage(machine)
            self.settle()
            print(f"{outage.__name__} {machine.name}: {time.monotonic() - begun:.1f} s", flush=True)
        self.fall_silent()
        self.await_recovery()
        # The fates of the last messages reach beyond the period.
        self.pass_time(30 * 86400 / self.step_s)
        self.catch_up()
        feeds = [feed for machine in self.machines for feed in machine.feeds]
        stop_feeds(feeds, by_force=False)
        for feed in feeds:
            feed.finish()

    # ---- What must hold afterwards ----

    def wrong_answers(self, is_short: bool) -> list[str]:
        check(self.installation.page.sign_in(OPERATOR)[0] == 200, "the operator signs in")
        asked = [(Export(one.serial, ()), "cloud") for one in GATEWAYS + PROXIES]
        asked += [(self.question(number, topic), topic.way)
                  for number, topic in numbered(1, frozenset(("export", "week")))
                  if not is_short or (topic.name in SHORT_TOPICS and topic.way == "page")]
        print(f"{len(asked)} questions", flush=True)
        return ["\n  ".join((f"by {way}: {question}", *lines))
                for question, way in asked if (lines := self.difference(question, way))]

    def repeated_messages(self) -> list[str]:
        for sha256, threat in self.truth.execute("SELECT * FROM convictions").fetchall():
            self.installation.await_conviction(sha256, threat)
        wait_for("everything is exported", lambda: self.cluster.export()["pending"] == 0, 120, poll_s=0.1)
        sightings = {one["external_ids"][0]: one["title"].partition(":")[0]
                     for one in map(json.loads, self.installation.sightings.read_text().splitlines())}
        check_equal("records stored, and sightings", self.cluster.export()["produced"], len(sightings))
        missed = {mid for machine in self.machines for feed in machine.feeds for mid in feed.missed_mids}
        allowed = revisions.allowed(self.site, self.truth)
        # If the part from the receiver that missed lines was first after all, the whole message follows it.
        allowed.update({f"Message {mid} of {self.gateway.serial}": 1 for mid in missed})
        counts = collections.Counter(sightings.values())
        print(f"{len(sightings)} records of {len(counts)} messages and requests; a receiver missed lines of "
              f"{len(missed)} messages")
        return [f"{title} is stored {count} times, not at most {1 + allowed[title]}"
                for title, count in counts.items() if count > 1 + allowed[title]]


def main(arguments: list[str]) -> None:
    enter_own_mounts()
    parser = argparse.ArgumentParser(description=__doc__.partition("SPDX")[0], allow_abbrev=False)
    add_plan_options(parser)
    parser.set_defaults(mails=500, requests=500, days=3)
    parser.add_argument("--rounds", type=int, default=1, help="each outage so often; if more than once, shuffled")
    parser.add_argument("--all-questions", action="store_true", help="ask every kind of question of compare.py")
    options = parser.parse_args(arguments)
    with World("outages") as world:
        run = Run(world, plan_of(options), options.rounds)
        run.go_through_outages()
        faults = run.repeated_messages() + run.wrong_answers(not options.all_questions)
        check(not faults, "\n".join(faults))


if __name__ == "__main__":
    main(sys.argv[1:])
