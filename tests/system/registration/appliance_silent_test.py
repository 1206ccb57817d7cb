"""As many appliances as are allowed, and all but one silent: muster looks at that one, and acts on it, before any of
the others has timed out. Some of them share its configuration.

SPDX-License-Identifier: Apache-2.0
"""
import socket
from concurrent.futures import ThreadPoolExecutor

from testenv.appliance import Appliance
from testenv.cluster import PASSING, Cluster, Node, World
from testenv.wait import Failure, check, check_equal, wait_for

SILENT = [f"a{i:02}" for i in range(63)]  # Their names come before that of the healthy one.


def add_all(node: Node, healthy: Appliance, port: int) -> None:
    """Nothing listens at the port yet, so each first look ends at once."""
    healthy.state(mode="Cluster", host="healthy", dictionaries={"cluster": {"muster_senders": [], "muster_urls": []}})
    host_key, certificate = healthy.endpoint("host_key"), healthy.endpoint("certificate")
    healthy.add_rest(node, "--host", healthy.endpoint("ssh"), "--host-key", host_key, "--cluster", "site",
                     "--machine", "healthy")
    healthy.state(user_key=node.call("appliance.access")["public_key"])
    node.muster("appliance", "login", "check", healthy.name)
    for i, name in enumerate(SILENT):
        node.call("appliance.add", {"name": name, "serial": name, "ssh": f"127.0.0.1:{port}", "host_key": host_key,
                                    "rest_url": f"https://127.0.0.1:{port}", "certificate": certificate,
                                    "password": "unused", "cluster": "site" if i % 2 else ""})
    with ThreadPoolExecutor(8) as pool:
        list(pool.map(lambda name: node.call("appliance.check", {"name": name}, 60), SILENT))


def problems(node: Node) -> dict[str, str]:
    return {one.get("topic"): one["what"] for one in node.call("cluster.status").get("problems", [])}


def looking(node: Node, audited: int) -> None:
    """A new leader begins a round of looks. The healthy appliance is the last in it, so no look has waited."""
    wait_for("the registration is seen", lambda: "unrecorded_registration:healthy" in problems(node), 60, PASSING)
    lines = node.call("audit.list", {"after": audited})["lines"]
    check_equal("the first look that ended", [one["target"] for one in lines if one["command"] == "entry_see"][0],
                "healthy: registered")
    found = problems(node)
    check(len(found) < 20 and "58 more appliances" in found["appliance_others"], f"no room is left: {found}")


def acting(node: Node, healthy: Appliance, pool: ThreadPoolExecutor) -> None:
    """A slow machine may miss the moment in which the silent ones are still called; one that waits always does."""
    def listed(domain: str) -> list[str] | None:
        states = {one["appliance"]: one["state"] for action in node.call("pivot.actions").get("actions", [])
                  if action["value"] == domain for one in action["outcomes"]}
        return list(states.values()) if states.get("healthy") == "done" else None

    for name in ("one", "two", "three", "four"):
        domain = f"{name}.example"
        pool.submit(node.call_once, "dictionary.add", {"observable": {"type": "domain", "value": domain},
                                                       "reason": "why"}, 60)
        states = wait_for(f"{domain} is listed", lambda: listed(domain), 60)
        check_equal("the term", healthy.state()["dictionaries"]["cluster"]["muster_senders"][-1], f"@{name}[.]example$")
        if states.count("asked") == len(SILENT):
            return
    raise Failure(f"the healthy gateway has waited for silent ones: {states}")


def test_silent_appliances_delay_no_other(world: World) -> None:
    with socket.socket() as listener:
        healthy = Appliance(world, "healthy", "S1")
        cluster = Cluster(world, 1)
        cluster.form()
        (node,) = cluster.nodes
        listener.bind(("127.0.0.1", 0))
        add_all(node, healthy, listener.getsockname()[1])
        audited = node.call("audit.list", {"limit": 1000})["lines"][-1]["sequence"]
        node.stop()
        healthy.state(registration="registered")
        listener.listen(8 * len(SILENT))
        node.start()
        looking(node, audited)
        with ThreadPoolExecutor(4) as pool:
            acting(node, healthy, pool)
            node.stop()
