"""The report of held mail counts messages that are alike by the index.

SPDX-License-Identifier: Apache-2.0
"""
from testenv.cluster import Node
from testenv.feed import Feed
from testenv.log_lines import HELD, START_S, lines, stamped
from testenv.wait import check_equal, wait_for

SPAM = "ISQ: Tagging MID {mid} for quarantine\nISQ: Quarantined MID {mid}"
SECOND = "MID {mid} ICID {mid} RID 1 To: <bob@corp.example>\n"
RELEASED = ('MID {mid} released from quarantine "Policy" (manual) t=9\nMID {mid} released from all quarantines\n'
            "Message done DCID {mid} MID {mid} to RID [0]\nMessage finished MID {mid} done")
DAY_S = 86400


def test_groups_add_up(node: Node, feed: Feed) -> None:
    """Each kind of mail comes a hundred times. The spam is six hours apart, and its last is five days old."""
    wait_for("new keys are in use", lambda: not node.call("report.held")["freshness"].get("reindexing"))
    spam_s = [START_S - number * DAY_S // 4 - 3600 for number in reversed(range(100))]
    kinds = (HELD, SECOND + HELD, HELD.replace("Review", "Macros"), HELD.replace("Policy", "Legal"))
    feed.read("MX1", "".join([
        *(stamped(at_s, lines(1000 + number, "ann", SPAM)) for number, at_s in enumerate(spam_s)),
        *(stamped(START_S + mid, lines(mid, "ann", kinds[mid % 4])) for mid in range(4, 404))]))
    feed.read("MX1", "".join(stamped(START_S + 900, RELEASED.format(mid=mid)) for mid in range(4, 44, 4)))
    answer = node.call("report.held")
    check_equal("places", [(one["place"], one["messages"], one["recipients"], one["oldest_ms"] // 1000,
                            one["newest_ms"] // 1000,
                            [(why.get("name", ""), why["messages"]) for why in one["reasons"]])
                           for one in answer["places"]],
                [("Policy", 290, 390, START_S + 5, START_S + 402, [("Review", 190), ("Macros", 100)]),
                 ("Legal", 100, 100, START_S + 7, START_S + 403, [("Review", 100)]),
                 ("Spam", 100, 100, spam_s[0], spam_s[-1], [("", 100)])])
    check_equal("complete", answer["complete"], True)
    (aged,) = (note["text"] for note in answer["freshness"]["notes"] if note["code"] == "held_maybe_expired")
    check_equal("probably expired", int(aged.split()[0]), 100 - 9 * 4)
    bob = node.call("report.held", {"key": "query", "value": "to:bob"})["places"]
    check_equal("with a search", [(one["place"], one["messages"]) for one in bob], [("Policy", 100)])
