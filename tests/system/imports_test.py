"""Undoing imports, records that a limit refuses, and the files that --remove leaves.

SPDX-License-Identifier: Apache-2.0
"""
import gzip
import json
import os
import pathlib
import time

import pytest

from testenv.cluster import Cluster, Node, World
from testenv.feed import Feed, run, write
from testenv.log_lines import DELIVERED, HELD, digest, lines, request, scan_lines, stamped, verdict_line
from testenv.wait import check, check_equal, wait_for

DAY_S = 86400
NOW_S = int(time.time())


def mail(first: int, count: int, days_ago: float, sender: str = "old@a.example", end: str = DELIVERED) -> str:
    """One a second."""
    return "".join(stamped(NOW_S - days_ago * DAY_S + i, lines(first + i, "ann", end, sender)) for i in range(count))


def imports(node: Node) -> list[dict]:
    return node.call("records.imports", {}).get("imports", [])


def undo(node: Node, *words: str) -> dict[str, int]:
    """The counts that are not 0."""
    done = run(node.world, "muster", "--socket", node.socket, "records", "undo", "-o", "json", *words)
    check(done.returncode == 0, done.stderr)
    return {name: value for name, value in json.loads(done.stdout).items()
            if value and name not in ("oldest", "newest", "through")}


def count(node: Node, text: str) -> int:
    return node.call("report.count", {"key": "query", "value": text}).get("count", 0)


def senders(node: Node, days: int = 1000) -> dict[str, int]:
    top = node.call("report.top", {"kind": "sender", "limit": 10, "from_ms": (NOW_S - days * DAY_S) * 1000,
                                   "until_ms": (NOW_S + DAY_S) * 1000})
    return {row["value"]: row["messages"] for row in top.get("values", [])}


def notes(node: Node, text: str) -> list[str]:
    found = node.call("records.search", {"key": "query", "value": text})
    return [note["code"] for note in found["freshness"].get("notes", [])]


@pytest.mark.parametrize(("first_days", "second_days", "wrong"), [(405, 40, 1), (40, 405, 1), (405, 40, 0)])
def test_one_of_two_years_is_undone(node: Node, feed: Feed, first_days: int, second_days: int, wrong: int) -> None:
    """Both have the same MIDs, and need more than one step. `wrong` counts from the newest import."""
    feed.read("S", mail(1, 2100, first_days))
    feed.read("S", mail(1, 2100, second_days))
    check_equal("in both years", senders(node), {"old@a.example": 4200})
    name = imports(node)[wrong]["id"]
    check_equal("the trial", undo(node, name, "--check"), {"messages": 2100, "records": 2100})
    node.muster("records", "undo", name, expect=2)
    check_equal("the undoing", undo(node, name, "--yes"), {"messages": 2100, "records": 2100})
    check_equal("in one year", (senders(node), count(node, "class:mail")), ({"old@a.example": 2100}, 2100))
    check_equal("in the right one", bool(senders(node, 100)), (first_days, second_days)[wrong] == 40)
    check_equal("the list", [line["undone"] for line in imports(node)], [wrong == 0, wrong == 1])
    check_equal("the notes", notes(node, "since:500d"), [])
    check_equal("the log", sum(line["records"] for line in node.call("retention.log", {})["lines"]
                               if line["reason"] == "undo" and line["confirmed_by"]), 2100)
    check_equal("the audit log", node.muster("audit", "list").count("undid an import"), 1)
    check_equal("a second time", undo(node, name, "--yes"), {})


def test_live_mail_between_batches_stays(node: Node) -> None:
    def submit(mid: int, serial: str, **more: object) -> None:
        record = {"serial": serial, "mid": mid, "revision": NOW_S * 1000, "start_ms": NOW_S * 1000,
                  "last_ms": NOW_S * 1000, "disposition": "delivered", "complete": True}
        node.call("records.submit", {"records": [record], **more})
    for mid in range(1, 4):
        submit(mid, "S", run="wrong", is_import=True)
        submit(mid, "T", run="wrong", is_import=True)
        submit(10 + mid, "S", run="service")
    check_equal("of one appliance", undo(node, "wrong", "--serial=S", "--yes"), {"messages": 3, "records": 3})
    left = {(row["record"]["serial"], row["record"]["mid"]) for row in node.call("records.search", {})["records"]}
    check_equal("what is left", left, {("T", 1), ("T", 2), ("T", 3), ("S", 11), ("S", 12), ("S", 13)})
    check_equal("the list", {line["serial"]: line["undone"] for line in imports(node)}, {"S": True, "T": False})


def test_messages_go_whole(world: World, node: Node, feed: Feed) -> None:
    """A late verdict goes with its message, and returns with it. A message that was there before stays."""
    folder = pathlib.Path(world.directory, "logs")
    feed.read("S", mail(1, 1, 10, "before@a.example", HELD))
    write(folder / "mail", stamped(NOW_S - 9 * DAY_S, 'MID 1 released from quarantine "Policy" (manual) t=5')
          + mail(2, 1, 8, end=scan_lines(digest(1)) + DELIVERED))
    write(folder / "access", request("http://a.example/"))
    node.muster("records", "import", "--serial=S", "--timezone=Asia/Tokyo", str(folder))
    name = imports(node)[0]["id"]
    feed.mail("T", verdict_line(digest(1), NOW_S), NOW_S)
    check_equal("as soon as the verdict is acknowledged", count(node, "from:old@a.example class:threat"), 1)
    check_equal("the figures", undo(node, name, "--yes"),
                {"messages": 1, "requests": 1, "records": 3, "added": 1, "merged": 1})
    check_equal("what is left", senders(node), {"before@a.example": 1})
    node.muster("records", "import", "--serial=S", "--timezone=UTC", str(folder))
    search = {"key": "query", "value": "from:old@a.example class:threat"}
    rows = wait_for("the verdict is back", lambda: node.call("records.search", search).get("records"))
    check_equal("the right time", [row["record"]["start_ms"] for row in rows], [(NOW_S - 8 * DAY_S) * 1000])
    check_equal("the request", count(node, "class:web"), 1)


def test_old_logs_of_a_service(world: World, node: Node, feed: Feed) -> None:
    folder = pathlib.Path(world.directory, "drop")
    write(folder / "old", mail(1, 5, 30), 1)
    write(folder / "new", mail(6, 2, 1, "live@a.example"), 2)
    write(folder / "last", mail(8, 1, 0.5, "live@a.example"), 3)
    feed.read("T", mail(1, 1, 30, "other@a.example"))
    service = feed.start("drop", "--follow", "--remove", "--serial=S", "--timezone=UTC", f"--state={folder}.state",
                         folder)
    wait_for("all is read", lambda: sorted(os.listdir(folder)) == ["kept", "last"] and count(node, "class:mail") == 9)
    service.stop()
    check_equal("what is kept", os.listdir(folder / "kept"), ["old"])
    selection = "--serial=S", "--stored-since=2h", "--yes"
    check_equal("stored earlier", undo(node, *selection, "--stored-until=1h"), {})
    check_equal("old logs", undo(node, *selection), {"messages": 5, "records": 5, "live": 3})
    check_equal("live mail", undo(node, *selection, "--live"), {"messages": 3, "records": 3})
    check_equal("what is left", senders(node), {"other@a.example": 1})
    node.muster("records", "undo", "--serial=T", "--yes", expect=2)


def test_refusals_are_told_until_they_are_stored(world: World) -> None:
    cluster = Cluster(world, 1, records_max=1000)
    cluster.form()
    node = cluster.nodes[0]

    def told() -> tuple[int, list[str], bool, int]:
        topics = {problem.get("topic") for problem in node.status(stale=False).get("problems", [])}
        return (sum(line["refused"] for line in imports(node)), notes(node, "since:30d"), "records-refused" in topics,
                node.call("retention.status")["kinds"][0].get("complete_from_ms", 0))
    wait_for("the limit is in force", lambda: cluster.call("retention.status").get("records_max") == 1000)
    Feed(node).read("S", mail(1, 1000, 1))
    for days in 20, 20, 385:
        check_equal("exit", Feed(node).run("--serial=T", "--timezone=UTC", "-", text=mail(1, 9, days)).returncode, 3)
    check_equal("a wrong year", undo(node, imports(node)[0]["id"], "--yes"), {"refused": 9})
    check_equal("refused twice", told(), (9, ["mail_refused"], True, (NOW_S - 20 * DAY_S + 8) * 1000 + 1))
    for text in "since:10d", "until:25d", "appliance:S", "class:web":
        check_equal(text, notes(node, text), [])
    check_equal("the log", {(line["reason"], line["records"]) for line in node.call("retention.log", {})["lines"]},
                {("refused", 0)})
    node.stop()
    node.settings["records_max"] = 2000
    node.start()
    Feed(node).read("T", mail(1, 4, 20))
    check_equal("a part is stored", told()[:3], (5, ["mail_refused"], True))
    Feed(node).read("T", mail(1, 9, 20))
    check_equal("all is stored", told(), (0, [], False, 0))


def test_why_a_file_is_not_unpacked(world: World) -> None:
    data = mail(1, 1, 1).encode()
    for _ in range(7):
        data = gzip.compress(data)
    path = write(pathlib.Path(world.directory, "logs", "mail.gz"), data)
    for log in path, path.parent:
        done = run(world, "muster-feed", "--dry-run", log)
        check(done.returncode == 7 and "packed more than 6 times" in done.stderr and "damaged" not in done.stderr,
              done.stderr)
