"""The top lists of people and the counts of deliveries_test.py's random mail, against the ends that it has noted.

SPDX-License-Identifier: Apache-2.0
"""
import collections
import time
from collections.abc import Sequence
from typing import Any

from situations_test import Gateway, Row

ROWS = 100
ARRIVED = {"delivered", "removed"}


def report(gateway: Gateway, method: str, text: str, **more: Any) -> Row:
    now_ms = round(time.time()) * 1000
    return gateway.site.node.call(method, {"from_ms": now_ms - 86_400_000, "until_ms": now_ms,
                                           "search": {"key": "query", "value": text}, **more})


def check_tops(gateway: Gateway, mails: Sequence[Any]) -> None:
    """Each person has the mail once. An alias has it once for each MID at which it ended for a member."""
    def top(key: str, text: str) -> dict[str, int]:
        told = report(gateway, "report.top", text, kind=key, limit=ROWS)
        gateway.same(f"the proof of {text} by {key}", told.get("exact"), True)
        return {row["value"]: row["messages"] for row in told.get("values", [])}

    for mail in mails:
        sender = f"sender:{mail.sender}"
        addresses = {address for person in mail.ends for address in (person, *mail.aliases[person])}
        mids = {address: {end.mid for end in mail.behind(address).values()} for address in addresses}
        gateway.same(f"the recipients of {sender}", top("recipient", sender),
                     {address: len(ends) for address, ends in mids.items()})
        arrived = {address: len({end.mid for end in mail.behind(address).values() if end.state in ARRIVED})
                   for address in addresses}
        gateway.same(f"who got the mail of {sender}", top("recipient", f"{sender} result:delivered"),
                     +collections.Counter(arrived))
        person = min(mail.released or mail.ends)
        for text, count in ((sender, len({end.mid for end in mail.ends.values()})), (f"{sender} to:{person}", 1)):
            steps = report(gateway, "report.flow", text, step="hour")["steps"]
            listed = gateway.site.node.call("records.search", {"key": "query", "value": f"{text} class:mail"})
            total = gateway.site.node.call("report.count", {"key": "query", "value": text})
            gateway.same(f"list, total, flow and top list of {text}",
                         (len(listed["records"]), total["count"] - total.get("uncounted", 0),
                          sum(step.get(name, 0) for step in steps for name in ("clean", "spam", "threat")),
                          top("sender", text)), (count, count, count, {mail.sender: count}))
        gateway.same(f"the rows of to:{person}", top("recipient", f"to:{person}"), {person: 1})
