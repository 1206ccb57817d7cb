"""The machines of a site, each with a node, an appliance and a connector program, and a cloud with two organisations.
Where muster logs in to the appliances, most nodes are servers beside them.

`Estate.check()` compares what muster says is registered with what the simulators hold. A registration is known by its
place: the method, and the serial number or, of a relay, the organisation.

SPDX-License-Identifier: Apache-2.0
"""
import enum
import os
import shutil
import socket
import urllib.request

from installation import SCOPES, Cloud, Cluster, Failure, World, check, wait_for
from testenv.appliance import NodeAppliance
from testenv.connector import Connector
from testenv.cluster import Node
from testenv.wait import check_equal

Place = tuple[str, str]
CLIENTS = {"main": "org-1", "second": "org-1", "foreign": "org-2"}
EXCHANGES = {"AMERICAS": "api-sse.cisco.com", "EUROPE": "api.eu.sse.itd.cisco.com"}
SETTLE_S = 10
ON_APPLIANCES = ("b", "e")  # These nodes are never servers.


class Equipment(enum.IntEnum):
    """The simulators that each machine has. They take a second to start, so a life has only those that it needs."""
    NONE = 0
    CONNECTOR = 1
    WATCHED = 2  # Also an appliance that muster logs in to.


class UnwatchedAppliance:
    """muster never speaks to it, so it has only its state."""

    def __init__(self, name: str, serial: str) -> None:
        self.name = name
        self.serial = serial
        self.fields = {"registration": "not_registered"}

    def state(self, **changes: str) -> dict[str, str]:
        self.fields.update(changes)
        return self.fields


class Machine(Node):
    """Its appliance and its connector program outlive its node."""

    def __init__(self, world: World, name: str, cloud: Cloud, equipment: Equipment, **settings: object) -> None:
        self.is_server = equipment is Equipment.WATCHED and name not in ON_APPLIANCES
        if self.is_server:
            settings["serial"] = f"server-{name}"
        super().__init__(world, name, cloud, **settings)
        serial = f"564D-{name.upper()}" if self.is_server else self.serial
        self.appliance = (NodeAppliance(world, self, serial) if equipment is Equipment.WATCHED
                          else UnwatchedAppliance(name, serial))
        self.connector = Connector(world, name) if equipment else None
        if self.connector:
            self.settings.update(connector_url=self.connector.url, device_heartbeat_s=1)
        self.is_stranded = False  # Its data is that of a cluster that was restored or replaced.

    def wipe(self) -> None:
        shutil.rmtree(self.data)
        os.mkdir(self.data)
        self.is_stranded = False


class Estate:
    """`cluster.nodes` are the members, running or not."""

    def __init__(self, world: World, cluster: Cluster, equipment: Equipment) -> None:
        self.cluster = cluster
        self.equipment = equipment
        self.machines: list[Machine] = []
        self.is_watched = equipment is Equipment.WATCHED
        self.organisation = CLIENTS["main"]  # Of the selected API client.
        self.may_be_outdated = False  # A recovery or restore, until the administrator has compared with the portal.
        # The relay's address: a port of ours that takes no connection.
        closed = socket.socket()
        closed.bind(("127.0.0.1", world.free_port()))
        world.cleanups.append(closed.close)
        self.relay_url = f"https://127.0.0.1:{closed.getsockname()[1]}"

    def set_up(self) -> None:
        """Of a new cluster, which knows of no earlier registration: the administrator deletes those."""
        node = self.cluster.leader()
        for place in self.held():
            self.delete_in_portal(place)
        self.organisation, self.may_be_outdated = CLIENTS["main"], False
        for name, organisation in CLIENTS.items():
            self.cluster.cloud.post("/clients", {"id": name, "password": name, "region": "nam", "org": organisation,
                                                 "scopes": SCOPES + " integration"})
            node.muster("credentials", "add", name, "--client-id", name, "--region", "AMERICAS", "--password-file", "-",
                        secret=name)
        self.cluster.call("credentials.verify", {"name": "main"})
        self.watch()

    def watch(self) -> None:
        """Gives each machine its entry. A restore brings back only those of its snapshot."""
        if not self.is_watched:
            return
        entries = {entry["name"] for entry in self.cluster.call("appliance.access").get("entries", [])}
        for machine in [one for one in self.machines if one.appliance.name not in entries]:
            machine.appliance.add(self.cluster.leader(), "--yes")
            machine.appliance.state(user_key=self.cluster.call("appliance.access")["public_key"])
            self.look(machine)

    def look(self, *machines: Machine) -> None:
        """Instead of waiting for the regular look."""
        for machine in machines if self.is_watched else ():
            machine.appliance.check(self.cluster.leader(), machine.appliance.state()["registration"])

    def machine_of(self, serial: str) -> Machine:
        return next(one for one in self.machines
                    if serial.lower() in (one.serial.lower(), one.appliance.serial.lower()))

    def outsiders(self) -> list[Machine]:
        return [machine for machine in self.machines if machine not in self.cluster.nodes]

    # ---- The simulators ----

    def modules(self) -> dict[str, dict]:
        return self.cluster.cloud.json("/instances")["instances"]

    def held(self) -> list[Place]:
        return sorted([
            *(("appliance", one.appliance.serial) for one in self.machines
              if one.appliance.state()["registration"] == "registered"),
            *(("connector", one.serial) for one in self.machines
              if one.connector and one.connector.ask()["registered"]),
            *(("relay", module["org_id"]) for module in self.modules().values())])

    def delete_in_portal(self, place: Place) -> None:
        method, where = place
        if method == "relay":
            for name in [name for name, module in self.modules().items() if module["org_id"] == where]:
                self.cluster.cloud.post(f"/instances/{name}", {})
        elif method == "appliance":
            self.machine_of(where).appliance.state(registration="not_registered")
        else:
            url = self.machine_of(where).connector.url + "/v1/contexts/default"
            urllib.request.urlopen(urllib.request.Request(url, method="DELETE"), timeout=30).close()

    # ---- muster ----

    def problems(self) -> dict[str, dict]:
        return {one.get("topic", ""): one for one in self.cluster.call("cluster.status").get("problems", [])}

    def place_of(self, said: dict) -> Place:
        """0.3.0 does not say where a module is."""
        if said["through"] == "appliance":
            return "appliance", self.machine_of(said["serial"]).appliance.serial
        return said["through"], (said.get("tenant") or self.organisation) if said["through"] == "relay" \
            else said["serial"]

    def claimed(self) -> Place | None:
        said = self.cluster.registration()
        return self.place_of(said) if said["serial"] and said["state"] != "enabled" else None

    def check_machine(self, said: dict, problems: dict[str, dict]) -> None:
        machine = self.machine_of(said["serial"])
        if said["through"] == "appliance":
            check_equal("the registered serial number", said["serial"].lower(), machine.appliance.serial.lower())
            names = (machine.name, machine.appliance.name)
            check(said["machine"] in names, f"the appliance is called {said['machine']}, not one of {names}")
            check(not {"machine", "registration_misplaced"} & set(problems), f"it needs no node: {list(problems)}")
            return
        check_equal("the machine with the registered serial number", said["machine"], machine.name)
        is_lost = machine not in self.cluster.nodes
        check_equal(f"a problem says that {machine.name} is no member", "machine" in problems, is_lost)
        if is_lost:
            check(("hand-over" if said["through"] == "relay" else "--forget") in problems["machine"]["remedy"],
                  f"there is no way out: {problems['machine']}")
        context = machine.connector.ask()["context"]
        if said["through"] == "connector" and context and not said.get("unconfirmed") and not self.may_be_outdated:
            check_equal("the connector's region", context["settings"]["exchange"]["fqdn"], EXCHANGES[said["region"]])
        module = self.modules().get(said["device_id"])
        if module and module["org_id"] != self.organisation:
            check("organisation" in problems, "nothing says that the module is in another organisation")

    def is_reported(self, place: Place, said: dict, problems: dict[str, dict]) -> bool:
        method, where = place
        is_listed = place in map(self.place_of, said.get("leftovers", []))
        if method == "relay":
            return is_listed and any(where in one["what"] for topic, one in problems.items() if "leftover" in topic)
        machine = self.machine_of(where)
        seen = {f"{kind}_registration:{machine.appliance.name}" for kind in ("second", "unrecorded")}
        return (method == "appliance" and bool(seen & set(problems))) or (
            is_listed and any(f"leftover:{method} {name}" in problems
                              for name in (machine.name, machine.appliance.name, where)))

    def settled_registration(self) -> dict:
        """Fails while the leader has work left in the cloud: to register or deregister, to write a new machine into the
        module, to delete a second module, or to learn the organisation of a new API client."""
        said = self.cluster.registration()
        check(said["state"] not in ("registering", "deregistering"), f"the registration is {said}")
        modules = self.modules()
        organisations = [one["org_id"] for one in modules.values()]
        check(len(set(organisations)) == len(modules), f"an organisation has two modules: {organisations}")
        module = modules.get(said["device_id"]) if said["serial"] and said["state"] != "enabled" else None
        if module and module["org_id"] == self.organisation:
            check(said["serial"] in [one["external_id"] for one in module["external_references"]],
                  f"the module does not name {said['machine']}")
        elif module:
            clients = self.cluster.call("credentials.list")["credentials"]
            check_equal("the organisation of the selected API client",
                        [one.get("organisation") for one in clients if one["selected"]], [self.organisation])
        return said

    def check(self) -> None:
        """Waits for the leader's work, and then compares once."""
        said = wait_for("the registration has settled", self.settled_registration, SETTLE_S, (Failure,))
        problems, held = self.problems(), self.held()
        claimed = self.place_of(said) if said["serial"] and said["state"] != "enabled" else None
        check(said["state"] != "failed", f"the registration is {said}")
        if claimed:
            self.check_machine(said, problems)
        is_doubted = said.get("outdated", False)
        check(self.may_be_outdated or not is_doubted, "muster doubts its registration without a reason")
        check(not is_doubted or said["state"] == "disabled" or "registration-outdated" in problems,
              "the doubt is not among the problems")
        for place in held:
            check(place == claimed or is_doubted or self.is_reported(place, said, problems),
                  f"{place} is registered, and muster says {claimed} without reporting it: {said}, {list(problems)}")
        check(claimed is None or claimed in held or is_doubted,
              f"muster says {claimed}, and the simulators hold {held}")
