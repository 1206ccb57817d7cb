"""After a reset, a gateway uses a MID again, and the lines of the second message are read without their beginning.

SPDX-License-Identifier: Apache-2.0
"""
import json

import pytest

from testenv.cluster import Node
from testenv.feed import Feed
from testenv.log_lines import DELIVERED, HELD, START_S, lines, stamped

DAY_S = 86400
FIRST_S = START_S - 20 * DAY_S
END = "Message finished MID 7 done\n"
RELEASE = 'MID 7 released from quarantine "Policy" (manual) t=60\n'
SPAM_RELEASE = "ISQ: Reinjected MID 7 as MID 8\nMID 8 ICID 0 RID 0 To: <bob@corp.example>\n"
DELIVERY = DELIVERED.format(mid=7) + "\n" + END


def first(end: str) -> str:
    return stamped(FIRST_S, lines(7, "ann", end, "old@first.example", subject="Minutes"))


def waiting() -> str:
    return first("MID 7 queued for delivery").removesuffix(stamped(FIRST_S, END))


def second(at_s: int) -> str:
    return stamped(at_s, lines(7, "bob", HELD, "new@second.example", subject="Quote"))


def found(node: Node, search: str) -> list[tuple]:
    rows = json.loads(node.muster("records", "search", search, "-o", "json"))["records"]
    return [(row["record"]["mid"], row["record"]["recipients"], row["record"]["disposition"]) for row in rows]


@pytest.mark.parametrize("in_one_run", [False, True])
def test_lines_that_cannot_be_the_first_message(node: Node, feed: Feed, in_one_run: bool) -> None:
    rows = {
        "RELEASE": (first(DELIVERED), stamped(START_S, RELEASE), "delivered"),
        "SAME-DAY": (first(DELIVERED), stamped(FIRST_S + 7200, RELEASE), "delivered"),
        "SPAM": (first(DELIVERED), stamped(START_S, SPAM_RELEASE), "delivered"),
        "SILENT": (waiting(), stamped(START_S, DELIVERY), "pending"),
        "DELAYED": (waiting(), stamped(FIRST_S + 5 * DAY_S, DELIVERY), "delivered"),
        "RELEASED": (waiting() + stamped(FIRST_S, [HELD.format(mid=7), RELEASE.strip()]), stamped(START_S, DELIVERY),
                     "delivered"),
        "HELD": (first(HELD), stamped(START_S, RELEASE + DELIVERY), "delivered"),
    }
    for serial, (earlier, later, result) in rows.items():
        for log in [earlier + later] if in_one_run else [earlier, later]:
            feed.read(serial, log)
        assert found(node, f"serial:{serial} subject:minutes") == [(7, ["ann@corp.example"], result)], serial


def test_a_late_beginning_gets_its_release(node: Node, feed: Feed) -> None:
    for log in first(DELIVERED), stamped(START_S, RELEASE + DELIVERY), second(START_S - 60):
        feed.read("MX", log)
    assert found(node, "mid:7") == [(7, ["bob@corp.example"], "delivered"), (7, ["ann@corp.example"], "delivered")]


def test_a_copy_inherits_when_its_log_is_read_again(node: Node, feed: Feed) -> None:
    connection = "New SMTP ICID 7 interface Data (192.0.2.1) address 192.0.2.77 reverse dns host unknown verified no"
    copy = stamped(START_S, SPAM_RELEASE + DELIVERY.replace("7", "8"))
    for log in copy, stamped(START_S - 60, connection) + second(START_S - 60), copy:
        feed.read("MX", log)
    assert found(node, "mid:8 ip:192.0.2.77") == [(8, ["bob@corp.example"], "delivered")]


def test_the_feed_warns_only_of_mixed_messages(feed: Feed) -> None:
    def warnings(serial: str, *logs: str) -> list[bool]:
        runs = [feed.run("--serial", serial, "--timezone", "UTC", "-", text=log) for log in logs]
        assert [run.returncode for run in runs] == [0] * len(logs)
        return ["used MIDs again" in run.stderr for run in runs]

    release = stamped(START_S, RELEASE + DELIVERY)
    assert warnings("SORTED", first(HELD), second(START_S - 60), release, second(START_S - 60)) == [False] * 4
    assert warnings("UNSORTED", first(HELD), release, second(START_S - 60)) == [False, False, True]
