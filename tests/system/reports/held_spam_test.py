"""The report of held mail, beside more spam than it would have time to read.

SPDX-License-Identifier: Apache-2.0
"""
from testenv.cluster import Node
from testenv.feed import Feed
from testenv.log_lines import HELD, START_S, lines, stamped
from testenv.wait import check_equal

SPAM = "ISQ: Tagging MID {mid} for quarantine\nISQ: Quarantined MID {mid}"
BATCHES, BATCH_SIZE = 30, 5000


def test_spam_hides_no_older_held_mail(node: Node, feed: Feed) -> None:
    feed.mail("MX1", lines(1, "ann", HELD))
    for batch in range(1, BATCHES + 1):
        mids = range(batch * BATCH_SIZE, (batch + 1) * BATCH_SIZE)
        feed.read("MX1", "".join(stamped(START_S + mid, lines(mid, "bob", SPAM)) for mid in mids))
    answer = node.call("report.held", {}, 60)
    counts = {one["place"]: one["messages"] for one in answer["places"]}
    check_equal("the places", (counts, answer["complete"]), ({"Spam": BATCHES * BATCH_SIZE, "Policy": 1}, True))
