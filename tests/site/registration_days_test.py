"""The bad days of a registration, one after the other, with the operations and checks of life.py.

Each day leaves the site without a registration, so any of them can come first.

SPDX-License-Identifier: Apache-2.0
"""
import random
from concurrent.futures import ThreadPoolExecutor

import pytest

import registration_operations as do
from installation import World, check, wait_for
from life import LARGE_STORE_MIB
from life_site import Site
from registration_operations import REFUSED, has_words
from registration_site import Equipment
from testenv.cluster import PASSING
from testenv.ledger import record
from testenv.wait import check_equal

INSTANCES = "/iroh/iroh-int/module-instance"


@pytest.fixture(scope="module")
def site(module_world: World) -> Site:
    made = Site(module_world, 1, LARGE_STORE_MIB, Equipment.WATCHED)
    made.form(3)
    return made


def play(site: Site, operation, *choices: object) -> None:
    print(f"  {operation.__name__}: {operation(site, random.Random(1), *choices)}", flush=True)
    site.estate.check()


def rejoin_all(site: Site) -> None:
    estate = site.estate
    for machine in estate.outsiders():
        play(site, do.rejoin, machine)


def test_recovered_connector(site: Site) -> None:
    estate = site.estate
    a, b, _ = estate.machines
    play(site, do.register, "connector", b)
    a.call("records.submit", {"feed": "test", "records": [record("ESA-1", 1)]})
    play(site, do.recover, a)
    play(site, do.deregister)
    check_equal("what the survivor's connector was asked", a.connector.ask()["calls"], [])
    wait_for("the data from before is counted", lambda: all(
        life["state"] != "looking" for life in a.call("node.saved.list").get("lives", [])), 30)
    check("saved:a" not in estate.problems(), "the recovered records are said to be missing")
    rejoin_all(site)
    has_words(a.muster("cluster", "remove", "b", "--yes", expect=REFUSED), "registered_machine")
    check("own interface" not in b.muster("cluster", "leave", "--yes", expect=REFUSED), "a connector has none")
    play(site, do.deregister)
    play(site, do.compare_with_portal)


def test_recovered_appliance(site: Site) -> None:
    estate = site.estate
    a, b, _ = estate.machines
    play(site, do.register, "appliance", b)
    play(site, do.recover, a)
    rejoin_all(site)
    play(site, do.compare_with_portal)
    play(site, do.deregister)


def test_server_beside_its_gateway(site: Site) -> None:
    a, _, c = site.estate.machines
    play(site, do.register, "appliance", c)
    play(site, do.remove, c)
    play(site, do.join_with_forgotten, c)
    play(site, do.compare_with_portal)
    play(site, do.deregister_by_hand)
    play(site, do.register, "connector", a)
    play(site, do.deregister)


@pytest.mark.parametrize("method", do.METHODS)
def test_restore_drill(site: Site, method: str) -> None:
    play(site, do.register, method)
    play(site, do.drill)
    play(site, do.deregister)


def test_second_registration(site: Site) -> None:
    estate = site.estate
    a, b, _ = estate.machines
    play(site, do.register_by_hand, b)
    for method in do.METHODS:
        play(site, do.register, method, a)
    check_equal("what is registered", estate.held(), [("appliance", b.serial)])
    play(site, do.compare_with_portal)


def test_forgotten_connector(site: Site) -> None:
    estate = site.estate
    a, _, c = estate.machines
    play(site, do.register, "connector", c)
    play(site, do.remove, c)
    play(site, do.forget)
    play(site, do.register, "connector", a)
    play(site, do.rejoin, c)
    has_words(next(err for words, _, err in reversed(site.world.cli_outputs) if "join" in words), "has forgotten")
    play(site, do.compare_with_portal)
    play(site, do.outage, a)


def test_forgotten_on_member(site: Site) -> None:
    """muster cannot see that the first is gone, so it warns before the second is made."""
    a, b, _ = site.estate.machines
    play(site, do.register, "connector", b)
    play(site, do.forget)
    play(site, do.register, "connector", a)
    told = next(err for words, _, err in reversed(site.world.cli_outputs) if "register" in words)
    has_words(told, "the registration of b was forgotten")
    play(site, do.compare_with_portal)
    play(site, do.deregister)


def test_other_organisation(site: Site) -> None:
    estate = site.estate
    a = estate.machines[0]

    def wait_case(cloud: str) -> dict:
        def reached() -> dict | None:
            case = estate.cluster.call("case.show", {"casebook": 2})
            return case if case["cloud"] == cloud else None
        return wait_for(f"the case is {cloud}", reached, 30)
    play(site, do.register, "relay", a)
    a.muster("case", "create", "Invoice")
    wait_case("saved")
    play(site, do.change_client, "foreign", False)
    play(site, do.deregister)
    has_words(a.muster("case", "remove", "2", "--in-cloud", "--yes", expect=REFUSED), "organisation org-1")
    a.muster("case", "note", "Blocked on the proxy")
    has_words(wait_case("foreign")["error"], "another organisation")
    play(site, do.change_client, "second", True)
    wait_case("saved")
    play(site, do.deregister)


def test_other_region(site: Site) -> None:
    estate = site.estate
    a = estate.machines[0]
    a.muster("registration", "enable", "EUROPE", "--through", "connector")
    has_words(estate.problems()["region"]["what"], "EUROPE", "AMERICAS")
    lines = a.call("audit.list", {"limit": 1000})["lines"]
    check("connector (EUROPE)" in [line["target"] for line in lines], "the audit does not name the region")
    a.muster("export", "enable", "--all", "--yes")
    has_words(a.muster("registration", "disable", "--yes"), "the export continues")
    check("region" not in estate.problems(), "a disabled service has no region")


def test_rotated_meanwhile(site: Site) -> None:
    """The cluster key changes after the token was encrypted, while muster looks at an appliance.

    The caller asks once: the node repeats the call itself."""
    estate = site.estate
    a, b, _ = estate.machines
    a.muster("registration", "enable", "EUROPE", "--through", "connector")
    held = b.appliance.state(hold_at="version")["held"]
    with ThreadPoolExecutor() as pool:
        registering = pool.submit(a.call_once, "registration.register", {"token": "0" * 32, "deadline_ms": 60000}, 70)
        wait_for("muster looks at the appliance", lambda: b.appliance.state()["held"] > held)
        a.muster("cluster", "rotate-key", "--yes")
        b.appliance.state(hold_at="")
        registering.result()
    estate.check()
    check_equal("what is registered", estate.held(), [("connector", a.serial)])
    play(site, do.deregister)


def test_recovered_while_registering(site: Site) -> None:
    """The relay's machine is lost before the cloud has made the module."""
    estate = site.estate
    a, b, _ = estate.machines
    cloud = estate.cluster.cloud
    b.muster("registration", "enable", "AMERICAS", "--through", "relay", "--url", estate.relay_url)
    cloud.fault(method="POST", path=INSTANCES, action="status", status=503, count=0)
    b.muster("registration", "register", "--yes", "--no-wait")
    wait_for("the survivor knows", lambda: a.call("registration.status", {"stale": True})["state"] == "registering")
    estate.cluster.kill_together(estate.machines[1:])
    cloud.clear_faults()
    wait_for("a knows no leader", lambda: not a.status()["leader"], 30, PASSING)
    has_words(a.muster("cluster", "recover", "--yes"), "is handed over from b to this node")
    estate.cluster.nodes, estate.may_be_outdated = [a], True
    check_equal("the registered machine", estate.cluster.wait_registration("registered")["serial"], a.serial)
    estate.check()
    rejoin_all(site)
    play(site, do.compare_with_portal)
    play(site, do.deregister)


def test_restored(site: Site) -> None:
    """On the registered machine itself, and from before the present registration."""
    estate = site.estate
    a, b, _ = estate.machines
    play(site, do.register, "connector", b)
    site.save_snapshot()
    play(site, do.deregister)
    play(site, do.register, "relay", a)
    site.lose_all()
    site.restore(site.snapshot, b)
    estate.check()
    play(site, do.compare_with_portal)
