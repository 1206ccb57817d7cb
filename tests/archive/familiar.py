"""What the site knew before is familiar, even if only the archive has it: a partner, a footer, a newsletter.
While the archive is away or has lost it, muster says that it does not know, and preselects nothing.

SPDX-License-Identifier: Apache-2.0
"""
import itertools
import json
import threading
import time
from typing import Any

from archived import Archive
from daily import keep
from front import Answer, Request
from opensearch import ask
from writing import message, submit
from testenv.feed import Feed
from testenv.log_lines import DELIVERED, HELD, lines, scan_lines, verdict_line
from testenv.cluster import Cluster, Node, World
from testenv.stored import alerts, close_all
from testenv.wait import check, check_equal, wait_for
from testenv.appliance import Appliance

DAY_MS = 86_400_000
NOW_MS = int(time.time() - 600) * 1000
OLD_MS = NOW_MS - 9 * DAY_MS
PARTNER, STRANGER = "rare@partner.example", "new@stranger.example"
FOOTER, NEW_PAGE, BAIT = "https://partner.example/terms", "https://partner.example/fair", "https://bait.example/"
LURE, EARLY_LURE = "https://lure.example/", "https://early.example/"
MANY = [f"https://host{i}.example/page" for i in range(600)]  # More than two requests to the archive hold.
SOURCE = f"Message-ID: <1@partner.example>\nFrom: {PARTNER}\nSubject: Bill\n\nPay.\n"
INFECTED, DIGEST = "a@infected.example", "ab" * 32
EXIT_REFUSED, EXIT_INCOMPLETE = 3, 4
STATES = ("whole", "away", "lost")
NUMBERS = itertools.count(1)

Json = dict[str, Any]


def mail(at_ms: int, *links: str, **fields: Any) -> Json:
    seen = [{"type": "url", "value": link} for link in links]
    seen += [{"type": "domain", "value": host} for host in {link.split("/")[2] for link in links}]
    return message(next(NUMBERS), at_ms, observables=seen, **fields)


def visit(user: str, link: str) -> Json:
    return {**mail(NOW_MS, link, serial="W1", icid=next(NUMBERS), direction="web", sender="", recipients=[],
                   recipient_count=0, request={"user": user, "method": "GET", "url": link, "status": 200}), "mid": 0}


def sent(account: str, count: int, at_ms: int, pause_ms: int = 5000) -> list[Json]:
    return [mail(at_ms + i * pause_ms, sender=f"{account}@example.com", direction="outgoing") for i in range(count)]


def write_logs(cluster: Cluster) -> None:
    submit(cluster, [mail(OLD_MS, FOOTER, sender=PARTNER, subject="Hello"),
                     mail(NOW_MS, sender=PARTNER, subject="Minutes"), mail(NOW_MS, sender=STRANGER),
                     mail(NOW_MS, FOOTER, NEW_PAGE, BAIT, sender=PARTNER, subject="Bill",
                          message_id="<1@partner.example>"),
                     visit("ann", FOOTER), visit("ben", NEW_PAGE), visit("cat", BAIT)])
    submit(cluster, [mail(OLD_MS - 9 * DAY_MS, FOOTER), visit("gus", LURE),
                     *(mail(at_ms, LURE, FOOTER, subject="Campaign") for at_ms in (OLD_MS - 3 * DAY_MS, OLD_MS))])
    submit(cluster, [mail(NOW_MS - 2 * DAY_MS, EARLY_LURE), visit("hal", EARLY_LURE),
                     *(mail(at_ms, EARLY_LURE, subject="Early") for at_ms in (NOW_MS - 6 * DAY_MS, NOW_MS))])
    Feed(cluster.leader()).mail(
        "MX", lines(1, "dan", scan_lines(DIGEST) + DELIVERED, INFECTED)
        + lines(2, "eve", "MID {mid} antivirus positive 'Troj/A'\n" + HELD, INFECTED), OLD_MS // 1000)
    for state in STATES:
        submit(cluster, sent(f"news-{state}", 60, OLD_MS))
    submit(cluster, sent("news-whole", 1, NOW_MS - 2 * DAY_MS) + sent("steady", 60, OLD_MS, 60_000))
    for i, link in enumerate(MANY):
        earlier = [mail(OLD_MS, link)] if i % 2 else []
        submit(cluster, [*earlier, mail(NOW_MS, link, subject="Broad"), visit(f"user{i}", link)])


def answer(node: Node, *words: str, expect: int) -> Json:
    code, out, err = node.world.muster(node, *words, "-o", "json", secret=SOURCE)
    check_equal(f"the exit code of {words}: {err}", code, expect)
    return json.loads(out)


def check_clicks(node: Node, is_known: bool) -> None:
    told = answer(node, "report", "affected", "subject:Bill since:1d", expect=0 if is_known else EXIT_INCOMPLETE)
    (clicked,) = (one["rows"] for one in told["lists"] if one["list"] == "clicked")
    check_equal("who clicked", {row["person"] for row in clicked}, {"cat"} if is_known else {"ann", "ben", "cat"})
    check_equal("complete", told["complete"], is_known)
    answer(node, "report", "affected", "subject:Minutes since:1d", expect=0)


def check_campaign(node: Node) -> None:
    """Its own first mail, which lies before the period, does not make its link familiar."""
    told = answer(node, "report", "affected", "subject:Campaign since:10d", expect=0)
    (clicked,) = (one.get("rows", []) for one in told["lists"] if one["list"] == "clicked")
    check_equal("who clicked", {row["person"] for row in clicked}, {"gus"})


def check_onset(node: Node, is_known: bool) -> None:
    """Only the archive shows that the campaign had its link before other mail did."""
    told = answer(node, "report", "affected", "subject:Early since:1d", expect=0 if is_known else EXIT_INCOMPLETE)
    check_equal("the clicks, and complete", (told["requests"], told["complete"]), (int(is_known), is_known))


def check_many_links(node: Node) -> None:
    def complete() -> Json | None:
        told = node.call("report.affected", {"search": {"key": "subject", "value": "Broad"}, "list": "clicked"}, 60)
        return told if told["complete"] else None
    lists = wait_for("a broad report is complete", complete, 120)["lists"]
    check_equal("who clicked", {row["person"] for one in lists for row in one.get("rows", [])},
                {f"user{i}" for i in range(0, len(MANY), 2)})


def check_hang(node: Node, archive: Archive) -> None:
    """The clicks are listed although the archive never answers."""
    is_over = threading.Event()

    def hold_searches(request: Request) -> Answer:
        if "_search" in request.path:
            is_over.wait()
        return archive.front.forward(request)
    archive.front.fault = hold_searches
    try:
        check_clicks(node, False)
    finally:
        is_over.set()


def check_triage(node: Node, is_known: bool) -> None:
    """On a busy machine the archive can be so slow that a triage runs out of time, and says so."""
    def in_full() -> Json | None:
        triage = answer(node, "triage", "-", expect=0)
        return None if triage["limited"] else triage
    told = (wait_for("the triage is not limited", in_full, 120) if is_known else
            answer(node, "triage", "-", expect=EXIT_INCOMPLETE))
    check_equal("the sender, the wave and its observables",
                (told["features"][0]["why"], told["messages"], [one["value"] for one in told.get("observables", [])]),
                ("familiar", 1, ["bait.example"]) if is_known else ("unknown", 1, []))
    if not is_known:
        said = node.muster("triage", "-", "--contain", "--check", secret=SOURCE, expect=EXIT_REFUSED)
        check("when the archive answers" in said and "finds too much" not in said, said)
        node.muster("triage", "-", secret="Message-ID: <2@x.example>\nFrom: x@x.example\nSubject: Old\n\n",
                    expect=EXIT_INCOMPLETE)


def check_indicators(node: Node, archive: Archive) -> None:
    """Unknown indicators cost no request each, and hide neither what only the archive has nor what both have."""
    def count_requests(count: int) -> int:
        values = [form.format(i) for i in range(count) for form in (
            "no{}.example", "x@no{}.example", "https://no{}.example/a", "203.0.113.{}", "{:064x}")]
        seen = {DIGEST: 1, INFECTED: 2, "infected.example": 2, PARTNER: 3}
        requests: list[Request] = []

        def note(request: Request) -> Answer:
            requests.append(request)
            return archive.front.forward(request)
        archive.front.fault = note
        found = json.loads(node.muster("-o", "json", "report", "indicators", "-", secret="\n".join([*values, *seen])))
        archive.front.fault = archive.front.forward
        check_equal("the indicators", {one["value"]: (one["messages"], one.get("at_least", False))
                                       for one in found["indicators"]},
                    {value: (seen.get(value, 0), False) for value in (*values, *seen)})
        return len(requests)
    few, many = count_requests(1), count_requests(60)
    check(many < few + 100, f"5 unknown indicators took {few} requests, and 300 took {many}")


def check_blocks(node: Node, is_known: bool) -> None:
    """Each search finds one group, so only the sender's past decides."""
    blocks = [block for value in (f"sender:{PARTNER} subject:Minutes", f"sender:{STRANGER}") for block in node.call(
        "case.plan", {"search": {"key": "query", "value": value, "since_ms": NOW_MS}}, 60)["blocks"]]
    check_equal("preselected", {one["value"]: bool(one.get("suggested")) for one in blocks if one["type"] == "email"},
                {PARTNER: False, STRANGER: is_known})


def check_burst(cluster: Cluster, account: str, guesses: list[bool]) -> None:
    """`guesses` has an item for each alert."""
    submit(cluster, sent(account, 60, NOW_MS))
    check_equal(f"the alerts of {account}", [(one.get("guess", False), "a guess" in one["what"])
                                             for one in alerts(cluster)], [(one, one) for one in guesses])
    close_all(cluster)


def check_archived_malware(cluster: Cluster) -> None:
    """A late verdict does not make old mail news for a watch. A release does."""
    node, now_s = cluster.leader(), NOW_MS // 1000
    release = ('MID 2 released from quarantine "Policy" (manual) t=9\nMID 2 released from all quarantines\n'
               f"{DELIVERED.format(mid=2)}\nMessage finished MID 2 done")
    node.muster("watch", "add", "infected", f"sender:{INFECTED}")
    for text, name, kinds in ((verdict_line(DIGEST, now_s), "dan", ["malware"]), (release, "eve", ["mail", "malware"])):
        Feed(node).mail("MX", text, now_s)
        found = wait_for("an alert", lambda: alerts(cluster), 60)
        check_equal(text, sorted((one["kind"], one["count"], one["people"]) for one in found),
                    [(kind, 1, [f"{name}@corp.example"]) for kind in kinds])
        close_all(cluster)


def play(world: World, ports: list[int]) -> None:
    cluster = Cluster(world, 1)
    cluster.form()
    node, archive = cluster.leader(), Archive(cluster, ports)
    archive.enable(node)
    gateway = Appliance(world, "mx1", "S1")
    gateway.state(dictionaries={"machine": {"muster_senders": [], "muster_urls": []}})
    gateway.add_rest(node)
    write_logs(cluster)
    archive.wait_complete()
    keep(cluster, ("mail",), 3, NOW_MS // 1000)
    check_many_links(node)
    check_campaign(node)
    check_indicators(node, archive)
    check_burst(cluster, "steady", [False])
    check_archived_malware(cluster)
    check_hang(node, archive)
    for state in STATES:
        print(f"the archive is {state}", flush=True)
        archive.front.fault = (lambda _: None) if state == "away" else archive.front.forward
        if state == "lost":
            ask(archive.port, "DELETE", f"/{archive.prefix}-mail-*")
        for check_one in (check_clicks, check_onset, check_triage, check_blocks):
            if state == "whole":
                archive.wait_complete()
            check_one(node, state == "whole")
        check_burst(cluster, f"news-{state}", [] if state == "whole" else [True])
