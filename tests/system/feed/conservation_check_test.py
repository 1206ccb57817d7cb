"""The verdict of the conservation test can fail: each row lets a real node store a log that is wrong in one way.

SPDX-License-Identifier: Apache-2.0
"""
import dataclasses
from collections.abc import Callable

from testenv.cluster import Node
from testenv.feed import Feed
from testenv.log_lines import START_S
from testenv.numbered_mail import FIRST_MID, Gateway, Line, verdict_on
from testenv.wait import check_equal

MID = FIRST_MID + 1  # Of the message that suffers.
DAY_S = 86400
Change = Callable[[list[Line]], list[Line]]


def without(words: str) -> Change:
    return lambda lines: [line for line in lines if line.message.mid != MID or words not in line.text]


def replacing(old: str, new: str) -> Change:
    return lambda lines: [dataclasses.replace(line, text=line.text.replace(old, new)) for line in lines]


def later(lines: list[Line], seconds: int) -> list[Line]:
    return [dataclasses.replace(line, at_s=line.at_s + seconds) for line in lines if line.message.mid == MID]


@dataclasses.dataclass
class Row:
    name: str
    change: Change
    faults: set[str]
    is_at_risk: bool = False
    gap_s: tuple[int, int] | None = None  # Counted from the time of the message.


ROWS = (
    Row("whole", list, set()),
    Row("excused", without(""), set(), True, (-1, 1)),
    Row("missing", without(""), {"lost without a cause"}),
    *(Row(f"no-{words.split()[0].strip(':')}", without(words), {"lost without a cause"})
      for words in ("New SMTP", "From:", "To:", "Message-ID", "Subject", "attachment", "URL", "finished")),
    Row("no-outcome", without("Message done"), {"lost without a cause"}),
    Row("silent", without("URL"), {"lost in silence"}, True),
    Row("gap-beside", without(""), {"lost in silence"}, True, (5, 9)),
    Row("gap-as-excuse", without(""), {"lost without a cause", "gaps without a cause"}, False, (-1, 1)),
    Row("needless-gap", list, {"gaps without a cause"}, False, (-1, 1)),
    Row("wide-gap", without(""), {"gaps without a cause"}, True, (-DAY_S, 1)),
    Row("endless-gap", without(""), {"gaps without a cause"}, True, (-1, DAY_S)),
    Row("half-address", replacing(f"{MID}@corp.test", f"{MID}@corp.te"), {"with false facts"}, True, (-1, 1)),
    Row("twice", lambda lines: lines + later(lines, 2 * DAY_S + 7), {"stored twice"}, True, (-1, 1)),
    Row("late", lambda lines: without("")(lines) + later(lines, 7), {"with a wrong time"}),
    Row("invented", lambda lines: lines + replacing(str(MID), "7")(later(lines, 7)), {"invented"}),
)


def test_each_rule_can_fail(node: Node, feed: Feed) -> None:
    for row in ROWS:
        gateway = Gateway(row.name, 1)
        lines = row.change(gateway.write(START_S, 3, leaves_open=False))
        gateway.messages[MID].is_at_risk = row.is_at_risk
        feed.read(gateway.serial, gateway.as_file(lines).decode())
        if row.gap_s:
            from_ms, until_ms = (1000 * (START_S + seconds) for seconds in row.gap_s)
            node.call("gaps.report", {"feed": "mail_logs", "source": "test", "gaps": [
                {"serial": gateway.serial, "from_ms": from_ms, "until_ms": until_ms, "reason": "dropped"}]})
        check_equal(f"the faults of the row {row.name}", set(verdict_on(node, gateway).faults), row.faults)
