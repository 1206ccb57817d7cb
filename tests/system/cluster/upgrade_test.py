"""Rolling upgrades: from the previous release to this version, and on to one that pretends to be the next.

The next version is this tree built with MUSTER_NEXT: one more command, the next level, a higher
version of the peer protocol. One node after the other is upgraded while records are fed and exported;
the new command must be refused until the last one is, and a node of the version before is refused
from then on. Before that, all are upgraded with the level held, and go back.

SPDX-License-Identifier: Apache-2.0
"""
import os
import subprocess

import pytest

from testenv.cluster import PASSING, Cluster, Node, World
from testenv.ledger import Ledger, check_replicas, wait_delivered
from testenv.releases import PREVIOUS, release_build
from testenv.rpc import RpcError
from testenv.wait import Failure, check, check_equal, wait_for

ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__)))))
LEVEL = 9  # Of this version: STORE_LEVEL in store/command.h. The next one's is one higher.
UNKNOWN_METHOD = 2
EXIT_ERROR = 1


def build_next():
    """Where the next version's musterd is; built if need be."""
    for argv in (["cmake", "--preset", "next"], ["cmake", "--build", "build/next", "--target", "musterd"]):
        done = subprocess.run(argv, cwd=ROOT, capture_output=True, check=False)
        if done.returncode != 0:
            raise Failure(f"{' '.join(argv)}: {done.stdout.decode()[-2000:]}{done.stderr.decode()[-2000:]}")
    return os.path.join(ROOT, "build/next/server/musterd")


def upgrade(node, binary):
    node.stop()
    node.binary = binary
    node.start()
    wait_for(f"{node.name} follows", lambda: node.status()["leader"], 30, PASSING)


def probe(node, text):
    """None, or the error of the command that only the next version knows."""
    try:
        node.call("next.probe", {"name": text})
    except RpcError as problem:
        return problem
    return None


def level_of(cluster):
    return cluster.leader().status(stale=False)["level"]


def versions(cluster: Cluster) -> set[str]:
    return {member["version"] for member in cluster.leader().status(stale=False)["members"]}


def lead(cluster, node):
    def leads():
        if cluster.leader().name != node.name:
            cluster.leader().muster("cluster", "transfer", node.name)
        return cluster.leader().name == node.name
    wait_for(f"{node.name} leads", leads, 60, (*PASSING, Failure))


def check_mixed(cluster, upgraded, older):
    """Two versions: nothing new is used, and status says who is behind."""
    lead(cluster, upgraded)
    problem = probe(upgraded, "too early")
    check(problem is not None and "[level]" in problem.message, f"the new command, not known to all: {problem}")
    check_equal("the level while one node is older", level_of(cluster), LEVEL)

    def said():
        problems = [entry["what"] for entry in upgraded.status(stale=False)["problems"]]
        return any("still runs" in what and what.endswith("-next") for what in problems) or None
    wait_for("status says that two versions run", said, 30, PASSING)
    lead(cluster, older)
    problem = probe(upgraded, "passed on to an older leader")
    check(problem is not None, "an older leader carried out a command that it cannot know")


def check_old_one_is_kept_out(cluster, world, old):
    """Neither a new node of the version before, nor a member that went back to it."""
    late = Node(world, "e", cluster.cloud)
    late.start()
    wait_for("the late node leads itself", lambda: late.status()["leader"] == "e", 30, PASSING)
    token = cluster.leader().muster("cluster", "token", "create").strip()
    said = late.muster("cluster", "join", "--token-file", "-", "--yes", secret=token, expect=3)
    check("older version than the cluster requires" in said, f"an older node was refused without the reason: {said}")
    back = cluster.followers()[0]
    back.stop()
    new = back.binary
    back.binary = old
    back.spawn()
    back.must_live = False
    code = back.process.wait(60)
    check(code != 0 and "install a newer one" in back.tail(), f"the older program on new data: {code}\n{back.tail()}")
    back.binary = new
    back.start()


def join_and_leave(cluster, world, new):
    """A new node of the next version joins a cluster of this one, which goes on using what all know."""
    newer = Node(world, "n", cluster.cloud)
    newer.binary = new
    newer.start()
    wait_for("the newer node leads itself", lambda: newer.status()["leader"] == "n", 30, PASSING)
    cluster.join(newer)
    check_equal("the level with a newer member", level_of(cluster), LEVEL)
    problem = probe(newer, "passed on to a leader of this version")
    check(problem is not None, "a leader of this version carried out a command that it cannot know")
    newer.muster("cluster", "leave", "--yes")
    wait_for("the newer node is standalone", lambda: newer.status(stale=False)["standing"] == "standalone", 30, PASSING)
    newer.stop()


def hold_and_go_back(cluster, old, new):
    """The hold of one node binds a leader that has none. The older version ignores the variable."""
    holder = cluster.nodes[0]
    holder.environment["MUSTER_HOLD_LEVEL"] = "1"
    for node in cluster.nodes:
        upgrade(node, new)
    lead(cluster, cluster.nodes[1])

    def is_held():
        status = cluster.leader().status(stale=False)
        return (all(member["version"].endswith("-next") for member in status["members"]
                    if member["standing"] == "member") and [each["what"] for each in status.get("problems", [])])
    problems = wait_for("all run the next version", is_held, 30, PASSING)
    check(any(f"the feature level is held at {LEVEL} by {holder.name}:" in what for what in problems),
          f"the hold: {problems}")
    check(not any("still runs" in what for what in problems), f"a holder is taken for an older node: {problems}")
    problem = probe(cluster.leader(), "while the level is held")
    check(problem is not None and "[level]" in problem.message, f"the new command, with the level held: {problem}")
    for node in cluster.nodes[:2]:
        # It warns before it asks. A node cannot remove itself, so nothing changes.
        said = node.muster("cluster", "remove", node.name, "--yes", expect=3)
        check_equal(f"a warning about {node.name}: {said}", "no node can go back" in said, node is holder)
    lead(cluster, holder)
    for node in cluster.nodes[:0:-1]:
        upgrade(node, old)
    upgrade(holder, old)
    check_equal("the level after going back", level_of(cluster), LEVEL)
    holder.environment.clear()


def test_to_the_next_version(world: World) -> None:
    new = build_next()
    cluster = Cluster(world)
    old = world.program("musterd")
    cluster.form()
    cluster.register()
    cluster.add_credentials()
    ledger = Ledger(cluster)
    cluster_id = cluster.call("cluster.status")["cluster_id"]
    feed = ledger.feed(3000, "upgrade")
    check_equal("the level of this version", level_of(cluster), LEVEL)
    join_and_leave(cluster, world, new)
    hold_and_go_back(cluster, old, new)
    leader = cluster.leader()
    order = [*(node for node in cluster.nodes if node is not leader), leader]
    upgrade(order[0], new)
    upgrade(order[1], new)
    check_mixed(cluster, order[0], order[2])
    joiner = Node(world, "d", cluster.cloud)  # Of this version, while the next one leads.
    lead(cluster, order[1])
    joiner.start()
    wait_for("d leads itself", lambda: joiner.status()["leader"] == "d", 30, PASSING)
    cluster.join(joiner, through=order[1])
    cluster.nodes.append(joiner)  # Not sooner: what it is fed while it stands alone is not the cluster's.
    upgrade(order[2], new)
    upgrade(joiner, new)
    wait_for("the level is raised when the last one is upgraded",
             lambda: level_of(cluster) == LEVEL + 1, 60, PASSING)

    def probed():
        problem = probe(cluster.leader(), "now")
        check(problem is None or problem.code < 1000, f"the new command, known to all: {problem}")
        return problem is None
    wait_for("the new command is carried out", probed, 30, PASSING)
    check_old_one_is_kept_out(cluster, world, old)
    feed.join()
    wait_delivered(cluster)
    index = check_replicas(cluster)
    count = ledger.check_cloud(cluster_id)
    lines = [line["command"] for line in cluster.call("audit.list", {"limit": 1000})["lines"]]
    check_equal("lines of the new command in the audit", lines.count("next_probe"), 1)
    check("level_raise" in lines, f"the audit does not say that the level was raised: {lines}")
    print(f"upgraded under load: {count} records, each once; replicas agree at {index}")


@pytest.mark.previous_release
def test_from_the_previous_release(world: World) -> None:
    """The old programs form the cluster. Each version then leads the other, under load."""
    current, world.build = world.build, release_build(PREVIOUS)
    cluster = Cluster(world)
    cluster.form()
    cluster.register()
    cluster.add_credentials()
    ledger = Ledger(cluster)
    cluster_id = cluster.call("cluster.status")["cluster_id"]
    ledger.feed(500, "before").join()
    check_equal("the versions at first", versions(cluster), {PREVIOUS})
    world.build = current
    for number, node in enumerate(cluster.nodes):
        feed = ledger.feed(500, f"upgrade {number}")
        upgrade(node, world.program("musterd"))
        for leader in (node, cluster.nodes[-1]):
            lead(cluster, leader)
        feed.join()
        record = node.call("records.search", {"limit": 1})["records"][0]["record"]
        named = {"serial": record["serial"], "mid": record["mid"]}
        wait_for("a message has its steps, whoever leads",
                 lambda: node.call("records.show", named)["records"][0].get("steps"), 30, PASSING)
        start_ms = record["start_ms"]
        top = {"kind": "sender", "from_ms": start_ms, "until_ms": start_ms + 3_600_000, "limit": 5000}
        wait_for("a long top list, whoever leads", lambda: node.call("report.top", top).get("values"), 30, PASSING)
        check_equal("the audit log's lines of responses, whoever leads",
                    node.call("audit.list", {"action": "response"}).get("lines", []), [])
    version = cluster.nodes[0].call("node.version")["version"]
    check(version != PREVIOUS, "this tree has the version of the previous release")
    wait_for("all members run this version", lambda: versions(cluster) == {version}, 60, PASSING)
    wait_for("the cluster has this version's level", lambda: level_of(cluster) == LEVEL, 60, PASSING)
    wait_delivered(cluster)
    check_replicas(cluster)
    check_equal("the records in the cloud", ledger.check_cloud(cluster_id), 2000)
    cluster.wait_registration("registered")
