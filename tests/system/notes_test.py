"""An answer has the notes that can change it, and no others.

SPDX-License-Identifier: Apache-2.0
"""
import json
import time
from typing import Any

import pytest

from testenv.cluster import Cluster, Node, World
from testenv.wait import check, check_equal, wait_for

DAY_MS = 86_400_000


def mail(mid: int, age_days: int, sender: str, **more: object) -> dict[str, Any]:
    at_ms = int(time.time()) * 1000 - age_days * DAY_MS - 60_000
    return {"serial": "GW1", "mid": mid, "revision": 1, "start_ms": at_ms, "last_ms": at_ms, "sender": sender,
            "disposition": "delivered", "recipients": ["ann@corp.example"], "recipient_count": 1, **more}


@pytest.fixture(scope="module")
def shortened(module_world: World) -> Node:
    """Retention has deleted one message. One of 250 others has a rare subject."""
    cluster = Cluster(module_world, 1)
    cluster.start()
    node = cluster.leader()
    wait_for("new keys are in use", lambda: node.call(
        "report.top", {"kind": "tls_in", "from_ms": 1, "until_ms": 2}).get("exact"))
    node.call("records.submit", {"records": [mail(1, 20, "old@a.example"), mail(2, 0, "new@a.example")]})
    for first in range(100, 350, 50):
        node.call("records.submit", {"records": [
            mail(mid, 0, "news@b.example", subject="rare" if mid == 100 else "usual")
            for mid in range(first, first + 50)]})
    node.muster("retention", "set", "mail", "5", "--yes")
    wait_for("the old message is deleted", lambda: node.call("report.count", {})["count"] == 251, 90)
    return node


def codes(answer: dict[str, Any]) -> list[str]:
    return [note["code"] for note in answer.get("freshness", answer).get("notes", [])]


def check_notes(node: Node, command: str, expected: list[str]) -> None:
    code, out, err = node.world.muster(node, *command.split(), "-o", "json")
    check_equal(f"{command}: {err}", (code, codes(json.loads(out)), err.count("note: ")), (0, expected, len(expected)))


def test_only_what_can_change_the_answer(shortened: Node) -> None:
    for command, expected in (("records search from:new@a.example", []),
                              ("records search from:new@a.example since:30d", ["mail_deleted"]),
                              ("records search from:old@a.example", ["mail_deleted"]),
                              ("report flow since:2d", []), ("report flow since:30d", ["mail_deleted"]),
                              ("report held", ["mail_deleted"]), ("report top sender", []),
                              ("report top from", ["from_headers_only"]),
                              ("report top from_domain since:30d", ["mail_deleted", "lacks_from_domain"])):
        check_notes(shortened, command, expected)


@pytest.mark.parametrize("sender, expected", (("new@a.example", []), ("old@a.example", ["mail_deleted"])))
def test_cases_and_the_help_desk(shortened: Node, sender: str, expected: list[str]) -> None:
    case = shortened.call("case.new", {"observables": [{"type": "email", "value": sender}]})["case"]["id"]
    check_notes(shortened, f"case show {case}", expected)
    check_notes(shortened, f"case affected {case}", expected)
    check_equal("the help desk", codes(shortened.call("delivery.search", {"text": sender})), expected)


def test_a_note_stands_beside_the_released_field(shortened: Node) -> None:
    freshness = shortened.call("report.count", {"key": "query", "value": "from:new since:30d"})["freshness"]
    (note,) = freshness["notes"]
    check_equal("its value", note["values"], [{"name": "before", "at_ms": freshness["deleted"]["mail_before_ms"]}])
    check(note["text"].startswith("muster has deleted mail") and not note["incomplete"], f"{note}")


def test_a_share_is_not_rounded_to_none_or_all(shortened: Node) -> None:
    for search, share in (("subject:rare", "1 of 250, 0.4 %"), ("subject:usual", "249 of 250, 99.6 %"),
                          ("from:news", "250 of 250, 100 %")):
        table = shortened.muster("report", "top", "sender", search)
        check(share in table, table)
    check("SHARE" not in shortened.muster("report", "top", "sender", "serial:GW1"), "an appliance alone has no shares")
