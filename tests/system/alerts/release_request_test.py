"""The help desk asks for a release, an operator decides, and the help desk learns the outcome but no content.

SPDX-License-Identifier: Apache-2.0
"""
import time

import pytest

from testenv.appliance import Appliance
from testenv.cluster import PASSING, Cluster, Node, World
from testenv.feed import Feed, run
from testenv.log_lines import DELIVERED, HELD, SENDER, START_S, lines
from testenv.marked_mail import MARK, mail
from testenv.rpc import RpcClient, RpcError
from testenv.stored import DAY_S, alerts
from testenv.tls import tls_to
from testenv.wait import Failure, contains, wait_for

RELEASED = ('MID {mid} released from quarantine "Policy" (manual) t=9\nMID {mid} released from all quarantines\n'
            + DELIVERED + "\nMessage finished MID {mid} done")


def wait_for_level(node: Node) -> None:
    wait_for("the cluster has its level", lambda: node.status()["level"] >= 5, 30, PASSING)


def add_help_desk(node: Node, at: Node) -> tuple[str, ...]:
    """The options with which the tool calls `at` as hana."""
    wait_for_level(node)
    node.muster("user", "add", "hana", "helpdesk", "--directory", node.directory)
    return ("--address", at.settings["rpc_listen"], "--certificate", f"{node.directory}/hana.crt",
            "--key", f"{node.directory}/hana.key")


def ask(node: Node, mid: int, name: str, **more: int | str) -> dict:
    return node.call("release.ask", {"serial": "MX", "mid": mid, "recipient": f"{name}@corp.example", **more})


def wait_for_states(node: Node | Cluster, *states: str) -> None:
    """Of all requests, the oldest first."""
    wait_for(f"the requests are {states}",
             lambda: tuple(one["state"] for one in node.call("release.list")["requests"])[::-1] == states, 30, PASSING)


def row(number: int, mid: int, name: str, quarantine: str = "Policy") -> dict:
    return {"quarantine": quarantine, "mid": number, "esa_mid": mid, "sender": SENDER, "subject": MARK,
            "recipients": [f"{name}@corp.example"], "received": START_S}


def test_a_name_leads_to_one_message(world: World, node: Node, feed: Feed) -> None:
    gateway = Appliance(world, "esa1", "MX")
    gateway.add_rest(node)
    feed.mail("MX", "".join(lines(mid, "ann", HELD, subject=MARK) for mid in (1, 2, 3)))
    feed.mail("OTHER", lines(1, "ben", HELD, subject=MARK))
    feed.mail("MX", lines(2, "cat", HELD, subject=MARK), START_S - 5 * DAY_S)
    gateway.state(quarantined=[row(100 + mid, mid, "ann") for mid in (1, 2)])
    for name in ("esa1:1", "ESA1:1", "MX:1"):
        found = node.call("records.search", {"key": "query", "value": name})["records"]
        assert [(one["record"]["serial"], one["record"]["mid"]) for one in found] == [("MX", 1)]
    assert "ben@" not in node.muster("records", "show", "esa1:1")
    contains(node.muster("delivery", "ask", "esa1:1", "ann@corp.example"), "ann@corp.example")
    for name in ("mx3:1", "ticket:4711"):
        with pytest.raises(RpcError, match="unknown appliance"):
            node.call("records.search", {"key": "query", "value": name})
        contains(node.muster("records", "search", name, expect=2), "esa1")
    feed.mail("MX", lines(4, "ann", HELD, subject=MARK))
    feed.mail("MX", lines(4, "ann", HELD, subject="Another"), START_S - 5 * DAY_S)
    contains(node.muster("delivery", "ask", "esa1:4", "ann@corp.example", expect=3), "several held messages")
    act = "--reason", "Expected", "--yes"
    contains(node.muster("quarantine", "release", "esa1:2", *act, expect=3), "several messages")
    node.muster("quarantine", "release", "esa1:3", *act, expect=3)
    node.muster("quarantine", "release", "OTHER:1", *act, expect=3)
    node.muster("quarantine", "release", "esa1:1", *act)
    assert gateway.state()["released"] == [101]
    contains(node.muster("case", "contain", "esa1:2", *act, expect=3), "several messages")
    feed.mail("MX", lines(5, "ann", DELIVERED, subject=MARK))
    contains(node.muster("quarantine", "release", "esa1:5", *act, expect=3), "its result is: delivered")
    for words in (["esa1\uff1a5"], ["result:delivered", "esa1:5"]):
        contains(node.muster("records", "search", *words), "ann@corp.example")
    contains(node.muster("delivery", "search", "esa1:5", expect=2), "takes an address")
    for serial, name in (("T", "mx2.tokyo"), ("O", "mx2.osaka")):
        Appliance(world, name, serial).add_rest(node)
        feed.mail(serial, lines(9, "ann", HELD, subject=MARK))
    contains(node.muster("case", "contain", "mx2:9", *act, expect=2), "several appliances")
    with pytest.raises(RpcError, match="several appliances"):
        node.call("records.search", {"key": "query", "value": "mx2:9"})


def test_an_operator_decides(world: World, node: Node, feed: Feed) -> None:
    hana = add_help_desk(node, node)
    gateway = Appliance(world, "mx", "MX")
    gateway.add_rest(node)
    names = ("ann", "ben", "cat")
    feed.mail("MX", "".join(lines(mid, name, HELD, subject=MARK) for mid, name in enumerate(names, 1)))
    gateway.state(quarantined=[row(mid, mid, name) for mid, name in enumerate(names, 1)])
    contains(node.muster(*hana, "delivery", "search", "--to", "ann@corp.example"), "Held for ann@corp.example")
    for mid, name in (*enumerate(names, 1), (1, "ANN")):
        node.muster(*hana, "delivery", "ask", "MX", str(mid), f"{name}@corp.example", "--note", "ticket 815")
    assert [(one["kind"], one["people"]) for one in alerts(node)][::-1] == [
        ("release", [f"{name}@corp.example"]) for name in names]
    contains(node.muster("alert", "show", "1"), MARK, "hana", "ticket 815", "muster alert release 1")

    node.muster("alert", "release", "1", "--reason", MARK, "--yes")
    node.muster("alert", "done", "2", "--note", "Forged sender")
    node.muster("quarantine", "delete", "Policy", "mx", "3", "--reason", MARK, "--yes")
    wait_for_states(node, "released", "declined", "deleted")
    assert (gateway.state()["released"], ask(node, 2, "ben")["state"], alerts(node)) == ([1], "declined", [])
    for command in (("requests",), ("search", SENDER)):
        assert MARK not in node.muster(*hana, "-o", "json", "delivery", *command)
    assert [(one["asked_by"], one.get("reason", "")) for one in node.call("release.list")["requests"]] == [
        ("hana", ""), ("hana", "Forged sender"), ("hana", "")]
    assert node.call("alert.show", {"number": 2})["alerts"][0]["release"]["asked_by"] == "hana"
    audit = node.muster("audit", "list")
    assert audit.count("asked for a release to ann@corp.example (MX, MID 1)") == 1
    contains(audit, "declined the release of alert 2")
    entries = node.call("access.list", {"text": "cat@corp.example", "action": "search"})["entries"]
    assert "operator hana" in [one["actor"] for one in entries]

    feed.mail("MX", RELEASED.format(mid=2), time.time())
    wait_for_states(node, "released", "released", "deleted")
    assert node.call("alert.list")["open"] == 0


@pytest.mark.parametrize("role", ["viewer", "helpdesk"])
def test_lower_roles_cannot_decide(world: World, node: Node, role: str) -> None:
    """The calls are made directly, because the tool would be refused at the search before them."""
    wait_for_level(node)
    gateway = Appliance(world, "mx", "MX")
    gateway.add_rest(node)
    gateway.state(quarantined=[row(1, 1, "ann")])
    search = {"quarantine": "Policy", "appliance": "mx"}
    (found,) = node.call("quarantine.search", search, 60)["messages"]
    act = {"search": search, "id": 1, "generation": found["generation"], "reason": "Expected"}
    node.muster("user", "add", "vera", role, "--directory", node.directory)
    identity = (f"{node.directory}/vera.crt", f"{node.directory}/vera.key")
    with RpcClient(stream=tls_to(node.settings["rpc_listen"], identity)) as vera:
        for method in ("quarantine.release", "quarantine.delete"):
            with pytest.raises(RpcError, match="needs the role operator"):
                vera.call(method, act, 60)
    assert gateway.state()["released"] == []
    node.call("quarantine.release", act, 60)
    assert gateway.state()["released"] == [1]


def test_only_that_recipients_copy_is_released(world: World, node: Node, feed: Feed) -> None:
    wait_for_level(node)
    gateway = Appliance(world, "mx", "MX")
    gateway.add_rest(node)
    feed.mail("MX", lines(1, "ann", "MID 1 ICID 1 RID 1 To: <ben@corp.example>\nISQ: Quarantined MID 1", subject=MARK))
    gateway.state(quarantined=[row(11, 0, "ann", ""), row(12, 0, "ben", "")])
    assert [ask(node, 1, name)["alert"] for name in ("ann", "ben")] == [1, 2]
    node.muster("alert", "release", "2", "--yes")
    assert gateway.state()["released"] == [12]
    wait_for_states(node, "waiting", "released")
    contains(node.muster("delivery", "search", "--to", "ann@corp.example"), "Held for ann@corp.example")
    node.muster("alert", "release", "1", "--yes")
    assert gateway.state()["released"] == [12, 11]
    wait_for_states(node, "released", "released")


def test_a_threat_is_named_before_its_release(world: World, node: Node, feed: Feed) -> None:
    wait_for_level(node)
    gateway = Appliance(world, "mx", "MX")
    gateway.add_rest(node)
    feed.mail("MX", lines(1, "ann", HELD, subject=MARK) + lines(2, "ben", HELD, subject=MARK))
    numbers = [ask(node, *one)["alert"] for one in ((1, "ann"), (2, "ben"))]
    feed.mail("MX", "MID 1 antivirus positive 'Test-Worm'\nMessage finished MID 1 done", START_S + 600)
    gateway.state(quarantined=[row(1, 1, "ann"), row(2, 2, "ben")])
    threat, harmless = (run(world, "muster", "--socket", node.socket, "alert", "release", number)
                        for number in numbers)
    contains(threat.stderr, "not released. Malware: do not open.", "Held in the quarantine Policy. Flagged: virus.")
    contains(harmless.stderr, "Held in the quarantine Policy.")
    assert "Warning" not in harmless.stderr
    node.muster("alert", "release", str(numbers[0]), "--yes", expect=3)
    assert gateway.state()["released"] == []
    contains(node.muster("alert", "release", str(numbers[0]), "--yes", "--false-positive"), "despite malware")


def test_a_request_ends_with_its_records(node: Node, feed: Feed) -> None:
    wait_for_level(node)
    held = lines(1, "ann", HELD) + lines(2, "ben", HELD)
    feed.mail("MX", held)
    assert [ask(node, 1, "ann")["alert"], ask(node, 2, "ben")["alert"]] == [1, 2]
    node.muster("alert", "done", "2")
    node.muster("records", "undo", "--serial=MX", "--stored-since=2h", "--live", "--yes")
    wait_for_states(node, "unknown", "declined")
    assert alerts(node) == []
    feed.mail("MX", held)
    assert ask(node, 1, "ann")["state"] == "waiting"


def test_what_cannot_be_asked_for(node: Node, feed: Feed) -> None:
    wait_for_level(node)
    feed.mail("MX", lines(200, "ann", DELIVERED) + "".join(lines(mid, "ann", HELD) for mid in range(1, 102)))
    for mid, name, more in ((200, "ann", {}), (201, "ann", {}), (1, "ben", {}), (1, "ann", {"at_ms": 5}),
                            (1, "", {}), (1, "ann", {"recipient": "ann"})):
        with pytest.raises(RpcError, match="not held for that recipient"):
            ask(node, mid, name, **more)
    assert [ask(node, mid, "ann")["alert"] for mid in (*range(1, 101), 1)] == [*range(1, 101), 1]
    with pytest.raises(RpcError, match="100 requests for a release are already waiting"):
        ask(node, 101, "ann")


def test_a_follower_takes_it_and_the_next_leader_settles_it(cluster: Cluster) -> None:
    leader = cluster.leader()
    other = next(one for one in cluster.nodes if one is not leader)
    hana = add_help_desk(leader, other)
    held = {**mail(1, MARK, "7", [("ann.lee@corp.example", "quarantined", 'quarantined to "Policy"')]), "verdicts": []}
    cluster.call("records.submit", {"feed": "test", "records": [held]})
    wait_for("she asks", lambda: other.muster(*hana, "delivery", "ask", "ESA1", "1", "ann.lee@corp.example"), 30,
             (Failure,))
    leader.stop()
    later = held["last_ms"] + 60_000
    outcome = {**held["outcomes"][0], "disposition": "delivered", "response": "", "at_ms": later}
    cluster.call("records.submit", {"feed": "test", "records": [
        {**held, "revision": 2, "last_ms": later, "disposition": "delivered", "outcomes": [outcome]}]})
    wait_for_states(cluster, "released")
