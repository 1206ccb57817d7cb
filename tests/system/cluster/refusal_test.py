"""What the cluster must refuse, that it says why and what helps, and that nothing is left of it.

Above all: an appliance that is registered on its own, or may be, joins no cluster; and only
the machine that the operator is connected to is registered. Then join tokens, names and serial
numbers, a join that does not finish, leaving and removing.

SPDX-License-Identifier: Apache-2.0
"""
import os
import random
import shutil

from testenv.clock import Clock
from testenv.cloud import RELAY_SCOPES, Cloud
from testenv.cluster import PASSING, SLOWNESS, Cluster, Node, World
from testenv.connector import Neighbour, registration_token
from testenv.data_folder import lineages
from testenv.ledger import Ledger, check_replicas
from testenv.wait import Failure, check, check_equal, wait_for

EXIT_USAGE, EXIT_REFUSED = 2, 3


def refused(node, word, *arguments, secret=None, expect=EXIT_REFUSED):
    """The tool must end with that code, say why and what helps."""
    text = node.muster(*arguments, secret=secret, expect=expect)
    check(word in text, f"muster {' '.join(arguments)} on {node.name} does not say {word}: {text}")
    if expect == EXIT_REFUSED:
        check("how to fix" in text, f"muster {' '.join(arguments)} on {node.name} says no remedy: {text}")
    return text


def join(node, token):
    node.muster("cluster", "join", "--token-file", "-", "--yes", secret=token)


class Refusals:
    def __init__(self, world):
        self.world = world
        self.cluster = Cluster(world, 2, join_timeout_s=5)
        self.cloud = self.cluster.cloud
        # The cluster begins a minute ago, so that no test waits for the token to expire.
        clocks = [Clock(node) for node in self.cluster.nodes]
        for clock in clocks:
            clock.shift(-60)
        self.cluster.form()
        self.a = self.cluster.nodes[0]
        self.short_lived = self.token("--ttl", "60")
        for clock in clocks:
            clock.shift(0)
        self.cluster.add_credentials(scopes=RELAY_SCOPES)

    def node(self, name, kind=Node, **settings):
        node = kind(self.world, name, self.cloud, join_timeout_s=5, **settings)
        node.start_alone()
        return node

    def token(self, *arguments):
        return self.cluster.leader().muster("cluster", "token", "create", *arguments).strip()

    def token_states(self):
        tokens = self.cluster.call("cluster.token.list").get("tokens", [])
        return sorted((token["token_id"], token["state"]) for token in tokens)

    def members(self):
        """Who is listed, apart from those who were removed. Who joined just before may still be at it."""
        members = self.cluster.call("cluster.members")["members"]
        return sorted((member["name"], member["standing"].replace("joining", "member"))
                      for member in members if member["standing"] != "removed")

    UNUSED = {"usable": "unused", "expired": "unused"}  # The token of a minute may run out between two looks.

    def trace(self, node):
        """Everything that a refused join might leave behind, on either side."""
        status = wait_for(f"{node.name} tells what it is", lambda: node.status(stale=False), 10, PASSING)
        return {
            "standing": status["standing"], "registration": status["registration"]["state"],
            "cluster of the node": status["cluster_id"], "folders": lineages(node),
            "members": self.members(),
            "tokens": [(name, self.UNUSED.get(state, state)) for name, state in self.token_states()],
        }

    def refused_without_trace(self, node, word, token, expect=EXIT_REFUSED):
        before = self.trace(node)
        refused(node, word, "cluster", "join", "--token-file", "-", "--yes", secret=token, expect=expect)
        check_equal("the standing right after a refused join", node.status()["standing"], before["standing"])
        wait_for("nothing is left of a refused join", lambda: check_equal("trace", self.trace(node), before) or True,
                 10, (Failure,))

    def checked(self, node, token, word=None):
        """`join --check` tells the same, and changes nothing at all, on either side. The cluster's own checkpoints may
        fall between two looks, twice on each side; what the check itself changed would show each time."""
        def whole():
            return (self.trace(node), node.call("node.digest"), self.cluster.leader().call("node.digest"))
        for _ in range(8):
            before = whole()
            text = node.muster("cluster", "join", "--check", "--token-file", "-", secret=token,
                               expect=EXIT_REFUSED if word else 0)
            check(word is None or word in text, f"join --check does not say {word}: {text}")
            after = whole()
            if after == before:
                return
        check_equal("the state after join --check", after, before)

    # ---- A registered appliance does not join ----

    def registered_joiner(self):
        x = self.node("x", Neighbour)
        token = self.token("--for", "x")
        self.checked(x, token)
        x.connector.ask("POST", "/sim/faults", call="activate", action="none", delay_s=4 * SLOWNESS)
        x.muster("registration", "enable", "AMERICAS", "--through", "connector")
        x.muster("registration", "register", "--no-wait", "--token-file", "-", secret=registration_token())
        check_equal("registration of x", x.call("registration.status")["state"], "registering")
        self.refused_without_trace(x, "registration or deregistration of the appliance has not finished", token)
        wait_for("x is registered", lambda: x.call("registration.status")["state"] == "registered", 30)
        audit = self.cluster.call("audit.list", {"limit": 1000})["lines"]
        asked = self.cloud.lists_asked()
        self.refused_without_trace(x, "is registered with Cisco XDR on its own", token)
        news = self.cluster.call("audit.list", {"limit": 1000})["lines"][len(audit):]
        check_equal("new audit lines", [(line["command"], line["target"], line["comment"]) for line in news],
                    [("join_refuse", "x", "[registered]")])
        check_equal("questions to the cloud", self.cloud.lists_asked(), asked)
        self.checked(x, token, "registered with Cisco XDR on its own")
        x.connector.ask("POST", "/sim/faults", call="delete", count=1000)
        x.muster("registration", "deregister", "--no-wait", "--yes")
        check_equal("registration of x", x.call("registration.status")["state"], "deregistering")
        self.refused_without_trace(x, "registration or deregistration of the appliance has not finished", token)
        x.connector.ask("DELETE", "/sim/faults")
        wait_for("x is not registered", lambda: x.call("registration.status")["state"] == "enabled", 30)
        check_equal("registered there", x.connector.ask()["registered"], False)
        self.checked(x, token)
        join(x, token)
        self.cluster.wait_member(x)
        self.cluster.nodes.append(x)

    def joiner_that_the_cloud_lists(self):
        """An appliance that was set up anew says in good faith that it is not registered."""
        y = self.node("y")
        self.cloud.add_foreign_relay(y.serial)
        check_equal("registration of y", y.call("registration.status")["state"], "disabled")
        token = self.token()
        self.checked(y, token, "still lists the appliance's serial number")
        self.refused_without_trace(y, "still lists the appliance's serial number", token)
        self.cloud.post("/instances/foreign", {})
        join(y, token)
        self.cluster.wait_member(y)
        self.cluster.nodes.append(y)

    # ---- Tokens, names, serial numbers ----

    def tokens(self):
        z = self.node("z")
        used = [entry for entry in self.token_states() if entry[1] == "used"]
        check(len(used) >= 3, f"tokens that were used: {self.token_states()}")
        token = self.token()
        self.refused_without_trace(z, "for a node with another name", self.token("--for", "someone"))
        before = dict(self.token_states())
        revoked = self.token()
        token_id = (dict(self.token_states()).keys() - before.keys()).pop()
        self.cluster.leader().muster("cluster", "token", "revoke", token_id, "--yes")
        self.refused_without_trace(z, "was revoked", revoked)
        middle = len(token) // 2
        mistyped = token[:middle] + ("A" if token[middle] != "A" else "B") + token[middle + 1:]
        for wrong in (mistyped, token[:-5], "muster9." + token[8:], "nonsense", token + token):
            self.refused_without_trace(z, "", wrong, EXIT_USAGE)
        stranger = self.node("stranger")
        stranger.muster("cluster", "init", "elsewhere")
        foreign = stranger.muster("cluster", "token", "create").strip()
        stranger.stop()
        code, out, err = self.world.muster(z, "cluster", "join", "--token-file", "-", "--yes", secret=foreign)
        check_equal(f"joining a cluster that does not answer: {out}{err}", code, 4)
        check_equal("the standing of z", z.status()["standing"], "standalone")
        join(z, token)
        self.cluster.wait_member(z)
        self.cluster.nodes.append(z)
        for node in (z, self.a):
            refused(node, "already in a cluster", "cluster", "join", "--token-file", "-", "--yes", secret=self.token())
        late = self.node("late")
        self.refused_without_trace(late, "was already used", token)
        late.stop()

    def names(self):
        twin = Node(self.world, "twin", self.cloud, join_timeout_s=5)
        twin.settings["name"] = "b"
        twin.start_alone()
        token = self.token()
        self.checked(twin, token, "is already in use")
        self.refused_without_trace(twin, "is already in use", token)
        twin.stop()
        copy = self.node("copy", serial=self.a.serial)
        self.refused_without_trace(copy, "already has a member with this serial number", token)
        copy.stop()

    def join_that_does_not_finish(self):
        """Admitted, but its address is wrong: rolled back on both sides, and then it works."""
        far = self.node("far")
        far.stop()
        address = far.settings.pop("peer_address", None)
        far.settings["peer_address"] = self.world.mute_address()
        shutil.rmtree(far.data)
        os.mkdir(far.data)
        far.start_alone()
        before = (self.members(), lineages(far))
        token = self.token()
        code, out, err = self.world.muster(far, "cluster", "join", "--token-file", "-", "--yes", secret=token,
                                           timeout_s=60)
        check(code in (0, EXIT_REFUSED, 6), f"a join that cannot finish: {code} {out}{err}")
        wait_for("the join is rolled back", lambda: far.status()["standing"] == "standalone"
                 and far.status(stale=False)["standing"] == "standalone", 60, PASSING)
        wait_for("nothing is left of it", lambda: (self.members(), lineages(far)) == before, 30)
        far.stop()
        far.settings.pop("peer_address")
        if address:
            far.settings["peer_address"] = address
        far.start_alone()
        self.refused_without_trace(far, "was already used", token)
        far.stop()

    # ---- One machine, and one registration only ----

    def machine_mode(self):
        leader = self.cluster.leader()
        follower = self.cluster.followers()[0]
        register = ("registration", "register", "--yes")
        refused(leader, "is not enabled", *register)
        text = leader.muster("registration", "enable", "APJC", expect=EXIT_REFUSED)
        check("APJC is not supported" in text, f"APJC: {text}")
        leader.muster("registration", "enable", "MARS", expect=EXIT_USAGE)
        self.cloud.post("/integration", {"silent_health": True})
        leader.muster("registration", "enable", "AMERICAS", "--through", "relay", "--url", "https://relay.example")
        for mode in ("group", "cluster", "MACHINE"):
            refused(leader, "machine mode only", *register, "--mode", mode)
        for node, other in ((leader, follower), (follower, leader)):
            text = refused(node, f"you are connected to {node.name}", *register, "--machine", other.name)
            check(f"Log in to {other.name}" in text, f"the remedy does not name the machine: {text}")
        leader.muster(*register, "--token-file", "-", secret="A" * 33, expect=EXIT_USAGE)
        check_equal("modules after refusals", self.cloud.modules(), [])
        follower.muster(*register, "--mode", "machine", "--machine", follower.name)
        found = self.cluster.wait_registration("registered")
        check_equal("the machine that is registered", found["machine"], follower.name)
        refused(leader, "there can be only one", *register)
        refused(leader, "region cannot be changed", "registration", "enable", "EUROPE")
        refused(leader, "there can be only one", "registration", "disable", "--yes")
        check_equal("modules", self.cloud.modules(), [found["device_id"]])
        refused(follower, "is the registered machine", "cluster", "leave", "--yes")
        refused(leader, "is the registered machine", "cluster", "remove", follower.name, "--yes")
        self.machine = follower

    # ---- Leaving ----

    def leave(self, node):
        with open(os.path.join(node.data, "CURRENT")) as file:
            lived_in = file.read().strip()
        check(lived_in in lineages(node), f"{node.name} lives in {lived_in}, which is none of {lineages(node)}")
        node.muster("cluster", "leave", "--yes")
        self.cluster.nodes.remove(node)
        wait_for(f"{node.name} is standalone",
                 lambda: node.status(stale=False)["standing"] == "standalone", 30, PASSING)
        wait_for(f"{node.name} is not listed", lambda: node.name not in dict(self.members()), 30)
        status = node.status()
        check_equal("members that the leaver knows", [m["name"] for m in status["members"]], [node.name])
        check_equal("registration of the leaver", status["registration"]["state"], "disabled")
        check("credentials" not in node.call("credentials.list"), "the leaver still has credentials")
        check(lived_in not in lineages(node), "the leaver still has the cluster's data")
        check_equal("the cluster's registration", self.cluster.registration()["state"], "registered")

    def leaving(self):
        Ledger(self.cluster).submit([1, 2, 3], random.Random(1), 0)
        follower = [node for node in self.cluster.followers() if node is not self.machine][0]
        self.leave(follower)
        if self.cluster.leader() is self.machine:
            self.machine.muster("cluster", "transfer")
            wait_for("another leads", lambda: self.cluster.leader() is not self.machine, 30)
        leader = self.cluster.leader()
        self.leave(leader)
        self.cluster.leader()
        join(leader, self.token())
        self.cluster.wait_member(leader)
        self.cluster.nodes.append(leader)
        follower.stop()

    def await_erasure(self, node):
        """A node that was removed learns it, becomes standalone, and says so."""
        wait_for(f"{node.name} says that it was removed",
                 lambda: any(problem["code"] == "left" for problem in node.status().get("problems", [])), 30, PASSING)
        wait_for(f"{node.name} is standalone",
                 lambda: node.status(stale=False)["standing"] == "standalone", 30, PASSING)

    def dead_node(self):
        victim = [node for node in self.cluster.followers() if node is not self.machine][0]
        self.cluster.wait_voters(3)
        victim.kill()
        self.cluster.leader().muster("cluster", "remove", victim.name, "--force", "--yes")
        self.cluster.nodes.remove(victim)
        wait_for(f"{victim.name} is not listed", lambda: victim.name not in dict(self.members()), 30)
        term = self.cluster.leader().status()["term"]
        victim.start()
        self.await_erasure(victim)
        check("credentials" not in victim.call("credentials.list"), "the removed node still has credentials")
        check(victim.name not in dict(self.members()), f"{victim.name} is back")
        check_equal("the term after a removed node came back", self.cluster.leader().status()["term"], term)
        join(victim, self.token())
        self.cluster.wait_member(victim)
        self.cluster.nodes.append(victim)

    def live_node_removed(self):
        """It is told by nobody, and finds out."""
        victim = [node for node in self.cluster.followers() if node is not self.machine][0]
        self.cluster.leader().muster("cluster", "remove", victim.name, "--yes")
        self.cluster.nodes.remove(victim)
        self.await_erasure(victim)
        wait_for(f"{victim.name} is not listed", lambda: victim.name not in dict(self.members()), 30)

    def last_node(self):
        while len(self.cluster.nodes) > 1:
            self.leave([node for node in self.cluster.nodes if node is not self.machine][0])
        refused(self.machine, "registered with Cisco XDR", "cluster", "leave", "--yes")
        self.machine.muster("registration", "deregister", "--yes")
        self.machine.muster("cluster", "leave", "--yes")
        wait_for("the last node is standalone", lambda: self.machine.status(stale=False)["standing"] == "standalone",
                 30, PASSING)

    def expired_token(self):
        late = self.node("later")
        wait_for("a token of a minute has expired", lambda: "expired" in dict(self.token_states()).values(), 70)
        self.refused_without_trace(late, "has expired", self.short_lived)
        late.stop()

    STEPS = (registered_joiner, joiner_that_the_cloud_lists, tokens, names, join_that_does_not_finish,
             machine_mode, expired_token, leaving, dead_node, live_node_removed, last_node)


def test_what_a_growing_and_shrinking_cluster_refuses(world: World) -> None:
    refusals = Refusals(world)
    for step in Refusals.STEPS:
        step(refusals)
        if len(refusals.cluster.nodes) > 1:
            check_replicas(refusals.cluster)
        print(f"{step.__name__}: as it must be", flush=True)


def test_the_first_answer_of_a_new_node(world: World, cloud: Cloud) -> None:
    """A new node never passes for one that joins or is being upgraded, however early it is asked."""
    for number in range(5):
        node = Node(world, f"new{number}", cloud)
        # Calls wait three election time-outs for its first entries. With the longest, they outwait any machine.
        node.settings["election_timeout_ms"] = 60_000
        node.spawn()
        status = wait_for("it answers", node.status, ignore=PASSING, poll_s=0.0002)
        check_equal("standing of a new node", status["standing"], "standalone")
        check(status.get("members"), f"answered too early: {status}")
        record = {"serial": "S", "mid": 1, "revision": 1, "start_ms": 1000, "last_ms": 1000,
                  "disposition": "delivered"}
        node.call("records.submit", {"records": [record]})
        found = node.call("records.search", {"key": "mid", "value": "1"})
        check_equal("records of a new node", len(found["records"]), 1)
        check(not found["freshness"].get("reindexing"), "a new node speaks of an upgrade")
        node.stop()
