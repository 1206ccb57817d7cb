"""Judging a report: its email and text, its rank, its verdict, and the warning at a release.

SPDX-License-Identifier: Apache-2.0
"""
import pathlib
import re

import pytest

from testenv.cluster import STEADY, Cluster, World
from testenv.dovecot import NEXT_ATTACHED, PASSWORD, USER, Dovecot, collect, logged, original, report
from testenv.rpc import RpcError
from testenv.stored import DAY_S, alerts
from testenv.wait import check, check_equal, contains, wait_for

SECRET = "Buy ten cards, and tell nobody in the office."


class Site:
    def __init__(self, world: World, *records: dict, node_count: int = 1) -> None:
        self.cluster, self.box = Cluster(world, node_count, **STEADY), Dovecot(world)
        self.cluster.form()
        self.node = self.cluster.nodes[0]
        self.cluster.call("records.submit",
                          {"records": [logged("old", 900, 9 * DAY_S), *records, logged("late", 901, 300)]})
        self.node.muster("mailbox", "enable", *self.box.options, secret=PASSWORD)

    def take(self, *messages: str) -> dict[str, dict]:
        """The open alerts after these reports, by their subjects."""
        for message in messages:
            self.box.deliver(message)
        collect(self.cluster)
        return {alert.get("detail", ""): alert for alert in alerts(self.cluster)}


def email(campaign: str, mid: int, rest: str) -> str:
    """`rest` follows the usual headers."""
    return original(campaign, mid).split("\n\n")[0].replace(
        f"From: it@{campaign}.example", f"From: =?utf-8?q?Chief_Ex=C3=A9cutive?= <it@{campaign}.example>") + "\n" + rest


def commented(reporter: str, attached: str, comment: str) -> str:
    return report(reporter, attached).replace("Is this real?", comment)


def forwarded(campaign: str, mid: int, above: str) -> str:
    return (f"From: u{mid}@corp.example\nTo: {USER}\nSubject: Fwd: About {campaign}\n"
            f"Message-ID: <{mid}@corp.example>\nIn-Reply-To: <{mid}@{campaign}.example>\n\n"
            f"{above}\nFrom: Chief Exécutive <it@{campaign}.example>\n"
            f"Date: 3 Jun 2025 10:00\nSubject: About {campaign}\nTo: u{mid}@corp.example\n\n{SECRET}\n")


def link_to(campaign: str) -> list[dict]:
    return [{"type": "url", "value": f"https://login.{campaign}.example/sso"},
            {"type": "domain", "value": f"login.{campaign}.example"}]


def click(number: int, user: str, campaign: str) -> dict:
    at_ms = logged("", 0, 100)["start_ms"] + number
    return {"serial": "WSA-1", "mid": 0, "icid": number, "revision": at_ms, "start_ms": at_ms, "last_ms": at_ms,
            "complete": True, "direction": "web", "disposition": "delivered", "observables": link_to(campaign),
            "request": {"user": user, "url": link_to(campaign)[0]["value"], "method": "GET", "status": 200}}


def test_an_alert_begins_with_its_email(world: World) -> None:
    site = Site(world, *(logged("boss", mid, verdicts=["graymail: POSITIVE"]) for mid in (1, 2, 3)))
    rest = ("Reply-To: other@free.example\nContent-Type: multipart/mixed; boundary=C\n\n--C\n\n"
            "https://cards.example/a\n--C\nContent-Type: application/pdf; name=order.pdf\n\n%PDF-1.4 order\n--C--\n")
    site.take(report("u1", email("boss", 1, rest)))
    found = site.take(commented("u2", email("boss", 2, rest), "I already bought\nthe gift cards."),
                      report("u3", email("boss", 3, rest)), commented("eve", email("boss", 3, rest), "It is genuine."))
    check_equal("the row", found["About boss"]["reports"]["sender_name"], "Chief Exécutive")
    order = ["u1@corp.example: Is this real?", "u2@corp.example: I already bought the gift cards.", "Chief Exécutive",
             "other@free.example", "it@boss.example", "https[:]//cards[.]example/a", "order.pdf", "marketing",
             "u3@corp.example"]
    for words in ("alert", "show", "1"), ("triage", "--alert", "1"):
        said = site.node.muster(*words)
        check(re.search(".*".join(map(re.escape, order)), said, re.S) is not None, said)
        check("genuine" not in said and said.count("Is this real?") == 1, f"no outsider, and no repetition: {said}")
    file = pathlib.Path(world.directory, "report.eml")
    file.write_text(commented("u2", email("boss", 2, rest), "Is it urgent?"))
    contains(site.node.muster("triage", str(file)), "u2@corp.example: Is it urgent?", "Chief Exécutive")


def test_the_text_is_fetched_and_never_stored(world: World) -> None:
    page = ("Content-Type: multipart/alternative; boundary=C\n\n--C\n\nA harmless decoy.\n"
            "--C\nContent-Type: text/html\n\n"
            f"<p>{SECRET}</p><a href='https://cards.example/a'>Shop</a>&#27;[2J\u202e\n--C--\n")
    plain = f"\n{SECRET}\n"
    reports = {
        "page": commented("u1", email("page", 1, page), "Words."),
        "gmail": forwarded("gmail", 2, "Words.\n\n---------- Forwarded message ---------"),
        "apple": forwarded("apple", 3, "Words.\n\nBegin forwarded message:\n"),
        "button": commented("u4", email("button", 4, plain), f"Words.\n{SECRET}"),
        "pasted": f"From: u5@corp.example\nTo: {USER}\nSubject: Look\nMessage-ID: <5@corp.example>\n\nWords.\n\n"
                  f"Received: from a by b; 3 Jun 2025 10:00 +0000\n{email('pasted', 5, plain)}",
        "dragged": email("dragged", 6, f"Content-Type: multipart/mixed; boundary=C\n\n--C\n{plain}"
                                       f"--C\nContent-Type: message/rfc822\n\n{original('inner', 50)}--C--\n"),
        "second": commented("u8", original("first", 7) + NEXT_ATTACHED + email("second", 8, plain), "Words."),
        "unlogged": commented("u9", email("unlogged", 9, plain), "Words."),
    }
    names = ["page", "gmail", "apple", "button", "pasted", "dragged", "first", "second"]
    site = Site(world, *(logged(name, mid) for mid, name in enumerate(names, 1)), node_count=2)
    found = site.take(*reports.values())
    follower = site.cluster.followers()[0]
    for name in reports:
        alert = found[f"About {name}"]
        check_equal(f"{name}: comments", [one["text"] for one in alert["reports"].get("comments", [])],
                    [] if name == "dragged" else ["Words."])
        check_equal(f"{name}: name", alert["reports"]["sender_name"], "Chief Exécutive")
        contains(follower.muster("alert", "read", str(alert["number"])), f"| {SECRET}")
    number = str(found["About page"]["number"])
    said = follower.muster("alert", "read", number)
    contains(said, "<https[:]//cards[.]example/a> Shop?[2J?")
    check("decoy" not in said, said)
    wait_for("each reading is in the access log",
             lambda: follower.muster("access", "list", "it@page.example").count(f"email:text alert:{number} ") == 2)
    holders = [path for node in site.cluster.nodes for path in pathlib.Path(node.directory).rglob("*")
               if path.is_file() and b"tell nobody" in path.read_bytes()]
    check_equal("files with the text", holders, [])

    with site.box.session() as imap:
        imap.select("Collected")
        imap.store("1:*", "+FLAGS", "\\Deleted")
        imap.expunge()
        forged = reports["page"].replace("ten cards", "two cards")
        imap.append("Collected", "", "", forged.encode())
    with pytest.raises(RpcError, match="no longer has the report"):
        follower.call("alert.read", {"number": int(number)})


def test_recipients_rank_an_alert_and_marks_come_last(world: World) -> None:
    site = Site(world, *(logged("firm", mid, 5 * DAY_S, subject=f"Minutes {mid}") for mid in range(20, 25)),
                logged("pay", 1), logged("pay", 2), logged("busy", 3), logged("hit", 4), logged("firm", 5),
                logged("firm", 6), logged("firm", 7), logged("gray", 8, verdicts=["graymail: POSITIVE"]),
                click(1, "u4", "hit"), click(2, "u8", "gray"), *(click(n, f"other{n}", "busy") for n in (3, 4, 5)))
    mail = ["pay", "pay", "busy", "hit", "firm", "firm", "firm", "gray"]
    found = site.take(*(report(f"u{mid}", original(name, mid)) for mid, name in enumerate([*mail, "unlogged"], 1)))
    unmarked = ["hit", "pay", "busy", "unlogged"]
    check_equal("order", list(found), [f"About {name}" for name in [*unmarked, "firm", "gray"]])
    contains(found["About busy"]["what"], "delivered to 1; 3 who never got it opened a link")
    for mark, expected in ("none", unmarked), ("known_sender", ["firm"]), ("graymail", ["gray"]):
        check_equal(mark, re.findall(r"it@(\w+)", site.node.muster("alert", "list", "--mark", mark)), expected)
    with pytest.raises(RpcError, match="filtered by graymail"):
        site.node.call("alert.list", {"mark": "urgent"})


def test_verdicts_and_the_warning_at_a_release(world: World) -> None:
    held = [logged(name, mid, result="quarantined") for name, mid in (("pay", 11), ("pay", 12), ("other", 13))]
    site = Site(world, logged("pay", 1), logged("news", 2), logged("shop", 3), *held)
    node = site.node
    for name, mid in ("pay", 1), ("news", 2), ("shop", 3):
        site.take(report(f"u{mid}", original(name, mid)))

    def ask(mid: int) -> dict:
        return node.call("release.ask", {"serial": "ESA-1", "mid": mid, "recipient": f"u{mid}@corp.example"})

    def verdicts() -> dict[int, str]:
        return {one["number"]: one.get("verdict", "") for one in node.call("alert.list", {"done": True})["alerts"]}
    warning = "reported as suspicious (alert 1)"
    contains(ask(11)["danger"]["text"], warning)
    check("danger" not in ask(13), "other mail has no warning")
    for words in ("alert", "show", "4"), ("delivery", "requests"), ("delivery", "search", "u12@corp.example"):
        contains(node.muster(*words, "-o", "json"), warning)
    plan = node.call("case.plan", {"search": {"key": "query", "value": "mid:12"}})
    contains(plan["copies"][0]["danger"]["text"], warning)
    for params, refusal in (({"number": 1, "verdict": "bad"}, "harmless, spam or phishing"),
                            ({"alerts": [{"number": 1}, {"number": 4}], "verdict": "spam"}, "takes no verdict")):
        with pytest.raises(RpcError, match=refusal):
            node.call("alert.done", params)

    contains(node.muster("alert", "done", "1", "2", "3", "2", "--verdict", "harmless"), "3 alerts are done: harmless")
    check_equal("audit", re.findall("closed .*?: [0-9, ]*[0-9]", node.muster("audit", "list")),
                ["closed 3 alerts as harmless: 1, 2, 3"])
    check("suspicious" not in node.muster("alert", "show", "4"), "harmless mail has no warning")
    with pytest.raises(RpcError, match="does not have this verdict"):
        node.call("alert.done", {"number": 1, "verdict": "phishing"})
    for number in "1", "2":
        node.muster("alert", "reopen", number)
    node.muster("alert", "done", "1", "--verdict", "phishing")
    node.muster("alert", "done", "2")
    check_equal("verdicts", verdicts(), {1: "phishing", 2: "", 3: "harmless"})
    wait_for("the held copies are judged",
             lambda: "Known phishing: do not open (alert 1)" in node.muster("alert", "show", "4"))
    with pytest.raises(RpcError, match="cannot be requested"):
        ask(12)
