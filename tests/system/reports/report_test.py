"""Reports say what a reader of every record would count, and each number is that of the search that it opens.

SPDX-License-Identifier: Apache-2.0
"""
import collections
import csv
import json
import random
import subprocess

import pytest

from testenv.cluster import Cluster, Node, World
from testenv.feed import Feed
from testenv.log_lines import request, stamped
from testenv.rpc import INVALID, RpcError
from testenv.wait import check, check_equal, wait_for

HOUR_MS = 3_600_000
FROM_MS = 1_767_225_600_000  # A whole hour.
HOURS = 30
MESSAGES = 3000  # Some thousand: most of them are counted by the index, the newest are read.
KINDS = {  # Class: verdicts, disposition
    "clean": (["CASE spam negative"], "delivered"),
    "graymail": (["CASE spam negative", "marketing"], "delivered"),
    "spam": (["CASE spam positive"], "dropped"),
    "refused": ([], "rejected"),
    "threat": (["CASE spam positive", "antivirus positive 'EICAR'"], "quarantined"),
}
OTHER_SERIAL = "0A1B2C3D4E5F0A1B2C3D-FFFFFFFFFFFF"
Filled = tuple[Node, list]


def make_records(serials):
    """Every tenth message is told twice: first as clean, then as what it is."""
    chance = random.Random(7)
    for mid in range(1, MESSAGES + 1):
        kind = chance.choices(list(KINDS), (65, 10, 19, 5, 1))[0]
        verdicts, disposition = KINDS[kind]
        if kind == "threat" and chance.random() < 0.5:
            disposition = "delivered"
        start = FROM_MS + chance.randrange(HOURS * HOUR_MS)
        domain = f"d{int(chance.expovariate(0.3))}.example"
        record = {"serial": chance.choice(serials), "mid": mid, "revision": 2, "start_ms": start, "last_ms": start,
                  "disposition": disposition, "verdicts": verdicts,
                  "direction": chance.choice(["incoming", "incoming", "outgoing", ""]),
                  "sender": f"ann@{domain}", "recipients": [f"u{mid % 7}@example.com"], "recipient_count": 1,
                  "observables": [{"type": "domain", "value": domain}]}
        if mid % 8 == 0:
            record["observables"].append({"type": "domain", "value": "link.example"})
        if mid % 10 == 0 and kind != "refused":  # What was accepted is not refused later.
            yield "told again", {**record, "revision": 1, "verdicts": [], "disposition": "pending"}
        yield kind, record


def submit(node, serials):
    """What stands in the state at the end: (class, record)."""
    told = list(make_records(serials))
    for i in range(0, len(told), 100):
        node.call("records.submit", {"records": [record for _, record in told[i:i + 100]]})
    return [(kind, record) for kind, record in told if kind != "told again"]


def web_requests(node: Node) -> None:
    """They have the domains and times of the mail, whose numbers they must not change."""
    rows = [("ann", "IW_news", "DEFAULT_CASE_12")] * 3
    rows += [(user, "IW_game", "BLOCK_WEBCAT_12") for user in ("Ann", "bob", "bob")]
    Feed(node).read("0A1B2C3D4E5F-FFFF", "".join(
        request("http://d0.example/", user, FROM_MS // 1000 + i, decision=decision, category=category)
        .replace(f"CORP\\{user}@AD", user) for i, (user, category, decision) in enumerate(rows)), "--format", "access")


@pytest.fixture(scope="module")
def filled(module_world: World) -> Filled:
    """A standalone node with MESSAGES messages and some requests, and what submit() says of that mail."""
    cluster = Cluster(module_world, 1)
    cluster.start()
    node = cluster.leader()
    mail = submit(node, [node.serial, OTHER_SERIAL])
    web_requests(node)
    wait_for("new keys are in use", lambda: node.call(
        "report.top", {"kind": "ip", "from_ms": FROM_MS, "until_ms": FROM_MS + 1}).get("exact"))
    return node, mail


def within(mail, first, last, **fields):
    return [(kind, record) for kind, record in mail
            if first <= record["start_ms"] < last and all(record[name] == value for name, value in fields.items())]


def test_the_flow_counts_each_class(filled: Filled) -> None:
    node, mail = filled
    serials = [node.serial, OTHER_SERIAL]
    for scope in ({}, {"direction": "incoming"}, {"serial": serials[1], "direction": "outgoing"}):
        for step, span in (("hour", HOUR_MS), ("day", 24 * HOUR_MS)):
            until = FROM_MS + HOURS * HOUR_MS
            told = node.call("report.flow", {"from_ms": FROM_MS, "until_ms": until, "step": step, **scope})
            check(len(told["steps"]) == -(-HOURS * HOUR_MS // span), f"{len(told['steps'])} steps")
            for row in told["steps"]:
                there = within(mail, row["at_ms"], min(until, row["at_ms"] + span), **scope)
                counted = collections.Counter(kind for kind, _ in there)
                for kind in KINDS:
                    check(row[kind] == counted[kind], f"{scope} {row}: {kind} is {counted[kind]}")
                delivered = sum(kind == "threat" and record["disposition"] == "delivered" for kind, record in there)
                check(row["threat_delivered"] == delivered, f"{scope} {row}: {delivered} delivered")
            check_equal("begins", told["begins_ms"], next(one["start_ms"] for kind, one in mail if kind == "clean"))
            check_equal("oldest", told["oldest_ms"], min(record["start_ms"] for _, record in mail))
            appliance = {name: value for name, value in scope.items() if name == "serial"}
            check_equal("of unknown direction", told["unknown_direction"],
                        len(within(mail, FROM_MS, until, direction="", **appliance)))
    shares = {row["serial"]: row["messages"] for row in node.call(
        "report.flow", {"from_ms": FROM_MS, "until_ms": until, "direction": "incoming"})["appliances"]}
    check_equal("shares, also of the appliance that is no node", shares,
                {serial: len(within(mail, FROM_MS, until, serial=serial, direction="incoming")) for serial in serials})


def names_domain(record: dict, domain: str) -> bool:
    return any(one["value"] == domain for one in record["observables"])


def top(node, mail):
    window = {"from_ms": FROM_MS, "until_ms": FROM_MS + 20 * HOUR_MS}
    there = within(mail, window["from_ms"], window["until_ms"], direction="incoming")
    domains = {one["value"] for _, record in there for one in record["observables"]}
    rows = []
    for domain in domains:
        own = [(kind, record) for kind, record in there if names_domain(record, domain)]
        threats = [record for kind, record in own if kind == "threat"]
        rows.append({"value": domain, "messages": len(own), "threats": len(threats),
                     "last_seen_ms": max(record["start_ms"] for _, record in own),
                     "delivered": sum(record["disposition"] == "delivered" for record in threats)})
    for by, order in (("messages", lambda row: (-row["messages"], row["value"])),
                      ("threats", lambda row: (-row["threats"], row["value"]))):
        told = node.call("report.top", {"kind": "domain", "by": by, "limit": 5, "direction": "incoming", **window})
        expected = [row for row in sorted(rows, key=order) if row[by] > 0][:5]
        got = [{name: row[name] for name in expected[0]} for row in told["values"]]
        check(got == expected and told["exact"], f"by {by}: {told}, not {expected}")
    first = expected[0]["value"]
    return first, sum(names_domain(record, first) for _, record in there)


def count(node, domain, messages):
    """What the page asks when somebody clicks on a number."""
    search = {"key": "domain", "value": domain, "also": [{"key": "class", "value": "incoming"}], "since_ms": FROM_MS,
              "until_ms": FROM_MS + 20 * HOUR_MS - 1, "newest": True}
    told = node.call("report.count", search)["count"]
    found, page = 0, {"more": True}
    while page["more"]:
        page = node.call("records.search", {**search, "limit": 1000, "before_sequence": page.get("next", 0)})
        found += len(page.get("records", []))
    check(told == found == messages, f"counted {told}, found {found}, there are {messages}")


def test_a_top_list_agrees_with_its_searches(filled: Filled) -> None:
    node, mail = filled
    count(node, *top(node, mail))


def test_top_lists_of_senders_and_threats(filled: Filled) -> None:
    """A domain that only links name is no sender, and a threat is listed under its name."""
    node, mail = filled
    window = ("--since", "2026-01-01T00:00:00Z", "--until", "2026-01-03T00:00:00Z", "-o", "csv")
    senders = collections.Counter(record["sender"].split("@")[1] for _, record in mail)
    threats = sum(kind == "threat" for kind, _ in mail)
    for kind, expected in (("sender_domain", [(name, "", count) for name, count in senders.most_common(3)]),
                           ("threat", [("eicar", "EICAR", threats)])):
        rows = csv.DictReader(node.muster("report", "top", kind, "--limit", "3", *window).lstrip("\ufeff").splitlines())
        check_equal(kind, [(row["VALUE"], row["NAME"], int(row["MESSAGES"]), row["RANKING"]) for row in rows],
                    [(*row, "exact") for row in expected])


def test_searches_list_the_newest_first(filled: Filled) -> None:
    """The mail was stored in no order of time. Released programs page by the last row's sequence."""
    node, mail = filled
    expected = [record["mid"] for _, record in sorted(mail, key=lambda one: (-one[1]["start_ms"], -one[1]["mid"]))]
    found: list[dict] = []
    page = {"more": True}
    while page["more"]:
        page = node.call("records.search", {"key": "class", "value": "mail", "limit": 700,
                                            "before_sequence": found[-1]["sequence"] if found else 10**9})
        found += page["records"]
    check_equal("by pages", [row["record"]["mid"] for row in found], expected)
    text = node.muster("records", "search", "class", "mail", "-o", "csv")
    check_equal("as CSV", [(int(row["MID"]), row["VERDICTS"]) for row in csv.DictReader(text.splitlines())],
                [(row["record"]["mid"], " | ".join(row["record"].get("verdicts", []))) for row in found])


def test_requests_have_their_own_reports(filled: Filled) -> None:
    node, mail = filled
    window = ("--since", "2026-01-01T00:00:00Z", "--until", "2026-01-03T00:00:00Z", "-o", "json")
    of_domain = sum(record["sender"] == "ann@d0.example" for _, record in mail)
    for words, expected in (("web user", [("ann", 4, 1), ("bob", 2, 2)]),
                            ("web user --by blocked --limit 1", [("bob", 2, 2)]),
                            ("web category --by blocked", [("iw_game", 3, 3)]),
                            ("web domain", [("d0.example", 6, 3)]),
                            ("top domain --limit 1", [("d0.example", of_domain, 0)])):
        values = json.loads(node.muster("report", *words.split(), *window))["values"]
        check_equal(words, [(row["value"], row["messages"], row["blocked"]) for row in values], expected)
    check_equal("found by user", len(node.call("records.search", {"key": "user", "value": "Ann"})["records"]), 4)


def read_day(node: Node, day: int, lines: list[str], *options: str) -> None:
    """A day of February, read by a feeder that knows nothing of earlier ones."""
    Feed(node).read(node.serial, stamped(FROM_MS // 1000 + (30 + day) * 86400 + 10 * 3600, lines), *options)


def arrival(mid: int, sender: str) -> list[str]:
    return [f"Start MID {mid} ICID 1", f"MID {mid} ICID 1 From: <{sender}>",
            *(f"MID {mid} ICID 1 RID {rid} To: <u{rid}@example.com>" for rid in (0, 1))]


def delivery(mid: str) -> list[str]:
    return [f"MID {mid} ICID 0 RID 0 To: <u0@example.com>", f"Message done DCID 1 MID {mid} to RID [0]",
            f"Message finished MID {mid} done"]


def test_copies_replace_their_message(node: Node) -> None:
    """Copies count instead of the message that they replace, and no verdict is lost with it."""
    split = [["MID {0} was split creating MID " + mid + " due to a policy", *delivery(mid)] for mid in ("{1}", "{2}")]
    rewrite = ["MID {0} rewritten to MID {1} by antivirus", *delivery("{1}")]
    virus, spam = "MID {0} antivirus positive 'EICAR'", "MID {0} using engine: CASE spam positive"
    links = [f"MID {{0}} URL http://a.example/{i:050} has reputation 0" for i in range(80)]
    reinject = ["ISQ: Reinjected MID {0} as MID {1}", "MID {1} ICID 0 From: <{sender}>", *delivery("{1}")]
    rewrite_again = ["MID {1} rewritten to MID {2} by filter", "Message finished MID {1} done", *delivery("{2}")]
    held = [spam, "ISQ: Quarantined MID {0}", "Message finished MID {0} done"]
    central = [virus, 'MID {0} enqueued for transfer to centralized quarantine "Virus"', "MID {0} Message-ID '<a>'"]
    returns = ["New SMTP ICID 9 interface D address 192.0.2.30", "Start MID {1} ICID 9",
               "MID {1} received from the SMA 192.0.2.30 (MID originally {0}) on release from central quarantine"]
    rows = {  # The sender's name: lines, lines for the next feeder, the classes that count
        "split": (split[0] + split[1], [], "clean clean"),
        "kept": ([*split[0], "Message done DCID 1 MID {0} to RID [1]"], [], "clean clean"),
        "rejected": (["MID {0} ICID 1 To: <x@example.com> Rejected by RAT", *rewrite], [], "clean"),
        "virus": ([virus, *rewrite], [], "threat"),
        "twice": ([spam, rewrite[0], "MID {1} rewritten to MID {2} by filter", *delivery("{2}")], [], "spam"),
        "late": ([*rewrite, virus], [], "clean threat"),
        "later": (rewrite, [virus], "clean threat"),
        "closed": ([virus, *reinject[1:], rewrite[0]], [], "threat"),
        "crowded": ([*links, f"MID {{0}} URL http://b.example/{0:080} has category Phishing", *rewrite], [], "threat"),
        "released": (held + reinject, [], "spam spam"),  # It is still held for the second recipient.
        "forgotten": (held, reinject, "spam spam"),
        "unlinked": ([virus], [*reinject[1:], rewrite[0]], "threat"),
        "returned": (central, [*returns, "MID {1} ICID 9 From: <{sender}>", *delivery("{1}")], "threat"),
        "chain": (held, [reinject[0], *rewrite_again], "spam"),  # A release that names nobody is for all.
        "chain-of-one": (held, [*reinject[:3], *rewrite_again], "spam spam"),
    }
    logs: tuple[list[str], list[str]] = ([], [])
    for i, (name, (first, second, _)) in enumerate(rows.items()):
        mid, sender = 5000 + 10 * i, f"{name}@copy.example"
        for log, lines in zip(logs, ([*arrival(mid, sender), *first, "Message finished MID {0} done"], second)):
            log += [line.format(mid, mid + 1, mid + 2, sender=sender) for line in lines]
    read_day(node, 2, logs[0])
    read_day(node, 3, logs[1])
    window = {"from_ms": FROM_MS + 32 * 24 * HOUR_MS, "until_ms": FROM_MS + 34 * 24 * HOUR_MS}
    listed = node.call("report.top", {"kind": "sender", "limit": 20, **window})["values"]
    # An email counts in its worst class. A plain rewrite does not know that its original got a verdict afterwards.
    counted = {name: classes.split() if name in ("late", "later") else classes.split()[-1:]
               for name, (*_, classes) in rows.items()}
    for i, (name, (_, _, classes)) in enumerate(rows.items()):
        search = {"key": "sender", "value": f"{name}@copy.example"}
        opened = node.call("records.search", {**search, "also": [{"key": "class", "value": "mail"}]})["records"]
        check_equal(name, sorted(row["class"] for row in opened), classes.split())
        check_equal(name, [row["messages"] for row in listed if row["value"] == search["value"]], [len(counted[name])])
        check(5000 + 10 * i in [row["record"]["mid"] for row in node.call("records.search", search)["records"]], name)
    steps = node.call("report.flow", {"step": "day", **window})["steps"]
    for kind in KINDS:
        check_equal(kind, sum(step[kind] for step in steps), sum(classes.count(kind) for classes in counted.values()))
    table = node.muster("records", "search", "sender:rejected@copy.example class:mail")
    check("u0@example.com +1 " in table and "partly delivered" in table, f"the rejected recipient counts: {table}")
    # The MID that a returning message once had, on another gateway, is that of a stranger here.
    stranger = [*returns, "MID {1} ICID 9 From: <bob@copy.example>", "MID {1} Message-ID '<b>'", *delivery("{1}")]
    read_day(node, 4, [*arrival(5900, "ann@copy.example"), *(line.format(5900) for line in central)])
    read_day(node, 5, [line.format(5900, 5901) for line in stranger])
    check_equal("a stranger's verdicts", [row["class"] for row in node.call(
        "records.search", {"key": "sender", "value": "bob@copy.example"})["records"]], ["clean"])


def test_further_pages_are_cut_from_the_first_answer(node: Node) -> None:
    """Mail that comes between two pages shows that the second is not worked out again."""
    def send(first: int, people: list[str]) -> None:
        node.call("records.submit", {"records": [
            {"serial": "S", "mid": mid, "revision": FROM_MS, "start_ms": FROM_MS, "last_ms": FROM_MS, "complete": True,
             "disposition": "delivered", "direction": "incoming", "sender": "eve@bait.example", "recipients": [who],
             "recipient_count": 1, "outcomes": [{"recipient": who, "disposition": "delivered", "at_ms": FROM_MS}]}
            for mid, who in enumerate(people, first)]})

    def page(value: str = "from:eve@bait.example", **more: str) -> tuple[int, list[str], str]:
        received = node.call("report.affected", {"search": {"key": "query", "value": value}, **more})["lists"][0]
        return received["people"], [row["person"] for row in received["rows"]], received.get("next", "")

    people = [f"p{number:03}@corp.example" for number in range(152)]
    send(1, people[:150])
    count, rows, after = page()
    check_equal("the first page", (count, rows), (150, people[:100]))
    send(151, people[150:151])
    check_equal("the second page", page(list="received", after=after), (150, people[100:150], ""))
    check_equal("that of another search", page("from:@bait.example", list="received", after=after),
                (151, people[100:151], ""))
    send(152, people[151:])
    check_equal("a first page is never old", page()[0], 152)
    check_equal("nor is what follows it", page(list="received", after=after), (152, people[100:], ""))


def test_a_case_counts_addresses(node: Node) -> None:
    """A case counts an address as `from:` does, each message once, and says that recipients do not count."""
    boss, other, at_ms = "boss@case.example", "bulk@case.example", FROM_MS + 90 * 24 * HOUR_MS
    node.call("records.submit", {"records": [
        {"serial": "CASE", "mid": mid, "revision": 1, "start_ms": at_ms, "last_ms": at_ms, "disposition": "delivered",
         "sender": sender, "from": f"Boss <{boss}>"} for mid, sender in ((1, boss), (2, other))]})
    case = node.call("case.new", {"observables": [{"type": "email", "value": one} for one in (boss, other)]})["case"]

    def counts() -> list[str] | None:
        rows = csv.DictReader(node.muster("case", "export", case["id"], "--csv").splitlines())
        found = [row["messages"] for row in rows]
        return found if all(found) else None
    check_equal("messages of each address", wait_for("the case is counted", counts), ["2", "1"])
    shown = subprocess.run([node.world.program("muster"), "--socket", node.socket, "case", "show", case["id"]],
                           capture_output=True, text=True, check=True, env=node.world.environment())
    check("to:ADDRESS" in shown.stderr, shown.stderr)


def test_leaving_a_quarantine_is_told_once(node: Node) -> None:
    """`records show` tells once how a message left a quarantine, and when."""
    released, deleted = 'released from quarantine "Policy" (manual) t=9', 'deleted from quarantine "Policy" (expired)'
    spam = "released from the spam quarantine"
    read_day(node, 9, [line for mid in (6001, 6002, 6003)
                       for line in (*arrival(mid, "ann@held.example"), f'MID {mid} quarantined to "Policy" (x)')])
    read_day(node, 16, [f"MID 6001 {released}", "MID 6001 released from all quarantines", *delivery("6001")[1:],
                        f"MID 6002 {deleted}", "MID 6002 deleted from all quarantines",
                        "ISQ: Reinjected MID 6003 as MID 6004"])
    for mid, what, why in ((6001, "released", released), (6002, "deleted", deleted), (6003, "released", spam),
                           (6003, "rewritten as 6004", spam)):
        steps = csv.reader(node.muster("records", "show", str(mid), "-o", "csv").splitlines())
        check_equal(what, [(step[0][:10], step[4]) for step in steps if step[3] == what], [("2026-02-16", why)])
    shown = node.muster("records", "show", "6002")
    check(" in the quarantine Policy, then expired." in shown, shown)


def test_the_help_names_the_keys(node: Node) -> None:
    words = node.muster("records", "search", "--help").replace(",", " ").split()
    for key in ("from", "to", "mailbox", "exact_domain", "origin", "user", "category", "class", "subject"):
        check(key in words, f"the help names {key}")


def test_reused_mids_all_count(node: Node) -> None:
    """After a reset an appliance gives its MIDs to other messages. All count, in either order of feeding."""
    for day, mids in ((20, range(7000, 7050)), (22, range(7000, 7100)), (20, range(7050, 7100))):
        read_day(node, day, [line for mid in mids
                             for line in (*arrival(mid, "ann@reset.example"), *delivery(str(mid)))])
    search = {"key": "sender", "value": "ann@reset.example"}
    check_equal("found", len(node.call("records.search", {**search, "limit": 1000})["records"]), 200)
    check_equal("counted", node.call("report.count", search)["count"], 200)
    # A scanner's log of the earlier messages comes last.
    mids = range(8000, 8300)
    for day, name in ((10, "old"), (12, "new")):
        read_day(node, day, [line for mid in mids
                             for line in (*arrival(mid, f"{name}@x.example"), *delivery(str(mid)))])
    read_day(node, 10, [f"Response received for file reputation query from Cloud. File Name = 'a.pdf', MID = {mid}, "
                        f"Disposition = FILE UNKNOWN, Malware = None, Analysis Score = 0, sha256 = {7:064x}, "
                        "upload_action = 2" for mid in mids], "--format", "scanner")
    for name in ("old", "new"):
        check_equal(name, node.call("report.count", {"key": "sender", "value": f"{name}@x.example"})["count"], 300)


def test_a_blind_copy_is_found_and_not_counted(node: Node) -> None:
    """A copy for a sandbox is no mail of its own, but whoever got it is found."""
    read_day(node, 6, [*arrival(6000, "ann@bcc.example"), "MID 6001 was generated based on MID 6000 by bcc filter 'f'",
                       "MID 6001 ICID 0 From: <ann@bcc.example>", "MID 6001 ICID 0 RID 0 To: <sandbox@example.com>",
                       "Message done DCID 1 MID 6001 to RID [0]", "Message finished MID 6001 done",
                       "Message done DCID 1 MID 6000 to RID [0, 1]", "Message finished MID 6000 done"])
    window = {"from_ms": FROM_MS + 36 * 24 * HOUR_MS, "until_ms": FROM_MS + 37 * 24 * HOUR_MS}
    steps = node.call("report.flow", {"step": "day", **window})["steps"]
    check_equal("counted", [step["clean"] for step in steps], [1])
    found = node.call("records.search", {"key": "recipient", "value": "sandbox@example.com"})["records"]
    check_equal("found", [row["record"]["mid"] for row in found], [6001])
    for text, is_listed in (("from:ann@bcc.example", False), ("from:ann@bcc.example class:generated", True)):
        check_equal(text, "sandbox@example.com" in node.muster("report", "affected", text, "-o", "csv"), is_listed)


def test_wrong_questions_are_refused(node: Node) -> None:
    window = {"from_ms": FROM_MS, "until_ms": FROM_MS + HOUR_MS}
    for method, params in (("report.flow", {"from_ms": 2, "until_ms": 1}), ("report.flow", {**window, "step": "year"}),
                           ("report.flow", {"from_ms": 0, "until_ms": FROM_MS}),
                           ("report.top", {**window, "kind": "colour"}), ("report.top", {**window, "kind": "mailbox"}),
                           ("report.top", {**window, "kind": "ip", "search": {"key": "query", "value": "form:ann"}}),
                           ("report.flow", {**window, "serial": "A", "search": {"serial": "B"}}),
                           ("report.top", {**window, "kind": "ip", "by": "age"}),
                           ("report.count", {"key": "no", "value": "x"})):
        try:
            node.call(method, params)
        except RpcError as error:
            check(error.code == INVALID, error)
        else:
            check(False, f"{method} {params} is refused")


def test_the_tool_prints_reports(filled: Filled) -> None:
    node, mail = filled
    words = ("--since", "2026-01-01T00:00:00Z", "--until", "2026-01-02T00:00:00Z", "-o", "json")
    steps = json.loads(node.muster("report", "flow", *words))["steps"]
    spam = sum(kind == "spam" for kind, _ in within(mail, FROM_MS, FROM_MS + 24 * HOUR_MS))
    check(sum(row["spam"] for row in steps) == spam, steps)
    check("example" in node.muster("report", "top", "domain", "--by", "threats", *words[:4]), "a table")
    check("THREATS DELIVERED" in node.muster("report", "flow", *words[:4]), "the title says what is counted")
