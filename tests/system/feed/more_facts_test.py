"""An import mends messages whose lines were lost or cut on their way.

SPDX-License-Identifier: Apache-2.0
"""
import json
import os
import pathlib
import time

import pytest

from testenv.cluster import PASSING, Cluster, Node, World
from testenv.feed import Feed
from testenv.log_lines import DELIVERED, HELD, START_S, cef_line, lines, stamped
from testenv.releases import release_build
from testenv.stored import alerts
from testenv.wait import check, check_equal, wait_for

REMOVED = (DELIVERED + "\nMessage {mid} was processed with 'Delete' remedial action for recipient 'ann@corp.example' "
           "in batch 'b'. Remediation status: Remediated.")


def read(node: Node, text: str) -> None:
    path = pathlib.Path(node.world.directory, "log")
    path.write_text(text)
    node.muster("records", "import", "--serial=S", "--timezone=UTC", str(path))


def count(node: Node, text: str) -> int:
    return node.call("report.count", {"key": "query", "value": text}).get("count", 0)


def imports(node: Node) -> list[dict]:
    """Only those that stored something are listed."""
    return node.call("records.imports", {}).get("imports", [])


def notes(node: Node, text: str) -> set[str]:
    found = node.call("records.search", {"key": "query", "value": text})
    return {note["code"] for note in found["freshness"].get("notes", [])}


def test_a_lost_link_is_found_and_alerts_once(world: World) -> None:
    cluster = Cluster(world, 1)
    cluster.form()
    node = cluster.leader()
    node.muster("watch", "add", "link", "domain:login.evil.example")
    node.muster("watch", "add", "sender", "from:bounce@evil.example")
    whole = stamped(int(time.time()) - 600, lines(1, "ann", DELIVERED))
    poor = "".join(line for line in whole.splitlines(keepends=True) if " URL " not in line)
    read(node, poor)
    check_equal("before", (count(node, "domain:login.evil.example"), len(alerts(cluster))), (0, 1))
    for text in (whole, poor, whole):
        read(node, text)
        check_equal("link and sender", [count(node, "domain:login.evil.example"), count(node, "from:bounce")], [1, 1])
        check_equal("each watch counts it once", [alert["count"] for alert in alerts(cluster)], [1, 1])
    check_equal("records for the export", cluster.export()["produced"], 2)
    check_equal("imports that stored something", len(imports(node)), 2)


def test_a_whole_line_replaces_a_cut_one(node: Node) -> None:
    whole = cef_line("S", 7)
    cut = whole[:whole.index("cs4='<") + 20] + "\n"
    read(node, cut)
    check_equal("its recipient", count(node, "to:u7@corp.test"), 0)
    check("recipients_cut" in notes(node, "to:u7@corp.test"), "the search says what it cannot know")
    for text in (whole, cut):
        read(node, text)
        check_equal("its recipient", count(node, "to:u7@corp.test result:delivered"), 1)
        check("recipients_cut" not in notes(node, "to:nobody@corp.test"), "nothing is missing any more")
        found = node.call("records.search", {"key": "query", "value": "from:ann"})["records"]
        check(len(found) == 1 and "was cut" not in json.dumps(found), f"one whole message: {found}")


def test_a_release_after_the_clock_was_set_back_is_of_the_same_message(node: Node, feed: Feed) -> None:
    feed.mail("MX1", lines(7, "ann", HELD), START_S)
    feed.mail("MX1", 'MID 7 released from quarantine "Policy" (manual) t=9\nMID 7 released from all quarantines\n'
              + DELIVERED.format(mid=7) + "\nMessage finished MID 7 done", START_S - 600)
    rows = node.call("records.search", {"key": "mid", "value": "7"})["records"]
    assert [(row["record"]["disposition"], row["record"]["recipients"]) for row in rows] == [
        ("delivered", ["ann@corp.example"])]


def test_a_delivery_after_the_clock_was_set_back_is_of_the_same_message(node: Node, feed: Feed) -> None:
    arrival, start, delivery = lines(7, "ann", DELIVERED).partition(DELIVERED.format(mid=7))
    feed.mail("MX1", arrival.strip(), START_S)
    feed.mail("MX1", start + delivery, START_S - 600)
    rows = node.call("records.search", {"key": "mid", "value": "7"})["records"]
    assert [(row["record"]["disposition"], row["record"]["recipients"]) for row in rows] == [
        ("delivered", ["ann@corp.example"])]


@pytest.mark.parametrize(("is_cut", "added"), ((False, 0), (True, 1)), ids=("whole", "cut"))
def test_a_removal_that_the_verdicts_tell_is_no_new_fact(node: Node, feed: Feed, is_cut: bool, added: int) -> None:
    """A search shows a record without its set of removals, which is how 0.6.0 stored it."""
    feed.mail("NEW", lines(1, "ann", REMOVED))
    (row,) = node.call("records.search", {"key": "query", "value": "to:ann"})["records"]
    node.call("records.submit", {"feed": "old", "records": [{**row["record"], "serial": "OLD", "cut": is_cut}]})
    before = node.status()["export"]["produced"]
    feed.mail("OLD", lines(1, "ann", REMOVED))
    check_equal("new records", node.status()["export"]["produced"] - before, added)


@pytest.mark.older_releases
@pytest.mark.parametrize(("version", "added"), (("0.6.0", 0), ("0.5.0", 1)))
def test_mail_of_an_older_release_is_read_again(world: World, version: str, added: int) -> None:
    """Only the members of an alias are news, to a release that did not keep them."""
    alias = "Alias match: MID 4 RID 0 recipient board@corp.example mapped to ['chair@corp.example']\n"
    log = (lines(1, "ann", REMOVED) + lines(2, "ben", DELIVERED) + lines(3, "cat", HELD)
           + lines(4, "board", alias + DELIVERED))
    current, world.build = world.build, release_build(version)
    cluster = Cluster(world, 1)
    cluster.form()
    node = cluster.nodes[0]
    wait_for(f"{version} has its level", lambda: node.status()["level"] == int(version[2]), 30, PASSING)
    Feed(node).mail("MX", log)
    before = node.status()["export"]["produced"]
    node.stop()
    world.build, node.binary = current, os.path.join(current, "server", "musterd")
    node.start()
    wait_for("the level has risen", lambda: node.status()["level"] >= 7, 60, PASSING)
    for _ in range(2):
        Feed(node).mail("MX", log)
        check_equal("new records", node.status()["export"]["produced"] - before, added)
