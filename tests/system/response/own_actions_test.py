"""A message that muster has released or deleted says so at once, and the log's later lines double nothing.

SPDX-License-Identifier: Apache-2.0
"""
import csv
import itertools
import os
import pwd
import re
import time

import pytest

from testenv.appliance import Appliance
from testenv.cloud import Cloud
from testenv.cluster import PASSING, Cluster, Node, World
from testenv.feed import Feed
from testenv.log_lines import DELIVERED, HELD, SENDER, START_S, lines, stamp
from testenv.releases import release_build
from testenv.rpc import RpcClient
from testenv.stored import alerts
from testenv.wait import contains, wait_for

ACT = ("--reason", "依頼", "--yes")
ACTOR = f"uid {os.geteuid()}"
NAME = ACTOR if os.geteuid() else "root"
SUBJECT = "給与"
RELEASE = 'MID {mid} released from quarantine "Policy" (manual) t=9\nMID {mid} released from all quarantines\n'
FINISH = "\nMessage finished MID {mid} done"


def mail(mid: int, name: str, end: str = HELD) -> str:
    return lines(mid, name, end, subject=SUBJECT)


def row(number: int, mid: int, name: str, quarantine: str = "Policy") -> dict:
    return {"quarantine": quarantine, "mid": number, "esa_mid": mid, "sender": SENDER, "subject": SUBJECT,
            "recipients": [f"{name}@corp.example"], "received": START_S, "esa_host": "unknown.example"}


def add_gateway(world: World, node: Node) -> Appliance:
    made = Appliance(world, "mx", "MX")
    wait_for("the cluster has its level", lambda: node.status()["level"] >= 5, 30, PASSING)
    made.add_rest(node)
    return made


@pytest.fixture
def gateway(world: World, node: Node) -> Appliance:
    return add_gateway(world, node)


def found(node: Node | Cluster, text: str) -> list[int]:
    """The MIDs of a search, which its count must agree with."""
    search = {"key": "query", "value": text}
    mids = sorted(one["record"]["mid"] for one in node.call("records.search", search).get("records", []))
    assert node.call("report.count", search)["count"] == len(mids)
    return mids


def held(node: Node) -> dict[str, int]:
    return {one["place"]: one["recipients"] for one in node.call("report.held").get("places", [])}


def told(node: Node | Cluster, name: str) -> list[tuple[str, str, str]]:
    """What the help desk learns of a recipient's mail: outcome, action and user."""
    address = f"{name}@corp.example"
    return [(one["disposition"], one.get("action", {}).get("action", ""), one.get("action", {}).get("by", ""))
            for message in node.call("delivery.search", {"text": address})["messages"]
            for one in message["results"] if address in one["recipients"]]


def steps(node: Node, mid: int) -> list[str]:
    return [one["WHAT"] for one in csv.DictReader(node.muster("-o", "csv", "records", "show", str(mid)).splitlines())]


@pytest.mark.parametrize("clock_s", [0, -9 * 3600])
def test_before_and_after_the_log(node: Node, feed: Feed, gateway: Appliance, clock_s: int) -> None:
    feed.mail("MX", mail(1, "ann") + mail(2, "ben") + mail(3, "cat"))
    feed.mail("OTHER", mail(1, "dan"))
    gateway.state(quarantined=[row(101, 1, "ann"), row(102, 2, "ben")])
    node.muster("case", "create", "Payroll")
    node.muster("quarantine", "release", "Policy", "mx", "101", *ACT)
    node.muster("quarantine", "delete", "Policy", "mx", "102", "--case", "1", *ACT)
    assert held(node) == {"Policy": 2}
    assert [found(node, f"appliance:MX result:{word}") for word in ("released", "deleted", "dropped", "quarantined")
            ] == [[1], [2], [2], [3]]
    assert told(node, "ann") + told(node, "ben") == [("finished", "released", ACTOR), ("dropped", "deleted", ACTOR)]
    contains(node.muster("records", "search", "to:ann"), " released")
    contains(node.muster("records", "show", "2"), ", case 1).",
             f"Deleted for ben@corp.example. {NAME} deleted it from the quarantine Policy (")
    assert steps(node, 2) == ["began", "quarantined", "deleted"]

    feed.mail("MX", (RELEASE + DELIVERED + FINISH).format(mid=1), time.time() + clock_s)
    feed.mail("MX", (RELEASE.replace("released", "deleted") + FINISH[1:]).format(mid=2), time.time() + clock_s)
    feed.mail("MX", mail(1, "ann") + mail(2, "ben"))
    assert told(node, "ann") + told(node, "ben") == [("delivered", "released", ACTOR), ("dropped", "deleted", ACTOR)]
    assert (found(node, "appliance:MX"), found(node, "result:deleted")) == ([1, 2, 3], [2])
    assert steps(node, 2) == ["began", "quarantined", "deleted"]
    assert held(node) == {"Policy": 2}


def test_other_and_later_holds_stay(node: Node, feed: Feed, gateway: Appliance) -> None:
    both = HELD.replace("Policy", "Virus") + "\n" + HELD
    feed.mail("MX", mail(3, "old"), START_S - 20 * 86400)
    feed.mail("MX", mail(1, "ann", both) + mail(2, "ben", both) + mail(3, "cat"))
    gateway.state(quarantined=[row(1, 1, "ann"), row(2, 2, "ben"), row(3, 3, "cat"), row(4, 1, "ann", "Virus")])
    for number, action in enumerate(("release", "delete", "release"), 1):
        node.muster("quarantine", action, "Policy", "mx", str(number), *ACT)
    assert (held(node), told(node, "old")) == ({"Virus": 1, "Policy": 1}, [("quarantined", "", "")])
    node.muster("quarantine", "release", "Virus", "mx", "4", *ACT)
    assert found(node, "result:released") == [1, 3]
    feed.mail("MX", RELEASE.format(mid=3), time.time())
    feed.mail("MX", (HELD + FINISH).format(mid=3), time.time() + 5)
    assert held(node) == {"Policy": 2}


def test_cef_spam_and_a_large_mailing(node: Node, feed: Feed, gateway: Appliance) -> None:
    def cef(at_s: float, act: str) -> str:
        return ("CEF:0|Cisco|C600V|15.5|ESA_CONSOLIDATED_LOG_EVENT|Consolidated Log Event|5|ESAMID=1 ESAICID=1 "
                f"start={stamp(at_s)} end={stamp(at_s)} src=192.0.2.1 suser={SENDER} duser=ann@corp.example {act}\n")

    many = "".join(f"MID 3 ICID 3 RID {rid} To: <u{rid}@corp.example>\n" for rid in range(1, 300))
    spam = "ISQ: Quarantined MID {mid}"
    feed.read("MX", cef(START_S, "act=QUARANTINED ESAFinalActionDetails=To POLICY"))
    feed.mail("MX", mail(2, "ben", spam) + mail(4, "ben", spam) + mail(3, "cat", many + HELD))
    gateway.state(quarantined=[row(101, 1, "ann"), row(2, 0, "ben", ""), row(103, 3, "cat")])
    node.muster("quarantine", "release", "Policy", "mx", "101", *ACT)
    node.muster("quarantine", "release", "spam", "mx", "2", *ACT)
    node.muster("quarantine", "delete", "Policy", "mx", "103", *ACT)
    assert (held(node), found(node, "result:quarantined")) == ({"Spam": 1}, [4])
    assert found(node, "quarantine:Policy") == [1, 3]
    assert told(node, "u250") == [("dropped", "deleted", ACTOR)]
    feed.read("MX", cef(time.time(), "act=DELIVERED"))
    assert told(node, "ann") == [("delivered", "released", ACTOR)]
    feed.mail("MX", "ISQ: Reinjected MID 2 as MID 5\nMID 5 ICID 0 RID 0 To: <ben@corp.example>\n"
              + (DELIVERED + FINISH).format(mid=5), time.time())
    assert ("delivered", "released", ACTOR) in told(node, "ben")
    assert (found(node, "to:ben result:delivered"), steps(node, 2).count("released")) == ([5], 1)


def test_a_record_with_one_outcome_for_all(node: Node, gateway: Appliance) -> None:
    node.call("records.submit", {"records": [{
        "serial": "MX", "mid": 1, "revision": 1, "start_ms": START_S * 1000, "last_ms": START_S * 1000,
        "sender": SENDER, "recipients": ["ann@corp.example"], "recipient_count": 1, "disposition": "quarantined",
        "response": 'quarantined to "Policy" (content filter:Hold)'}]})
    gateway.state(quarantined=[row(8, 1, "ann")])
    node.muster("quarantine", "release", "Policy", "mx", "8", *ACT)
    assert (found(node, "result:quarantined"), told(node, "ann")) == ([], [("finished", "released", ACTOR)])


def test_at_a_management_appliance(world: World, node: Node, feed: Feed) -> None:
    """It names no gateway that muster knows, and has a copy of the spam for each recipient."""
    central = HELD.replace("quarantined to", "enqueued for transfer to centralized quarantine")
    spam = "MID 2 ICID 2 RID 1 To: <cat@corp.example>" + "".join(
        f"\nDelivery start DCID 9 MID 2 to RID [{rid}] to offbox IronPort Spam Quarantine"
        f"\nMessage done DCID 9 MID 2 to RID [{rid}] (external quarantine)"
        f"\nMID 2 RID [{rid}] Response 'ok:  Message {70 + rid} accepted'" for rid in (0, 1))
    feed.mail("MX", mail(1, "ann", central) + mail(2, "ben", spam))
    feed.mail("OTHER", mail(1, "dan"))
    manager = Appliance(world, "sma", "SMA")
    manager.state(product="sma", quarantined=[row(60, 1, "ann"), row(70, 0, "ben", ""), row(71, 0, "cat", "")])
    manager.add_rest(node, "--rest-url", manager.endpoint("rest") + "/sma")
    contains(world.muster(node, "report", "held")[2], "2 of these messages were passed to a management appliance")
    contains(node.muster("records", "show", "2"), "the logs do not tell")
    node.muster("quarantine", "delete", "Policy", "sma", "60", *ACT)
    node.muster("quarantine", "delete", "spam", "sma", "70", *ACT)
    assert [told(node, name)[0][0] for name in ("ann", "ben", "cat", "dan")] == ["dropped"] * 2 + ["quarantined"] * 2
    node.muster("quarantine", "release", "spam", "sma", "71", *ACT)
    assert (found(node, "to:cat result:released"), found(node, "to:cat result:deleted")) == ([2], [])
    assert "management appliance" not in world.muster(node, "report", "held")[2]


@pytest.mark.parametrize("is_batch", [False, True])
def test_spam_whose_number_is_not_logged(node: Node, feed: Feed, gateway: Appliance, is_batch: bool) -> None:
    """Only the quarantine tells which recipients share the copy that was deleted."""
    def arrival(mid: int) -> int:
        return START_S + mid * 3600

    def copy(number: int, mid: int, *names: str) -> dict:
        return {**row(number, 0, "", ""), "received": arrival(mid),
                "recipients": [f"{name}{mid}@corp.example" for name in names]}

    def delete(number: int, mid: int) -> None:
        """From a search for one recipient, which hides the rows of the others."""
        search = {"quarantine": "spam", "appliance": "mx", "recipient": "cat" if number == 12 else "ann"}
        target = {"id": number, "search": search,
                  "generation": node.call("quarantine.search", search, 60)["messages"][0]["generation"]}
        if is_batch:
            item = {**target, "what": "delete", "appliance": "mx", "mid": mid, "sender": SENDER}
            node.call("remedy.delete", {"items": [item], "reason": "spam"})
        else:
            node.call("quarantine.delete", {**target, "reason": "spam"}, 60)

    def wait_for_held(mid: int, *expected: str) -> None:
        wait_for(f"MID {mid} is held for {expected}", lambda: expected == tuple(
            name for name in ("ann", "ben", "cat") if told(node, f"{name}{mid}")[0][0] == "quarantined"), 30, PASSING)

    others = [f"u{index}." for index in range(20)]
    for mid in range(1, 6):
        more = "".join(f"MID {mid} ICID {mid} RID {rid} To: <{name}{mid}@corp.example>\n"
                       for rid, name in enumerate(["ben", "cat", *(others if mid == 4 else [])], 1))
        feed.mail("MX", mail(mid, f"ann{mid}", more + "ISQ: Quarantined MID {mid}"), arrival(mid))
    gateway.state(quarantined=[
        copy(11, 1, "ann", "BEN"), copy(12, 1, "cat"),
        copy(21, 2, "ann"), copy(21, 2, "cat"), copy(22, 2, "ben"),
        copy(31, 3, "ann", "ben", "cat"),
        copy(41, 4, "ann", *others, "ben", "cat"),
        copy(51, 5, "ann", "ben", "alias.of.cat")])
    for number, mid, left in ((11, 1, ["cat"]), (12, 1, []), (21, 2, ["ben"]), (31, 3, []), (41, 4, []), (51, 5, [])):
        delete(number, mid)
        wait_for_held(mid, *left)
    assert (held(node), found(node, "result:quarantined")) == ({"Spam": 1}, [2])


def test_a_release_and_its_copy_are_one_alert(world: World) -> None:
    cluster = Cluster(world, 1)
    cluster.form()
    node = cluster.leader()
    at_s = int(time.time()) - 600
    add_gateway(world, node).state(quarantined=[{**row(1, 0, "ann", ""), "received": at_s}])
    node.muster("watch", "add", "sender", f"sender:{SENDER}")
    Feed(node).mail("MX", mail(1, "ann", "ISQ: Quarantined MID 1"), at_s)
    assert [(one["count"], one.get("reached", False)) for one in alerts(cluster)] == [(1, False)]
    node.muster("quarantine", "release", "spam", "mx", "1", *ACT)
    assert [(one["count"], one.get("reached", False)) for one in alerts(cluster)] == [(1, False)]
    Feed(node).mail("MX", "ISQ: Reinjected MID 1 as MID 2\nMID 2 ICID 0 RID 0 To: <ann@corp.example>\n"
                    + (DELIVERED + FINISH).format(mid=2), time.time())
    assert [(one["count"], one.get("reached", False)) for one in alerts(cluster)] == [(1, True)]


@pytest.mark.parametrize("people", [1, 300])
def test_released_malware_alerts_once_it_is_delivered(world: World, people: int) -> None:
    cluster = Cluster(world, 1)
    cluster.form()
    node = cluster.leader()
    at_s = int(time.time()) - 600
    others = "".join(f"MID 1 ICID 1 RID {rid} To: <u{rid}@corp.example>\n" for rid in range(1, people))
    viral = "MID {mid} antivirus positive 'Troj/Pay-A'\n" + HELD
    add_gateway(world, node).state(
        quarantined=[{**one, "received": at_s} for one in (row(1, 1, "ann"), row(2, 2, "ben"))])
    Feed(node).mail("MX", mail(1, "ann", others + viral) + mail(2, "ben", viral), at_s)

    def affected() -> dict[str, int]:
        lists = node.call("report.affected", {"search": {"key": "sender", "value": SENDER}})["lists"]
        return {one["list"]: one["people"] for one in lists if one.get("people")}

    for number in "12":
        node.muster("quarantine", "release", "Policy", "mx", number, "--false-positive", *ACT)
    assert (alerts(cluster), affected()) == ([], {"waiting": people + 1})
    Feed(node).mail("MX", RELEASE.format(mid=1), time.time())
    assert (alerts(cluster), affected()) == ([], {"waiting": people + 1})
    Feed(node).mail("MX", ("Message aborted MID 1 Dropped by antivirus" + FINISH).format(mid=1), time.time())
    assert alerts(cluster) == []
    Feed(node).mail("MX", (RELEASE + DELIVERED + FINISH).format(mid=2), time.time())
    assert [(one["count"], one["people"]) for one in alerts(cluster)] == [(1, ["ben@corp.example"])]
    assert affected() == {"stopped": people, "received": 1}


@pytest.mark.older_releases
def test_after_an_upgrade(world: World) -> None:
    current, world.build = world.build, release_build("0.4.0")
    cluster = Cluster(world, 1)
    cluster.form()
    node = cluster.leader()
    wait_for("the cluster has its level", lambda: node.status()["level"] == 4, 30, PASSING)
    gateway = Appliance(world, "mx", "MX")
    gateway.add_rest(node)
    mails = mail(1, "ann") + mail(2, "ben", "ISQ: Quarantined MID 2") + mail(3, "cat") + mail(4, "dan")
    Feed(node).mail("MX", mail(4, "old"), START_S - 20 * 86400)
    for serial in "MX", "OTHER":
        Feed(node).mail(serial, mails)
    gateway.state(quarantined=[row(101, 1, "ann"), row(2, 0, "ben", ""), row(103, 3, "cat"), row(104, 4, "dan")])
    for quarantine, number in ("Policy", "101"), ("spam", "2"), ("Policy", "104"):
        node.muster("quarantine", "delete", quarantine, "mx", number, *ACT)

    node.stop()
    world.build = current
    node.binary = world.program("musterd")
    node.start()
    wait_for("the level rises", lambda: node.status()["level"] == 9, 60, PASSING)
    node.muster("quarantine", "release", "Policy", "mx", "103", *ACT)
    wait_for("the message knows", lambda: found(node, "appliance:MX result:released") == [3], 60, PASSING)
    assert found(node, "result:deleted") == [], "an upgrade adds nothing to the records of the earlier release"


@pytest.mark.skipif(os.geteuid() != 0, reason="only root can connect as the feed's user")
def test_a_feed_tells_of_no_action(world: World) -> None:
    """Neither at the leader nor through another member. An admin does, to bring records back from an archive."""
    cluster = Cluster(world, 2, feed_user="nobody")
    cluster.form()
    os.chmod(world.directory, 0o711)
    for mid, (node, user) in enumerate(itertools.product(cluster.nodes, ("nobody", "root")), 1):
        os.chmod(node.directory, 0o711)
        os.seteuid(pwd.getpwnam(user).pw_uid)
        try:
            client = RpcClient(node.socket)
        finally:
            os.seteuid(0)
        with client:
            client.call("records.submit", {"records": [{
                "serial": "MX", "mid": mid, "revision": 1, "start_ms": START_S * 1000, "last_ms": START_S * 1000,
                "sender": SENDER, "disposition": "quarantined",
                "actions": [{"at_ms": START_S * 1000, "action": "deleted", "quarantine": "Policy", "by": "carla"}]}]})
    records = [one["record"] for one in cluster.call("records.search", {"key": "sender", "value": SENDER})["records"]]
    assert {one["mid"]: len(one.get("actions", [])) for one in records} == {1: 0, 2: 1, 3: 0, 4: 1}


def test_a_late_log_under_a_new_leader(world: World) -> None:
    cluster = Cluster(world, 3)
    cluster.form()
    first = cluster.leader()
    add_gateway(world, first).state(quarantined=[row(1, 1, "ann"), row(2, 2, "ben")])
    Feed(first).mail("MX", mail(1, "ann"))
    for number in "12":
        first.muster("quarantine", "delete", "Policy", "mx", number, *ACT)
    first.kill()
    Feed(cluster.leader()).mail("MX", mail(2, "ben"))
    wait_for("the late message knows", lambda: told(cluster, "ben") == [("dropped", "deleted", ACTOR)], 60)
    assert cluster.export()["pending"] == 4, "each message has one revision more"


def test_the_cloud_learns_no_name(world: World, cloud: Cloud) -> None:
    cluster = Cluster(world, 1, cloud)
    cluster.form()
    node = cluster.leader()
    cluster.add_credentials()
    cluster.register()
    cloud.post("/transcript", {})
    add_gateway(world, node).state(quarantined=[row(1, 1, "ann")])
    Feed(node).mail("MX", mail(1, "ann"))
    node.muster("quarantine", "delete", "Policy", "mx", "1", *ACT)
    wait_for("the deletion is exported", lambda: "dropped" in cloud.get("/transcript"), 60)
    assert ACTOR not in cloud.get("/transcript")


def test_a_case_sums_up_in_both_languages(node: Node, feed: Feed, gateway: Appliance) -> None:
    feed.mail("MX", "".join(mail(mid, f"u{mid}") for mid in range(1, 201)) + mail(201, "ann", DELIVERED))
    gateway.state(quarantined=[row(mid, mid, f"u{mid}") for mid in range(1, 201)])
    node.call("case.contain", {"search": {"key": "sender", "value": SENDER}, "title": SUBJECT})
    generation = node.call("quarantine.search", {"quarantine": "Policy"}, 60)["messages"][0]["generation"]

    def delete(mids: range) -> list[str]:
        items = [{"what": "delete", "id": mid, "mid": mid, "generation": generation, "appliance": "mx",
                  "sender": SENDER, "search": {"quarantine": "Policy", "appliance": "mx"}} for mid in mids]
        node.call("remedy.delete", {"items": items, "reason": "依頼", "request_id": os.urandom(16), "case": "1"})
        wait_for("no item waits", lambda: node.call("remedy.progress", {"case": "1"})["waiting"] == 0, 120)
        return [one["text"] for one in node.call("case.wave")["summary"]]

    gateway.state(rest_fault="403", rest_fault_on="DELETE")
    assert (delete(range(1, 3)), held(node)) == (["2 actions have failed or are not confirmed"], {"Policy": 200})
    gateway.state(rest_fault="")
    assert (delete(range(1, 201)), held(node)) == (["Deleted 200 held copies"], {})
    for command in ("show", "report"):
        contains(node.muster("case", command), " Deleted 200 held copies\n")
    report = node.muster("case", "report", "--language", "ja")
    contains(report, "# ケース 1", "隔離中のメール 200 通を削除しました", "| 配信済み |", "| 隔離 → 削除済み |", "| 失敗; mx: ")
    assert set(re.findall(r"[A-Za-z]{2,}", re.sub(r"`.*?`", "", report))) <= {
        "TLP", "AMBER", "UTC", "MID", "URL", "Policy", "mx", "muster", "root"}
    node.muster("case", "report", "--language", "fr", expect=2)
