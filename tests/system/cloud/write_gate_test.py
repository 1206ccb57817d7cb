"""Only a confirmed leader that is not paused writes to the outside. The simulated cloud's log is the witness.

SPDX-License-Identifier: Apache-2.0
"""
import os
import signal

import pytest
from testenv.cloud import SCOPES, Cloud
from testenv.cluster import PASSING, Cluster, Node, World
from testenv.ledger import Ledger, wait_delivered
from testenv.wait import check, check_equal, wait_for

EXIT_REFUSED = 3
MODULES = "/iroh/iroh-int/module-instance"


def log_position(cloud: Cloud) -> int:
    return cloud.json("/requests?limit=100000")["next"]


def writes(cloud: Cloud, since: int) -> list[str]:
    return [f"{one['method']} {one['path']}" for one in cloud.requests("/", since)
            if one["method"] not in ("GET", "HEAD") and not one["path"].endswith("/oauth2/token")]


def inbound(node: Node) -> str:
    return next(one["code"] for one in node.call("node.check")["findings"] if one["subject"] == "inbound")


def register_relay(world: World, cluster: Cluster) -> str:
    """Nothing listens at its URL, so every heartbeat writes the module anew."""
    node, url = cluster.leader(), f"https://127.0.0.1:{world.free_port()}"
    cluster.cloud.add_client("cid", "pw-123456", scopes=f"{SCOPES} integration")
    node.muster("credentials", "add", "main", "--client-id", "cid", "--region", "AMERICAS", "--password-file", "-",
                secret="pw-123456")
    node.muster("registration", "enable", "AMERICAS", "--through", "relay", "--url", url)
    check_equal("the way in, before registering", inbound(node), "inbound-later")
    node.muster("registration", "register", "--yes")
    wait_for("the cloud has tried the way in", lambda: inbound(node) == "inbound-fails", 60)
    return url


def restore_on_spare(world: World, cluster: Cluster, **settings: object) -> tuple[Node, int]:
    """The original is stopped, so that all requests after the returned position are the copy's."""
    original = cluster.nodes[0]
    path, key = (os.path.join(world.directory, name) for name in ("snapshot", "key"))
    original.muster("cluster", "recovery-key", key)
    original.muster("snapshot", "save", path)
    original.stop()
    spare = Node(world, "spare", cluster.cloud, **settings)
    spare.start_alone()
    since = log_position(cluster.cloud)
    spare.muster("snapshot", "restore", path, "--recovery-key-file", key, "--yes")
    wait_for("the copy is paused", lambda: spare.call("cluster.resume", {"trial": True})["was_paused"], 60, PASSING)
    return spare, since


@pytest.mark.parametrize("heartbeat_s", [1, 300])
def test_a_drill_leaves_the_relay_alone(world: World, heartbeat_s: int) -> None:
    cluster = Cluster(world, 1)
    cluster.form()
    cloud, url = cluster.cloud, register_relay(world, cluster)
    spare, since = restore_on_spare(world, cluster, device_heartbeat_s=heartbeat_s)
    looks = 3 if heartbeat_s == 1 else 1
    wait_for("the copy watches the module", lambda: len(cloud.requests(MODULES, since)) >= looks, 60)
    wait_for("nothing is blamed on the relay", lambda: not spare.call("registration.status").get("error"), 60)
    check("cluster resume" in spare.muster("cloud", "check", "--yes", expect=EXIT_REFUSED), "the check would write")
    settings = {one["name"]: one["value"] for one in spare.call("cluster.resume", {"trial": True})["settings"]}
    check_equal("what comes back", (settings["relay_url"], settings["api_client"]), (url, "main"))
    check_equal("writes of the paused copy", writes(cloud, since), [])

    spare.muster("cluster", "resume", "--yes")
    wait_for("the module is written without waiting for a heartbeat",
             lambda: any(one.startswith(f"PATCH {MODULES}") for one in writes(cloud, since)), 60)


def test_a_drill_may_ask_questions(world: World) -> None:
    cluster = Cluster(world, 1)
    cluster.form()
    cluster.add_credentials()
    cluster.register()
    spare, since = restore_on_spare(world, cluster)
    check_equal("the way in", inbound(spare), "inbound-untried")
    check_equal("writes of the paused copy", writes(cluster.cloud, since), [])
    spare.muster("pivot", "observe", "evil.example")
    check(cluster.cloud.requests("/iroh/iroh-enrich/observe", since), "a question is no write, although it is a POST")


def test_followers_export_nothing(world: World) -> None:
    """The cloud keeps one of two equal sightings, so only the callers' names would show a second exporter."""
    cluster = Cluster(world, 3, election_timeout_ms=5000)
    cluster.form()
    cluster.register()
    cluster.add_credentials()
    leader, ledger = cluster.leader(), Ledger(cluster)
    for seed in range(3):
        ledger.feed(300, seed).join()
        wait_delivered(cluster)
    callers = {one["user_agent"].split()[-1] for one in cluster.cloud.requests("/ctia")}
    check_equal("nodes that have exported", callers, {f"({leader.name})"})


def test_a_leader_that_is_cut_off_stops_writing_at_once(world: World) -> None:
    """It takes itself for the leader during five more heartbeats, each of which would write twice."""
    cluster = Cluster(world, 3, device_heartbeat_s=1, election_timeout_ms=5000)
    cluster.form()
    register_relay(world, cluster)
    leader, followers = cluster.leader(), cluster.followers()
    try:
        for node in followers:
            node.process.send_signal(signal.SIGSTOP)
        since = log_position(cluster.cloud)
        wait_for("it steps down", lambda: leader.status()["leader"] != leader.name, 60)
        late = writes(cluster.cloud, since)
    finally:
        for node in followers:
            node.process.send_signal(signal.SIGCONT)
    check(len(late) <= 1, f"only a write that had passed the gate may arrive: {late}")
