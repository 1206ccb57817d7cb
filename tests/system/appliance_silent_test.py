#!/usr/bin/env python3
"""As many appliances as are allowed, and all but one silent: muster looks at that one, and acts on it, before any of
the others has timed out. Some of them share its configuration.

SPDX-License-Identifier: Apache-2.0
"""
import socket
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack

from muster_cluster import PASSING, Cluster, Node, World
from muster_wait import check, check_equal, wait_for
from simulated_appliance import Appliance

SILENT = [f"a{i:02}" for i in range(63)]  # Their names come before that of the healthy one.
MID = 7


def add_all(node: Node, healthy: Appliance, port: int) -> None:
    """Nothing listens at the port yet, so each first look ends at once."""
    healthy.state(mode="Cluster", host="healthy", dictionaries={"cluster": {"muster_senders": []}},
                  quarantined=[{"quarantine": "", "mid": MID, "esa_mid": 0, "sender": "a@example.org", "subject": "",
                                "recipients": ["b@example.com"], "received": int(time.time()) - 600}])
    host_key, certificate = healthy.endpoint("host_key"), healthy.endpoint("certificate")
    healthy.add_rest(node, "--host", healthy.endpoint("ssh"), "--host-key", host_key, "--cluster", "site",
                     "--machine", "healthy")
    healthy.state(user_key=node.call("appliance.access")["public_key"])
    node.muster("appliance", "check", healthy.name)
    for i, name in enumerate(SILENT):
        node.call("appliance.add", {"name": name, "serial": name, "ssh": f"127.0.0.1:{port}", "host_key": host_key,
                                    "rest_url": f"https://127.0.0.1:{port}", "certificate": certificate,
                                    "password": "unused", "cluster": "site" if i % 2 else ""})
        node.call("appliance.check", {"name": name})


def problems(node: Node) -> dict[str, str]:
    return {one.get("topic"): one["what"] for one in node.call("cluster.status").get("problems", [])}


def looking(node: Node, listener: socket.socket, stack: ExitStack) -> None:
    """A new leader begins a round of looks. No visit waits for another, so it takes little longer than one look."""
    wait_for("the registration is seen", lambda: "unrecorded_registration:healthy" in problems(node), 60, PASSING)
    for _ in SILENT:
        stack.enter_context(listener.accept()[0])
    check("in time" not in str(node.call("appliance.access")), "a look has waited for a silent appliance")
    found = problems(node)
    check(len(found) < 20 and "58 more appliances" in found["appliance_others"], f"no room is left: {found}")


def acting(node: Node, healthy: Appliance, pool: ThreadPoolExecutor) -> None:
    def states(number: int) -> dict[str, str]:
        actions = node.call("pivot.actions").get("actions", [])[::-1]
        return {one["appliance"]: one["state"] for one in actions[number]["outcomes"]} if actions[number:] else {}

    for number, domain in enumerate(("one.example", "two.example")):
        pool.submit(node.call_once, "dictionary.add", {"observable": {"type": "domain", "value": domain},
                                                       "reason": "why"}, 60)
        wait_for(f"{domain} is listed", lambda: states(number).get("healthy") == "done", 60)
    node.muster("quarantine", "delete", "spam", "healthy", str(MID), "--reason", "why", "--yes")
    node.muster("records", "search", "from:ann")  # It needs a worker thread.
    check_equal("the first listing meanwhile", states(0), {**dict.fromkeys(SILENT, "asked"), "healthy": "done"})
    state = healthy.state()
    check_equal("what the gateway did", (state["dictionaries"]["cluster"]["muster_senders"], state["deleted"]),
                (["@one[.]example$", "@two[.]example$"], [MID]))


def main() -> None:
    with World("appliance_silent") as world, socket.socket() as listener, ExitStack() as stack:
        healthy = Appliance(world, "healthy", "S1")
        cluster = Cluster(world, 1)
        cluster.form()
        (node,) = cluster.nodes
        listener.bind(("127.0.0.1", 0))
        listener.settimeout(60)
        add_all(node, healthy, listener.getsockname()[1])
        node.stop()
        healthy.state(registration="registered")
        listener.listen(4 * len(SILENT))
        node.start()
        looking(node, listener, stack)
        with ThreadPoolExecutor(2) as pool:
            acting(node, healthy, pool)
            node.stop()


if __name__ == "__main__":
    main()
