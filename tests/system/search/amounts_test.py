"""Delays, recipients, DMARC policies and log entries, from log lines to searches, alerts and `records follow`.

SPDX-License-Identifier: Apache-2.0
"""
import csv
import json
import pathlib
import subprocess
import time

import pytest

from testenv.cluster import Node
from testenv.log_lines import stamped
from testenv.rpc import RpcError
from testenv.wait import wait_for

START_S = int(time.time()) // 60 * 60 - 5 * 3600
DMARC = ("DMARC: Message from domain bank.test, DMARC fail, (SPF aligned False, DKIM aligned False) "
         "DMARC policy is {}, applied policy is none")


def at(minutes: float, *lines: str) -> str:
    return stamped(START_S + minutes * 60, lines)


def addressed(mid: int, people: range, icid: int = 0) -> list[str]:
    return [f"MID {mid} ICID {icid} RID {rid} To: <u{one}@far.test>" for rid, one in enumerate(people)]


def arrives(mid: int, count: int = 1, *more: str, sender: str = "mia@partner.test", table: str = "in") -> list[str]:
    return [f"Start MID {mid} ICID {mid}", f"MID {mid} ICID {mid} From: <{sender}>",
            *addressed(mid, range(count), mid), f"MID {mid} Subject '=1+1 給与'",
            f"MID {mid} matched all recipients for per-recipient policy DEFAULT in the {table}bound table",
            *(f"MID {mid} {line}" for line in more)]


def delivers(mid: int, count: int = 1) -> list[str]:
    rids = ", ".join(map(str, range(count)))
    return [f"Delivery start DCID {mid} MID {mid} to RID [{rids}]",
            f"Message done DCID {mid} MID {mid} to RID [{rids}]", f"MID {mid} RID [{rids}] Response 'ok'"]


def ends(mid: int) -> str:
    return f"Message finished MID {mid} done"


def feed(node: Node, *texts: str) -> None:
    log = pathlib.Path(node.world.directory, "amounts.log")
    log.write_text("".join(texts))
    subprocess.run([node.world.program("muster-feed"), "--socket", node.socket, "--serial", "A", log],
                   env={**node.world.environment(), "TZ": "UTC"}, capture_output=True, check=True)


def search(node: Node, text: str) -> dict:
    return node.call("records.search", {"key": "query", "value": text})


def finds(node: Node, expected: dict[str, list[int]]) -> None:
    assert {text: sorted(row["record"]["mid"] for row in search(node, text).get("records", []))
            for text in expected} == expected
    for text, mids in expected.items():
        assert node.call("report.count", {"key": "query", "value": text})["count"] == len(mids), text


def test_delays(node: Node) -> None:
    """1 is prompt, 2 late, 3 queued, 4 held, and 5 released. Of the mailings, 6 ends by a bounce, and 7 is late."""
    held = 'quarantined to "Policy" (content filter:Review)'
    node.muster("watch", "add", "quick", "delay:<5s mid:1")
    feed(node, at(0, *arrives(1), *delivers(1), ends(1), *arrives(2), *arrives(3), *arrives(4, 1, held), ends(4),
                  *arrives(5, 1, held), ends(5), *arrives(6, 301), *delivers(6, 300), *arrives(7, 300)),
         at(40, "Delayed: DCID 3 MID 3 to RID 0 - 4.1.0 - Unknown address error ('451', ['4.7.1 Greylisted']) []"),
         at(100, *delivers(2), ends(2), *delivers(7, 300), ends(7)),
         at(200, 'MID 5 released from quarantine "Policy" (manual) t=9', "MID 5 released from all quarantines",
            *delivers(5), ends(5),
            "Bounced: DCID 6 MID 6 to RID 300 - 5.1.0 - Unknown address error ('550', ['5.1.1 Unknown']) []", ends(6)))
    finds(node, {"delay:30m": [2, 3, 5, 7], "delay:100m": [2, 5, 7], "delay:>100m": [5], "delay:1h": [2, 5, 7],
                 "delay:1.5h delay:<3h": [2, 7], "delay:<1m": [1, 6], "delay:10s": [2, 3, 5, 7], "-delay:1m": [1, 4, 6],
                 "delay:30m result:pending": [3], "recipients:>300": [6], "Delay: notice": []})
    said = {mid: search(node, f"mid:{mid}")["records"][0]["results"][0]["what"]["text"] for mid in (1, 2, 5, 6, 7)}
    assert [said[mid] for mid in (1, 2, 5)] == [f"Delivered to u0@far.test{end}"
                                                for end in ("", " after 100 minutes", " after 3 hours")]
    assert said[6].endswith("297 more") and said[7].endswith("297 more after up to 100 minutes")
    assert "after 100 minutes" in node.muster("delivery", "search", "mia@partner.test")
    rows = list(csv.DictReader(node.muster("records", "search", "class:mail", "-o", "csv").splitlines()))
    assert list(rows[0])[-4:] == ["DELIVERIES", "DELIVERED AT", "DISPOSITION", "TIME ZONE"]
    minutes = {1: 0, 2: 100, 5: 200, 6: 0, 7: 100}
    assert {int(row["MID"]): row["DELIVERED AT"][:16] for row in rows if row["DELIVERED AT"]} == {
        mid: time.strftime("%Y-%m-%d %H:%M", time.gmtime(START_S + 60 * late)) for mid, late in minutes.items()}
    wait_for("a watch without a key finds its mail", lambda: node.call("alert.list").get("alerts"))
    finds(node, {"delay:100 min": [2, 5, 7], "to:u0@far.test,u1@far.test delay:<1m": [1, 6]})
    for text in ("recipients:1,000", "delay:30", "delay:<0s", "recipients:<1", "recipients:ann@far.test",
                 "dmarc_policy:fail"):
        with pytest.raises(RpcError):
            search(node, text)


def test_a_bounce_hides_no_late_part_of_a_mailing(node: Node) -> None:
    rest = ", ".join(map(str, range(150, 300)))
    feed(node, at(0, *arrives(1, 301), *delivers(1, 150)),
         at(100, f"Message done DCID 2 MID 1 to RID [{rest}]", f"MID 1 RID [{rest}] Response 'ok'"),
         at(200, "Bounced: DCID 3 MID 1 to RID 300 - 5.1.0 - Unknown address error ('550', ['5.1.1 No']) []", ends(1)))
    finds(node, {"delay:100m": [1], "delay:>100m": [], "delay:<1m": []})

    # The prompt deliveries and the retries are more than a feed keeps of one message.
    def done(rid: int) -> list[str]:
        return [f"Message done DCID 4 MID 2 to RID [{rid}]", f"MID 2 RID [{rid}] Response 'ok'"]

    feed(node, at(0, *arrives(2, 500), *(line for rid in range(500) if rid != 321 for line in done(rid))),
         *(at(minute, "Delayed: DCID 5 MID 2 to RID 321 - 452 4.2.2 Mailbox full") for minute in range(1, 100)),
         at(100, *done(321), ends(2)))
    steps = node.call("records.show", {"mid": 2})["records"][0]["steps"]
    assert [(one["who"], one["what"], one.get("at_ms", 0)) for one in steps[-2:]] == [
        ("u321@far.test", "delivered", (START_S + 6000) * 1000), ("u0@far.test and 498 more", "delivered", 0)]


@pytest.mark.parametrize("original_ends_first", (True, False))
def test_the_copies_of_a_split_email_have_all_its_recipients(node: Node, original_ends_first: bool) -> None:
    splits, deliveries = [], []
    for mid, people in (2, range(30)), (3, range(30, 60)):
        splits += [f"MID 1 was split creating MID {mid} due to a per-recipient policy P{mid} in the inbound table",
                   f"MID {mid} ICID 0 From: <mia@partner.test>", *addressed(mid, people)]
        deliveries += [*delivers(mid, 30), ends(mid)]
    rest = [ends(1), *deliveries] if original_ends_first else [*deliveries, ends(1)]
    feed(node, at(0, *arrives(1, 60), *splits, *rest, *arrives(4, 2), *delivers(4, 2), ends(4)))
    finds(node, {"recipients:50": [1, 2, 3], "recipients:60 result:delivered": [2, 3], "recipients:>60": [],
                 "recipients:<40": [4], "recipients:2": [1, 2, 3, 4]})
    assert "original message" not in str(search(node, "recipients:50")["freshness"])


def test_a_copy_without_its_original_is_noted(node: Node) -> None:
    at_ms = START_S * 1000
    node.call("records.submit", {"records": [{
        "serial": "A", "mid": 2, "revision": at_ms, "start_ms": at_ms, "last_ms": at_ms, "disposition": "delivered",
        "direction": "incoming", "recipient_count": 30, "relations": [{"relation": "split_from", "mid": 1}]}]})
    assert "original message" in str(search(node, "recipients:50")["freshness"])


def test_policies_and_log_entries(node: Node) -> None:
    logged = (DMARC.format("reject"), DMARC.format("none"), "Custom Log Entry: Trial rule: macros found",
              "Custom Log Entry: " + DMARC.format("reject"), "DMARC: Verification passed")
    feed(node, *(at(0, *arrives(mid, 1, line), *delivers(mid), ends(mid)) for mid, line in enumerate(logged, 1)))
    finds(node, {"dmarc_policy:reject": [1], "dmarc_policy:none": [2], "dmarc_policy:quarantine": [],
                 "log_entry:any": [3, 4], 'log_entry:"trial macros"': [3], "log_entry:custom": [],
                 "-log_entry:trial": [1, 2, 4, 5]})
    assert "DMARC policy" not in str(search(node, "dmarc_policy:reject")["freshness"])
    feed(node, at(1, *arrives(6, 1, "DMARC: Verification failed"), *delivers(6), ends(6)))
    assert "DMARC policy" in str(search(node, "dmarc_policy:reject")["freshness"])
    links = [f"MID 7 URL https://a.test/{i} has reputation 0.0 matched Condition: URL Reputation Rule"
             for i in range(40)]
    feed(node, at(2, *arrives(7, 1, "DMARC: Verification passed"), *links, "MID 7 Custom Log Entry: After the links",
                  "MID 7 antivirus positive 'Worm'", *delivers(7), ends(7)))
    finds(node, {"log_entry:links class:threat": [7]})


def test_an_account_is_judged_by_its_recipients(node: Node) -> None:
    def sends(minutes: float, mid: int, who: str, count: int) -> str:
        return at(minutes, *arrives(mid, count, sender=f"{who}@corp.test", table="out"), *delivers(mid, count),
                  ends(mid))
    feed(node, sends(-9000, 1, "ann", 1), sends(-9000, 2, "news", 250), sends(-9000, 3, "bob", 1),
         sends(0, 4, "bob", 199),
         *(sends(turn, first + turn, who, 150) for turn in range(4) for first, who in ((10, "news"), (20, "ann"))))
    wait_for("all mail was looked at", lambda: not node.call("alert.list").get("waiting"))
    assert [(one["value"], one["count"]) for one in node.call("alert.list")["alerts"]] == [("ann@corp.test", 4)]
    feed(node, sends(5, 30, "bob", 1))
    wait_for("Bob's 200th recipient", lambda: "bob@corp.test" in str(node.call("alert.list")["alerts"]))


def test_a_burst_adds_up_over_several_looks(node: Node) -> None:
    """The habit is 10 messages, so the 31st is too many. Each look reads only the messages that are new."""
    def alerts_after(minutes: float, mids: range) -> list[int]:
        feed(node, *(at(minutes, *arrives(mid, 1, sender="ann@corp.test", table="out"), *delivers(mid), ends(mid))
                     for mid in mids))
        wait_for("all mail was looked at", lambda: not node.call("alert.list").get("waiting"))
        return [one["count"] for one in node.call("alert.list").get("alerts", [])]
    assert alerts_after(-9000, range(1, 11)) == []
    assert alerts_after(0, range(100, 121)) == []
    assert alerts_after(1, range(121, 129)) == []
    assert alerts_after(2, range(129, 130)) == []
    assert alerts_after(3, range(130, 131)) == [31]


def test_following_a_search(node: Node) -> None:
    def follow(*more: str) -> list[dict]:
        return [json.loads(line) for line in node.muster("records", "follow", "--no-wait", *more).splitlines()]
    kept = "delay:30m", "--flat", "--position-file", f"{node.world.directory}/position"
    late = [*range(300, 750), 1500]
    as_csv = "records", "follow", "--no-wait", "--flat", "-o", "csv", "--position-file", f"{node.world.directory}/csv"
    assert [len(node.muster(*as_csv).splitlines()) for _ in range(2)] == [1, 0]
    feed(node, at(0, *arrives(1), *(line for mid in range(2, 1600) for line in arrives(mid))),
         *(at(40 * (mid in late), *delivers(mid), ends(mid))
           for mid in sorted(range(2, 1600), key=lambda mid: mid in late)),
         *(at(41, *arrives(mid), *delivers(mid), ends(mid)) for mid in range(2000, 2900)))
    rows = follow(*kept)
    assert sorted(int(row["mid"]) for row in rows) == late
    assert [row["sequence"] for row in rows] == sorted(row["sequence"] for row in rows)
    assert follow(*kept) == []
    feed(node, at(50, *delivers(1), ends(1)))
    [row] = follow(*kept)
    assert (row["mid"], row["subject"], row["result"]) == ("1", "=1+1 給与", "delivered")
    assert [one["record"]["disposition"] for one in follow("mid:1")] == ["delivered"]
    file = node.muster("records", "search", "mid:1", "-o", "csv").lstrip("\ufeff").splitlines()
    assert [*row, "time_zone"] == file[0].lower().replace(" ", "_").split(",")
    followed = node.muster("records", "follow", "mid:1", "--no-wait", "--flat", "-o", "csv").splitlines()
    assert [line.partition(",")[2] for line in followed] == [line.partition(",")[2] for line in file]
    assert '''"'=1+1 給与"''' in followed[1]
    feed(node, at(60, *arrives(3000, 1, "Subject 'one\u2028line'"), *delivers(3000), ends(3000)))
    assert [row["subject"] for row in follow("mid:3000", "--flat")] == ["one\u2028line"]
