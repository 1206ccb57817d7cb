"""Search texts, affected people, held mail, own domains and notices, against the truth of a small site.

MUSTER_SEED chooses the site, and MUSTER_SEARCHES the number of random searches.

SPDX-License-Identifier: Apache-2.0
"""
import csv
import io
import json
import os
import pathlib
import re
import time
import urllib.parse

import pytest

from chromium import new_tab, shown_at
from company import DOMAINS, MX1, MX2, MX3, PROXY2
from compare import Comparison
from fates import DAY
from installation import Installation, World, check, wait_for
from make_site import UNTIL, moment
from questions import Questioner
from stories import PAYROLL_LINK, SUPPLIER, TERMS
from traffic import Plan
from true_answers import (check_held, check_people, check_search, parts, people_in_csv, random_search, true_parts,
                          true_people, where_of)
from testenv.trial import Trial

HOUR = 3600
ROUNDS, SEED = int(os.environ.get("MUSTER_SEARCHES", 30)), int(os.environ.get("MUSTER_SEED", 1))
PLAN = Plan(seed=SEED, start=moment(UNTIL) - 3 * DAY, days=3, mails=300, requests=200)


@pytest.fixture(scope="module")
def fed(module_world: World) -> Comparison:
    """For the tests that add no records and change no settings."""
    return Comparison(module_world, PLAN)


def test_plain_values(fed: Comparison) -> None:
    """What people paste."""
    site, truth = fed.answers.installation, fed.truth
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


def test_no_log_is_misread(fed: Comparison) -> None:
    node = fed.answers.installation.node
    wait_for("the lines are counted", lambda: all(one["lines"] for one in node.call("appliance.list")["appliances"]
                                                  if one["serial"] in (MX1.serial, MX2.serial, MX3.serial)))
    problems = node.status(stale=False).get("problems", [])
    check(not any(one.get("topic", "").startswith("lines:") for one in problems), f"{problems}")


def test_offers(fed: Comparison) -> None:
    site, truth = fed.answers.installation, fed.truth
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


def test_mail_and_web(fed: Comparison) -> None:
    """The terminal tells them apart in offers, in a case and in its file."""
    site, truth = fed.answers.installation, fed.truth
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


def test_trend(site: Installation) -> None:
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


def test_names(world: World) -> None:
    """A feed tells the host name of an appliance that is no member."""
    fed = Comparison(world, PLAN)
    site, truth = fed.answers.installation, fed.truth
    (mid,) = truth.execute("SELECT max(number) FROM records WHERE serial = ? AND kind = 'message'",
                           (MX3.serial,)).fetchone()
    site.node.call("appliance.report", {"feed": "cef", "appliances": [
        {"serial": MX3.serial, "host": "gate3", "lines": 1, "lines_not_understood": 0}]})
    wait_for("the terminal names the appliance", lambda: f"{mid} of gate3 ({MX3.serial}): "
             in site.run("muster", "records", "show", mid, "--serial", MX3.serial), poll_s=0.1)
    shown = site.run("muster", "report", "flow", "--since", "2025-03-30", "--until", "2025-04-05")
    check(f"Appliance gate3 ({MX3.serial}): " in shown, shown)


def test_empty_report(fed: Comparison) -> None:
    """The site's logs are old, so the last 24 hours are empty."""
    site, truth = fed.answers.installation, fed.truth
    for words, name, where in ((("flow",), "mail", "kind != 'request' AND counts"),
                               (("web", "user"), "web", "kind = 'request'")):
        (newest_ms,) = truth.execute(f"SELECT max(at_ms) FROM records WHERE {where}").fetchone()
        site.node.muster("report", *words)
        said = site.world.cli_outputs[-1][2]
        newest = time.strftime("%Y-%m-%d %H:%M:%S", time.localtime(newest_ms // 1000))
        check(f"the newest {name} record is from {newest}" in said, f"{words} does not point to {newest}: {said}")


def test_try(fed: Comparison) -> None:
    """The link of `muster try` opens the report of all mail in a browser, once."""
    site, truth = fed.answers.installation, fed.truth
    (count,) = truth.execute("SELECT count(*) FROM records WHERE counts AND serial = ?", (MX3.serial,)).fetchone()
    logs = pathlib.Path(site.world.directory, "site", "mx3-cef")
    with Trial(site.world, logs, "--timezone", MX3.zone) as trial, new_tab(site.world.directory) as command:
        link = trial.process.stdout.readline().strip()
        address = shown_at(command, link, f"\nMessages\t{count} ")
        check("invitation" not in address, f"the browser keeps the secret: {address}")
        command("Network.clearBrowserCookies")
        shown_at(command, link, "Sign in")
        trial.process.terminate()
        trial.check_end(0)


def test_try_period(fed: Comparison) -> None:
    """The link opens on the whole hours from the first record to the last.

    The log of MX2 states its zone, which --timezone must not override."""
    site, truth = fed.answers.installation, fed.truth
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


def test_affected(fed: Comparison) -> None:
    site, truth = fed.answers.installation, fed.truth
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
    told = people_in_csv(site.run("muster", "report", "affected", "class:mail or web or generated", "-o", "csv"))
    check_people("everybody", told, everybody)
    query = urllib.parse.urlencode({"params": json.dumps({"list": "received"})})
    check_people("the page's file", people_in_csv(site.page.ask("GET", f"/api/v1/file/report/affected.csv?{query}")[2]),
                 {"received": everybody["received"]})


def test_link_with_fragment(site: Installation) -> None:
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


def test_sentences(fed: Comparison) -> None:
    site, truth = fed.answers.installation, fed.truth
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


def check_own_domains(site: Installation) -> None:
    site.run("muster", "domain", "set", "Bücher.example")
    listed = {one["domain"]: one["set"] for one in site.node.call("domain.list")["domains"]}
    check(listed == {"xn--bcher-kva.example": True, **dict.fromkeys(DOMAINS, False)}, f"own domains: {listed}")
    for value, is_own in ((f"www.{DOMAINS[0]}", True), ("bücher.example", True), (f"not{DOMAINS[0]}", False),
                          ("müller.example", False)):
        action = json.loads(site.run("muster", "pivot", "menu", value, "--yes", "-o", "json"))["actions"][0]["action"]
        for is_repeated in (False, True):
            site.node.muster("pivot", "act", value, action, "--yes", "--reason", "a test", expect=3 if is_own else 0)
            warnings = site.world.cli_outputs[-1][2]
            said = "is your own domain" in warnings, "Already done" in warnings
            check(said == (is_own, is_repeated and not is_own), f"{value}: {warnings}")


def check_case(site: Installation) -> None:
    """After check_own_domains(), which has acted twice on each domain that is not the site's own."""
    observables = [{"type": "domain", "value": "müller.example"}]
    case = site.node.call("case.new", {"observables": observables})["case"]["id"]
    acted = [one["value"] for one in site.node.call("pivot.history", {"case": case})["actions"]]
    check(acted == ["xn--mller-kva.example"] * 2, f"the actions of the case: {acted}")
    for words, owner, is_closed in ((("assign", case, "anna"), "anna", False), (("close", case), "anna", True),
                                    (("close", case), "anna", True), (("assign", case), "", True),
                                    (("reopen", case), "", False)):
        site.run("muster", "case", *words)
        (listed,) = (one for one in site.node.call("case.list")["cases"] if one["id"] == case)
        check((listed.get("owner", ""), "closed_ms" in listed) == (owner, is_closed), f"after {words}: {listed}")
    deeds = [(one["what"], one.get("detail", "")) for one in site.node.call("case.show", {"case": case})["activity"]]
    check(deeds == [("reopened", ""), ("assigned", ""), ("closed", ""), ("assigned", "anna"), ("opened", "")],
          f"{deeds}")


def test_notice(site: Installation) -> None:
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


def test_own_domains_and_their_case(world: World) -> None:
    site = Comparison(world, PLAN).answers.installation
    check_own_domains(site)
    check_case(site)


def test_held(fed: Comparison) -> None:
    check_held(fed.answers.installation, fed.truth)


def test_random_searches(fed: Comparison) -> None:
    sizes = [check_search(fed.answers.installation, fed.truth, *random_search(Questioner(fed.truth, PLAN, number)))
             for number in range(ROUNDS)]
    check(sum(size > 0 for size in sizes) > ROUNDS / 4, "too few of the random searches find anything")
