"""Mail that passes several gateways, or returns from a management appliance, is one email with one result.

SPDX-License-Identifier: Apache-2.0
"""
import csv
import itertools
import json
import os
import re
import time
from typing import Any

import pytest

from testenv.cloud import Cloud
from testenv.cluster import PASSING, Cluster, Node, World
from testenv.feed import Feed
from testenv.log_lines import DELIVERED, HELD, SENDER, START_S, lines, scan_lines, stamped, verdict_line
from testenv.releases import release_build
from testenv.wait import Failure, contains, wait_for

NAMED = "MID {mid} Message-ID '<1@mail.example>'\n"
VIRUS = "MID {mid} antivirus positive 'Worm'\n"
SHA256 = "ab" * 32


@pytest.fixture
def feed(node: Node) -> Feed:
    wait_for("the cluster has its level", lambda: node.status()["level"] >= 8, 30, PASSING)
    return Feed(node)


def came(mid: int, address: str, end: str, name: str = "ann") -> str:
    return (f"New SMTP ICID {mid} interface Data (192.0.2.10) address {address} reverse dns host unknown verified no\n"
            + lines(mid, name, end))


def accepted_as(mid: int) -> str:
    return DELIVERED + f"\nMID {{mid}} RID [0] Response 'ok:  Message {mid} accepted'"


def found(node: Node, text: str) -> list[dict[str, Any]]:
    return node.call("records.search", {"key": "query", "value": text}).get("records", [])


def mids(node: Node, text: str) -> list[int]:
    return sorted(row["record"]["mid"] for row in found(node, text))


def report(node: Node, method: str, **params: Any) -> dict[str, Any]:
    return node.call(method, {"from_ms": (int(START_S) - 86400) * 1000, "until_ms": (int(START_S) + 86400) * 1000,
                              **params})


def top(node: Node, key: str) -> dict[str, int]:
    return {row.get("label") or row["value"]: row["messages"]
            for row in report(node, "report.top", kind=key).get("values", [])}


def states(node: Node, name: str) -> list[tuple[int, str]]:
    return [(one["mid"], result["state"]) for one in node.call("delivery.search", {"to": f"{name}@corp.example"})[
        "messages"] for result in one["results"] if f"{name}@corp.example" in result["recipients"]]


@pytest.mark.parametrize("order", itertools.permutations("ABC"), ids="".join)
def test_three_gateways_in_any_order(node: Node, feed: Feed, order: tuple[str, ...]) -> None:
    logs = {"A": came(1, "198.51.100.7", NAMED + VIRUS + accepted_as(2)),
            "B": came(2, "192.0.2.201", NAMED + accepted_as(3)),
            "C": came(3, "192.0.2.202", NAMED + "MID 3 rewritten to MID 4 by add-heading filter 'f'")
            + HELD.format(mid=4) + "\nMessage finished MID 4 done\n"}
    for serial in order:
        feed.mail(serial, logs[serial])
    (row,) = found(node, "class:mail")
    assert (row["record"]["mid"], row["record"]["sender_ip"], row["record"]["relay_ip"], row["class"]) == (
        4, "198.51.100.7", "192.0.2.202", "threat")
    assert mids(node, "result:delivered") == []
    assert states(node, "ann") == [(4, "held")]
    assert top(node, "ip") == {"198.51.100.7": 1}
    assert top(node, "network") == {"198.51.100.0/24": 1}
    assert top(node, "serial") == {"A": 1, "B": 1, "C": 1}
    stored = [row["external_id"] for row in found(node, "to:ann")]
    for serial in order:
        feed.mail(serial, logs[serial])
    assert [row["external_id"] for row in found(node, "to:ann")] == stored  # These name the newest revisions.


REVIEWED = 'MID {mid} quarantined to "Policy" (content filter:Review)\nMessage finished MID {mid} done\n'
RELEASED = 'MID {mid} released from quarantine "Policy" (manual) t=9\nMID {mid} released from all quarantines\n'


def matched(policy: str) -> str:
    return f"MID {{mid}} matched all recipients for per-recipient policy {policy} in the inbound table\n"


@pytest.mark.parametrize("order", itertools.permutations(range(3)), ids=lambda order: "".join(map(str, order)))
def test_the_last_message_has_the_whole_chain(node: Node, feed: Feed, order: tuple[int, ...]) -> None:
    logs = [("OUT", came(1, "198.51.100.7", NAMED + matched("Partners") + REVIEWED), START_S),
            ("OUT", (RELEASED + "MID 1 rewritten to MID 2 by add-heading filter 'External'\n").format(mid=1)
             + "Message finished MID 1 done\nMID 2 ICID 0 RID 0 To: <ann@corp.example>\n"
             + (NAMED + accepted_as(7)).format(mid=2) + "\nMessage finished MID 2 done\n", START_S + 600),
            ("IN", came(7, "192.0.2.201", NAMED + matched("Inside") + DELIVERED), START_S + 602)]
    for index in order:
        feed.mail(*logs[index])
    assert [top(node, key) for key in ("policy", "filter", "quarantine")] == [
        {"Partners": 1, "Inside": 1}, {"Review": 1, "External": 1}, {"Policy": 1}]
    assert mids(node, "appliance:OUT filter:Review result:released result:delivered") == [7]


def test_a_split_copy_lacks_the_later_hold_of_its_original(node: Node, feed: Feed) -> None:
    feed.mail("MX", came(1, "198.51.100.7", "MID 1 ICID 1 RID 1 To: <ben@corp.example>\n"
                         "MID 1 was split creating MID 2 due to a per-recipient policy Staff in the inbound table\n"
                         "MID 2 ICID 0 From: <mia@mail.example>\nMID 2 ICID 0 RID 0 To: <ben@corp.example>\n"
                         + REVIEWED) + DELIVERED.format(mid=2) + "\nMessage finished MID 2 done\n")
    feed.mail("MX", (RELEASED + DELIVERED + "\nMessage finished MID 1 done\n").format(mid=1), START_S + 600)
    assert (mids(node, "class:mail"), mids(node, "filter:Review"), mids(node, "result:released")) == ([1, 2], [1], [1])


def test_a_gateway_reports_what_has_passed_it(node: Node, feed: Feed) -> None:
    for log in [*halves(10), ("OUT", came(11, "198.51.100.8", DELIVERED))]:
        feed.mail(*log)
    flow = report(node, "report.flow", step="day")
    assert {row["serial"]: row["messages"] for row in flow["appliances"] if row.get("messages")} == {"OUT": 2, "IN": 1}
    assert flow.get("other_appliances", 0) == 0
    assert sum(step.get("clean", 0) for step in report(node, "report.flow", step="day", serial="OUT")["steps"]) == 2
    # Both gateways have a MID 11, and both of these emails have passed OUT.
    for asked in ({"value": "mid:11 appliance:OUT"}, {"value": "mid:11", "serial": "OUT"}):
        rows = node.call("records.search", {"key": "query", **asked})["records"]
        assert [row["record"]["serial"] for row in rows] == ["OUT"]
        assert node.call("report.count", {"key": "query", **asked})["count"] == 1


def test_a_late_verdict_reaches_the_held_copy(node: Node, feed: Feed) -> None:
    feed.mail("OUT", came(1, "198.51.100.7", scan_lines(SHA256) + accepted_as(7)))
    feed.mail("IN", came(7, "192.0.2.201", NAMED + HELD))
    feed.mail("OUT", verdict_line(SHA256, int(time.time())), time.time())
    wait_for("the verdict is passed on", lambda: mids(node, "class:threat") == [7])
    assert node.call("delivery.search", {"to": "ann@corp.example"})["messages"][0]["barred"]


def test_the_first_gateway_learns_for_its_own_recipients(node: Node, feed: Feed) -> None:
    feed.mail("OUT", came(1, "198.51.100.7", NAMED + "MID 1 ICID 1 RID 1 To: <ben@corp.example>\n" + accepted_as(7)
                          + "\nMessage done DCID 9 MID 1 to RID [1]\nMID 1 RID [1] Response 'ok'"))
    feed.mail("IN", came(7, "192.0.2.201", NAMED + VIRUS + "Message aborted MID 7 Dropped by antivirus"))
    assert mids(node, "to:ben verdict:virus result:delivered") == [1]
    assert mids(node, "to:ann result:delivered") == []


def test_a_rejected_recipient_counts_with_the_last_message(node: Node, feed: Feed) -> None:
    feed.mail("OUT", came(1, "198.51.100.7", NAMED + "MID 1 ICID 1 To: <gone@corp.example> Rejected by LDAPACCEPT\n"
                          + accepted_as(7)))
    feed.mail("IN", came(7, "192.0.2.201", NAMED + DELIVERED))
    assert mids(node, "to:gone result:rejected") == mids(node, "class:mail") == [7]


def test_a_bounce_stays_generated_at_the_next_gateway(node: Node, feed: Feed) -> None:
    feed.mail("IN", "Start MID 2 ICID 0\nMID 2 was generated for bounce of MID 1\nMID 2 ICID 0 From: <>\n"
              f"MID 2 ICID 0 RID 0 To: <ann@corp.example>\n{(NAMED + accepted_as(7)).format(mid=2)}\n"
              "Message finished MID 2 done")
    feed.mail("OUT", came(7, "192.0.2.201", NAMED + DELIVERED))
    assert (mids(node, "class:generated"), mids(node, "class:mail")) == ([2, 7], [])


def test_the_help_desk_finds_a_bounce(node: Node, feed: Feed) -> None:
    feed.mail("MX", lines(1, "ben", DELIVERED)
              + lines(2, "ben", "MID 2 ready 99 bytes from <>\n" + DELIVERED, sender=""))
    told = node.call("delivery.search", {"from": "MAILER-DAEMON", "to": "ben@corp.example"})
    assert [row["mid"] for row in told["messages"]] == [2]


def test_a_stranger_cannot_claim_outgoing_mail(node: Node, feed: Feed) -> None:
    """The stranger answers with the MID of a mail that he sends to the site, under the same Message-ID."""
    feed.mail("OUT", came(1, "192.0.2.25", NAMED + accepted_as(7), "stranger"))
    feed.mail("IN", came(7, "198.51.100.7", NAMED + DELIVERED))
    assert mids(node, "result:delivered class:mail") == [1, 7]


@pytest.mark.parametrize("order", (1, -1), ids=("in_order", "second_first"))
def test_an_import_under_a_wrong_serial_is_undone(node: Node, feed: Feed, order: int) -> None:
    held = came(7, "192.0.2.201", NAMED + HELD)
    for log in [("OUT", came(1, "198.51.100.7", NAMED + VIRUS + accepted_as(7))), ("WRONG", held)][::order]:
        feed.mail(*log)
    node.muster("records", "undo", "--serial=WRONG", "--stored-since=2h", "--yes")
    feed.mail("IN", held)
    assert [row["record"]["serial"] for row in found(node, "class:threat")] == ["IN"]
    assert states(node, "ann") == [(7, "held")]


def halves(number: int) -> list[tuple[str, str]]:
    """One email at two gateways. Its MIDs are `number` and the next."""
    named = f"MID {{mid}} Message-ID '<{number}@mail.example>'\n"
    return [("OUT", came(number, "198.51.100.7", named + accepted_as(number + 1))),
            ("IN", came(number + 1, "192.0.2.201", named + DELIVERED))]


def test_the_leader_changes_between_the_halves(world: World) -> None:
    cluster = Cluster(world, 3)
    cluster.form()
    home = cluster.leader()
    away = cluster.followers()[0]
    wait_for("the cluster has its level", lambda: home.status()["level"] >= 7, 30, PASSING)

    def lead(node: Node) -> None:
        def leads() -> bool:
            if cluster.leader() is not node:
                cluster.leader().muster("cluster", "transfer", node.name)
            return cluster.leader() is node
        wait_for(f"{node.name} leads", leads, 60, (*PASSING, Failure))
    for node, logs in ((home, [halves(10)[0], halves(20)[1]]),
                       (away, [halves(10)[1], halves(20)[0], halves(30)[0], halves(40)[1]]),
                       (home, [halves(30)[1], halves(40)[0]])):
        lead(node)
        for log in logs:
            Feed(node).mail(*log)
    assert mids(home, "class:mail") == [11, 21, 31, 41]


SLOW = {"p120x": 3, "p130x": 5, "p140x": 6}


def send_newsletter(feed: Feed) -> None:
    """150 get it at once. Three mailboxes are full each hour, until the hour in SLOW."""
    def done(rids: list[int]) -> str:
        return (f"New SMTP DCID 9 interface 192.0.2.10 address 192.0.2.9 port 25\n"
                f"Message done DCID 9 MID 90 to RID {rids}\nMID 90 RID {rids} Response 'ok'\n")

    feed.mail("NEWS", came(90, "198.51.100.7", "".join(
        f"MID 90 ICID 90 RID {rid} To: <p{rid}x@corp.example>\n" for rid in range(1, 153))
        + done([rid for rid in range(153) if f"p{rid}x" not in SLOW])).replace("Message finished MID 90 done\n", ""))
    for hour in range(1, 7):
        feed.mail("NEWS", "".join(
            done([int(name[1:-1])]) if hour == last else f"Delayed: DCID 9 MID 90 to RID {name[1:-1]} - 452 Full\n"
            for name, last in SLOW.items() if hour <= last), START_S + 3600 * hour)


def check_newsletter(node: Node) -> None:
    row, = node.call("records.show", {"mid": 90})["records"]
    steps = [(one["who"], one["what"], one.get("at_ms") and (one["at_ms"] // 1000 - START_S) / 3600 or None)
             for one in row["steps"][1:]]
    assert steps.pop() == ("ann@corp.example and 149 more", "delivered", None)
    assert sorted(steps) == sorted((f"{name}@corp.example", "delivered" if hour == last else "pending", hour)
                                   for name, last in SLOW.items() for hour in range(1, last + 1))
    last = list(csv.reader(node.muster("-o", "csv", "records", "show", "90").splitlines()))[-1]
    assert last[:4] == ["", "90", "ann@corp.example and 149 more", "delivered"]

    def told(name: str) -> tuple[str, int]:
        result = node.call("delivery.search", {"to": f"{name}@corp.example"})["messages"][0]["results"][0]
        return result["what"]["text"], result.get("at_ms", 0) // 1000
    assert told("p1x") == ("Delivered to p1x@corp.example", START_S)
    assert told("p130x") == ("Delivered to p130x@corp.example after 5 hours", START_S + 5 * 3600)
    assert told("p140x") == ("Delivered to p140x@corp.example after 6 hours", START_S + 6 * 3600)
    text, at_s = told("p110x")
    assert text.startswith("Delivered to p110x@corp.example") and "after" not in text and at_s == 0


def test_the_second_half_comes_after_a_restore(world: World, cloud: Cloud) -> None:
    """The interim records of a large mailing are exported, restored and undone, too."""
    cluster = Cluster(world, 1, cloud)
    cluster.form()
    node = cluster.leader()
    wait_for("the cluster has its level", lambda: node.status()["level"] >= 9, 30, PASSING)
    cluster.add_credentials()
    cluster.register()
    send_newsletter(Feed(node))
    check_newsletter(node)
    wait_for("each revision is exported", lambda: cluster.export()["delivered"] == 7, 60, PASSING)
    path, key = (os.path.join(world.directory, name) for name in ("snapshot", "key"))
    Feed(node).mail(*halves(10)[0])
    node.muster("cluster", "recovery-key", key)
    node.muster("snapshot", "save", path)
    node.kill()
    node = Node(world, "n", cluster.cloud)
    node.start()
    cluster.wait_standalone(node)
    node.muster("snapshot", "restore", path, "--recovery-key-file", key, "--yes")
    for log in [*halves(20), halves(10)[1]]:
        Feed(node).mail(*log)
    check_newsletter(node)
    assert mids(node, "class:mail") == [11, 21, 90]
    node.muster("cluster", "resume", "--yes")
    node.muster("records", "undo", "--serial=NEWS", "--stored-since=2h", "--live", "--yes")
    assert (mids(node, "class:mail"), mids(node, "to:p140x@corp.example")) == ([11, 21], [])


def test_a_large_mailing(node: Node, feed: Feed) -> None:
    def mailing(mid: int, end: str) -> str:
        return came(mid, "198.51.100.7", NAMED + "".join(
            f"MID {mid} ICID {mid} RID {rid} To: <p{rid}x@corp.example>\n" for rid in range(1, 150)) + end)
    rids = list(range(150))
    feed.mail("OUT", mailing(1, f"Message done DCID 1 MID 1 to RID {rids}\n"
                             f"MID 1 RID {rids} Response 'ok:  Message 7 accepted'"))
    feed.mail("IN", mailing(7, HELD))
    assert (mids(node, "class:mail"), mids(node, "result:delivered")) == ([7], [])
    assert states(node, "p140x") == [(7, "held")]


@pytest.mark.parametrize("order", (1, -1), ids=("in_order", "return_first"))
@pytest.mark.parametrize("serial", ("MX", "OTHER"))
def test_spam_returns_from_a_management_appliance(node: Node, feed: Feed, serial: str, order: int) -> None:
    held = came(1, "198.51.100.7", NAMED + "MID 1 using engine: CASE spam positive\nISQ: Tagging MID 1 for quarantine\n"
                "New SMTP DCID 1 interface 192.0.2.10 address 192.0.2.99 port 6025\n"
                + DELIVERED + " (external quarantine)\nMID 1 RID [0] Response 'ok:  Message 50 accepted'")
    logs = [("MX", held, START_S), (serial, came(9, "192.0.2.99", NAMED + DELIVERED), START_S + 3600)]
    for log in logs[::order]:
        feed.mail(*log)
    assert states(node, "ann") == [(9, "delivered")]
    assert mids(node, "class:mail") == mids(node, "class:spam result:released ip:198.51.100.7") == [9]


def test_a_large_mailing_is_retried(node: Node, feed: Feed) -> None:
    """One mailbox is full. Then AMP convicts a file."""
    rids = list(range(149))
    feed.mail("OUT", came(1, "198.51.100.7", scan_lines(SHA256) + "".join(
        f"MID 1 ICID 1 RID {rid} To: <p{rid}x@corp.example>\n" for rid in range(1, 150))
        + f"Message done DCID 1 MID 1 to RID {rids}").replace("Message finished MID 1 done\n", ""))
    for hour in range(1, 6):
        feed.mail("OUT", f"Delayed: DCID {hour + 1} MID 1 to RID 149 - 4.1.0 - Unknown address error "
                  "('452', ['Full']) []", START_S + 3600 * hour)
    row, = node.call("records.show", {"mid": 1})["records"]
    assert [(one["rid"], one["at_ms"]) for one in row["history"] if one["disposition"] == "pending"] == [
        (149, (START_S + 3600 * hour) * 1000) for hour in range(1, 5)]
    assert (states(node, "p1x"), states(node, "p149x")) == ([(1, "delivered")], [(1, "waiting")])
    # A follower gets the message once, by the last revision that concerns the recipient.
    last = {name: [row["sequence"] for row in node.call("records.search", {
        "key": "query", "value": f"to:{name}@corp.example", "each_revision": True, "last_revision": True})["records"]]
        for name in ("p1x", "p149x")}
    assert last["p149x"] == [6] and last["p1x"] in ([1], [2])
    feed.mail("OUT", verdict_line(SHA256, int(time.time())), time.time())
    wait_for("the alert", lambda: "W32.Late" in str(node.call("alert.list")))


def test_a_long_history_is_marked(node: Node, feed: Feed) -> None:
    feed.mail("OUT", came(1, "198.51.100.7", NAMED).replace("Message finished MID 1 done\n", ""))
    for first in (1, 31, 61, 91):
        feed.read("OUT", "".join(stamped(START_S + 1800 * turn, f"Delayed: DCID {turn + 1} MID 1 to RID 0 - 452 Full")
                                 for turn in range(first, first + 30)))
        row, = node.call("records.show", {"mid": 1})["records"]
        assert row["record"].get("cut", False) == (first == 91)


def held_spam(names: list[str]) -> str:
    return came(1, "198.51.100.7", NAMED + "".join(
        f"MID 1 ICID 1 RID {rid} To: <{name}@corp.example>\n" for rid, name in enumerate(names) if rid > 0)
        + "MID 1 using engine: CASE spam positive\nISQ: Tagging MID 1 for quarantine\nISQ: Quarantined MID 1")


def releases(copies: dict[int, str]) -> str:
    return "".join(stamped(START_S + 700 + 3 * mid, [
        f"Start MID {mid} ICID 0 (ISQ Released Message)", f"ISQ: Reinjected MID 1 as MID {mid}",
        f"MID {mid} ICID 0 RID 0 To: <{name}@corp.example>", *DELIVERED.format(mid=mid).splitlines(),
        f"Message finished MID {mid} done"]) for mid, name in copies.items())


def test_releases_share_a_revision(node: Node, feed: Feed) -> None:
    """The 32nd to the 60th release are in one batch. The log of the spam itself comes last."""
    names = ["ann", *(f"p{rid}x" for rid in range(1, 70))]
    copies = {mid: names[mid] for mid in range(2, 62)}
    done = feed.run("--serial", "MX", "--timezone", "UTC", "-o", "json", "-", text=releases(copies))
    summary = json.loads(done.stdout)
    assert (summary["records"], summary["accepted"], summary["duplicates"]) == (120, 120, 0)
    again = feed.run("--serial", "MX", "--timezone", "UTC", "-o", "json", "-", text=releases(copies))
    assert json.loads(again.stdout)["accepted"] == 0
    feed.mail("MX", held_spam(names))
    for mid in (2, 33, 34, 60, 61):
        assert states(node, copies[mid]) == [(mid, "delivered")]
    assert states(node, "p62x") == [(1, "held")]
    assert {row["record"]["email"]["mid"] for row in found(node, "result:delivered")} == {1}

    # Only the original names the sender, and its copies do not fit on one page.
    page = node.call("delivery.search", {"from": SENDER})
    assert (len(page["messages"]), page["incomplete"]) == (50, True)

    # Read again with another end of the batch, the 45th release is a late part.
    feed.read("MX", releases({mid: copies[mid] for mid in range(2, 47)}))
    for mid in (46, 47, 61):
        assert states(node, copies[mid]) == [(mid, "delivered")]
    assert (mids(node, "result:delivered"), mids(node, "result:quarantined")) == (list(copies), [1])


def test_the_help_desk_learns_of_copies_that_were_not_followed(node: Node, feed: Feed) -> None:
    names = ["ann", *(f"p{rid}x" for rid in range(1, 1010))]
    feed.mail("MX", held_spam(names))
    for part, is_incomplete in ((range(2, 40), False), (range(40, 1005), True)):
        feed.read("MX", releases({mid: names[mid] for mid in part}))
        assert node.call("delivery.search", {"to": "p1x@corp.example"}).get("incomplete", False) == is_incomplete
    assert not node.call("delivery.search", {"to": "p2x@corp.example"}).get("incomplete")
    # A judgement of the original reaches all copies, which takes the recorder two turns.
    contain = ("case", "contain", "mid:1", "--reason", "Phishing", "--yes")
    group = re.search(r"ID (\w+)", node.muster(*contain, expect=7))
    assert group is not None
    node.world.muster(node, *contain, "--group", group[1])
    wait_for("all copies are judged", lambda: node.call("report.count", {
        "key": "query", "value": "verdict:analyst result:delivered"})["count"] == 1003, 60)


def test_more_copies_than_a_record_lists(node: Node, feed: Feed) -> None:
    """Of 150 recipients, 40 each release a copy. The scanner's log names only the original."""
    names = ["ann", *(f"p{rid}x" for rid in range(1, 150))]
    feed.mail("MX", held_spam(names))
    copies = {mid: names[3 * mid] for mid in range(2, 42)}
    feed.read("MX", releases(copies))
    for mid in (2, 33, 34, 41):
        assert states(node, copies[mid]) == [(mid, "delivered")]
    assert states(node, "p1x") == [(1, "held")]
    assert sorted(row["record"]["mid"] for row in node.call("records.show", {"mid": 41})["records"]) == [1, *copies]
    feed.read("MX", stamped(START_S, "sophos  antivirus - MID 1 0 - Virus 'Troj/Test' 'body.scan/a.exe' 1 0"))
    assert mids(node, "class:threat result:delivered") == list(copies)
    feed.read("MX", releases({42: "p1x"}))
    assert mids(node, "class:threat result:delivered") == [*copies, 42]


@pytest.mark.parametrize("order", (1, -1), ids=("in_order", "return_first"))
def test_many_held_messages_with_one_message_id(node: Node, feed: Feed, order: int) -> None:
    def mail(mid: int, address: str, pair: int, end: str) -> str:
        return came(mid, address, NAMED + f"MID {mid} ICID {mid} RID 1 To: <q{pair}x@corp.example>\n" + end,
                    f"p{pair}x")
    done = "Message done DCID {mid} MID {mid} to RID [0, 1]"
    held = "".join(mail(mid, "198.51.100.7", mid, "MID {mid} using engine: CASE spam positive\n"
                        "New SMTP DCID {mid} interface 192.0.2.10 address 192.0.2.99 port 6025\n" + done
                        + " (external quarantine)\nMID {mid} RID [0, 1] Response 'ok:  Message 9{mid}00 accepted'")
                   for mid in range(1, 41))
    back = mail(101, "192.0.2.99", 1, done)
    for log in [("MX", held, START_S), ("MX", back, START_S + 3600)][::order]:
        feed.mail(*log)
    assert mids(node, "result:quarantined") == list(range(2, 41))
    assert states(node, "p1x") == [(101, "delivered")]


def test_more_returns_than_a_record_lists(node: Node, feed: Feed) -> None:
    rids = list(range(41))
    feed.mail("MX", came(1, "198.51.100.7", NAMED + "".join(
        f"MID 1 ICID 1 RID {rid} To: <p{rid}x@corp.example>\n" for rid in rids[1:])
        + "MID 1 using engine: CASE spam positive\nNew SMTP DCID 1 interface 192.0.2.10 address 192.0.2.99 port 6025\n"
        f"Message done DCID 1 MID 1 to RID {rids} (external quarantine)\n"
        f"MID 1 RID {rids} Response 'ok:  Message 900 accepted'"))
    feed.mail("MX", "".join(came(100 + rid, "192.0.2.99", NAMED + DELIVERED, f"p{rid}x") for rid in rids[1:]),
              START_S + 3600)
    for rid in (1, 33, 40):
        assert states(node, f"p{rid}x") == [(100 + rid, "delivered")]
    assert states(node, "ann") == [(1, "held")]


@pytest.mark.parametrize("action", ("drop-attachments-by-name", "drop-macro-enabled-attachments"))
def test_the_help_desk_reads_of_a_stripped_attachment(node: Node, feed: Feed, action: str) -> None:
    feed.mail("MX", lines(1, "ann", f"MID 1 rewritten to MID 2 by {action} filter 'Macros'")
              + DELIVERED.format(mid=2) + "\nMessage finished MID 2 done\n")
    contains(" ".join(node.muster("delivery", "search", "--to", "ann@corp.example").split()),
             "removed one or more attachments")


def test_the_member_of_an_alias_is_no_own_domain(node: Node, feed: Feed) -> None:
    feed.mail("MX", lines(1, "board", "Alias match: MID 1 RID 0 recipient board@corp.example mapped to "
                          "['chair@freepost.example']\n"
                          "MID 1 matched all recipients for per-recipient policy DEFAULT in the inbound table\n"
                          + DELIVERED))
    told = node.muster("domain", "list")
    assert "corp.example" in told and "freepost.example" not in told


@pytest.mark.older_releases
def test_records_of_the_previous_release(world: World) -> None:
    current, world.build = world.build, release_build("0.6.0")
    cluster = Cluster(world, 1)
    cluster.form()
    node = cluster.nodes[0]
    wait_for("0.6.0 has its level", lambda: node.status()["level"] == 6, 30, PASSING)
    Feed(node).mail("OUT", came(1, "198.51.100.7", scan_lines(SHA256) + VIRUS + accepted_as(7))
                    + lines(2, "ben", "MID 2 was generated for bounce of MID 1\nMID 2 ready 99 bytes from <>\n"
                            + DELIVERED, sender=""))
    Feed(node).mail("IN", came(7, "192.0.2.201", NAMED + HELD))
    node.stop()
    world.build, node.binary = current, os.path.join(current, "server", "musterd")
    node.start()
    wait_for("the records have their new keys", lambda: mids(node, "class:mail") == [1, 7]
             and node.call("report.count", {"key": "query", "value": "class:mail"})["count"] == 2, 60, PASSING)
    assert mids(node, "from:<>") == mids(node, "class:generated") == [2]
    assert states(node, "ann") == [(7, "held")]
    node.call("release.ask", {"serial": "IN", "mid": 7, "recipient": "ann@corp.example"})
    contains(node.muster("delivery", "requests", "-o", "json"), "danger_malware")

    def notes() -> list[str]:
        told = node.call("report.count", {"key": "query", "value": "to:ann"})
        return [note["code"] for note in told["freshness"].get("notes", [])]
    assert "passed_two_gateways" in notes()
    Feed(node).mail("OUT", verdict_line(SHA256, int(time.time())), time.time())
    wait_for("a late verdict joins them", lambda: mids(node, "class:mail") == mids(node, "class:threat") == [7])
    assert "passed_two_gateways" not in notes()
