"""Servers beside their gateways: which appliance a registration belongs to, and what muster sees there.

SPDX-License-Identifier: Apache-2.0
"""
import pytest

from testenv.appliance import EXITS, Appliance
from testenv.cluster import PASSING, Cluster, Node, World
from testenv.ledger import record
from testenv.releases import release_build
from testenv.wait import check_equal, contains, wait_for

EXIT_USAGE, EXIT_REFUSED = 2, 3


def start_server(world: World, serial: str = "auto") -> Node:
    cluster = Cluster(world, 1, serial=serial)
    cluster.form()
    cluster.nodes[0].muster("registration", "enable", "AMERICAS")
    return cluster.nodes[0]


def add_gateway(server: Node, name: str) -> Appliance:
    gateway = Appliance(server.world, name, f"564D-{name.upper()}")
    server.muster("appliance", "login", "add", name, "--host", gateway.endpoint("ssh"), "--serial", gateway.serial,
                  "--yes")
    gateway.state(user_key=server.call("appliance.access")["public_key"])
    return gateway


def change(server: Node, gateway: Appliance, registration: str) -> None:
    gateway.state(registration=registration)
    server.muster("appliance", "login", "check", gateway.name, expect=EXITS[registration])


def register(server: Node, name: str = "", expect: int = 0) -> str:
    return server.muster("registration", "register", "--yes", *(["--appliance", name] if name else []), expect=expect)


def register_unnamed(server: Node) -> str:
    """Returns the notes beside the answer."""
    code, _, notes = server.world.muster(server, "registration", "register", "--yes")
    check_equal(f"the exit code, with {notes}", code, 0)
    return notes


def check_said(server: Node, state: str, appliance: str, *topics: str) -> None:
    status = server.status(stale=False)
    said = status["registration"]
    check_equal("the registration", (said["state"], said.get("appliance", "")), (state, appliance))
    found = [one["topic"] for one in status.get("problems", [])
             if one["about"] == "registration" or "regist" in one["topic"] or "accepted" in one["topic"]]
    check_equal("its problems", sorted(found), sorted(topics))


def test_the_registration_follows_the_gateway(world: World) -> None:
    server = start_server(world)
    contains(register(server, "mx1", EXIT_REFUSED), "knows none yet")
    first, second = add_gateway(server, "mx1"), add_gateway(server, "mx2")
    contains(register(server, expect=EXIT_REFUSED), "--appliance")
    contains(server.muster("registration", "status"), "mx2 (564D-MX2): not registered")
    contains(register(server, "mx1", EXIT_REFUSED), "[seen_unregistered]")
    contains(register(server, server.name, EXIT_USAGE), "knows no appliance")

    second.state(registration="registered")
    register(server)
    check_said(server, "registered", "mx2")
    contains(server.muster("audit", "list"), "recorded the registration of mx2")
    first.state(registration="registered")
    contains(register(server, "mx1", EXIT_REFUSED), "[registration_exists]")
    check_said(server, "registered", "mx2", "second_registration:mx1")

    change(server, second, "not_registered")
    check_said(server, "enabled", "mx2", "registration_gone:mx2", "unrecorded_registration:mx1")
    contains(server.muster("status"), "mx2 was deregistered")
    register(server, first.serial.lower())
    check_said(server, "registered", "mx1")
    change(server, first, "off")
    first.state(registration="registered")
    register(server, "mx1")
    check_said(server, "registered", "mx1")

    change(server, first, "not_registered")
    server.muster("appliance", "login", "remove", "mx1", "--yes")
    check_said(server, "enabled", first.serial, f"registration_gone:{first.serial}")
    server.muster("registration", "deregister", "--yes")
    check_said(server, "enabled", "")
    contains(server.muster("audit", "list"), f"recorded the deregistration of {first.serial}")


def test_the_administrator_overrules_an_unproven_menu(world: World) -> None:
    def check_join_refused(reason: str) -> None:
        token = server.call("cluster.token.create")["token"]
        said = joiner.muster("cluster", "join", "--yes", "--token-file", "-", secret=token, expect=EXIT_REFUSED)
        contains(said, reason)

    cluster = Cluster(world, 2, serial="auto")
    server, joiner = cluster.nodes
    joiner.settings["serial"] = "564D-MX1"
    cluster.start()
    server.muster("cluster", "init", "office")
    server.muster("registration", "enable", "AMERICAS")
    gateway = add_gateway(server, "mx1")
    gateway.state(registration="registered")
    register(server)
    gateway.state(verbs=["ENABLE", "FETCHCERTIFICATE"])
    contains(register(server, "mx1", EXIT_REFUSED), "[seen_unregistered]", "login accept")
    check_said(server, "enabled", "mx1", "registration_gone:mx1")
    server.muster("appliance", "login", "accept", "mx1", "--reason", "its page says registered")
    server.muster("appliance", "login", "check", "mx1")
    check_said(server, "registered", "mx1")
    contains(server.muster("appliance", "login", "list"), "off (seen, unproven)", "its page says registered")
    server.muster("registration", "deregister", "--yes")
    check_join_refused("[appliance_unseen]")
    contains(register(server, "mx1"), "recorded, not verified")

    gateway.state(verbs=[])
    contains(server.muster("registration", "deregister", "--yes", expect=EXIT_REFUSED), "stops seeing")
    server.muster("appliance", "login", "accept", "mx1", "--reason", "its page says deregistered")
    server.muster("registration", "deregister", "--yes")
    check_said(server, "enabled", "")
    check_join_refused("[seen_registered]")

    register(server, "mx1")  # This confirms a change that muster saw, which proves the menu.
    change(server, gateway, "off")
    contains(server.muster("appliance", "login", "accept", "mx1", "--reason", "no", expect=EXIT_REFUSED),
             "nothing to accept")


def test_a_gateway_that_only_sends_logs(world: World) -> None:
    server = start_server(world)
    server.call("records.submit", {"feed": "test", "records": [record("GW-1", 1), record("GW-2", 1)]})
    server.call("appliance.report", {"feed": "mail_logs", "appliances": [
        {"serial": serial, "host": host, "lines": 1, "lines_not_understood": 0}
        for serial, host in (("GW-1", "mx.east.example"), ("GW-2", "mx.west.example"))]})
    wait_for("both are known", lambda: [one["name"] for one in server.call("registration.status").get("appliances", [])]
             == ["mx.east.example", "mx.west.example"], 90)
    contains(register(server, "mx", EXIT_USAGE), "several appliances")
    contains(register_unnamed(server), "mx.east.example (GW-1)")
    contains(register(server, "MX.west"), "recorded, not verified")
    check_said(server, "registered", "mx.west.example")
    server.muster("registration", "deregister", "--forget", "--yes")
    check_said(server, "enabled", "", "leftover:appliance mx.west.example")


def test_a_new_cluster_takes_a_serial_number(world: World) -> None:
    cluster = Cluster(world, 1, serial="auto")
    cluster.form()
    server = cluster.nodes[0]
    contains(register(server, expect=EXIT_REFUSED), "registration enable")
    contains(server.muster("registration", "enable", "EUROPE"), "register --appliance SERIAL")
    contains(server.muster("registration", "status"), "give its serial number")
    register(server, "564D-MX1")
    check_said(server, "registered", "564D-MX1")
    contains(register(server, "564D-MX2", EXIT_REFUSED), "[registration_exists]")
    change(server, add_gateway(server, "mx1"), "registered")
    check_said(server, "registered", "mx1")


def test_a_script_that_knows_no_gateway(world: World) -> None:
    server = start_server(world)
    contains(register_unnamed(server), "muster appliance login add")
    check_said(server, "registered", server.name, "registration_misplaced")
    contains(register(server, expect=EXIT_REFUSED), "[registration_exists]")
    register(server, "564D-MX1")
    check_said(server, "registered", "564D-MX1")


def test_a_node_on_a_gateway_without_a_login(world: World) -> None:
    node = start_server(world, "GW-9")
    other = add_gateway(node, "mx1")
    contains(register_unnamed(node), "chose GW-9 by this node's setting")
    check_said(node, "registered", node.name)
    change(node, other, "registered")
    register(node, "mx1")
    check_said(node, "registered", "mx1", f"leftover:appliance {node.name}")


def test_a_second_registration_outlasts_its_login(world: World) -> None:
    server = start_server(world)
    own, removed, replaced = (add_gateway(server, name) for name in ("mx1", "mx2", "mx3"))
    own.state(registration="registered")
    register(server)
    change(server, removed, "registered")
    change(server, replaced, "registered")
    server.muster("appliance", "login", "remove", "mx1", "--yes")
    server.muster("appliance", "login", "remove", "mx2", "--yes")
    server.muster("appliance", "login", "add", "mx3", "--host", replaced.endpoint("ssh"), "--serial", "OTHER",
                  "--replace", "--yes")
    check_said(server, "registered", own.serial, *(f"leftover:appliance {one.serial}" for one in (removed, replaced)))


@pytest.mark.parametrize("serial", ["auto", "RACK-7"])
@pytest.mark.older_releases
def test_what_the_previous_release_recorded_for_a_server(world: World, serial: str) -> None:
    current, world.build = world.build, release_build("0.4.0")
    server = start_server(world, serial)
    gateway = add_gateway(server, "mx1")
    change(server, gateway, "registered")
    server.muster("appliance", "login", "accept", "mx1", "--reason", "it is the only one")
    register(server)

    world.build = current
    server.stop()
    server.binary = world.program("musterd")
    server.start()
    wait_for("the level has risen", lambda: server.status(stale=False)["level"] >= 5, ignore=PASSING)
    check_said(server, "registered", server.name, "registration_misplaced")
    register(server, "mx1")
    if serial != "auto":
        check_said(server, "registered", "mx1", f"leftover:appliance {server.name}")
        server.muster("registration", "confirm", "--yes")
    check_said(server, "registered", "mx1")
    change(server, gateway, "not_registered")
    check_said(server, "enabled", "mx1", "registration_gone:mx1")
