"""Changes that overtake each other: the node reads again and repeats, and nothing that was deleted comes back.

SPDX-License-Identifier: Apache-2.0
"""
import threading
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor

import pytest

from testenv.cluster import Node
from testenv.feed import Feed
from testenv.log_lines import DELIVERED, HELD, digest, lines, stamped
from testenv.rpc import RpcClient, pack
from testenv.wait import check_equal, contains, wait_for

START_S = int(time.time()) - 3 * 86400
MESSAGES, FEEDS, ROUNDS = 300, 3, 4


def release(mid: int) -> str:
    return stamped(START_S + 3600 + mid, [f'MID {mid} released from quarantine "Policy" (manual) t=3600',
                                          *DELIVERED.format(mid=mid).splitlines(), f"Message finished MID {mid} done"])


def scan(mid: int) -> str:
    return stamped(START_S + mid, f"Response received for file reputation query from Cloud. File Name = 'a.doc', "
                                  f"MID = {mid}, Disposition = MALICIOUS, Malware = W32.Test, Reputation Score = 1, "
                                  f"sha256 = {digest(mid)}, upload_action = 1")


def newest_import(node: Node) -> str:
    return node.call("records.imports", {})["imports"][0]["id"]


def undo_outcomes(node: Node) -> list[str]:
    return [line["outcome"] for line in node.call("audit.list", {"limit": 100})["lines"]
            if line["command"] == "records_undo"]


def undo_beside_feeds(node: Node, feed: Feed, serial: str, later: Callable[[int], str]) -> None:
    feed.read(serial, "".join(stamped(START_S + mid, lines(mid, "ann", HELD, "undone@a.example"))
                              for mid in range(1, MESSAGES + 1)))
    name, sent, stop = newest_import(node), [], threading.Event()

    def send(first: int) -> None:
        for mid in range(first, MESSAGES + 1, FEEDS):
            if not stop.is_set():
                feed.read(serial, later(mid))
                sent.append(mid)

    with ThreadPoolExecutor(FEEDS) as pool:
        senders = [pool.submit(send, first) for first in range(1, FEEDS + 1)]
        try:
            wait_for("the feeds are at work", lambda: len(sent) >= FEEDS)
            # The tool tries a step twice by itself, so the node is asked directly.
            through = node.call("records.undo", {"id": name, "trial": True})["through"]
            undone = node.call("records.undo", {"id": name, "through": through})
        finally:
            stop.set()
        for sender in senders:
            sender.result()
    check_equal("the messages that were undone", undone["messages"], MESSAGES)


@pytest.mark.parametrize("later", [release, scan])
def test_an_import_is_undone_beside_feeds(node: Node, feed: Feed, later: Callable[[int], str]) -> None:
    for number in range(ROUNDS):
        undo_beside_feeds(node, feed, f"S{number}", later)
    found = node.call("records.search", {"key": "query", "value": "from:undone@a.example"})
    check_equal("what the sender finds", found.get("records", []), [])
    check_equal("the audit log", undo_outcomes(node), ["done"] * ROUNDS)


def test_a_gap_goes_with_the_last_of_its_imports(node: Node, feed: Feed) -> None:
    """The second message has a line that the appliance has cut, and the log grows before its second import."""
    def log(count: int) -> str:
        return "".join(stamped(START_S + 100 * mid, lines(mid, "ann", DELIVERED)).replace(
            "MID 2 Subject '", "MID 2 Subject '" + "word " * 190 + "\n#") for mid in range(1, count + 1))

    def gaps() -> int:
        return len(node.call("gaps.list", {}).get("gaps", []))

    names = []
    for count in (3, 4):
        feed.read("S", log(count))
        names.append(newest_import(node))
        check_equal("after an import", gaps(), 1)
    node.muster("records", "undo", names[1], "--yes")
    check_equal("while the cut record is stored", gaps(), 1)
    node.muster("records", "undo", names[0], "--yes")
    check_equal("after both", gaps(), 0)


def test_two_people_add_one_name(node: Node) -> None:
    """Both requests come in one packet, so the node reads for both before it applies either."""
    with RpcClient(node.socket) as connection:
        connection.stream.sendall(b"".join(pack([0, number, "operator.add", [{"name": "ann", "role": role}]])
                                           for number, role in ((1, "viewer"), (2, "admin"))))
        errors = {number: error for _, number, error, _ in (connection.take_value() for _ in range(2))}
    check_equal("the first", errors[1], None)
    contains(str(errors[2]), "viewer")
