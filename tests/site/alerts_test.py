"""A month of the invented site, with newsletters, raises exactly the alerts that it should.

The node's clock stands at the month's beginning, so that no line of it is of an old log. MUSTER_SEED chooses the site.

SPDX-License-Identifier: Apache-2.0
"""
import os
import pathlib
import random
import sqlite3
import subprocess
import time
from collections.abc import Iterator
from typing import Any

import pytest

import outside
from company import DOMAINS, MAIL_SERVER, PEOPLE
from events import Mail
from fates import DAY, HOUR
from installation import STEADY, Clock, Cluster, World, check, wait_for
from make_site import UNTIL, moment, write_site
from stories import STORIES, TERMS, Happening
from traffic import Plan

Alert = dict[str, Any]
PHISHING = "delivered-phishing"


def newsletters(chance: random.Random, end: int) -> Iterator[Happening]:
    """A weekly one that grows, and a monthly one whose program logs in. Each issue is faster than the abuse."""
    issues = [(7 * week + 1, 100 - 10 * week, "news", "") for week in range(5)]
    issues += [(days, 60, "invoices", "billing01") for days in (0.5, 30.5)]
    for days, size, mailbox, account in issues:
        sender = f"{mailbox}@{DOMAINS[0]}"
        for i in range(size):
            yield Mail(int(end - days * DAY) + 2 * i, "logged-in" if account else "outgoing", MAIL_SERVER, sender,
                       "Larkfield", sender, [f"info@{outside.firm_domain(chance.randrange(40, 900))}"], "Our news",
                       f"{days}.{i}.{sender}", 30_000, account=account)


def feed(cluster: Cluster, site: pathlib.Path) -> None:
    for name, *options in map(str.split, (site / "feeds").read_text().splitlines()):
        done = subprocess.run([cluster.world.program("muster-feed"), "--socket", cluster.nodes[0].socket, *options,
                               site / name], env=cluster.world.environment(), capture_output=True, text=True,
                              check=False)
        check(done.returncode == 0, f"muster-feed ended with {done.returncode}: {done.stderr}")


def open_alerts(cluster: Cluster, convictions: list[tuple[str, str]]) -> list[Alert]:
    def count(sha256: str, *also: dict[str, str]) -> int:
        return cluster.call("report.count", {"key": "sha256", "value": sha256, "also": list(also)})["count"]
    wait_for("late verdicts have reached their mail",
             lambda: all(count(sha256, {"key": "threat", "value": threat}) == count(sha256)
                         for sha256, threat in convictions), 600, poll_s=0.2)
    wait_for("all records are looked at", lambda: not cluster.call("alert.list").get("waiting"), 600, poll_s=0.2)
    pages = [cluster.call("alert.list")]
    while pages[-1].get("next"):
        pages.append(cluster.call("alert.list", {"before": pages[-1]["next"]}))
    return [alert for page in pages for alert in page.get("alerts", [])]


def utc(at_ms: int) -> str:
    return time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(at_ms // 1000))


def check_alerts(cluster: Cluster, alerts: list[Alert], convicted: dict[str, str], end: int) -> None:
    def of_kind(kind: str) -> list[tuple[list[str], int]]:
        return [(sorted(alert["people"]), alert["count"]) for alert in alerts
                if alert["kind"] == kind and alert.get("watch") != PHISHING]
    check(of_kind("account") == [(["printer07"], 40)], f"the accounts: {of_kind('account')}")
    (abuse,) = (alert for alert in alerts if alert["kind"] == "account")
    check(abs(abuse["since_ms"] / 1000 - (end - 20 * HOUR)) < 300, f"it begins with the first message: {abuse}")
    files = sorted(alert["search"] for alert in alerts if alert["kind"] == "malware")
    due = sorted(f"sha256:{sha256} or threat:{threat} class:mail" for sha256, threat in convicted.items())
    check(files == due, f"the files: {files}, {due}")
    check((sorted(person.address for person in PEOPLE[200:205]), 5) in of_kind("malware"), f"{TERMS}: {alerts}")
    check(of_kind("mail") == [(sorted(person.address for person in PEOPLE[100:106]), 9)], f"{of_kind('mail')}")
    check(sum(alert.get("watch") == PHISHING for alert in alerts) == 1, f"the delivered phishing: {alerts}")
    check(of_kind("web") == [(sorted(PEOPLE[i].account for i in (100, 103)), 3)], f"the clicks: {of_kind('web')}")
    for alert in alerts:
        search = {"key": "query", "value": alert["search"], "since_ms": alert["since_ms"],
                  "until_ms": alert["until_ms"]}
        check(cluster.call("report.count", search)["count"] == alert["count"], f"its search finds others: {alert}")
        if alert["kind"] == "mail" and alert["watch"] != PHISHING:
            affected = cluster.nodes[0].muster("report", "affected", alert["search"], "--since", utc(alert["since_ms"]),
                                               "--until", utc(alert["until_ms"]))
            check(f"\\{PEOPLE[103].account}@" in affected, f"a click after the wave's end is missing: {affected}")


def test_a_month_raises_its_alerts(world: World, monkeypatch: pytest.MonkeyPatch) -> None:
    seed = int(os.environ.get("MUSTER_SEED", 1))
    plan = Plan(seed=seed, start=moment(UNTIL) - 32 * DAY, days=32, mails=1500, requests=200)
    monkeypatch.setitem(STORIES, "newsletters", newsletters)
    site = pathlib.Path(world.directory, "site")
    write_site(plan, site)
    truth = sqlite3.connect(site / "truth.sqlite")
    convictions = truth.execute("SELECT sha256, threat FROM convictions").fetchall()
    Clock(world, plan.start)
    cluster = Cluster(world, 1, log_level="info", **STEADY)
    cluster.form()
    cluster.call("watch.add", {"name": "payroll", "indicators": "pay-roll[.]example"})
    feed(cluster, site)
    check_alerts(cluster, open_alerts(cluster, convictions), dict(convictions), plan.end)
    told = cluster.nodes[0].muster("notify", "once", "pay-roll.example", "--delay=0", f"--state-file={site}/told")
    user = PEOPLE[100].account.replace(".", "[.]")
    click = f"WARNING: {user} opened login[.]pay-roll[.]example, which matches the watched search"
    check(click in told and "clean" not in told, f"the notices of a search: {told}")
