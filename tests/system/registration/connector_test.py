"""The cluster registers through the vendor's connector program: each of three real nodes has a simulated one
beside it, and only that of the chosen machine is ever spoken to. The leader is killed in the middle, the machine
dies, an appliance with a registration of its own does not join; and the token is looked for everywhere.

SPDX-License-Identifier: Apache-2.0
"""
import os

from testenv.canary import Search, search_memory
from testenv.cluster import Cluster, World
from testenv.connector import Neighbour
from testenv.wait import check, check_equal, wait_for

EXIT_USAGE, EXIT_REFUSED = 2, 3
REGISTER = ("registration", "register", "--token-file", "-")


class Through:
    def __init__(self, world):
        self.world = world
        self.cluster = Cluster(world, 3, kind=Neighbour, device_heartbeat_s=1)
        self.cluster.form()
        self.search = Search()
        self.count = 0

    def token(self):
        """Up to 32 printable characters, quotes and all."""
        self.count += 1
        core = os.urandom(10).hex()  # Escaped in JSON is what stands around it.
        self.search.plant(f"registration token {self.count}", core.encode())
        return f'Pfau"{self.count}\\{core}!'

    def untouched(self, *nodes):
        for node in nodes:
            check_equal(f"what the connector of {node.name} was asked", node.connector.ask()["calls"], [])

    # ---- One machine ----

    def refusals(self):
        a, b, _ = self.cluster.nodes
        text = a.muster("registration", "enable", "EUROPE", "--through", "pigeon", expect=EXIT_USAGE)
        check("appliance or connector" in text, text)
        a.muster("registration", "enable", "EUROPE", "--through", "connector")
        for words in (("--mode", "group"), ("--machine", b.name)):
            text = a.muster(*REGISTER, *words, secret=self.token(), expect=EXIT_REFUSED)
            check("in machine mode" in text, text)
        text = a.muster(*REGISTER, secret="two words", expect=EXIT_USAGE)
        check("printable" in text, text)
        self.untouched(*self.cluster.nodes)

    def registered(self):
        """On a follower; the leader dies while its connector is at it."""
        leader, (machine, other) = self.cluster.leader(), self.cluster.followers()
        machine.connector.ask("POST", "/sim/faults", call="activate", action="none", delay_s=3)
        machine.muster(*REGISTER, "--no-wait", secret=self.token())
        wait_for("the connector activates", lambda: "activate" in machine.connector.ask()["calls"], 30)
        leader.kill()
        found = self.cluster.wait_registration("registered")
        self.cluster.restart_dead()
        check_equal("the machine and the way", (found["machine"], found["through"], found.get("unconfirmed", False)),
                    (machine.name, "connector", False))
        state = machine.connector.ask()
        check_equal("registrations", state["registrations"], 1)
        check_equal("who is registered", state["context"]["clientInfo"]["guid"], found["device_id"])
        self.untouched(leader, other)
        self.machine, self.other = machine, other

    def exactly_one(self):
        text = self.other.muster(*REGISTER, secret=self.token(), expect=EXIT_REFUSED)
        check("there can be only one registration" in text, text)
        text = self.other.muster("registration", "hand-over", self.other.name, "--yes", expect=EXIT_REFUSED)
        check("belongs to its machine" in text and "deregister" in text, text)
        self.untouched(self.other)

    def joiner(self):
        """Registered on its own, through its own connector."""
        joiner = Neighbour(self.world, "x", self.cluster.cloud)
        joiner.settings["peer_address"] = "localhost:" + joiner.settings["peer_listen"].split(":")[1]
        joiner.start()
        self.cluster.wait_standalone(joiner)
        joiner.muster("registration", "enable", "EUROPE", "--through", "connector")
        joiner.muster(*REGISTER, secret=self.token())
        check_equal("the address of a node that is known by a name",
                    joiner.connector.ask()["context"]["clientInfo"]["ip"], "127.0.0.1")
        join_token = self.cluster.leader().muster("cluster", "token", "create").strip()
        text = joiner.muster("cluster", "join", "--token-file", "-", "--yes", secret=join_token, expect=EXIT_REFUSED)
        check("is registered with Cisco XDR on its own" in text, text)
        joiner.muster("registration", "deregister", "--yes")
        check_equal("registered there", joiner.connector.ask()["registered"], False)

    # ---- The end of it ----

    def dead_machine(self):
        self.machine.kill()
        wait_for("it is missed", lambda: "registered machine" in self.cluster.registration()["error"], 60)
        check_equal("the state", self.cluster.registration()["state"], "registered")
        self.other.muster("registration", "deregister", "--no-wait", "--yes")
        wait_for("the deregistration is pending",
                 lambda: "deregistration pending" in self.cluster.registration()["error"], 60)
        self.cluster.restart_dead()
        self.cluster.wait_registration("enabled")
        check_equal("registered there", self.machine.connector.ask()["registered"], False)

    def forgotten(self):
        """What is left there cannot be told from somebody else's."""
        self.machine.muster(*REGISTER, secret=self.token())
        self.machine.muster("registration", "deregister", "--forget", "--yes")
        text = self.machine.muster(*REGISTER, secret=self.token())
        check("not confirmed" in text, text)
        check_equal("registrations", self.machine.connector.ask()["registrations"], 2)

    def secrets(self):
        search_memory(self.cluster, self.search)
        for node in self.world.nodes:
            found = self.search.of_tree(node.directory) + self.search.of_tree(node.connector.directory)
            check(not found, f"secrets: {found}")
        for arguments, out, err in self.world.cli_outputs:
            found = self.search.of("\n".join([*arguments, out, err]).encode())
            check(not found, f"{arguments} said {found}")


def test_a_registration_through_a_connector(world: World) -> None:
    site = Through(world)
    site.refusals()
    site.registered()
    site.exactly_one()
    site.joiner()
    site.dead_machine()
    site.forgotten()
    site.secrets()
