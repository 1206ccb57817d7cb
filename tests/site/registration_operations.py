"""What happens to a registration and to the machines of a life. Their rows are in life_operations.py.

What an operation's generator would choose can be given instead.

SPDX-License-Identifier: Apache-2.0
"""
import os
import random

from installation import PASSING, check, wait_for
from life_site import Site
from testenv.wait import check_equal
from registration_site import CLIENTS, EXCHANGES, Equipment, Estate, Machine, Place

REFUSED = 3
METHODS = ("appliance", "connector", "relay")


def has_words(text: str, *words: str) -> None:
    check(all(word in " ".join(text.split()) for word in words), f"{words} are not all in: {text}")


def any_member(estate: Estate, chance: random.Random) -> Machine:
    return chance.choice(estate.cluster.running())


def registered_machine(estate: Estate) -> Machine | None:
    serial = estate.cluster.registration()["serial"]
    return estate.machine_of(serial) if serial else None


def victim(estate: Estate, chance: random.Random) -> Machine:
    """Mostly the registered machine."""
    machine = registered_machine(estate)
    return machine if machine in estate.cluster.nodes and chance.random() < 0.7 else any_member(estate, chance)


# ---- The registration ----

def register(site: Site, chance: random.Random, method: str = "", machine: Machine | None = None) -> str:
    estate = site.estate
    method, machine = method or chance.choice(METHODS), machine or any_member(estate, chance)
    if method == "appliance" and machine.is_server and not site.is_upgraded:
        method = "connector"
    region = "AMERICAS" if method == "relay" else chance.choice(sorted(EXCHANGES))
    said = estate.cluster.registration()
    if (said["state"], said["region"], said.get("through")) != ("enabled", region, method):
        url = ["--url", estate.relay_url] if method == "relay" else []
        machine.muster("registration", "enable", region, "--through", method, *url)
    seen = [serial for how, serial in estate.held() if how == "appliance" and estate.is_watched]
    is_second = bool(set(seen) - ({machine.appliance.serial} if method == "appliance" else set()))
    if method == "appliance" and not is_second:
        machine.appliance.state(registration="registered")
    words = ["--token-file", "-"] if method == "connector" else ["--yes"]
    node = machine
    if method == "appliance" and machine.is_server:
        node, words = any_member(estate, chance), [*words, "--appliance", machine.appliance.name]
    text = node.muster("registration", "register", *words, secret=os.urandom(16).hex(),
                       expect=REFUSED if is_second else 0)
    return f"{machine.name} through {method} in {region}" + (
        f", refused: {text.split('[')[1].split(']')[0]}" if is_second else "")


def deregister(site: Site, chance: random.Random) -> str:
    estate = site.estate
    place, machine, node = estate.claimed(), registered_machine(estate), any_member(estate, chance)
    method, where = place
    if method == "appliance":
        machine.appliance.state(registration="not_registered")
    is_out_of_reach = where != estate.organisation if method == "relay" else (
        method == "connector" and machine not in estate.cluster.nodes)
    if is_out_of_reach:
        has_words(node.muster("registration", "deregister", "--yes", "--no-wait", expect=REFUSED), "--forget")
        return f"{place} is out of reach"
    node.muster("registration", "deregister", "--yes")
    check(place not in estate.held(), f"muster has deregistered {place}, and the simulators still hold it")
    return str(place)


def forget(site: Site, chance: random.Random) -> str:
    estate = site.estate
    place = estate.claimed()
    any_member(estate, chance).muster("registration", "deregister", "--forget", "--yes")
    return str(place)


def hand_over(site: Site, chance: random.Random) -> str:
    estate = site.estate
    heirs = [one for one in estate.cluster.running() if one is not registered_machine(estate)]
    heir, is_movable = chance.choice(heirs), estate.claimed()[0] == "relay"
    heir.muster("registration", "hand-over", heir.name, "--yes", expect=0 if is_movable else REFUSED)
    return f"to {heir.name}" + ("" if is_movable else ", refused")


def register_by_hand(site: Site, chance: random.Random, machine: Machine | None = None) -> str:
    """Somebody registers an appliance, and tells nobody."""
    estate = site.estate
    machine = machine or chance.choice(estate.machines)
    machine.appliance.state(registration="registered")
    estate.look(machine)
    return machine.name


def deregister_by_hand(site: Site, _chance: random.Random) -> str:
    """Somebody deregisters the cluster's appliance, and tells nobody."""
    estate = site.estate
    machine = registered_machine(estate)
    machine.appliance.state(registration="not_registered")
    estate.look(machine)
    check(f"registration_gone:{machine.appliance.name}" in estate.problems(), "the loss is not reported")
    return machine.name


def compare_with_portal(site: Site, chance: random.Random) -> str:
    """The administrator does what muster advises."""
    estate = site.estate
    if estate.claimed() not in [None, *estate.held()]:
        forget(site, chance)
    others = [place for place in estate.held() if place != estate.claimed()]
    for place in others:
        estate.delete_in_portal(place)
    estate.look(*estate.machines)
    said = estate.cluster.registration()
    if said.get("unconfirmed") or (said.get("through") == "connector" and estate.may_be_outdated and said["serial"]):
        context = estate.machine_of(said["serial"]).connector.ask()["context"]
        if context["settings"]["exchange"]["fqdn"] != EXCHANGES[said["region"]]:
            estate.delete_in_portal(estate.claimed())
            forget(site, chance)
    if any(estate.cluster.registration().get(doubt) for doubt in ("outdated", "leftovers", "unconfirmed")):
        any_member(estate, chance).muster("registration", "confirm", "--yes")
    estate.may_be_outdated = False
    check_equal("what is registered", estate.held(), [estate.claimed()] if estate.claimed() else [])
    left = [topic for topic in estate.problems() if topic.startswith(("leftover", "registration-outdated"))]
    check_equal("the doubts that are left", left, [])
    return f"deleted {others}"


# ---- API clients ----

def change_client(site: Site, chance: random.Random, client: str = "", replaces: bool | None = None) -> str:
    """By selecting the one with this name, or by giving its id to the selected one."""
    estate = site.estate
    stored = estate.cluster.call("credentials.list")["credentials"]
    client, node = client or chance.choice(sorted(CLIENTS)), any_member(estate, chance)
    names = [one["name"] for one in stored if one["client_id"] == client]
    if not names or (chance.random() < 0.4 if replaces is None else replaces):
        selected = next(one["name"] for one in stored if one["selected"])
        words = ["add", selected, "--replace", "--client-id", client, "--password-file", "-"]
    else:
        words = ["select", names[0]]
    if CLIENTS[client] != estate.organisation:
        has_words(node.muster("credentials", *words, secret=client, expect=REFUSED), estate.organisation,
                  CLIENTS[client], "--yes")
        words.append("--yes")
    node.muster("credentials", *words, secret=client)
    estate.organisation = CLIENTS[client]
    return f"{words[0]} {client} of {estate.organisation}"


# ---- Machines ----

def outage(site: Site, chance: random.Random, machine: Machine | None = None) -> str:
    """A connector that is deregistered meanwhile waits for its machine."""
    estate = site.estate
    machine = machine or victim(estate, chance)
    is_waiting = estate.claimed() == ("connector", machine.serial)
    machine.kill()
    if is_waiting:
        node = estate.cluster.leader()
        node.muster("registration", "deregister", "--yes", "--no-wait")
        wait_for("status names the way out",
                 lambda: "--forget" in estate.problems().get("registration", {}).get("remedy", ""), 20)
        has_words(node.muster("cluster", "remove", machine.name, "--yes", expect=REFUSED), "--forget")
    estate.cluster.restart_dead()
    estate.cluster.wait_voters(3)
    return machine.name + (", while it is deregistered" if is_waiting else "")


def remove(site: Site, chance: random.Random, machine: Machine | None = None) -> str:
    estate = site.estate
    machine = machine or victim(estate, chance)
    machine.kill()
    estate.cluster.leader().muster("cluster", "remove", machine.name, "--force", "--yes")
    estate.cluster.nodes.remove(machine)
    estate.cluster.wait_voters(1)
    return machine.name


def rejoin(site: Site, chance: random.Random, machine: Machine | None = None) -> str:
    estate = site.estate
    machine = machine or chance.choice(estate.outsiders())
    is_reinstalled = (machine.is_stranded or machine.settings["store_size_max_mib"] != site.model.store_size_max >> 20
                      or chance.random() < 0.5)
    if is_reinstalled:
        site.start_alone(machine)
    else:
        site.start(machine)
    admit(estate, machine)
    return machine.name + (", reinstalled" if is_reinstalled else "")


def join_with_forgotten(site: Site, chance: random.Random, machine: Machine | None = None) -> str:
    """A machine registers its connector on its own, forgets that, and joins."""
    machine = machine or site.spare(chance)
    site.estate.watch()
    site.start_alone(machine)
    machine.muster("registration", "enable", "AMERICAS", "--through", "connector")
    machine.muster("registration", "register", "--token-file", "-", secret=os.urandom(16).hex())
    machine.muster("registration", "deregister", "--forget", "--yes")
    admit(site.estate, machine)
    return machine.name


def admit(estate: Estate, machine: Machine) -> None:
    def listed() -> set[Place]:
        return set(map(estate.place_of, estate.cluster.registration().get("leftovers", [])))
    before = listed()
    place = ("appliance", machine.serial)
    if estate.is_watched and place in estate.held() and place != estate.claimed():
        token = estate.cluster.call("cluster.token.create")["token"]
        has_words(machine.muster("cluster", "join", "--yes", "--token-file", "-", secret=token, expect=REFUSED),
                  "seen_registered")
        estate.delete_in_portal(place)
    estate.cluster.join(machine)
    estate.cluster.nodes.append(machine)
    estate.cluster.wait_voters(3 if len(estate.cluster.nodes) == 3 else 1)
    check_equal("the doubts without a reason that the join brought", listed() - before - set(estate.held()), set())


def drill(site: Site, _chance: random.Random) -> str:
    """A backup is restored on a spare host while the cluster runs, and somebody tries to deregister there."""
    estate = site.estate
    before = estate.held(), estate.claimed()
    spare = Machine(site.world, f"drill{len(site.world.nodes)}", site.cloud, Equipment.CONNECTOR)
    spare.start_alone()
    spare.muster("snapshot", "restore", site.back_up("drill"), "--recovery-key-file", site.key_path, "--yes")
    wait_for("the copy leads", lambda: spare.status(stale=False)["standing"] == "member", ignore=PASSING)
    check(spare.call("registration.status")["outdated"], "the copy does not doubt its registration")
    spare.call("credentials.verify", {"name": "main"})
    if estate.claimed() and estate.claimed()[0] != "appliance":
        has_words(spare.muster("registration", "deregister", "--yes", expect=REFUSED), "cluster resume")
    spare.stop()
    check(spare.serial not in str(estate.modules()), "the copy has rewritten the relay's module")
    check_equal("what the copy's connector was asked", spare.connector.ask()["calls"], [])
    check_equal("the registrations after the drill", (estate.held(), estate.claimed()), before)
    return f"with {estate.claimed()}"


def recover(site: Site, chance: random.Random, survivor: Machine | None = None) -> str:
    estate = site.estate
    lost = victim(estate, chance)
    survivor = survivor or chance.choice([one for one in estate.cluster.nodes if one is not lost])
    holder = registered_machine(estate)
    index = estate.cluster.leader().status()["commit_index"]
    wait_for(f"{survivor.name} is up to date", lambda: survivor.status()["commit_index"] >= index, 30, PASSING)
    estate.cluster.kill_together([one for one in estate.cluster.nodes if one is not survivor])
    wait_for(f"{survivor.name} knows no leader", lambda: not survivor.status()["leader"], 30, PASSING)
    plan = survivor.muster("cluster", "recover", "--yes")
    estate.cluster.nodes = [survivor]
    estate.may_be_outdated = True
    estate.cluster.wait_voters(1)
    estate.check()
    has_words(plan, "registration", *([holder.name] if holder else []))
    return f"on {survivor.name}"
