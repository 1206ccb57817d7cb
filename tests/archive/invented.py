"""The invented site of tests/site, with a week in the cluster and the rest in the archive, answers as its truth does.

SPDX-License-Identifier: Apache-2.0
"""
import json
import os
import pathlib
import sys
import time
import urllib.parse

from archived import Archive, count_stored
from testenv.cluster import World
from testenv.page import new_script
from testenv.wait import check, wait_for

sys.path.append(str(pathlib.Path(__file__).resolve().parent.parent / "site"))
from agreement_checks import (check_cases, check_overflow, check_rejections, check_rounds,  # noqa: E402
                              submit_rejections)
from chromium import new_tab  # noqa: E402
from compare import Comparison, numbered  # noqa: E402
from fates import DAY  # noqa: E402
from installation import Installation  # noqa: E402
from make_site import UNTIL, moment  # noqa: E402
from traffic import Plan  # noqa: E402

DAYS = 28


def keep_a_week(comparison: Comparison, ports: list[int]) -> Archive:
    """The site lies in the past, so its last week begins that many days before today."""
    cluster = comparison.answers.installation.cluster
    archive = Archive(cluster, ports)
    archive.enable(cluster.leader())
    archive.wait_complete()
    before = count_stored(cluster)
    days = (int(time.time()) - comparison.plan.end) // DAY + 7
    for name in ("mail", "blocked", "web"):
        cluster.call("retention.set", {"kind": name, "days": days})
    old_ms = (comparison.plan.end - 8 * DAY) * 1000
    wait_for("only a week is left", lambda: count_stored(cluster, until_ms=old_ms) == 0, 300, poll_s=0.2)
    kept = count_stored(cluster)
    print(f"site: the cluster keeps {kept} of {before} records")
    check(0 < kept < before // 2, "most records are in the archive only")
    return archive


def check_notice(installation: Installation) -> None:
    address = f"https://{installation.page.address}/"
    with new_tab(installation.world.directory) as command:
        def text() -> str:
            found = command("Runtime.evaluate", expression="document.querySelector('main [role=alert]')?.innerText")
            return found["result"].get("value", "")
        command("Network.setCookie", name="__Host-muster", value=installation.page.cookie, url=address, secure=True)
        command("Page.navigate", url=f"{address}#/messages?q=from:nobody@example.org")
        wait_for("the page says what is missing", lambda: "The archive's records" in text(), 120, poll_s=0.2)


def check_away(installation: Installation, archive: Archive) -> None:
    """Every way out says that something is missing."""
    archive.front.fault = lambda _: None
    headers = {"Authorization": installation.relay_secret, "Origin": None, "Sec-Fetch-Site": None}
    answer = installation.relay.ask("POST", "/observe/observables", [{"type": "ip", "value": "203.0.113.66"}], headers)
    check([error["code"] for error in answer[2]["errors"]] == ["archive-warning"], f"the relay: {answer[2]}")
    top = {"kind": "sender", "from": "2025-01-01T00:00:00Z", "until": UNTIL}
    for path, params in (("messages/messages.csv", {}), ("report/top.csv", top)):
        query = urllib.parse.urlencode({"params": json.dumps(params)})
        last = installation.page.ask("GET", f"/api/v1/file/{path}?{query}")[2].splitlines()[-1]
        check(last.startswith('"ERROR: this file is incomplete: the archive'), f"{path}: {last}")
    monitor = new_script(installation.node, installation.page.address, "prometheus", "monitor")
    check("muster_archive_enabled 1\n" in monitor.ask("GET", "/metrics")[2], "the metrics have it")
    check_notice(installation)


def play(world: World, ports: list[int]) -> None:
    seed, mails = int(os.environ.get("MUSTER_SEED", 1)), int(os.environ.get("MUSTER_MAILS", 1000))
    every = int(os.environ.get("MUSTER_EVERY", 1))
    plan = Plan(seed=seed, start=moment(UNTIL) - DAYS * DAY, days=DAYS, mails=mails, requests=mails)
    comparison = Comparison(world, plan)
    archive = keep_a_week(comparison, ports)
    asked = [(number, topic) for number, topic in numbered(1, frozenset())
             if topic.way not in ("cloud", "browser") and (number % every == 0 or not topic.is_random)]
    differing = 0
    for number, topic in asked:
        question = comparison.question(number, topic)
        if lines := comparison.difference(question, topic.way):
            differing += 1
            print(f"question {number} ({topic.name}, by {topic.way}): {question}", *lines, sep="\n  ")
    print(f"site: {len(asked)} questions, {differing} different answers")
    check(differing == 0, "every answer is the truth's")
    check_rounds(comparison, 20)
    check_cases(comparison.answers.installation, comparison.truth)
    check_overflow(comparison.answers.installation, plan.start * 1000)
    submit_rejections(comparison.answers.installation, plan.start * 1000)
    archive.wait_complete()
    check_rejections(comparison.answers.installation)
    check_away(comparison.answers.installation, archive)
