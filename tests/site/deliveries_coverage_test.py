"""The random ways of deliveries_test.py, on several days, from logs that leave out kinds of lines and whole days.
Every answer is right or has the one note, and with whole logs none has it.

SPDX-License-Identifier: Apache-2.0
"""
import collections
import random
import re
import time

import pytest

from deliveries_test import SEED, Mail
from installation import Installation, World, check, wait_for
from misses_test import INBOUND, mail as plain_mail
from situations_test import DAY, JUNE, Gateway, Row, at
from situations_test import request as web_request
from testenv.cluster import PASSING, Node
from testenv.log_lines import digest

DAYS, MAILS_A_DAY = 5, 20
# The first mail comes at ten o'clock in UTC, a week ago.
FIRST_S = (int(time.time()) // DAY - 7) * DAY + 10 * 3600 - round(JUNE)
LINK = "URL https://%s has reputation 0.0 matched Condition: URL Reputation Rule"

# For each kind of fact: a search, the line of a mail that it finds, that of other mail, and all lines of the kind.
KINDS = {
    "links": ("url:https://bait.test/a", LINK % "bait.test/a", LINK % "shop.test/", " URL "),
    "hashes": (digest("bait"), "bait", "other", "sha256 = "),
    "spf": ("verdict:spf", "SPF: mailfrom identity a@b.test Fail (v=spf1)",
            "SPF: mailfrom identity a@b.test Pass (v=spf1)", " SPF: "),
    "dkim": ("verdict:dkim", "DKIM: permfail body hash did not verify [final]",
             "DKIM: pass signature verified", " DKIM: "),
    "dmarc": ("verdict:dmarc", "DMARC: Verification failed.", "DMARC: Verification passed", " DMARC: "),
    "reply_to": ("reply_to:replies.test", "", "", " SDR: "),
}


def new_site(world: World) -> Installation:
    site = Installation(world)
    wait_for("new keys are in use", lambda: site.node.call(
        "report.top", {"kind": "delivery", "from_ms": 1, "until_ms": 2}).get("exact"))
    return site


@pytest.fixture(scope="module")
def site(module_world: World) -> Installation:
    return new_site(module_world)


def midnight_ms(day: int) -> int:
    return round(JUNE + FIRST_S - 10 * 3600 + day * DAY) * 1000


def marks(site: Installation, serial: str) -> dict[str, str]:
    """The appliance's row of the coverage table for each fact, from day 0 on."""
    answer = site.node.call("appliance.coverage")
    first = (midnight_ms(0) - answer["from_ms"]) // (DAY * 1000)
    return {row["fact"]: row["days"][first:] for row in answer["rows"] if row["serial"] == serial}


def period(first: int, end: int) -> Row:
    return {"since_ms": midnight_ms(first), "until_ms": midnight_ms(end) - 1}


def told(answer: Row) -> list[dict[str, object]]:
    """The values of the notes on what the logs lack."""
    return [{"code": note["code"], **{value["name"]: value.get("text", value.get("at_ms"))
                                      for value in note.get("values", [])}}
            for note in answer.get("freshness", answer).get("notes", []) if note["code"] in ("not_logged", "log_gap")]


def scan(mid: int, name: str) -> str:
    return (f"Response received for file reputation query from Cloud. File Name = 'sheet.xlsm', MID = {mid}, "
            f"Disposition = CLEAN, Malware = None, Reputation Score = 0, sha256 = {digest(name)}, upload_action = 0")


def await_listed(site: Installation, serial: str) -> None:
    wait_for(f"{serial} is listed", lambda: serial in str(site.node.call("appliance.list")), 30)


class Week:
    """Notes for each kind and day the senders that its search should find."""

    def __init__(self, number: int, chance: random.Random) -> None:
        self.lines: dict[tuple[int, bool], list[str]] = collections.defaultdict(list)
        self.senders: dict[tuple[str, int], set[str]] = {(kind, day): set() for kind in KINDS for day in range(DAYS)}
        for index in range(DAYS * MAILS_A_DAY):
            day, mail = index // MAILS_A_DAY, Mail(1000 * number + index, chance)
            for kind, (_, found, other, _) in KINDS.items():
                is_found = not found or chance.random() < 0.3
                line = found if is_found else other
                self.senders[kind, day] |= {mail.sender} if is_found else set()
                if line:
                    mid = 100 * mail.number
                    mail.steps[0].append(scan(mid, line) if kind == "hashes" else f"MID {mid} {line}")
            for place, step in enumerate(mail.steps):
                self.lines[day, place in mail.inner_steps] += at(
                    FIRST_S + day * DAY + index % MAILS_A_DAY * 120 + place, *step)


@pytest.mark.parametrize("number", (1, 2, 3))
def test_random_holes(site: Installation, number: int) -> None:
    """The first logs are whole."""
    chance = random.Random(SEED * 10 + number)
    week, outer = Week(number, chance), Gateway(site, f"outer{number}")
    lost_day = chance.randrange(DAYS) if number > 1 else None
    lost = {(kind, day) for kind in KINDS for first in [chance.randrange(DAYS)]
            if number > 1 and chance.random() < 0.7 for day in range(first, first + chance.randint(1, 3))}
    for is_inner, gateway in ((False, outer), (True, Gateway(site, f"inner{number}"))):
        gateway.feed([line for day in range(DAYS) if day != lost_day for line in week.lines[day, is_inner]
                      if not any((kind, day) in lost and re.search(row[3], line) for kind, row in KINDS.items())])
    await_listed(site, outer.serial)
    for kind, (text, *_) in KINDS.items():
        for first, end in ((0, DAYS), *(sorted(chance.sample(range(DAYS + 1), 2)) for _ in range(3))):
            what = f"{text} from day {first} to {end}, without {lost_day} and {sorted(lost)}"
            answer = outer.call("records.search", f"{text} class:mail", limit=500, **period(first, end))
            senders = {row["record"]["sender"] for row in answer.get("records", [])}
            is_right = senders == set().union(*(week.senders[kind, day] for day in range(first, end)))
            is_whole = not any(day == lost_day or (kind, day) in lost for day in range(first, end))
            outer.same(f"the notes of {what}: {told(answer)}", len(told(answer)), 0 if is_whole else 1)
            check(is_right or not is_whole, f"{what}: {senders}")
    for fact, days in marks(site, outer.serial).items():
        for day, mark in enumerate(days[:DAYS] if fact in KINDS else ""):
            expected = "." if day == lost_day else "-" if (fact, day) in lost else "+"
            check(mark == expected or (day == lost_day and mark == "-"), f"{fact} {days}: day {day} is not {expected}")


def steady(first_mid: int, day: int, *lines: str, count: int = 24) -> list[str]:
    return [line for n in range(count)
            for line in at(FIRST_S + day * DAY + n * 600, *plain_mail(first_mid + n, INBOUND, *lines))]


def test_quiet_days_are_no_holes(site: Installation) -> None:
    """Day 1 has two messages without a link, and day 3 has none at all, as the MIDs show."""
    gateway, link = Gateway(site, "quiet"), KINDS["links"][2]
    gateway.feed(steady(1, 0, link) + steady(25, 1, count=2) + steady(27, 2, link) + steady(51, 4, link))
    for text, more in (("url:https://bait.test/a", {}), ("url:https://bait.test/a", period(0, 5)),
                       ("to:ann", period(3, 4)), ("to:nobody", {}), ("domain:partner.test", period(1, 2))):
        gateway.same(f"{text} {more}", told(gateway.call("records.search", text, **more)), [])


def test_the_logs_begin_later(site: Installation) -> None:
    gateway = Gateway(site, "late")
    gateway.feed(steady(1, 0))
    early = period(-20, -10)
    for answer in (gateway.call("records.search", "to:ann", **early),
                   gateway.call("report.count", "to:ann", **period(-9, 1)),
                   gateway.call("records.search", "to:ann", until_ms=early["until_ms"])):
        gateway.same("the note", [(one["kind"], one["name"], one["until"]) for one in told(answer)],
                     [("before", "late", round(JUNE + FIRST_S) * 1000)])
    listed = site.node.call("report.indicators", {"text": "192.0.2.99", **early})
    asked = site.node.call("delivery.search", {"to": "ann@corp.example", **early})
    gateway.same("the help desk", [one["kind"] for one in told(asked)], ["before"])
    gateway.same("a list of indicators", [one["kind"] for one in told(listed)], ["before"])


def test_the_day_before_the_logs(site: Installation) -> None:
    gateway = Gateway(site, "eve")
    gateway.feed(steady(1, 0))
    first_ms = round(JUNE + FIRST_S) * 1000
    answer = gateway.call("records.search", "to:ann", since_ms=first_ms - DAY * 1000, until_ms=first_ms - 1)
    gateway.same("the note", [one["kind"] for one in told(answer)], ["before"])


def test_a_known_gap_is_a_missing_day(site: Installation) -> None:
    gateway = Gateway(site, "gapped")
    gateway.feed(steady(1, 0) + steady(101, 2))
    wait_for("day 1 is missing", lambda: marks(site, gateway.serial).get("mail", "")[:3] == "+-+", 30)


def test_mail_and_web_apart(site: Installation) -> None:
    """The proxy's log lacks a day, and has no user agents. AMP has named no download."""
    proxy = Gateway(site, "proxy")
    Gateway(site, "apart").feed(steady(1, 0))
    proxy.feed([web_request(FIRST_S + day * DAY + hour * 3600, "ann", f"http://files.test/{name}")
                for day in (0, 1, 3) for hour, name in enumerate(["a/Chat%201.DMG?v=2", "logo.png", *[""] * 22])])
    for text, count in (("extension:dmg", 3), ('file:"chat 1.dmg"', 3), ("extension:png", 0)):
        answer = proxy.call("records.search", text)
        proxy.same(text, (len(answer.get("records", [])), told(answer)), (count, []))
    table = site.run("muster", "appliance", "coverage")
    check(re.search(r"proxy +user agents +\.+-{5}\.+ +Add the custom field %u", table) is not None, table)
    for text, more, facts in (("user:ann", period(0, 4), ["requests"]), ("user:ann", period(0, 2), []),
                              ("user_agent:curl", {}, ["agents"])):
        answer = site.node.call("records.search", {"key": "query", "value": text, **more})
        proxy.same(text, [one["fact"] for one in told(answer)], facts)


def test_the_relay_tells_of_a_hole(site: Installation) -> None:
    """Two hashes get one warning. An address needs nothing that a log may lack."""
    Gateway(site, "hashless").feed(steady(1, 0))
    headers = {"Authorization": site.relay_secret, "Origin": None, "Sec-Fetch-Site": None}

    def warnings(*asked: Row) -> list[str]:
        answer = site.relay.ask("POST", "/observe/observables", list(asked), headers)[2]
        return [one["message"] for one in answer.get("errors", [])]
    hashes = [{"type": "sha256", "value": digest(name)} for name in ("one", "two")]
    wait_for("one warning", lambda: [" logged no file hashes " in text for text in warnings(*hashes)] == [True], 30)
    wait_for("it has no warning for an address", lambda: warnings({"type": "ip", "value": "192.0.2.99"}) == [], 30)
    wait_for("an address hides no later warning",
             lambda: len(warnings({"type": "ip", "value": "192.0.2.99"}, *hashes)) == 1, 30)


# A Monday more than three weeks ago, as a day of steady(). 1970 began on a Thursday.
MONDAY = -21 - (round(JUNE + FIRST_S) // DAY + 3) % 7


def holes(gateway: Gateway, text: str, first: int, end: int) -> list[object]:
    """The missing facts, for days that are counted from MONDAY."""
    answer = gateway.call("records.search", text, **period(MONDAY + first, MONDAY + end))
    return [one.get("fact") for one in told(answer)]


def test_a_weekend_has_other_mail(world: World) -> None:
    """Only the mail of working days has links. Those of the second Wednesday are not logged."""
    gateway, link = Gateway(new_site(world), "office"), KINDS["links"][2]
    gateway.feed([line for day in range(16) for line in steady(
        1 + 12 * day, MONDAY + day, *[link] * (day % 7 < 5 and day != 9), count=12)])
    for first, end, facts in ((5, 7, []), (12, 14, []), (9, 10, ["links"])):
        gateway.same(f"from day {first}", holes(gateway, "url:https://bait.test/a class:mail", first, end), facts)


def test_a_weekend_without_mids_that_tell(world: World) -> None:
    """Each day has lower MIDs than the last. The log lacks the second Wednesday."""
    gateway = Gateway(new_site(world), "recounted")
    gateway.feed([line for day in range(16) if day % 7 < 5 and day != 9
                  for line in steady(1000 - 12 * day, MONDAY + day, count=12)])
    for first, end, facts in ((5, 7, []), (12, 14, []), (9, 10, ["mail"])):
        gateway.same(f"from day {first}", holes(gateway, "to:ann", first, end), facts)


def test_the_weekend_of_a_proxy(world: World) -> None:
    """No log has a request on the first weekend. One has a single request on the second."""
    site = new_site(world)
    for name, hours, days, facts in (("first", 8, (3, 4, 7, 8), []), ("rarely", 8, (3, 4, *range(7, 12), 14, 15), []),
                                     ("often", 8, (3, 4, *range(7, 16)), ["requests"]),
                                     ("always", 24, (3, 4, 7, 8), ["requests"])):
        proxy = Gateway(site, name)
        times = [day * DAY + n * 1800 for day in days for n in range(2 * hours)] + [13 * DAY] * (name == "rarely")
        proxy.feed([web_request(FIRST_S + MONDAY * DAY + at_s, "bea", "http://news.test/") for at_s in sorted(times)])
        proxy.same("the first weekend", holes(proxy, "user:bea", 5, 7), facts)


def test_the_asked_fact_goes_before_a_pause(world: World) -> None:
    """The proxy's log lacks two days, and the gateway logs no hashes."""
    site = Installation(world)
    gateway = Gateway(site, "plain")
    gateway.feed([line for day in range(3) for line in steady(1 + 24 * day, day)])
    Gateway(site, "paused").feed([web_request(FIRST_S + day * DAY + hour * 3600, "ann", "http://news.test/")
                                  for day in (-3, -2, -1, 0, 3, 4) for hour in range(24)])
    for text in (digest("unseen"), f"ann@corp.example\n192.0.2.7\n{digest('unseen')}"):
        wait_for(f"the note of {text}", lambda: [(one.get("fact"), one.get("other")) for one in told(
            site.node.call("report.indicators", {"text": text, **period(0, 3)}))] == [("hashes", "requests")], 10)


def test_holes_follow_the_records(world: World) -> None:
    """Day 0 has no links. Days 1 and 2 have them, and come in an import of their own."""
    site = Installation(world)
    gateway, link = Gateway(site, "changing"), KINDS["links"][2]
    backup, key = f"{world.directory}/backup", f"{world.directory}/key"

    def expect(what: str, first: int, *holes: tuple[str, str]) -> None:
        wait_for(f"{what}: {holes}", lambda: [(one["fact"], one["kind"]) for one in told(
            gateway.call("records.search", "url:https://bait.test/a class:mail", **period(first, 3)))] == list(holes),
            30, PASSING)

    def import_links() -> None:
        gateway.feed(steady(25, 1, link) + steady(49, 2, link))
        expect("the days with links", 1)
        expect("all days", 0, ("links", "within"))
    gateway.feed(steady(1, 0))
    import_links()
    site.node.muster("cluster", "recovery-key", key)
    site.node.muster("snapshot", "save", backup)
    newest = site.node.call("records.imports")["imports"][0]
    site.node.muster("records", "undo", newest["id"], "--yes")
    await_listed(site, gateway.serial)
    expect("after the undo", 1, ("mail", "after"))
    site.node.stop()
    site.node = Node(world, "spare", site.cloud)
    site.node.start_alone()
    site.node.muster("snapshot", "restore", backup, "--recovery-key-file", key, "--yes")
    expect("the restored days with links", 1)
    expect("all restored days", 0, ("links", "within"))
    site.node.muster("cluster", "resume", "--yes")
    # Day 0 is older than this, and day 2 is younger.
    site.node.muster("retention", "set", "mail", "6", "--yes")
    expect("after the deletion", 0)
    notes = gateway.call("records.search", "url:https://bait.test/a class:mail", **period(0, 3))["freshness"]["notes"]
    gateway.same("its note", [note["code"] for note in notes], ["mail_deleted"])
