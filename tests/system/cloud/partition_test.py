"""A leader that is cut off from the others, but not from the cloud.

Each node lives in a network namespace of its own on one bridge with the simulated cloud. Packets
between nodes are dropped silently, as a broken network does it. The leader that is alone then must
not export, not answer reads that promise to be true, and not accept writes, each time saying why;
its stale answers say how old they are; afterwards all converge.

Needs root. If namespaces cannot be made the test fails and says so.

SPDX-License-Identifier: Apache-2.0
"""
import socket
import time

from testenv.cloud import Cloud
from testenv.cluster import PASSING, SLOWNESS, Cluster, Node, World
from testenv.ledger import Ledger, check_replicas, wait_delivered
from testenv.network import Network
from testenv.rpc import NO_QUORUM, TIMEOUT, UNREACHABLE, Lost, RpcError
from testenv.wait import Failure, check, check_equal, wait_for

ATTEMPTS = 3  # To see a follower come back while the leader leads on.
DEADLINE_MAX_MS = 120_000  # Of a call.


def refusal_of(node, method, params, timeout_s=15):
    """The error of a call that must not succeed; None while it still may."""
    try:
        node.call_once(method, params, timeout_s)
    except RpcError as problem:
        return problem
    return None


def wait_alone(node):
    """Until the node knows that it is alone, and who is away."""
    def knows():
        problem = refusal_of(node, "export.status", {"deadline_ms": 2000})
        if problem is None:
            return None
        check(problem.code in (NO_QUORUM, UNREACHABLE, TIMEOUT), f"{node.name} alone refuses a read with {problem}")
        return problem if "voters reachable" in problem.message else None
    return wait_for(f"{node.name} knows that it has no quorum, and who is away", knows, 5, (Lost, OSError))


def bundles_of(cloud, node):
    exporters = cloud.json("/exporters")["exporters"]
    return sum(row["bundles"] for row in exporters if f"({node.name})" in row["user_agent"])


def requests_of(cloud, node):
    requests = cloud.requests("/ctia")
    return sum(1 for row in requests if f"({node.name})" in (row["user_agent"] or ""))


def check_says_why(what, problem, others):
    check_equal(f"{what}: error code", problem.code, NO_QUORUM)
    check("no quorum: 1 of 3 voters reachable" in problem.message, f"{what} does not say why: {problem.message}")
    check("); nothing was changed" in problem.message, f"{what} does not say what is now: {problem.message}")
    for other in others:
        check(other.name in problem.message, f"{what} does not name {other.name}: {problem.message}")


def check_alone(cluster, ledger, alone, others):
    """What a node without the others may not do, and what it still does."""
    check_says_why("a read", wait_alone(alone), others)
    mids = ledger.reserve(10)
    # The refusal comes at once: a node that waited for this deadline would outlast the call's time-out.
    problem = refusal_of(alone, "records.submit", {**ledger.params(mids), "deadline_ms": DEADLINE_MAX_MS},
                         DEADLINE_MAX_MS / 2000 / SLOWNESS)
    check(problem is not None, "a node that is alone accepted records")
    check_says_why("a write", problem, others)
    ledger.refused.update(mids)
    for method, params in (("registration.disable", {}), ("cluster.token.create", {}), ("export.pause", {}),
                           ("cluster.status", {}), ("records.search", {"key": "mid", "value": "1"})):
        problem = refusal_of(alone, method, params)
        check(problem is not None, f"{method} was answered without a quorum")
        check_says_why(method, problem, others)
    out = alone.muster("export", "status", expect=4)
    check("no quorum" in out, f"the tool does not say why: {out}")


def check_stale(alone):
    """A stale answer is given, says that it is one, and grows older."""
    first = alone.status()["freshness"]
    check(first["stale"], f"not said to be stale: {first}")

    def older():
        again = alone.status()["freshness"]
        return again["stale"] and again["age_ms"] > first["age_ms"] and again["age_ms"] > 100
    wait_for("the stale answer grows older", older, 10)
    found = alone.call("records.search", {"key": "mid", "value": "1", "stale": True})
    check(len(found["records"]) == 1 and found["freshness"]["stale"], f"a stale search: {found}")
    reads = [row["method"] for row in alone.call("rpc.describe")["methods"] if row["routing"] == "read"]
    check(len(reads) > 10, f"the reads that the node describes: {reads}")
    for method in reads:
        # Between nodes, and never stale; there is no case or alert; and what the cloud says.
        if method in ("cluster.standing", "case.show", "case.refresh", "case.wave", "case.left", "case.report",
                      "alert.show", "removal.progress") \
                or method.startswith("pivot."):
            continue
        day = {"from_ms": 1767225600000, "until_ms": 1767312000000}
        params = {"records.search": {"key": "mid", "value": "1"}, "records.show": {"mid": 1}, "report.flow": day,
                  "records.explain": {"key": "query", "value": "mid:1"},
                  "report.indicators": {"text": "example.org"}, "delivery.addresses": {"name": "Ann Lee"},
                  "report.triage": {"mails": [{"message_id": "1@example.org"}]},
                  "report.affected": {"search": {"key": "mid", "value": "1"}},
                  "report.reported": {"since_ms": day["from_ms"], "until_ms": day["until_ms"]},
                  "report.top": {**day, "kind": "sender"}}.get(method, {})
        freshness = alone.call(method, dict(params, stale=True)).get("freshness", {})
        check(freshness.get("stale"), f"{method} does not say that it is stale: {freshness}")
        check(freshness["age_ms"] > 100, f"{method} does not say how old it is: {freshness}")
    status = alone.status()
    check(not status["quorum"], "a node that is alone says that it has a quorum")
    check(status["problems"], "a node that is alone lists no problem")


def cut_leader(cluster, network, ledger, rounds):
    leader = cluster.leader()
    others = [node for node in cluster.nodes if node is not leader]
    feed = ledger.feed(2000, rounds)
    feed.wait_taken(500)
    network.cut(leader.name, [node.name for node in others])
    wait_for("another node leads", lambda: any(
        node.status()["leader"] == node.name for node in others), 30, PASSING)
    check_alone(cluster, ledger, leader, others)
    sent = bundles_of(cluster.cloud, leader)
    asked = requests_of(cluster.cloud, leader)
    check_stale(leader)
    feed.join()
    mine = wait_for("one of the others leads", lambda: [one for one in others if one.status()["leader"] == one.name])
    wait_for("the others export", lambda: mine[0].call("export.status")["pending"] == 0, 60, PASSING)
    check_equal("bundles that the deposed leader sent", bundles_of(cluster.cloud, leader), sent)
    check_equal("requests of the deposed leader", requests_of(cluster.cloud, leader), asked)
    network.heal()
    return f"leader {leader.name} cut off, {mine[0].name} went on"


def cut_all(cluster, network, ledger, rounds):
    """Nobody sees anybody: nobody leads, and nothing moves."""
    names = [node.name for node in cluster.nodes]
    ledger.feed(200, rounds).join()
    for name in names:
        network.cut(name, [other for other in names if other != name])
    for node in cluster.nodes:
        check_says_why(f"{node.name} alone", wait_alone(node), [other for other in cluster.nodes if other is not node])
    before = cluster.cloud.summary()["bundles"]
    mids = ledger.reserve(5)
    for node in cluster.nodes:
        check(refusal_of(node, "records.submit", ledger.params(mids)) is not None, f"{node.name} accepted records")
    ledger.refused.update(mids)
    check_equal("bundles while nobody leads", cluster.cloud.summary()["bundles"], before)
    network.heal()
    return "everybody cut off from everybody"


def cut_follower(cluster, network, ledger, rounds):
    """A follower that comes back does not depose the leader (it asks before it stands). The others may have
    elected another while it was away, and while it comes back, on a machine that is too busy: then once more."""
    for attempt in range(ATTEMPTS):
        told = come_back(cluster, network, ledger, f"{rounds}/{attempt}")
        if told:
            return told
    raise Failure(f"a follower that came back deposed the leader, {ATTEMPTS} times")


def come_back(cluster, network, ledger, rounds):
    """None if the leader was deposed."""
    leader = cluster.leader()
    away = cluster.followers()[0]
    network.cut(away.name, [node.name for node in cluster.nodes if node is not away])
    ledger.feed(2000, rounds).join()
    wait_alone(away)
    check_stale(away)
    leader = wait_for("the others have a leader", lambda: next(
        (node for node in cluster.nodes if node is not away and node.status()["leader"] == node.name), None),
        30, PASSING)
    term = leader.status()["term"]
    network.heal()
    wait_for(f"{away.name} follows again", lambda: away.status()["leader"], 30, PASSING)
    if (cluster.leader().name, leader.status()["term"]) != (leader.name, term):
        return None
    return f"follower {away.name} cut off and back, {leader.name} still leads in term {term}"


def leader_dies(cluster: Cluster) -> None:
    """The followers, without a link to each other, do not take each other for dead during one election time-out."""
    leader, follower = cluster.leader(), cluster.followers()[0]
    grace_ends = time.monotonic() + follower.settings["election_timeout_ms"] / 1000
    leader.kill()

    def answers() -> bool:
        problem = refusal_of(follower, "cluster.status", {})
        alarm = problem is not None and "voters reachable" in problem.message
        check(not alarm or time.monotonic() > grace_ends, f"a false alarm: {problem}")
        return problem is None
    wait_for("the two others have a leader", answers, 30, (Lost, OSError))
    cluster.restart_dead()


def test_whoever_is_cut_off_says_so_and_all_converge(world: World) -> None:
    names = ["a", "b", "c"]
    network = Network(world, names)
    cluster = Cluster(world, 0, Cloud(world, network.address(None)))
    cluster.nodes = [Node(world, name, cluster.cloud, network.address(name), network.inside(name))
                     for name in names]
    cluster.form()
    cluster.register_relay()
    ledger = Ledger(cluster)
    cluster_id = cluster.call("cluster.status")["cluster_id"]
    for number, cut in enumerate((cut_leader, cut_follower, cut_all, cut_leader)):
        told = cut(cluster, network, ledger, number)
        wait_delivered(cluster)
        index = check_replicas(cluster)
        count = ledger.check_cloud(cluster_id)
        check_equal("modules", cluster.cloud.modules(), [cluster.registration()["device_id"]])
        print(f"{cut.__name__}: {told}; healed: {count} records, each once; replicas agree at {index}", flush=True)
    leader_dies(cluster)


def test_the_network_of_a_killed_test_is_replaced(world: World) -> None:
    Network(world, ["left"])
    network = Network(world, ["a"])
    with socket.create_server((network.address(None), 0)) as server:
        network.run(*network.inside("a"), "bash", "-c", ": >/dev/tcp/{}/{}".format(*server.getsockname()))
        assert server.accept()[1][0] == network.address("a")
