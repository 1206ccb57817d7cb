"""The access log of two nodes: what is recorded where, without a quorum too, and what it says of its gaps.

SPDX-License-Identifier: Apache-2.0
"""
import glob
import json
import os
import signal
import urllib.parse

import pytest

from testenv.cluster import Cluster, Node, World
from testenv.page import begin, make_people, password_of
from testenv.rpc import RpcError
from testenv.wait import check, check_equal, wait_for

SEARCH = {"key": "recipient", "value": "board@example.com"}
RECORD = {"serial": "ESA1", "mid": 7, "revision": 1, "start_ms": 1767323045000, "last_ms": 1767323045000,
          "disposition": "delivered", "sender": "ann@example.org", "subject": "Salaries",
          "recipients": ["board@example.com"], "recipient_count": 1}


def review(node: Node, **query) -> dict:
    return node.call("access.list", query)


def deeds(node: Node, **query) -> list[tuple[str, ...]]:
    """Oldest first."""
    return [(one["node"], one.get("actor", ""), one["action"], one.get("target", ""))
            for one in reversed(review(node, **query).get("entries", []))]


def gaps(node: Node, **query) -> list[tuple[str, str]]:
    return [(one["node"], one["cause"]) for one in review(node, **query).get("gaps", [])]


@pytest.fixture
def cluster(world: World) -> Cluster:
    """Two nodes with small access logs."""
    made = Cluster(world, 2, web_user="nobody", access_log_mib=1)
    made.form()
    return made


def test_each_look_is_recorded_once(world: World, cluster: Cluster) -> None:
    """The follower records what the leader answers, and the leader does not record it again."""
    leader, other = cluster.leader(), cluster.followers()[0]
    make_people(leader)
    leader.call("records.submit", {"feed": "test", "records": [RECORD]})
    audit = leader.call("audit.list", {"actor": "vera"})
    browser = begin(world, other)
    wait_for("the follower has the users", lambda: other.call("session.invite", {"name": "adam"}), 30, (RpcError,))
    check_equal("a password as the name", browser.sign_in("my secret typed early", "x")[0], 401)
    check_equal("a wrong password", browser.sign_in("oscar", "wrong")[0], 401)
    check_equal("vera signs in", browser.sign_in("vera")[0], 200)
    for method, params in (("records.search", SEARCH), ("report.count", SEARCH), ("records.show", {"mid": 7}),
                           ("report.affected", {"search": SEARCH}), ("cluster.status", {})):
        wait_for(method, lambda: browser.call(method, params)[0] == 200)
    check_equal("a search that fails", browser.call("records.search", {"key": "nonsense", "value": "x"})[0], 400)
    check_equal("a viewer's review", browser.call("access.list")[0], 403)
    path = "/api/v1/file/messages/messages.csv?" + urllib.parse.urlencode({"params": json.dumps(SEARCH)})
    wait_for("the download", lambda: browser.ask("GET", path)[0] == 200)
    leader.muster("-o", "csv", "records", "search", "sender", "ann@example.org")
    me = f"uid {os.geteuid()}"
    found = [one for one in deeds(leader) if one[2] != "review"]
    check_equal("the entries", [(*one[:1], one[1][:len(me)] if one[1].startswith(me) else one[1], *one[2:])
                                for one in found], [
        (other.name, "", "refused", "account:local"),
        (other.name, "operator oscar", "refused", "account:local"),
        (other.name, "operator vera", "sign-in", "account:local"),
        (other.name, "operator vera", "search", "recipient:board@example.com"),
        (other.name, "operator vera", "open", "mid:7 from:ann@example.org to:board@example.com"),
        (other.name, "operator vera", "report", "report:affected recipient:board@example.com"),
        (other.name, "operator vera", "download", "recipient:board@example.com"),
        (leader.name, me, "download", "sender:ann@example.org")])
    check_equal("by whose mail and action", len(deeds(other, text="BOARD@", action="open")), 1)
    check_equal("the gaps", gaps(other), [])
    check_equal("the audit log", leader.call("audit.list", {"actor": "vera"}).get("lines"), audit.get("lines"))
    text = leader.muster("access", "list", "board@", "--actor", "vera", "--action", "open")
    check("vera" in text and "mid:7" in text and len(text.splitlines()) == 2, text)
    leader.muster("access", "list", "--action", "read", expect=2)


def test_pages_join_the_entries_of_both_nodes(cluster: Cluster) -> None:
    leader, other = cluster.leader(), cluster.followers()[0]
    for number in range(30):
        (leader, other)[number % 3 == 0].call("records.search", {"key": "subject", "value": f"page{number}"})
    seen, before = [], 0
    while not seen or before:
        page = review(other, text="subject:page", action="search", limit=7, before=before)
        seen += [one["target"] for one in page["entries"]]
        before = page.get("next", 0)
    check_equal("each entry once", sorted(seen), sorted(f"subject:page{number}" for number in range(30)))


def without_quorum(leader: Node, other: Node) -> None:
    assert leader.process is not None
    leader.process.send_signal(signal.SIGSTOP)
    check_equal("a node that hangs", gaps(other, deadline_ms=3000), [(leader.name, "silent")])
    leader.kill()
    other.call("records.search", {"key": "subject", "value": "alone", "stale": True})
    other.stop()
    other.start()
    text = other.muster("access", "list", "alone", expect=4)
    check("subject:alone" in text and f"incomplete: the entries of {leader.name} are missing" in text, text)


def limit(node: Node) -> None:
    for number in range(700):
        node.call("report.count", {"key": "url", "value": f"http://example.org/{number}/{'x' * 1900}", "stale": True})
    check((node.name, "deleted") in gaps(node, text="nothing has this"), "old entries are said to be gone")
    size = sum(os.path.getsize(path) for path in glob.glob(f"{node.data}/access/*.jsonl"))
    check(600_000 < size < 1_100_000, f"the files have {size} bytes")
    check_equal("the newest is kept", len(deeds(node, text="/699/", action="search")), 1)


def test_a_user_cannot_push_entries_out(cluster: Cluster) -> None:
    node = cluster.leader()
    make_people(node)
    vera, oscar = (node.call("session.open", {"name": name, "password": password_of(name), "origin": "192.0.2.1"})[
        "session"] for name in ("vera", "oscar"))
    node.call("records.search", {**SEARCH, "session": vera})
    with pytest.raises(RpcError, match="daily share"):
        for number in range(700):  # As many as push everything out in limit().
            node.call("report.count", {"key": "url", "value": f"http://example.org/{number}/{'x' * 1900}",
                                       "session": vera})
    with pytest.raises(RpcError, match="daily share"):
        node.call("session.open", {"name": "vera", "password": password_of("vera"), "origin": "192.0.2.1"})
    node.call("records.search", {**SEARCH, "session": oscar})
    check_equal("each answered search", (len(deeds(node, actor="vera", action="search")), gaps(node)), (number + 1, []))


def test_gaps_are_named(cluster: Cluster) -> None:
    leader, other = cluster.leader(), cluster.followers()[0]
    without_quorum(leader, other)
    limit(other)
