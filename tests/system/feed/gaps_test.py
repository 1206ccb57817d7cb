"""The cluster remembers where a log is incomplete. The tests take the part of the feeds.

SPDX-License-Identifier: Apache-2.0
"""
import json
import time
from typing import Any

import pytest

from testenv.clock import Clock
from testenv.cluster import PASSING, Cluster, Node, World
from testenv.feed import Feed, run
from testenv.log_lines import DELIVERED, lines, request, stamped
from testenv.rpc import RpcError
from testenv.wait import check, check_equal, wait_for

DAY_S = 86400
# The tests give times as seconds after this one.
START_S = int(time.time()) - 10 * DAY_S
A, B = "a:/spool", "b:/spool"


def ms(at_s: int) -> int:
    return (START_S + at_s) * 1000


def span(first: int, last: int, serial: str = "S", **more: object) -> dict[str, object]:
    return {"serial": serial, "from_ms": ms(first), "until_ms": ms(last), **more}


def lose(node: Node, first: int, last: int, source: str = A, feed: str = "mail_logs", **more: Any) -> None:
    gap = span(first, last, **{"reason": "dropped", **more})
    node.call("gaps.report", {"feed": feed, "source": source, "gaps": [gap]})


def cover(node: Node, first: int, last: int, serial: str = "S", **reader: str) -> None:
    node.call("gaps.report", {"feed": "mail_logs", **reader, "covers": [span(first, last, serial)]})


def listed(node: Node, **query: bool) -> list[dict[str, Any]]:
    return node.call("gaps.list", query).get("gaps", [])


def unfilled(node: Node) -> list[tuple[int, int]]:
    return sorted((gap["from_ms"] // 1000 - START_S, gap["until_ms"] // 1000 - START_S) for gap in listed(node))


def note(node: Node, method: str = "records.search", **params: object) -> str | None:
    notes = node.call(method, params)["freshness"].get("notes", [])
    return next((one["text"] for one in notes if one["code"] == "log_gap"), None)


def problems(node: Node) -> dict[str, str]:
    return {one["code"]: f"{one['what']} / {one['remedy']}" for one in node.status(stale=False).get("problems", [])
            if one["code"].startswith(("log_gap", "lines_cut", "feed_"))}


def mail(mid: int, at_s: int) -> str:
    return stamped(START_S + at_s, lines(mid, "ann", DELIVERED))


def test_answers_that_touch_a_gap_say_so(node: Node, feed: Feed) -> None:
    for serial in "S", "T":
        feed.read(serial, mail(1, 0))
    check_equal("before the gap", (note(node), problems(node)), (None, {}))
    lose(node, 100, 200)
    check("the log of S has 1 gap" in (note(node) or ""), str(note(node)))
    for params, is_noted in (({"since_ms": ms(200)}, True), ({"since_ms": ms(201)}, False),
                             ({"until_ms": ms(99)}, False), ({"until_ms": ms(101)}, True),
                             ({"serial": "S"}, True), ({"serial": "T"}, False),
                             ({"key": "query", "value": "not appliance:S"}, False),
                             ({"key": "query", "value": "class:web"}, False),
                             ({"key": "query", "value": "from:nobody@a.example"}, True)):
        for method in "records.search", "report.count":
            check_equal(f"{method} {params}", note(node, method, **params) is not None, is_noted)
    check(note(node, "report.top", kind="sender", limit=5, from_ms=ms(0), until_ms=ms(3600)) is not None, "a top list")
    for at_s, is_noted in (150, True), (5 * DAY_S, False):
        mails = [{"form": "message", "message_id": "<lost@evil.example>", "sent_at_ms": ms(at_s)}]
        check_equal(f"triage at {at_s}", note(node, "report.triage", mails=mails) is not None, is_noted)
    done = run(node.world, "muster", "--socket", node.socket, "records", "search", "from:nobody@a.example")
    check(done.returncode == 0 and "the log of S has 1 gap" in done.stderr, done.stderr)
    for serial, is_told in ("S", True), ("T", False):
        done = run(node.world, "muster", "--socket", node.socket, "records", "show", "77", f"--serial={serial}")
        check("no such message" in done.stderr and ("were lost" in done.stderr) == is_told, done.stderr)
    lose(node, 300, 400, serial="T")
    check("one or more appliances has 2 gaps" in (note(node) or ""), str(note(node)))


def test_a_gap_of_a_proxy_concerns_requests(node: Node, feed: Feed) -> None:
    feed.read("W", request("http://a.example/", "ann"))
    lose(node, 100, 200, feed="access", serial="W")
    for text, is_noted in ("class:web", True), ("from:ann@a.example", False):
        check_equal(text, note(node, key="query", value=text) is not None, is_noted)
    check(note(node, "report.affected", search={"key": "query", "value": "from:ann@a.example"}) is not None,
          "clicks may be missing")


def test_a_repeated_report_counts_once(node: Node) -> None:
    for last, count in (200, 7), (200, 7), (260, 9), (200, 7):
        lose(node, 100, last, lines=count)
    lose(node, 600, 500, lines=3)
    check_equal("the gaps", unfilled(node), [(100, 260), (500, 600)])
    told = problems(node)["log_gap"]
    for words in "log of S has 2 gaps", A, "at least 12", "muster records import --serial S ":
        check(words in told, told)
    with pytest.raises(RpcError, match="reason"):
        lose(node, 1, 2, reason="boredom")


@pytest.mark.parametrize(("covers", "left"), [
    ([(100, 200)], []), ([(0, 150)], [(150, 200)]), ([(150, 900)], [(100, 150)]), ([(101, 199)], [(100, 200)]),
    ([(140, 160), (161, 300), (0, 139)], []), ([(0, 140), (142, 300)], [(140, 142)]),
    ([(0, 99), (201, 300)], [(100, 200)])])
@pytest.mark.parametrize("is_gap_first", [True, False])
def test_an_import_fills_what_it_covers(node: Node, covers: list[tuple[int, int]], left: list[tuple[int, int]],
                                        is_gap_first: bool) -> None:
    if is_gap_first:
        lose(node, 100, 200)
    for first, last in covers:
        cover(node, first, last, run=f"from {first}")
    lose(node, 100, 200)
    check_equal("what is left", unfilled(node), left)
    check_equal("the note and the problem", (note(node) is not None, "log_gap" in problems(node)), (bool(left),) * 2)


def test_only_another_reader_of_the_same_log_fills(node: Node) -> None:
    lose(node, 100, 200)
    cover(node, 0, 900, source=A, run="again")
    cover(node, 0, 900, serial="T", source=B)
    cover(node, 0, 900, source=B, feed="cef")
    check_equal("the gap", unfilled(node), [(100, 200)])


def test_a_misdated_line_fills_no_later_gap(node: Node) -> None:
    cover(node, 0, 400 * DAY_S, source=B)
    lose(node, 30 * DAY_S, 31 * DAY_S)
    check_equal("the gap", unfilled(node), [(30 * DAY_S, 31 * DAY_S)])


def test_two_receivers(node: Node) -> None:
    node.stop()
    clock = Clock(node)
    node.start()
    wait_for("the node leads", lambda: cover(node, 0, 190, source=B) or True, 30, PASSING)
    cover(node, 0, 100, source=A)
    lose(node, 100, 200, reason="unclean_end")
    check_equal("B's next report is awaited", (note(node), problems(node)), (None, {}))
    cover(node, 0, 300, source=B)
    lose(node, 300, 400, source=B, reason="unclean_end")
    cover(node, 200, 500, source=A)
    check_equal("each was down in turn", unfilled(node), [])
    cover(node, 400, 500, source=B)
    for source in A, B:
        lose(node, 500, 500, source=source)
    check_equal("both lost the same second", set(unfilled(node)), {(500, 500)})
    clock.shift(30)
    check(note(node) is not None and "log_gap" in problems(node), "nobody has filled them")
    clock.shift(8 * DAY_S)
    check(note(node) is not None and "log_gap" not in problems(node), "after a week, only the note is left")


def test_the_files_of_one_import_continue_each_other(node: Node) -> None:
    lose(node, 100, 900)
    for first, last in (420, 600), (0, 200), (210, 400), (700, 1000):
        cover(node, first, last, run="an import")
    check_equal("only the missing file", unfilled(node), [(600, 700)])


def test_undoing_an_import_opens_its_gap_again(node: Node, feed: Feed) -> None:
    feed.read("S", mail(1, 1000))
    name = node.call("records.imports", {})["imports"][0]["id"]
    lose(node, 100, 200)
    cover(node, 0, 120, run="other")
    cover(node, 0, 300, run=name)
    feed.read("S", mail(1, 1000))
    cover(node, 0, 300, run="the same again")
    check_equal("filled", unfilled(node), [])
    node.muster("records", "undo", name, "--yes")
    check_equal("undone", unfilled(node), [(120, 200)])


def test_undoing_an_appliances_records_opens_its_gap_again(node: Node, feed: Feed) -> None:
    feed.read("S", mail(1, 1000))
    lose(node, 100, 200)
    cover(node, 0, 300, run="an import")
    node.muster("records", "undo", "--serial=S", "--stored-since=2h", "--live", "--yes")
    check_equal("undone", unfilled(node), [(100, 200)])


def test_an_administrator_accepts_a_gap(node: Node) -> None:
    lose(node, 100, 200)
    done = run(node.world, "muster", "--socket", node.socket, "records", "gap", "list", "-o", "json")
    number = str(json.loads(done.stdout)["gaps"][0]["id"])
    for _ in range(2):
        node.muster("records", "gap", "accept", number, "--yes")
        lose(node, 100, 200)
    check_equal("accepted", (note(node), problems(node), [gap["state"] for gap in listed(node, all=True)]),
                (None, {}, ["accepted"]))
    audit = node.call("audit.list", {"limit": 100})
    check_equal("lines in the audit log", sum("gap_accept" in str(line) for line in audit["lines"]), 1)
    lose(node, 100, 250)
    check_equal("what was lost since is open", unfilled(node), [(200, 250)])
    with pytest.raises(RpcError, match="there is no gap 99"):
        node.call("gaps.accept", {"id": 99})


def test_too_many_gaps_become_one(node: Node) -> None:
    """Of 128 places, one is T's. The gaps of S are further apart each time, so its first ones are joined."""
    lose(node, 5, 6, serial="T")
    starts = [i * i * 10 for i in range(1, 201)]
    node.call("gaps.report", {"feed": "mail_logs", "source": A,
                              "gaps": [span(at, at + 1, reason="dropped", lines=2) for at in starts]})
    check_equal("the periods", unfilled(node), [(5, 6), (10, starts[73] + 1)] + [(at, at + 1) for at in starts[74:]])
    check_equal("the lines", sum(gap.get("lines", 0) for gap in listed(node)), 400)


def test_gaps_of_many_appliances_are_not_forgotten(node: Node) -> None:
    node.call("gaps.report", {"feed": "cef", "source": A,
                              "gaps": [span(i * 10, i * 10 + 1, f"S{i}", reason="rotation") for i in range(200)]})
    periods = unfilled(node)
    check_equal("the count", len(periods), 128)
    check(all(any(first <= i * 10 < last for first, last in periods) for i in range(200)), str(periods))
    check("118 more new gaps" in problems(node)["log_gaps_more"], str(problems(node)))


def test_a_gap_goes_with_its_records(node: Node, feed: Feed) -> None:
    feed.read("S", mail(1, 1000))
    feed.read("S", mail(2, 9 * DAY_S))
    lose(node, 100, 200)
    lose(node, 8 * DAY_S, 8 * DAY_S + 5)
    node.muster("retention", "set", "mail", "5", "--yes")
    wait_for("the old gap is gone", lambda: unfilled(node) == [(8 * DAY_S, 8 * DAY_S + 5)])


def test_cut_and_unread_lines_are_problems(node: Node) -> None:
    lose(node, 100, 200, feed="cef", reason="cut_lines", lines=200, line_size=1024)
    node.call("appliance.report", {"feed": "mail_logs", "health": {"source": B, "lines_unread": 260,
                                                                   "unread_host": "192.0.2.11"}})
    told = problems(node)
    check_equal("the codes", sorted(told), ["feed_unread", "lines_cut"])
    check("log of S were cut at 1024 bytes" in told["lines_cut"], told["lines_cut"])
    check(all(words in told["feed_unread"] for words in (B, "192.0.2.11", "260")), told["feed_unread"])
    check(note(node) is not None, "cut lines are a gap")
    node.call("appliance.report", {"feed": "mail_logs", "health": {"source": B}})
    check_equal("the feed reads them now", sorted(problems(node)), ["lines_cut"])


def test_a_gap_outlives_its_leader(world: World) -> None:
    cluster = Cluster(world, 3)
    cluster.form()
    leader = cluster.leader()
    other = next(node for node in cluster.nodes if node is not leader)
    lose(other, 100, 200)
    leader.kill()
    check_equal("the gap", wait_for("a new leader", lambda: unfilled(other), 60, PASSING), [(100, 200)])


def test_losses_that_a_feed_only_counts_are_a_problem(node: Node) -> None:
    Feed(node).mail("S", lines(1, "ann", DELIVERED))
    node.call("appliance.report", {"feed": "mail_logs", "health": {"source": "old:/spool", "messages_lost": 5}})
    codes = [one["code"] for one in node.status(stale=False)["problems"]]
    check("feed_lost" in codes, str(codes))
