"""muster looks at simulated appliances over SSH: every menu and fault, the pins, joins, registering, the regular
looks, who connects, and a leader that is killed at each step of a look. The simulator lists all that was typed.

Only as root does it check who connects: nobody else may see the sockets of a musterd.

SPDX-License-Identifier: Apache-2.0
"""
import json
import os
import time
from concurrent.futures import ThreadPoolExecutor

import pytest

from testenv.appliance import EXITS, NodeAppliance
from testenv.canary import Search
from testenv.cluster import Cluster, Node, World
from testenv.fault import Mortal
from testenv.tls import operator_files
from testenv.wait import Failure, check, check_equal, contains, wait_for

EXIT_USAGE, EXIT_REFUSED, EXIT_NOT_AUTHORISED = 2, 3, 5
LOOK = ["version", "cloudserviceconfig", "", "exit"]
NO_ANSWER = LOOK[:2]
PLAIN = {"registration": "not_registered", "command": "cloudserviceconfig", "mode": "standalone", "page_lines": 0,
         "split": False, "verbs": [], "fault": "", "host": "esa.example"}

# What the appliance is like, what muster must make of it, and all that it may type.
MENUS = [
    ({}, "not_registered", LOOK),
    ({"registration": "off"}, "off", LOOK),
    ({"registration": "registered", "split": True}, "registered", LOOK),
    ({"mode": "Machine"}, "not_registered", LOOK),
    ({"mode": "Cluster", "split": True}, "not_registered", ["clustermode machine esa.example", *LOOK]),
    ({"mode": "Group", "registration": "registered"}, "registered", ["clustermode machine esa.example", *LOOK]),
    ({"mode": "Cluster", "host": "other"}, "unknown", ["clustermode machine esa.example", "exit"]),
    ({"page_lines": 4, "split": True, "registration": "registered"}, "registered",
     ["version", "pager: ", "cloudserviceconfig", "pager: ", "", "exit"]),
    ({"command": "threatresponseconfig"}, "not_registered", [*NO_ANSWER, "threatresponseconfig", "", "exit"]),
    ({"command": "neither"}, "unknown", [*NO_ANSWER, "threatresponseconfig", "exit"]),
    ({"verbs": ["LINK", "SETUP"]}, "unknown", LOOK),
    ({"verbs": ["ENABLE_ALL", "DISABLE"]}, "unknown", LOOK),
    ({"verbs": ["ENABLE", "UNREGISTER"]}, "unknown", LOOK),
    ({"verbs": ["REGISTER", "DEREGISTER"]}, "registered", LOOK),
    ({"verbs": ["REREGISTER"]}, "registered", LOOK),
    ({"verbs": ["AUTOREGISTER", "REGISTER"]}, "not_registered", LOOK),
    *(({"fault": fault}, "unknown", NO_ANSWER) for fault in ("yes_no", "numbered", "text", "cut", "endless")),
]
# The longest dialogue, and where a leader dies in it: where the appliance waits, or at its next proposal (that of what
# it saw) or the one after (that of the refusal).
LONGEST = {"mode": "Cluster", "command": "threatresponseconfig", "page_lines": 4}
LONGEST_TYPED = ["clustermode machine esa.example", "version", "cloudserviceconfig", "threatresponseconfig"]
STEPS: list[str | int] = ["login", "shell", *LONGEST_TYPED, "pager", "empty line", 0, 1]


class Site:
    def __init__(self, world: World) -> None:
        self.world = world
        self.cluster = Cluster(world, 4, kind=Mortal)
        self.a, self.b, self.c, self.d = self.cluster.nodes
        self.first, self.second = NodeAppliance(world, self.a), NodeAppliance(world, self.d)
        self.cluster.nodes.remove(self.d)
        self.a.start()
        self.a.muster("cluster", "init", "office")

    def problems(self) -> dict:
        return {one.get("topic"): one for one in self.cluster.call("cluster.status").get("problems", [])}

    def install_key(self, *appliances: NodeAppliance) -> None:
        for appliance in appliances:
            appliance.state(user_key=self.cluster.call("appliance.access")["public_key"])

    def add_first(self) -> None:
        """The cluster is to register through the appliance of a, and muster can log in there."""
        self.a.muster("registration", "enable", "EUROPE", "--through", "appliance")
        self.first.add(self.a, "--yes")
        self.install_key(self.first)

    def join(self, *options: str, expect: int = EXIT_REFUSED) -> str:
        token = self.cluster.call("cluster.token.create")["token"]
        return self.d.muster("cluster", "join", "--yes", "--token-file", "-", *options, secret=token, expect=expect)

    def without_entries(self) -> None:
        self.a.muster("registration", "enable", "EUROPE", "--through", "appliance")
        contains(self.a.muster("registration", "register", "--yes"), "recorded, not verified")
        contains(self.a.muster("registration", "status"), "recorded, not verified")
        findings = json.loads(self.a.world.muster(self.a, "-o", "json", "doctor")[1])["findings"]
        check_equal("the doctor", [one["verdict"] for one in findings if one["subject"] == "registration"], ["unknown"])
        self.a.muster("registration", "deregister", "--yes")

    def access(self) -> None:
        a, first = self.a, self.first
        contains(first.add(a, expect=EXIT_USAGE), "--yes")
        for bad in (("--machine", "x\ncommit"), ("--user", "a b"), ("--host", "127.0.0.1:0"), ("--host-key", "MD5:1")):
            first.add(a, "--yes", *bad, expect=EXIT_USAGE)
        contains(first.add(a, "--yes"), first.endpoint("host_key"), "ssh-rsa AAAA")
        contains(first.add(a, "--yes", expect=EXIT_REFUSED), "--replace")
        check_equal("logins while adding", first.state()["keys_offered"], 0)
        check(first.check(a, "unreachable")["entry"]["stopped"], "a refused key stops the logins")
        contains(a.muster("appliance", "login", "check", first.name, expect=EXITS["unreachable"]),
                 "give the user the key")
        contains(first.add_rest(a, "--replace", expect=EXIT_USAGE), "Without --host", "--yes")

        first.state(hangs_up=True)
        first.add(a, "--replace", "--yes")
        check(first.check(a, "unreachable")["entry"].get("stopped"), "so does a disconnection at the key")

        self.install_key(first)
        connections = first.state()["connections"]
        contains(a.muster("registration", "register", "--yes", expect=EXIT_REFUSED), "[appliance_unseen]")
        check_equal("connections after a refused login", first.state()["connections"], connections)
        contains(first.check(a, "not_registered", "--transcript")["transcript"], "> version\n", "< - REGISTER - ")

        first.state(host_key="second", keys_offered=0)
        contains(first.check(a, "unreachable")["entry"]["detail"], first.state()["fingerprint"])
        check_equal("keys offered to a stranger", first.state()["keys_offered"], 0)
        pin = first.state(host_key="sha1")["fingerprint"]
        first.add(a, "--replace", "--host-key", pin)
        contains(first.check(a, "unreachable")["entry"]["detail"], "--sha1")
        first.add(a, "--replace", "--host-key", pin, "--sha1")
        first.check(a, "not_registered")
        first.add(a, "--replace", "--host-key", first.state(host_key="first", user_signatures="sha1")["fingerprint"])
        entry = first.check(a, "unreachable")["entry"]
        check("--sha1" in entry["detail"] and not entry.get("stopped"), f"the key was not even offered: {entry}")
        first.state(host_key="first", user_signatures="")

    def expect(self, changes: dict, sight: str, typed: list[str], *options: str) -> None:
        self.first.state(**{**PLAIN, "serial": self.first.serial, **changes, "typed": []})
        entry = self.first.check(self.a, sight, *options)["entry"]
        check(not entry.get("proven"), "menus that change prove nothing until an administrator confirms it")
        wait_for(f"all lines arrive with {changes}", lambda: len(self.first.state()["typed"]) >= len(typed))
        check_equal(f"what was typed with {changes}", self.first.state()["typed"], typed)

    def menus(self) -> None:
        for row in MENUS:
            self.expect(*row)
        self.expect({"fault": "silence"}, "unknown", NO_ANSWER, "--timeout", "6")
        self.expect({"serial": "ANOTHER"}, "unreachable", ["version", "exit"])
        self.expect({"release": "16.0.0-1", "registration": "registered"}, "registered", LOOK)

    def registering(self) -> None:
        a, first, second = self.a, self.first, self.second
        contains(a.muster("registration", "register", "--yes"), "seen on the appliance, unproven")
        contains(a.muster("registration", "deregister", "--yes", expect=EXIT_REFUSED), "[seen_registered]")
        first.state(registration="not_registered")
        a.muster("registration", "deregister", "--yes")
        check(first.check(a, "not_registered")["entry"]["proven"], "the change was seen and confirmed")
        contains(a.muster("registration", "register", "--yes", expect=EXIT_REFUSED), "[seen_unregistered]")

        second.add(a, "--host-key", second.endpoint("host_key"))
        self.install_key(second)
        first.state(registration="registered")
        second.state(registration="registered")
        contains(a.muster("registration", "register", "--yes", expect=EXIT_REFUSED), "[second_registration]")
        a.muster("appliance", "login", "accept", second.name, "--reason", "smart licensing")
        a.muster("registration", "register", "--yes")
        check_equal("the registration", self.cluster.registration()["verified"], "proven")
        check_equal("problems with what was accepted", [one for one in self.problems() if "esa-d" in str(one)], [])
        second.state(registration="off")
        check(not second.check(a, "off")["entry"].get("proven"), "another release is not proven")

    def watching(self) -> None:
        """Nobody asks here: the regular look finds it."""
        self.a.stop()
        self.a.settings["appliance_look_s"] = 1
        self.a.start()
        for appliance, changes, topic, words in (
                (self.second, {"registration": "registered"}, "second_registration:esa-d",
                 ["a second registration", "stops seeing", "appliance login accept esa-d --reason"]),
                (self.second, {"mode": "Cluster"}, "joined_registered:esa-d", ["while it was registered"]),
                (self.first, {"registration": "off"}, "registration_gone:esa-a",
                 ["no longer shows the cluster's registration", "register --appliance esa-d"])):
            check(topic not in self.problems(), f"{topic} comes too early")
            appliance.state(**changes)
            check(wait_for(topic, lambda: self.problems().get(topic))["severe"], f"{topic} is a failure")
            state_file = f"--state-file={self.world.directory}/notices"
            contains(self.a.muster("notify", "once", "--delay=0", state_file), *words)

        self.second.state(user_key="")
        wait_for("the login is refused", lambda: "appliance_unseen:esa-d" in self.problems())
        stopped, going = self.second.state()["connections"], self.first.state()["connections"]
        wait_for("two more rounds", lambda: self.first.state()["connections"] >= going + 2)
        check_equal("connections after a refused login", self.second.state()["connections"], stopped)
        self.install_key(self.second)
        self.second.state(mode="standalone")
        self.second.check(self.a, "registered")

    def three_members(self) -> None:
        """Each would look every second."""
        self.a.stop()
        for node in self.cluster.nodes:
            node.settings.update(appliance_look_s=1, respond_role="admin")
        self.cluster.start()
        for node in (self.b, self.c):
            self.cluster.join(node)
        self.cluster.wait_voters(3)
        self.first.state(dictionaries={"machine": {"muster_senders": [], "muster_urls": []}})
        self.first.add_rest(self.b, "--replace", "--host", self.first.endpoint("ssh"), "--host-key",
                            self.first.endpoint("host_key"), "--machine", "esa.example")

    def callers(self) -> tuple[int, set[tuple[str, int]]] | None:
        """The leader's process, and all that connect while the followers are asked. None after an election."""
        term = self.cluster.leader().status()["term"]
        leader = self.cluster.leader()
        self.first.check(leader, "off")
        self.first.state(callers=[], notes_callers=True)
        for node, verb in zip(self.cluster.followers(), ("add", "remove")):
            check_equal("the REST API", self.first.check(node, "off")["entry"]["rest"], "ok")
            node.muster("blocklist", verb, "evil.example", "--reason", "why", "--yes")
            node.muster("blocklist", "show", self.first.name)
            node.muster("quarantine", "search", "spam")
        connections = self.first.state()["connections"]
        wait_for("a round of looks", lambda: self.first.state()["connections"] > connections)
        callers = set(map(tuple, self.first.state(notes_callers=False)["callers"]))
        return (leader.process.pid, callers) if self.cluster.leader().status()["term"] == term else None

    def role_to_respond(self) -> None:
        """`respond_role` holds for actions at gateways, at whichever node they are asked for."""
        certificate, key = operator_files(self.cluster, "desk", "operator")
        node = self.cluster.followers()[0]
        far = ("--address", node.settings["rpc_listen"], "--certificate", certificate, "--key", key)
        self.first.state(requests=[], quarantined=[
            {"quarantine": "", "mid": 7, "sender": "a@evil.example", "recipients": [], "subject": "",
             "received": int(time.time()) - 600}])
        for action in (("blocklist", "add", "evil.example"), ("blocklist", "remove", "evil.example"),
                       *(("quarantine", verb, "spam", self.first.name, "7") for verb in ("release", "delete"))):
            contains(node.muster(*far, *action, "--reason", "why", "--yes", expect=EXIT_NOT_AUTHORISED), "respond_role")
        check_equal("changes", [one for one in self.first.state()["requests"] if not one.startswith("GET")], [])

    def kill_leader_at(self, step: str | int, appliance: NodeAppliance, node: Node, *arguments: str) -> None:
        """The appliance was last seen unregistered, so a decision without a finished look would be a yes."""
        appliance.state(**LONGEST, registration="off")
        leader = self.cluster.leader()
        assert isinstance(leader, Mortal)
        process = leader.process
        token = self.cluster.call("cluster.token.create")["token"]
        appliance.check(leader, "off")
        appliance.state(registration="registered", hold_at=step if isinstance(step, str) else "shell", held=0, typed=[])
        with ThreadPoolExecutor() as pool:
            asked = pool.submit(self.world.muster, node, *arguments, "--yes", secret=token)
            wait_for(f"the leader is at {step}", lambda: appliance.state()["held"])
            if isinstance(step, str):
                leader.kill()
            else:
                leader.arm("node.propose", step)
            appliance.state(hold_at="")
            wait_for(f"the leader has died at {step}", lambda: process.poll() is not None)
            self.cluster.check_alive()
            self.cluster.restart_dead()
            if asked.result()[0] == 0:
                raise Failure(f"{arguments} took a registered appliance for unregistered, with a kill at {step}")
        self.cluster.leader()
        check_equal("what else was typed", set(appliance.state()["typed"]) - {*LONGEST_TYPED, "pager: ", *LOOK}, set())

    def killed_leaders(self) -> None:
        Cluster.kill_together(self.cluster.nodes)
        for node in self.cluster.nodes:
            del node.settings["appliance_look_s"]
        self.cluster.start()
        self.d.start()
        for step in STEPS:
            self.kill_leader_at(step, self.second, self.d, "cluster", "join", "--token-file", "-")
            contains(self.join(), "[seen_registered]")
        self.kill_leader_at("version", self.first, self.cluster.followers()[0], "registration", "deregister")
        contains(self.a.muster("registration", "deregister", "--yes", expect=EXIT_REFUSED), "[seen_registered]")
        self.first.state(**{**PLAIN, "registration": "off"})
        self.second.state(**{**PLAIN, "registration": "registered"})

    def refusals_are_audited(self) -> None:
        """A token is of no use for flooding the audit log. A trial is no attempt."""
        token = self.cluster.call("cluster.token.create")["token"]
        before = self.cluster.call("audit.list", {"limit": 1000})["lines"][-1]["sequence"]
        for options in [("--check",), *[()] * 5]:
            self.d.muster("cluster", "join", "--yes", "--token-file", "-", *options, secret=token, expect=EXIT_REFUSED)
        lines = self.cluster.call("audit.list", {"after": before}).get("lines", [])
        lines = [one for one in lines if one["command"] == "join_refuse"]
        check_equal("the audit of five attempts", [one["target"] for one in lines], ["d"] * 3)
        check_equal("its reason", lines[0]["comment"],
                    "[seen_registered] the appliance esa-d is registered (seen, unproven)")
        contains(self.a.muster("audit", "list", "--method", "join_refuse"), "refused the join of d")

    def joining(self) -> None:
        contains(self.join("--unchecked", "I am sure"), "[seen_registered]")
        self.second.state(registration="not_registered")
        self.join("--check", expect=0)
        self.second.state(serial="ANOTHER")
        contains(self.join(), "[appliance_unseen]")
        self.second.state(serial=self.second.serial, fault="numbered")
        contains(self.join("--check"), "it asked a question")
        contains(self.join(), "[appliance_unseen]", "esa-d", "it asked a question")
        contains(self.join("--unchecked", " "), "[appliance_unseen]")
        self.join("--unchecked", "seen in its page", expect=0)
        self.cluster.wait_member(self.d)
        contains(self.a.muster("audit", "list", "--method", "member_admit"),
                 "the registration of esa-d is unknown; unchecked: seen in its page", "on the administrator's word")

    def keys(self) -> None:
        epoch = self.cluster.call("cluster.key")["key_epoch"]
        self.d.muster("cluster", "leave", "--yes")
        wait_for("the cluster key is rotated", lambda: self.cluster.call("cluster.key")["key_epoch"] > epoch, 60)
        self.first.check(self.b, "off")
        check("appliance_key" in self.problems(), "a former member knew the key")
        self.first.add(self.b, "--replace", "--new-key", "--yes")
        check("appliance_key" not in self.problems(), "the key is a new one")
        self.first.check(self.b, "unreachable")
        self.install_key(self.first)
        self.first.check(self.c, "off")

        search = Search()
        search.plant("the SSH key", b"PRIVATE KEY-----")
        for node in self.cluster.nodes:
            check_equal(f"the key in the files of {node.name}", list(search.of_tree(node.directory)), [])
        for appliance in (self.first, self.second):
            self.b.muster("appliance", "login", "remove", appliance.name, "--yes")
        check("public_key" not in self.cluster.call("appliance.access"), "the key goes with the last appliance")


@pytest.fixture
def site(world: World) -> Site:
    return Site(world)


def test_adding_an_appliance_and_logging_in(site: Site) -> None:
    site.without_entries()
    site.access()


def test_looks_decide_on_registering_and_joining(site: Site) -> None:
    site.add_first()
    site.menus()
    site.registering()
    site.watching()
    site.three_members()
    site.role_to_respond()
    site.killed_leaders()
    site.refusals_are_audited()
    site.joining()
    site.keys()


@pytest.mark.skipif(os.geteuid() != 0, reason="only root may see the sockets of a musterd")
def test_only_the_leader_connects(site: Site) -> None:
    """At first, when the leader has handed over and stays a member, and when it has died and come back."""
    site.add_first()
    site.first.state(registration="off")
    site.three_members()
    for change in (lambda node: None, lambda node: node.muster("cluster", "transfer"), Node.kill):
        change(site.cluster.leader())
        site.cluster.leader()
        site.cluster.restart_dead()
        leader, callers = wait_for("one node leads for a while", site.callers, 120)
        check_equal("who connects", callers, {("ssh", leader), ("rest", leader)})
