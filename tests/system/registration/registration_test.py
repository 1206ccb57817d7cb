"""The rows of tests/unit/store/registration_states.md over real nodes, with a relay: a refusal by the cloud, watching,
a module that the portal disables or deletes, a deregistration that is pending while its leader dies, handing over;
and which machine may be registered. The cloud has one module for one registration all the time.

SPDX-License-Identifier: Apache-2.0
"""
import json
import random
import subprocess

import pytest

from testenv.cloud import MODULES, RELAY_SCOPES
from testenv.cluster import PASSING, Cluster, World
from testenv.ledger import Ledger, wait_delivered
from testenv.releases import release_build
from testenv.wait import check, check_equal, wait_for

EXIT_USAGE, EXIT_REFUSED, EXIT_UNREACHABLE = 2, 3, 4
REGISTER = ("registration", "register", "--yes")
WITH_TOKEN = ("registration", "register", "--token-file", "-")


class Watch:
    """`muster registration watch`, as it goes on."""

    def __init__(self, node):
        self.process = subprocess.Popen(
            [node.world.program("muster"), "--socket", node.socket, "registration", "watch", "-o", "json"],
            stdout=subprocess.PIPE, stderr=subprocess.PIPE, env=node.world.environment())

    def end(self, expect):
        out, err = self.process.communicate(timeout=60)
        check_equal(f"how the watch ended: {err.decode()}{out.decode()}", self.process.returncode, expect)
        return [json.loads(line) for line in out.decode().splitlines()]


class Registration:
    def __init__(self, world):
        self.world = world
        self.cluster = Cluster(world, 3, device_heartbeat_s=1)
        self.cloud = self.cluster.cloud
        self.cluster.form()
        self.cluster.add_credentials(scopes=RELAY_SCOPES)
        self.cluster.call("export.enable", {"all": True})
        self.cloud.post("/integration", {"silent_health": True})
        self.ledger = Ledger(self.cluster)
        self.rng = random.Random(1)
        self.join_token = self.cluster.nodes[0].muster("cluster", "token", "create").strip()

    def audit(self, command):
        lines = self.cluster.call("audit.list", {"limit": 1000})["lines"]
        return [line for line in lines if line["command"] == command]

    def feed(self, count=20):
        self.ledger.submit(self.ledger.reserve(count), self.rng, 0)

    def portal(self, **change):
        """No change deletes the module."""
        self.cloud.post(f"/instances/{self.cloud.modules()[0]}", change)

    def wait_code(self, code):
        return wait_for(f"the registration's code is {code!r}", lambda: [
            found for found in [self.cluster.registration()] if found["error_code"] == code], 30)[0]

    # ---- Which machine; a refusal ----

    def machine_mode(self):
        leader, follower = self.cluster.leader(), self.cluster.followers()[0]
        for node, other in ((leader, follower), (follower, leader)):
            for verb in (("enable", "AMERICAS"), ("disable", "--yes"), ("register", "--token-file", "-"),
                         ("deregister", "--yes"), ("deregister", "--forget", "--yes")):
                words = ("registration", *verb)
                helps = "enable AMERICAS" if verb[0] == "enable" else verb[0]
                for mode in ("group", "cluster"):
                    text = node.muster(*words, "--mode", mode, secret="0" * 32, expect=EXIT_REFUSED)
                    check(f"in machine mode only, not in {mode} mode, and you are connected to {node.name}" in text
                          and f"Run on {node.name}: muster registration {helps}" in text, text)
                text = node.muster(*words, "--machine", other.name, secret="0" * 32, expect=EXIT_REFUSED)
                check(f"you are connected to {node.name}, and in machine mode" in text
                      and f"Log in to {other.name} and run: muster registration {helps}" in text, text)
        check_equal("the state after refusals", self.cluster.registration()["state"], "disabled")

    def refused(self):
        node = self.cluster.followers()[0]
        node.muster("registration", "enable", "AMERICAS", "--through", "relay", "--url", "https://relay.example",
                    "--comment", "change 4711")
        lines = self.audit("registration_choose")
        check_equal("comments of the audit",
                    [line["comment"] for line in lines if line["outcome"] == "done"], ["change 4711"])
        self.cloud.fault(method="POST", path=MODULES, action="status", status=400, count=0)
        node.muster(*REGISTER, "--no-wait")
        found = Watch(node).end(EXIT_REFUSED)[-1]
        check_equal("the refusal", (found["state"], found["error_code"]), ("failed", "module_refused"))
        check_equal("modules after a refusal", self.cloud.modules(), [])
        self.cloud.clear_faults()

    # ---- Registering, watched ----

    def watched(self):
        """The cloud cannot be reached at first; then the reply is lost after the module was made."""
        node = self.cluster.followers()[0]
        self.cloud.fault(method="GET", path=MODULES, count=2, action="status", status=503)
        self.cloud.fault(method="POST", path=MODULES, count=1, action="close_after_apply")
        node.muster(*REGISTER, "--no-wait")
        lines = Watch(node).end(0)
        check_equal("the last line", lines[-1]["state"], "registered")
        tries = [line["attempt"] for line in lines if line["state"] == "registering"]
        check(tries == sorted(set(tries)) and len(tries) >= 2, f"attempts that were shown: {tries}")
        check(all(line["next_try"] for line in lines if line["error"]), f"lines without a next try: {lines}")
        check(self.cloud.fired() >= 3, "faults did not fire")
        self.cloud.clear_faults()
        check_equal("modules", len(self.cloud.modules()), 1)
        check_equal("the machine", lines[-1]["machine"], node.name)
        text = self.cluster.leader().muster("registration", "enable", "EUROPE", expect=EXIT_REFUSED)
        check("region cannot be changed" in text, text)
        self.machine = node

    # ---- The portal ----

    def not_taken(self, code):
        """It is reported; the export needs no module and goes on."""
        self.wait_code(code)
        self.feed()
        wait_delivered(self.cluster)
        status = self.cluster.leader().status(stale=False)
        check(any(problem["code"] == "relay_fails" for problem in status["problems"]),
              f"problems: {status['problems']}")
        check_equal("the watch of a module that is refused",
                    Watch(self.machine).end(EXIT_REFUSED)[-1]["error_code"], code)

    def disabled(self):
        self.feed()
        wait_delivered(self.cluster)
        self.portal(enabled=False)
        self.not_taken("module_disabled")
        self.portal(enabled=True)
        self.wait_code("")

    def deleted(self):
        self.portal()
        self.not_taken("module_deleted")
        forget = ("registration", "deregister", "--forget", "--comment", "gone from the portal")
        text = self.machine.muster(*forget, expect=EXIT_USAGE)
        check("--yes" in text, f"forgetting without a yes: {text}")
        check_equal("the state", self.cluster.registration()["state"], "registered")
        self.machine.muster(*forget, "--yes")
        check_equal("comments", [line["comment"] for line in self.audit("registration_forget")],
                    ["gone from the portal"])
        self.machine.muster(*REGISTER)
        wait_delivered(self.cluster)
        check_equal("modules", len(self.cloud.modules()), 1)

    # ---- The end of it ----

    def handed_over(self):
        """The machine leaves, the registration stays."""
        before = self.cluster.registration()
        check_equal("the machine", before["machine"], self.machine.name)
        heir = [node for node in self.cluster.nodes if node is not self.machine][0]
        text = self.machine.muster("cluster", "leave", "--yes", expect=EXIT_REFUSED)
        check("hand-over" in text, text)
        text = self.machine.muster("cluster", "join", "--token-file", "-", "--yes",
                                   secret=self.join_token, expect=EXIT_REFUSED)
        check("already in a cluster" in text and "deregister" not in text, f"a member that joins, registered: {text}")
        self.machine.muster("cluster", "leave", "--hand-over", heir.name, "--yes")
        self.cluster.nodes.remove(self.machine)
        after = self.cluster.registration()
        check_equal("who has it now", after["machine"], heir.name)
        check_equal("the module", (after["device_id"], after["serial"]), (before["device_id"], heir.serial))
        self.feed()
        wait_delivered(self.cluster)

    def pending(self):
        """The cloud cannot be reached, and the leader dies; the next one ends it."""
        self.cloud.fault(method="DELETE", path=MODULES, count=1000, action="reset")
        leader = self.cluster.leader()
        leader.muster("registration", "deregister", "--no-wait", "--yes")
        wait_for("the deregistration is pending",
                 lambda: "deregistration pending" in self.cluster.registration()["error"], 30)
        leader.kill()
        self.cloud.clear_faults()
        self.cluster.restart_dead()
        self.cluster.wait_registration("enabled")
        check_equal("modules that are left", self.cloud.modules(), [])

    def token_stays(self):
        """Without a leader whatever is passed on fails; what is no token is not even passed on."""
        left, leader = self.cluster.followers()[0], self.cluster.leader()
        leader.kill()
        wait_for("nobody leads", lambda: left.status()["leader"] == "" and left.status(), 30)
        text = left.muster(*WITH_TOKEN, secret="not a token", expect=EXIT_USAGE)
        check("32 printable characters" in text, text)
        text = left.muster(*WITH_TOKEN, secret=self.join_token, expect=EXIT_USAGE)
        check("32 printable characters" in text, f"a join token, pasted by mistake: {text}")
        left.muster("--timeout", "2", *WITH_TOKEN, secret="0" * 32, expect=EXIT_UNREACHABLE)


def test_the_life_of_a_registration(world: World) -> None:
    site = Registration(world)
    site.machine_mode()
    site.refused()
    site.watched()
    site.disabled()
    site.deleted()
    site.handed_over()
    site.pending()
    site.token_stays()


def leave_test_registration(world: World, state: str) -> Cluster:
    """A stopped node of 0.8.0, the last release with the test protocol, beside that release's simulated cloud."""
    current, world.build = world.build, release_build("0.8.0")
    cluster = Cluster(world, 1)
    node, cloud = cluster.nodes[0], cluster.cloud
    node.settings["sse_url"] = cloud.endpoints["regions"]["nam"]["sse"]
    cluster.form()
    cluster.add_credentials()
    node.muster("registration", "enable", "AMERICAS")
    if state == "registering":
        cloud.fault(action="stuck")
    node.muster(*WITH_TOKEN, "--no-wait", secret=cloud.post("/registration-tokens", {"region": "nam"})["token"])
    if state == "deregistering":
        cluster.wait_registration("registered")
        cloud.fault(family="sse", method="DELETE", action="reset", count=0)
        node.muster("registration", "deregister", "--no-wait", "--yes")
    cluster.wait_registration(state)
    node.stop()
    world.build = current
    node.binary = world.program("musterd")
    return cluster


@pytest.mark.previous_release
@pytest.mark.parametrize("state", ["registering", "registered", "deregistering"])
def test_a_registration_by_the_test_protocol_can_be_forgotten(world: World, state: str) -> None:
    cluster = leave_test_registration(world, state)
    node = cluster.nodes[0]
    refused = subprocess.run([node.binary, "--config", node.config, "--check-config"], capture_output=True, text=True)
    check(refused.returncode != 0 and "'sse_url'; correct or remove that line" in refused.stderr, refused.stderr)
    del node.settings["sse_url"]
    node.start_alone()

    def problems() -> list[str]:
        found = wait_for("a status", lambda: node.status(stale=False), 30, PASSING).get("problems", [])
        return [one["code"] for one in found if "regist" in one["code"]]
    check_equal("the state", cluster.registration()["state"], state)
    check_equal("problems", problems(), ["simulated_registration"])
    check_equal("the export", cluster.export()["enabled"], "by registration" if state == "registered" else "no")
    if state == "registered":
        Ledger(cluster).feed(3, seed=1).join()
        wait_delivered(cluster)
        check_equal("sightings", len(cluster.cloud.external_ids()), 3)
        text = node.muster("registration", "deregister", "--yes", expect=EXIT_REFUSED)
        check("deregister --forget" in text, text)

    node.muster("registration", "deregister", "--forget", "--yes")
    check_equal("problems after forgetting", problems(), [])
    text = node.muster(*WITH_TOKEN, secret="0" * 32, expect=EXIT_REFUSED)
    check("--through appliance" in text, text)
    cluster.register()
    check_equal("the method", cluster.wait_registration("registered")["through"], "appliance")
