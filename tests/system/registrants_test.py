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
    cluster = Cluster(world, 1, sse_url="", serial=serial)
    cluster.form()
    cluster.nodes[0].muster("registration", "enable", "AMERICAS")
    return cluster.nodes[0]


def add_gateway(server: Node, name: str) -> Appliance:
    gateway = Appliance(server.world, name, f"564D-{name.upper()}")
    server.muster("appliance", "add", name, "--host", gateway.endpoint("ssh"), "--serial", gateway.serial, "--yes")
    gateway.state(user_key=server.call("appliance.access")["public_key"])
    return gateway


def change(server: Node, gateway: Appliance, registration: str) -> None:
    gateway.state(registration=registration)
    server.muster("appliance", "check", gateway.name, expect=EXITS[registration])


def register(server: Node, name: str = "", expect: int = 0) -> str:
    return server.muster("registration", "register", "--yes", *(["--appliance", name] if name else []), expect=expect)


def check_said(server: Node, state: str, appliance: str, *topics: str) -> None:
    status = server.status(stale=False)
    said = status["registration"]
    check_equal("the registration", (said["state"], said.get("appliance", "")), (state, appliance))
    found = [one["topic"] for one in status.get("problems", [])
             if one["about"] == "registration" or "regist" in one["topic"] or "accepted" in one["topic"]]
    check_equal("its problems", sorted(found), sorted(topics))


def test_the_registration_follows_the_gateway(world: World) -> None:
    server = start_server(world)
    contains(register(server, expect=EXIT_REFUSED), "knows none yet")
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
    server.muster("appliance", "remove", "mx1", "--yes")
    check_said(server, "enabled", first.serial, f"registration_gone:{first.serial}")
    server.muster("registration", "deregister", "--yes")
    check_said(server, "enabled", "")


def test_a_gateway_that_only_sends_logs(world: World) -> None:
    server = start_server(world)
    server.call("records.submit", {"feed": "test", "records": [record("GW-1", 1), record("GW-2", 1)]})
    server.call("appliance.report", {"feed": "mail_logs", "appliances": [
        {"serial": serial, "host": host, "lines": 1, "lines_not_understood": 0}
        for serial, host in (("GW-1", "mx.east.example"), ("GW-2", "mx.west.example"))]})
    wait_for("both are known", lambda: [one["name"] for one in server.call("registration.status").get("appliances", [])]
             == ["mx.east.example", "mx.west.example"], 90)
    contains(register(server, "mx", EXIT_USAGE), "several appliances")
    contains(register(server, "MX.west"), "recorded, not verified")
    check_said(server, "registered", "mx.west.example")
    server.muster("registration", "deregister", "--forget", "--yes")
    check_said(server, "enabled", "", "leftover:appliance mx.west.example")


@pytest.mark.parametrize("serial", ["auto", "RACK-7"])
def test_what_the_previous_release_recorded_for_a_server(world: World, serial: str) -> None:
    current, world.build = world.build, release_build("0.4.0")
    server = start_server(world, serial)
    gateway = add_gateway(server, "mx1")
    change(server, gateway, "registered")
    server.muster("appliance", "accept", "mx1", "--reason", "it is the only one")
    register(server)

    world.build = current
    contains(register(server, "mx1", EXIT_REFUSED), "Upgrade")
    server.stop()
    server.binary = world.program("musterd")
    server.start()
    wait_for("the level has risen", lambda: server.status(stale=False)["level"] >= 5, ignore=PASSING)
    check_said(server, "registered", server.name, "registration_misplaced", "appliance_accepted:mx1")
    register(server, "mx1")
    check_said(server, "registered", "mx1")
    change(server, gateway, "not_registered")
    check_said(server, "enabled", "mx1", "registration_gone:mx1")
