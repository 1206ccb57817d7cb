"""Search texts, affected people, held mail, own domains and notices, against the truth of a small site.

    daily_test.py [ROUNDS [SEED]]

SPDX-License-Identifier: Apache-2.0
"""
import csv
import io
import json
import pathlib
import re
import sqlite3
import sys
import time
import urllib.parse
from typing import Any

from chromium import new_tab, shown_at
from company import DOMAINS, MX1, MX2, MX3, PROXY2
from compare import Comparison
from expected import condition
from fates import DAY
from installation import Installation, World, check, wait_for
from make_site import UNTIL, moment
from questions import KEYS, Criterion, Questioner
from stories import PAYROLL_LINK, SUPPLIER, TERMS
from traffic import Plan
from try_test import Trial

TEXT_KEYS = {"from": "header_from", "domain": "exact_domain", "parent_domain": "domain", "recipient": "to"}
LISTS = {"delivered": "received", "quarantined": "held", "pending": "waiting", "dropped": "stopped",
         "bounced": "stopped", "rejected": "stopped", "aborted": "stopped"}
CLOCK_SLACK_MS = 900_000
HOUR = 3600
UNKNOWN = 2 ** 64 - 1
People = dict[str, set[str]]


def written(criterion: Criterion) -> str:
    return TEXT_KEYS.get(criterion.key, criterion.key) + ':"' + criterion.typed.replace('"', '""') + '"'


def random_search(questioner: Questioner, terms_min: int = 2) -> tuple[str, str]:
    """A text, and its condition in SQL. Its terms come from few records, so that they overlap."""
    chance = questioner.chance
    records = [questioner.record() for _ in range(3)]
    texts, conditions = [], []
    while len(texts) < terms_min or (len(texts) < 4 and chance.random() < 0.4):
        excludes = chance.random() < (0.5 if texts else 0.1)
        key = chance.choice(KEYS)
        criteria = [questioner.criterion(record, key if chance.random() < 0.7 else chance.choice(KEYS))
                    for record in (records[1:2] if excludes else records)]
        if chosen := [one for one in criteria if one]:
            texts.append("-" * excludes + " or ".join(map(written, chosen)))
            either = " OR ".join(f"({condition(one)})" for one in chosen)
            conditions.append("NOT " * excludes + f"coalesce({either}, 0)")
    return " ".join(texts), " AND ".join(conditions)


def found(site: Installation, text: str, page_size: int) -> list[tuple[int, str]]:
    rows, page = [], {"more": True}
    while page["more"]:
        page = site.node.call("records.search", {"key": "query", "value": text, "limit": page_size,
                                                 "before_sequence": page.get("next", 0),
                                                 "before_time_ms": page.get("next_time_ms", 0)})
        rows += [(one["record"]["start_ms"], one["record"]["serial"]) for one in page.get("records", [])]
    return rows


def true_parts(truth: sqlite3.Connection, where: str) -> tuple[int, int]:
    """Mail, and web requests."""
    kinds = [kind for (kind,) in truth.execute(f"SELECT kind FROM records WHERE {where}")]
    return len(kinds) - kinds.count("request"), kinds.count("request")


def parts(answer: dict[str, Any], total: str) -> tuple[int, int]:
    return answer[total] - answer.get("requests", 0), answer.get("requests", 0)


def check_search(site: Installation, truth: sqlite3.Connection, text: str, where: str) -> int:
    expected = sorted(map(tuple, truth.execute(f"SELECT at_ms, serial FROM records WHERE {where}")))
    rows = found(site, text, len(expected) // 3 + 1)
    check(sorted(rows) == expected, f"{text}: {len(rows)} found, the truth has {len(expected)}")
    check([at for at, _ in rows] == sorted((at for at, _ in rows), reverse=True), f"{text}: not the newest first")
    count = site.node.call("report.count", {"key": "query", "value": text})
    check(count["count"] == UNKNOWN or parts(count, "count") == true_parts(truth, where),
          f"{text}: {count} counted, the truth has {true_parts(truth, where)}")
    return len(expected)


def where_of(*pairs: tuple[str, str]) -> str:
    return " OR ".join(f"({condition(Criterion(key, value, value))})" for key, value in pairs)


def check_plain_values(site: Installation, truth: sqlite3.Connection) -> None:
    """What people paste."""
    (user,) = truth.execute("SELECT max(user) FROM records WHERE kind = 'request'").fetchone()
    for text, *pairs in (("pay-roll[.]example", ("parent_domain", "pay-roll.example")),
                         ("tin-works.example", ("parent_domain", "tin-works.example")),
                         (SUPPLIER, ("sender", SUPPLIER), ("recipient", SUPPLIER), ("from", SUPPLIER)),
                         ("from:payroll@larkfield.example", ("from", "payroll@larkfield.example")),
                         ('From: "The Payroll" <payroll@larkfield.example>', ("from", "payroll@larkfield.example")),
                         ("FW: Action required: confirm", ("subject", "action required confirm")),
                         (TERMS.name, ("file", TERMS.name)), (user, ("user", user)),
                         ("203.0.113.0/24", ("network", "203.0.113.0/24")),
                         ("Action required: confirm your payroll details", ("subject", "confirm payroll details"))):
        check(check_search(site, truth, text, where_of(*pairs)), f"{text}: the site has no such mail")


def check_offers(site: Installation, truth: sqlite3.Connection) -> None:
    for text, window, offered, *pairs in (
            ("8841", {}, "subject:8841", ("subject", "8841")),
            ("orders", {}, "address:orders", ("mailbox", "orders"), ("from", "orders")),
            (f"{PAYROLL_LINK}2", {}, "domain:login.pay-roll.example", ("parent_domain", "login.pay-roll.example")),
            ("pay-roll.example/a", {}, "domain:pay-roll.example", ("parent_domain", "pay-roll.example")),
            ("Finance", {}, "category:Finance", ("category", "iw_fnnc")),
            (f"{TERMS.name} to:nobody", {}, TERMS.name, ("file", TERMS.name)),
            (TERMS.name, {"until_ms": 1}, TERMS.name, ("file", TERMS.name))):
        count = true_parts(truth, where_of(*pairs))
        offers = site.node.call("records.explain", {"key": "query", "value": text, **window}).get("offers", [])
        check(any(one["query"] == offered and (parts(one, "count") == count or one.get("at_least")) for one in offers),
              f"{text}: {offered} is not offered with {count}: {offers}")


def check_mail_and_web(site: Installation, truth: sqlite3.Connection) -> None:
    """The terminal tells them apart in offers, in a case and in its file."""
    mail, web = true_parts(truth, where_of(("url", PAYROLL_LINK)))
    check(mail > web == 3, f"the truth does not tell the story: {mail}, {web}")
    site.node.muster("records", "search", f"{PAYROLL_LINK} to:nobody")
    said = site.world.cli_outputs[-1][2]
    counted, _ = true_parts(truth, f"counts AND ({where_of(('url', PAYROLL_LINK))})")
    check(counted < mail, "the wave has no rewritten message")
    check(f"  {counted} messages and 3 web requests found by: {PAYROLL_LINK}" in said, said)
    case = site.node.call("case.new", {"observables": [{"type": "url", "value": PAYROLL_LINK}]})["case"]["id"]
    shown = site.run("muster", "case", "show", case)
    cells = next(line.split() for line in shown.splitlines() if line.startswith("url "))
    check(cells[2:4] == [str(mail), "3"], shown)
    (row,) = csv.DictReader(io.StringIO(site.run("muster", "case", "export", case, "--csv")))
    check((row["messages"], row["requests"]) == (str(mail), "3"), f"{row}")


def check_trend(site: Installation, _truth: sqlite3.Connection) -> None:
    """The site's own days are too long ago."""
    now_ms, link = int(time.time() * 1000), "https://trend.example/"
    records = [{"serial": "TREND", "revision": at_ms, "start_ms": at_ms, "last_ms": at_ms, "disposition": "delivered",
                "observables": [{"type": "url", "value": link}],
                **({"direction": "web", "mid": 0, "icid": number} if is_web else {"mid": number})}
               for number, (hours, is_web) in enumerate(((1, False), (2, True), (3, True), (30, False), (200, True)), 1)
               for at_ms in [now_ms - hours * 3_600_000]]
    site.node.call("records.submit", {"records": records})
    case = site.node.call("case.new", {"observables": [{"type": "url", "value": link}]})["case"]["id"]
    (told,) = site.node.call("case.show", {"case": case})["observables"]
    check([parts(one, "messages") for one in (told, *told["days"])] == [(2, 3), *[(0, 0)] * 5, (1, 0), (1, 2)],
          f"{told}")


def check_names(site: Installation, truth: sqlite3.Connection) -> None:
    """A feed tells the host name of an appliance that is no member."""
    (mid,) = truth.execute("SELECT max(number) FROM records WHERE serial = ? AND kind = 'message'",
                           (MX3.serial,)).fetchone()
    site.node.call("appliance.report", {"feed": "cef", "appliances": [
        {"serial": MX3.serial, "host": "gate3", "lines": 1, "lines_not_understood": 0}]})
    wait_for("the terminal names the appliance", lambda: f"{mid} of gate3 ({MX3.serial}): "
             in site.run("muster", "records", "show", mid, "--serial", MX3.serial), poll_s=0.1)
    shown = site.run("muster", "report", "flow", "--since", "2025-03-30", "--until", "2025-04-05")
    check(f"Appliance gate3 ({MX3.serial}): " in shown, shown)


def check_empty_report(site: Installation, truth: sqlite3.Connection) -> None:
    """The site's logs are old, so the last 24 hours are empty."""
    for words, name, where in ((("flow",), "mail", "kind != 'request' AND counts"),
                               (("web", "user"), "web", "kind = 'request'")):
        (newest_ms,) = truth.execute(f"SELECT max(at_ms) FROM records WHERE {where}").fetchone()
        site.node.muster("report", *words)
        said = site.world.cli_outputs[-1][2]
        newest = time.strftime("%Y-%m-%d %H:%M:%S", time.localtime(newest_ms // 1000))
        check(f"the newest {name} record is from {newest}" in said, f"{words} does not point to {newest}: {said}")


def check_try(site: Installation, truth: sqlite3.Connection) -> None:
    """The link of `muster try` opens the report of all mail in a browser, once."""
    (count,) = truth.execute("SELECT count(*) FROM records WHERE counts AND serial = ?", (MX3.serial,)).fetchone()
    logs = pathlib.Path(site.world.directory, "site", "mx3-cef")
    with Trial(site.world, logs, "--timezone", MX3.zone) as trial, new_tab(site.world.directory) as command:
        link = trial.process.stdout.readline().strip()
        address = shown_at(command, link, f"\n{count} messages\n")
        check("invitation" not in address, f"the browser keeps the secret: {address}")
        command("Network.clearBrowserCookies")
        shown_at(command, link, "Sign in")
        trial.process.terminate()
        trial.check_end(0)


def check_try_period(site: Installation, truth: sqlite3.Connection) -> None:
    """The link opens on the whole hours from the first record to the last.

    The log of MX2 states its zone, which --timezone must not override."""
    folder = pathlib.Path(site.world.directory, "site")
    for logs, appliances in (["mail"], (MX1, MX2)), (["mx3-cef", "proxy2"], (MX3, PROXY2)):
        first_ms, last_ms = truth.execute("SELECT min(at_ms), max(at_ms) FROM records WHERE serial IN (?, ?)",
                                          [one.serial for one in appliances]).fetchone()
        with Trial(site.world, *(folder / name for name in logs), "--timezone", MX3.zone) as trial:
            query = trial.link()[1]
            opened = moment(query["from"]), moment(query["until"])
            true = first_ms // 1000 // HOUR * HOUR, last_ms // 1000 // HOUR * HOUR + HOUR
            check(opened == true, f"{logs}: the link opens on {opened}, the logs cover {true}")
            trial.process.terminate()
            trial.check_end(0)


def true_people(truth: sqlite3.Connection, where: str, takes_requests: bool) -> People:
    people: People = {}
    truth.executescript(f"""
        DROP TABLE IF EXISTS temp.mail;
        CREATE TEMP TABLE mail AS WITH RECURSIVE family (id, serial, number, at_ms) AS (
            SELECT id, serial, number, at_ms FROM records WHERE kind = 'message' AND ({where}) UNION
            SELECT copy.id, copy.serial, copy.number, copy.at_ms FROM records AS copy
                JOIN family ON copy.serial = family.serial AND copy.origin = family.number
                    AND copy.at_ms = family.at_ms
                WHERE (SELECT count(*) FROM recipients WHERE record = family.id AND result = 'split'))
        SELECT * FROM family;
        DROP TABLE IF EXISTS temp.clicks;
        CREATE TEMP TABLE clicks AS SELECT record, kind FROM (
            SELECT kind, value, min(at_ms) AS first_ms FROM mail CROSS JOIN facts ON record = id
            WHERE +kind IN ('url', 'link_host') GROUP BY kind, value) CROSS JOIN facts USING (kind, value)
        WHERE (SELECT at_ms FROM records WHERE id = record) >= first_ms - {CLOCK_SLACK_MS}""")
    for address, result in truth.execute("SELECT address, result FROM recipients JOIN mail ON record = id"):
        if result in LISTS:
            people.setdefault(LISTS[result], set()).add(address)

    def shares(kind: str) -> str:
        return f"id IN (SELECT record FROM clicks WHERE clicks.kind = '{kind}')"
    for person, result, has_url in truth.execute(f"""
            SELECT iif(user != '', user, ip), result,
                id IN (SELECT record FROM facts WHERE kind = 'url') AS has_url FROM records
            WHERE kind = 'request' AND fate != 'web-login' AND
                ({takes_requests} AND ({where}) OR {shares('url')} OR NOT has_url AND {shares('link_host')})"""):
        people.setdefault("blocked" if result != "delivered" else "clicked" if has_url else "same_host",
                          set()).add(person)
    return people


def people_in_csv(text: str) -> People:
    people: People = {}
    for row in csv.DictReader(io.StringIO(text.removeprefix("\ufeff"), newline="")):
        people.setdefault(row["list"], set()).add(row["person"])
    return people


def with_familiar(told: People, expected: People) -> People:
    """The truth has every request for a link. Put the users of familiar links back into its lists."""
    familiar, web = told.get("familiar", set()), ("clicked", "blocked", "same_host")
    whole = {name: told.get(name, set()) | (familiar & expected.get(name, set())) for name in web}
    whole["familiar"] = familiar.difference(*whole.values())
    return {name: people for name, people in {**told, **whole}.items() if people}


def check_people(what: str, told: People, expected: People) -> None:
    wrong = {name: (sorted(told.get(name, set()) - expected.get(name, set()))[:5],
                    sorted(expected.get(name, set()) - told.get(name, set()))[:5])
             for name in told.keys() | expected.keys() if told.get(name) != expected.get(name)}
    check(not wrong, f"{what}: (not expected, missing) by list: {wrong}")


def check_affected(site: Installation, truth: sqlite3.Connection) -> None:
    wave = true_people(truth, where_of(("url", PAYROLL_LINK)), True)
    check({name: len(people) for name, people in wave.items()}
          == {"received": 6, "held": 3, "clicked": 2, "blocked": 1}, f"the truth does not tell the story: {wave}")
    for text in (PAYROLL_LINK, "pay-roll.example", "confirm your payroll details", "from:mailer.pay-roll.example"):
        check_people(text, people_in_csv(site.run("muster", "report", "affected", text, "-o", "csv")), wave)
    case = site.node.call("case.new", {"observables": [{"type": "url", "value": PAYROLL_LINK},
                                                       {"type": "sha256", "value": TERMS.sha256}]})["case"]["id"]
    check_people("the case", people_in_csv(site.run("muster", "case", "affected", case, "-o", "csv")),
                 true_people(truth, where_of(("url", PAYROLL_LINK), ("sha256", TERMS.sha256)), True))

    # These lists are longer than the first answer.
    everybody = true_people(truth, "1", True)
    check(len(everybody["received"]) > 100, "the site is too small for a second page")
    told = people_in_csv(site.run("muster", "report", "affected", "class:mail or web", "-o", "csv"))
    check_people("everybody", told, true_people(truth, "(counts OR fate != 'bcc')", True))
    query = urllib.parse.urlencode({"params": json.dumps({"list": "received"})})
    check_people("the page's file", people_in_csv(site.page.ask("GET", f"/api/v1/file/report/affected.csv?{query}")[2]),
                 {"received": everybody["received"]})


def check_link_with_fragment(site: Installation, _truth: sqlite3.Connection) -> None:
    mailed, asked = "https://form.example/s?id=a&#43;b#kim@example.com", "https://form.example/s?id=a+b"
    now_ms = round(1000 * time.time())
    common = {"revision": 1, "complete": True, "start_ms": now_ms, "last_ms": now_ms, "disposition": "delivered"}
    site.node.call("records.submit", {"records": [
        {**common, "serial": MX1.serial, "mid": 99_000_001, "direction": "incoming", "sender": "a@form.example",
         "recipients": ["kim@example.com"], "recipient_count": 1, "observables": [{"type": "url", "value": mailed}]},
        {**common, "serial": PROXY2.serial, "mid": 0, "icid": 99_000_002, "direction": "web",
         "request": {"user": "kim", "method": "GET", "url": asked, "result": "TCP_MISS", "status": 200},
         "observables": [{"type": "url", "value": asked}]}]})
    check_people(mailed, people_in_csv(site.run("muster", "report", "affected", mailed, "-o", "csv")),
                 {"received": {"kim@example.com"}, "clicked": {"kim"}})


def check_held(site: Installation, truth: sqlite3.Connection) -> None:
    expected = {tuple(row) for row in truth.execute("""
        SELECT 'quarantined', lower(value), count(DISTINCT record), count(*), min(at_ms)
            FROM recipients JOIN facts USING (record) JOIN records ON id = record
            WHERE recipients.result = 'quarantined' AND facts.kind = 'quarantine' GROUP BY 2
        UNION SELECT 'pending', substr(address, instr(address, '@') + 1), count(DISTINCT record), count(*), min(at_ms)
            FROM recipients JOIN records ON id = record WHERE recipients.result = 'pending' GROUP BY 2""")}
    places: list[dict[str, Any]] = site.node.call("report.held", {})["places"]
    told = {(one["disposition"], one["place"].lower(), one["messages"], one["recipients"], one["oldest_ms"])
            for one in places}
    check(told == expected, f"held mail: not expected {told - expected}, missing {expected - told}")
    by_name = {one["place"]: one for one in places}
    check("Greylisted" in by_name[SUPPLIER.partition("@")[2]]["answer"], "waiting mail lacks its last answer")
    check(len(found(site, by_name["Phishing"]["query"], 100)) == by_name["Phishing"]["messages"],
          "a quarantine's search finds other messages than it counts")


def check_sentences(site: Installation, truth: sqlite3.Connection) -> None:
    held = truth.execute("""
            SELECT serial, number, address, value FROM records JOIN recipients ON id = recipients.record
                JOIN facts ON id = facts.record AND facts.kind = 'filter'
            WHERE ip = '203.0.113.66' AND records.result = 'quarantined'""").fetchall()
    check(held, "no filter held a message of the wave")
    for serial, mid, address, name in held:
        shown = site.run("muster", "records", "show", mid, "--serial", serial)
        sentence = f"Held for {address} in the quarantine Phishing: the filter {name} matched."
        check(sentence.lower() in shown.lower(), shown)
        check(re.search(r"sender +bounce@mailer\.pay-roll\.example\n", shown), shown)
    serial, mid, name, address = truth.execute("""SELECT serial, number, from_name, from_address FROM records
        WHERE ip = '203.0.113.66' AND from_address != ''""").fetchone()
    shown = site.run("muster", "records", "show", mid, "--serial", serial)
    check(f"From header  {name} <{address}>" in shown, shown)


def check_own_domains(site: Installation, _truth: sqlite3.Connection) -> None:
    site.run("muster", "domain", "set", "Bücher.example")
    listed = {one["domain"]: one["set"] for one in site.node.call("domain.list")["domains"]}
    check(listed == {"xn--bcher-kva.example": True, **dict.fromkeys(DOMAINS, False)}, f"own domains: {listed}")
    for value, is_own in ((f"www.{DOMAINS[0]}", True), ("bücher.example", True), (f"not{DOMAINS[0]}", False)):
        action = json.loads(site.run("muster", "pivot", "menu", value, "--yes", "-o", "json"))["actions"][0]["action"]
        for is_repeated in (False, True):
            site.node.muster("pivot", "act", value, action, "--yes", "--reason", "a test")
            warnings = site.world.cli_outputs[-1][2]
            check(("is your own domain" in warnings, "Already done" in warnings) == (is_own, is_repeated),
                  f"{value}: {warnings}")


def check_case(site: Installation, _truth: sqlite3.Connection) -> None:
    """After check_own_domains(), which has acted twice on each of three domains."""
    observables = [{"type": "domain", "value": "bücher.example"}]
    case = site.node.call("case.new", {"observables": observables})["case"]["id"]
    acted = [one["value"] for one in site.node.call("pivot.history", {"case": case})["actions"]]
    check(acted == ["xn--bcher-kva.example"] * 2, f"the actions of the case: {acted}")
    for words, owner, is_closed in ((("assign", case, "anna"), "anna", False), (("close", case), "anna", True),
                                    (("close", case), "anna", True), (("assign", case), "", True),
                                    (("reopen", case), "", False)):
        site.run("muster", "case", *words)
        (listed,) = (one for one in site.node.call("case.list")["cases"] if one["id"] == case)
        check((listed.get("owner", ""), "closed_ms" in listed) == (owner, is_closed), f"after {words}: {listed}")
    deeds = [(one["what"], one.get("detail", "")) for one in site.node.call("case.show", {"case": case})["activity"]]
    check(deeds == [("reopened", ""), ("assigned", ""), ("closed", ""), ("assigned", "anna"), ("opened", "")],
          f"{deeds}")


def check_notice(site: Installation, _truth: sqlite3.Connection) -> None:
    """The site's threats are old, and raise no notice. A new one raises one, once."""
    def notices() -> list[str]:
        text = site.run("muster", "notify", "once", "--delay=0", f"--state-file={site.world.directory}/notices",
                        "class:threat result:delivered")
        return [line for line in text.splitlines() if line.startswith("WARNING: threat")]
    check(notices() == [], "old mail raises a notice")
    now_ms = int(time.time() * 1000)
    site.node.call("records.submit", {"records": [
        {"serial": "NEW", "mid": mid, "revision": now_ms, "start_ms": now_ms, "last_ms": now_ms, "subject": "Hello",
         "disposition": disposition, "sender": "eve@evil.example", "recipients": ["ann@x.test"], "recipient_count": 1,
         "verdicts": ["antivirus positive 'Troj/A'"]} for mid, disposition in ((1, "delivered"), (2, "dropped"))]})
    told = [notices(), notices()]
    check(told == [['WARNING: threat from eve@evil.example, "Hello": Delivered to ann@x.test.'], []], f"{told}")


def main() -> None:
    rounds, seed = (*map(int, sys.argv[1:]), *(30, 1)[len(sys.argv) - 1:])
    plan = Plan(seed=seed, start=moment(UNTIL) - 3 * DAY, days=3, mails=300, requests=200)
    with World("daily") as world:
        comparison = Comparison(world, plan)
        site, truth = comparison.answers.installation, comparison.truth
        for step in (check_plain_values, check_offers, check_affected, check_held, check_sentences, check_try,
                     check_try_period, check_empty_report):
            step(site, truth)
        sizes = [check_search(site, truth, *random_search(Questioner(truth, plan, number))) for number in range(rounds)]
        check(sum(size > 0 for size in sizes) > rounds / 4, "too few of the random searches find anything")
        for step in (check_mail_and_web, check_names, check_trend, check_own_domains, check_case, check_notice,
                     check_link_with_fragment):
            step(site, truth)


if __name__ == "__main__":
    main()
