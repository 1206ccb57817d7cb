"""Alerts and watches in a cluster: what raises one, what raises none, and what a change of leader does to them.

SPDX-License-Identifier: Apache-2.0
"""
import itertools
import json
import os
import pathlib
import re
import shlex
import time
from typing import Any

import pytest

from testenv.cluster import PASSING, Cluster, Node, World
from testenv.feed import Feed
from testenv.ledger import check_replicas
from testenv.log_lines import DELIVERED, HELD, lines, request
from testenv.page import begin, download, new_script, password_of
from testenv.stored import alerts, close_all
from testenv.wait import check, check_equal, contains, wait_for

Record = dict[str, Any]
MINUTE_MS, DAY_MS = 60_000, 86_400_000
NOW_MS = int(time.time()) * 1000
EXIT_ERROR, EXIT_USAGE, EXIT_REFUSED = 1, 2, 3
DIGEST = "ab" * 32
PHISHING = ["Threat Level=3 Category=Phish Type=Phish"]
LONGEST_LINK = "https://login.evil.example/?t=".ljust(2048, "a")
mids = itertools.count(1)


def mail(to: str, ago_ms: int = MINUTE_MS, result: str = "delivered", domain: str = "", **more: Any) -> Record:
    at_ms, mid = NOW_MS - ago_ms, next(mids)
    return {"serial": "ESA-1", "mid": mid, "revision": at_ms, "start_ms": at_ms, "last_ms": at_ms, "complete": True,
            "started": True, "finished": True, "disposition": result, "direction": "incoming", "icid": mid,
            "sender": f"it@{domain or 'partner.example'}", "recipients": [to], "recipient_count": 1,
            "outcomes": [{"rid": 0, "recipient": to, "disposition": result, "at_ms": at_ms}], "subject": "給与の確認",
            "observables": [{"type": "domain", "value": domain or "partner.example"}], **more}


def with_file(to: str, ago_ms: int, sha256: str = DIGEST, **more: Any) -> Record:
    return mail(to, ago_ms, attachments=[{"name": "terms.doc", "sha256": sha256}],
                observables=[{"type": "sha256", "value": sha256}], **more)


def verdict(ago_ms: int, sha256: str = DIGEST) -> Record:
    at_ms = NOW_MS - ago_ms
    return {"serial": "ESA-1", "mid": 0, "icid": next(mids), "revision": at_ms, "start_ms": at_ms, "last_ms": at_ms,
            "complete": True, "disposition": "finished", "direction": "file", "attachments": [{"sha256": sha256}],
            "verdicts": ["MALICIOUS W32.Example"],
            "observables": [{"type": "sha256", "value": sha256}]}


def release(held: Record) -> Record:
    return {**held, "revision": NOW_MS, "last_ms": NOW_MS, "disposition": "delivered",
            "outcomes": [{**held["outcomes"][0], "disposition": "delivered", "at_ms": NOW_MS}]}


def submit(cluster: Cluster, records: list[Record], **more: Any) -> None:
    cluster.call("records.submit", {"records": records, **more})


def sentences(cluster: Cluster) -> list[str]:
    return [alert["what"] for alert in alerts(cluster)]


def convict(cluster: Cluster, record: Record, count: int) -> None:
    submit(cluster, [record])
    search = {"key": "query", "value": f"sha256:{record['attachments'][0]['sha256']} verdict:malware result:delivered"}
    wait_for("the verdict reaches the mail", lambda: cluster.call("report.count", search)["count"] == count)


@pytest.fixture
def cluster(world: World) -> Cluster:
    """One node."""
    made = Cluster(world, 1, web_user="nobody")
    made.form()
    return made


def check_malware(cluster: Cluster) -> None:
    node, old = cluster.followers()[0], "cd" * 32
    submit(cluster, [with_file("old@example.com", 9 * DAY_MS, old), with_file("ann@example.com", 3 * DAY_MS),
                     with_file("bob@example.com", 3 * DAY_MS, result="quarantined"),
                     with_file("cured@example.com", 0, "ef" * 32, verdicts=["antivirus repaired 'Troj/A'"])])
    convict(cluster, verdict(8 * DAY_MS, old), 1)
    check_equal("an old log, and a repaired file", sentences(cluster), [])
    convict(cluster, verdict(MINUTE_MS), 1)
    (alert,) = alerts(cluster)
    check(alert["what"].endswith(" in terms.doc was delivered to ann@example.com (1 message)"), alert["what"])
    status = cluster.call("cluster.status")
    check(status["open_alerts"] == 1, f"the status counts it: {status}")
    wait_for("programs still find the problem", lambda: f"malware:{DIGEST}" in str(cluster.call("cluster.status")))
    shown = node.muster("status")
    check("1 alert is open" in shown and "malware" not in shown, f"people see an alert, and no problem:\n{shown}")
    told = node.muster("notify", "once", "--alone", "--delay=0", "--no-defang", f"--state-file={node.directory}/told")
    check_equal(f"one notice of it: {told}", (told.count("malware"), told.count(alert["what"])), (1, 1))
    (command,) = (line for line in node.muster("alert", "show", "1").splitlines() if line.startswith("affected"))
    check("ann@example.com" in node.muster(*shlex.split(command)[2:]), f"{command} names the recipient")
    node.muster("alert", "done", "1")
    (done,) = json.loads(node.muster("alert", "list", "--done", "-o", "json"))["alerts"]
    check_equal("who did it", (done["done_by"].split()[:2], alerts(cluster)), (["uid", str(os.getuid())], []))
    check("done already" in node.muster("alert", "done", "1"), "a second time")
    check("alert_close" in str(cluster.call("audit.list", {"limit": 1000})), "the audit log has it")


def check_two_files(cluster: Cluster, names: str, first_verdict: str) -> None:
    files = {name: name * 64 for name in names}
    submit(cluster, [mail("ann@example.com", 8 * DAY_MS, verdicts=[first_verdict],
                          attachments=[{"name": f"{name}.doc", "sha256": digest} for name, digest in files.items()],
                          observables=[{"type": "sha256", "value": digest} for digest in files.values()])])
    check_equal("old mail", sentences(cluster), [])
    for name, digest in files.items():
        submit(cluster, [{**verdict(MINUTE_MS, digest), "verdicts": [f"MALICIOUS W32.{name} (retrospective verdict)"]}])
        check_equal("each file", wait_for("an alert", lambda: sentences(cluster)),
                    [f"malware W32.{name} in {name}.doc was delivered to ann@example.com (1 message)"])
        close_all(cluster)


def test_each_convicted_file_raises_an_alert(cluster: Cluster) -> None:
    check_two_files(cluster, "12", "antivirus positive 'Troj/A'")
    check_two_files(cluster, "56", "AMP file reputation verdict : MALWARE")


def test_later_details_raise_no_second_alert(cluster: Cluster) -> None:
    """A second file and the threat's name are no news."""
    first = with_file("ann@example.com", MINUTE_MS, "3" * 64, verdicts=["AMP file reputation verdict : MALWARE"])
    more = {"attachments": [*first["attachments"], {"name": "logo.png", "sha256": "4" * 64}]}
    named = {**more, "verdicts": [*first["verdicts"], "antivirus positive 'Troj/B'"]}
    for step, details in enumerate(({}, more, named)):
        submit(cluster, [{**first, **details, "revision": NOW_MS + step, "last_ms": NOW_MS + step}])
        check_equal(f"with {details}", [alert["count"] for alert in alerts(cluster)], [1])
    close_all(cluster)


def test_one_threat_is_one_alert(cluster: Cluster) -> None:
    """It comes alone, beside a logo, with another digest, under another threat's name, and is convicted later."""
    ann, ben, cat = (with_file(f"{name}@example.com", MINUTE_MS, digit * 64, verdicts=["MALICIOUS W32.K"])
                     for name, digit in (("ann", "7"), ("ben", "7"), ("cat", "8")))
    ben["attachments"].append({"name": "logo.png", "sha256": "4" * 64})
    cat["attachments"][0]["name"] = "other.xls"
    submit(cluster, [ann, ben, cat, with_file("eve@example.com", MINUTE_MS, "9" * 64)])
    alerts(cluster)
    submit(cluster, [with_file("dan@example.com", MINUTE_MS, "7" * 64, verdicts=["antivirus positive 'Troj/K'"])])
    convict(cluster, {**verdict(MINUTE_MS, "9" * 64), "verdicts": ["MALICIOUS W32.K (retrospective verdict)"]}, 1)
    check_equal("one alert, without a file's name",
                [(one["count"], one["detail"], one.get("value", "")) for one in alerts(cluster)], [(5, "W32.K", "")])
    check_equal("its search",
                cluster.call("report.count", {"key": "query", "value": alerts(cluster)[0]["search"]})["count"], 5)
    close_all(cluster)


def test_a_wave_of_varied_files_is_one_alert(cluster: Cluster) -> None:
    """Each threat's name is made from its digest. One message has two such files, and the sender has honest mail."""
    digests = [digit * 64 for digit in "12345"]
    wave = [with_file(f"u{i}@example.com", MINUTE_MS, one, domain="wave.example") for i, one in enumerate(digests[:4])]
    wave[1]["attachments"].append({"name": "terms.doc", "sha256": digests[4]})
    wave[1]["observables"].append({"type": "sha256", "value": digests[4]})
    submit(cluster, [*wave, mail("honest@example.com", domain="wave.example"),
                     with_file("cfo@example.com", MINUTE_MS, verdicts=["MALICIOUS Ransom.Test"])])
    for one in digests:
        submit(cluster, [{**verdict(0, one), "verdicts": [f"MALICIOUS W32.{one[:10]}-95.SBX.TG"]}])
    last = {"key": "query", "value": f"threat:W32.{digests[4][:10]}-95.SBX.TG result:delivered"}
    infected = {"key": "query", "value": "verdict:malware result:delivered"}
    wait_for("the verdicts reach the mail",
             lambda: [cluster.call("report.count", one)["count"] for one in (last, infected)] == [1, 5])
    found = alerts(cluster)
    check_equal("the wave, and the other threat", [one["count"] for one in found], [4, 1])
    check(found[0]["what"].startswith("malware such as W32."), found[0]["what"])
    check_equal("its search", cluster.call("report.count", {"key": "query", "value": found[0]["search"]})["count"], 4)


def test_delivered_phishing_raises_one_alert(cluster: Cluster) -> None:
    def raised(*records: Record) -> list[tuple]:
        submit(cluster, list(records))
        found = [(one.get("watch", one["kind"]), one["people"]) for one in alerts(cluster)]
        close_all(cluster)
        return found

    def phishing(name: str, **more: Any) -> Record:
        return mail(f"{name}@example.com", **{"verdicts": PHISHING, **more})
    node = cluster.leader()
    check_equal("without a watch", raised(phishing("ann", domain="evil.example"), mail("bob@example.com"),
                                          phishing("cy", result="quarantined")),
                [("delivered-phishing", ["ann@example.com"])])
    node.muster("case", "contain", "from:it@evil.example", "--reason", "phishing", "--yes")
    judged = {"key": "query", "value": "verdict:analyst"}
    wait_for("the case has marked it", lambda: cluster.call("report.count", judged)["count"])
    check_equal("after its containment", raised(mail("bob@example.com")), [])
    check_equal("a later copy", raised(phishing("dee", domain="evil.example")), [("case 1", ["dee@example.com"])])
    check_equal("with malware", raised(phishing("eve", verdicts=[*PHISHING, "antivirus positive 'Troj/A'"])),
                [("malware", ["eve@example.com"])])
    for name in "own", "delivered-phishing":
        node.muster("watch", "add", name, "verdict:phishing", "result:delivered", "not", "from:drill.example")
        check_equal(f"with the watch {name}", raised(phishing("fay")), [(name, ["fay@example.com"])])
        node.muster("watch", "remove", name)
    node.muster("watch", "add", "delivered-phishing", "verdict:phishing", "not", "from:drill.example")
    check_equal("a drill", raised(phishing("gus", domain="drill.example")), [])


def test_late_lines_raise_alerts_but_old_logs_do_not(cluster: Cluster) -> None:
    def threats(name: str, ago_ms: int) -> list[Record]:
        return [mail(f"{name}@example.com", ago_ms, verdicts=one)
                for one in (PHISHING, ["antivirus positive 'Troj/A'"])]
    submit(cluster, [*threats("imported", 5 * DAY_MS), with_file("ann@example.com", 6 * DAY_MS),
                     with_file("bob@example.com", 9 * DAY_MS, "cd" * 32), verdict(5 * DAY_MS)],
           run="import", is_import=True)
    search = {"key": "query", "value": f"sha256:{DIGEST} verdict:malware result:delivered"}
    wait_for("the imported verdict reaches its mail", lambda: cluster.call("report.count", search)["count"])
    submit(cluster, threats("old", 8 * DAY_MS))
    check_equal("an import, and the old logs of a new service", sentences(cluster), [])
    submit(cluster, threats("late", 3 * DAY_MS))
    check_equal("after a weekend", sorted((one["kind"], one["people"]) for one in alerts(cluster)),
                [("mail", ["late@example.com"]), ("malware", ["late@example.com"])])
    close_all(cluster)
    convict(cluster, verdict(3 * DAY_MS, "cd" * 32), 1)
    check_equal("a late verdict on imported mail", [one["people"] for one in alerts(cluster)], [["bob@example.com"]])


def test_an_alert_leads_to_its_campaign(cluster: Cluster) -> None:
    """It began two days ago. Today's message is held, rewritten at its release, and clicked."""
    node, sender, link, now_s = cluster.leader(), "a@gift.example", "https://gift.example/a", NOW_MS // 1000
    submit(cluster, [mail("old@example.com", 9 * DAY_MS)])  # The logs reach back to before the link was seen.
    feed = Feed(node)
    feed.mail("MX", lines(1, "ann", DELIVERED, sender, link), now_s - 2 * 86400)
    node.muster("watch", "add", "gift", f"sender:{sender}")
    feed.mail("MX", lines(2, "fay", HELD, sender, link), now_s - 600)
    feed.mail("MX", "MID 2 released from all quarantines\n"
              "MID 2 rewritten to MID 3 by url-threat-protection filter 'Threat Protection'\n"
              "Message finished MID 2 done\n"
              "MID 3 rewritten to MID 4 by add-footer filter 'Footer Stamping'\nMessage finished MID 3 done\n"
              f"{DELIVERED.format(mid=4)}\nMessage finished MID 4 done", now_s - 300)
    feed.read("WEB", request(link, "fay", now_s))
    (alert,) = alerts(cluster)
    check_equal("one message", (alert["count"], alert["reached"]), (1, True))
    command = node.muster("alert", "show", str(alert["number"])).splitlines()[-1]
    shown = node.muster(*shlex.split(command)[2:])
    check("reached the site: 1" in shown, f"{command}: {shown}")
    node.muster("watch", "remove", "gift")
    close_all(cluster)
    node.muster("watch", "add", "gift", "--indicators", "-", secret=link)
    feed.read("WEB", request(link, "ann", now_s))
    command = node.muster("alert", "show", str(alerts(cluster)[0]["number"])).splitlines()[-1]
    check("Received it: 2" in node.muster(*shlex.split(command)[2:]), f"{command} leads from a click to its mail")
    node.muster("watch", "remove", "gift")
    close_all(cluster)


def check_roles(cluster: Cluster) -> None:
    node = cluster.leader()
    browser = begin(cluster.world, node)
    for role, expected in (("helpdesk", [403] * 5), ("viewer", [200, 200, 200, 403, 403])):
        node.muster("user", "add", role, role, "--directory", node.directory)
        node.muster("user", "password", role, "--password-file", "-", secret=password_of(role))
        browser.sign_in(role)
        calls = (("alert.list", {}), ("alert.show", {"number": 1}), ("watch.list", {}), ("alert.done", {"number": 1}),
                 ("alert.read", {"number": 1}))
        check_equal(role, [browser.call(*call)[0] for call in calls], expected)
    wait_for("the access log has the look", lambda: "alert:1" in node.muster("access", "list", "--actor", "viewer"))


def check_search(cluster: Cluster) -> None:
    node = cluster.leader()
    earlier = mail("early@example.com", domain="evil.example")
    submit(cluster, [earlier])
    node.muster("watch", "add", "evil", "domain:evil.example")
    held = [mail(f"p{i}@example.com", result="quarantined", domain="evil.example") for i in range(40)]
    held[7]["subject"] = "Bonus"
    submit(cluster, [*held, earlier, mail("old@example.com", 8 * DAY_MS, domain="evil.example"), mail("x@example.com")])
    (alert,) = alerts(cluster)
    check_equal("a wave", (alert["count"], alert.get("reached", False), alert["more_people"]), (40, False, True))
    released = release(held[7])
    submit(cluster, [released])
    check_equal("a release", sentences(cluster),
                ['mail such as "Bonus", which matches the watch "evil", '
                 'was delivered to p7@example.com (40 matching messages, delivered or not)'])
    close_all(cluster)
    submit(cluster, [*held, {**released, "revision": NOW_MS + 5000, "last_ms": NOW_MS + 5000, "size": 9}])
    check_equal("the same log again, and a detail", sentences(cluster), [])
    submit(cluster, [mail("late@example.com", domain="evil.example")])
    check_equal("after it was done", [alert["people"] for alert in alerts(cluster)], [["late@example.com"]])
    submit(cluster, [release(one) for one in held[:3]])
    check_equal("releases of what the last alert counted", [alert["count"] for alert in alerts(cluster)], [4])
    node.muster("watch", "add", "evil", "class:threat", expect=EXIT_REFUSED)
    for wrong in (["x"], ["x", "since:1d", "class:threat"], ["x", "sendr:ann"], ["x", "--case", "one"],
                  ["x", "class:threat", "--case", "1"], ["a\nb", "class:threat"]):
        node.muster("watch", "add", *wrong, expect=EXIT_USAGE)
    close_all(cluster)


def test_a_watch_takes_a_table(cluster: Cluster) -> None:
    """Only its column of indicators counts; a range is a range, and a link is not its whole domain."""
    node, path = cluster.leader(), pathlib.Path(cluster.world.directory, "table")
    path.write_text("reference,ioc,seen\r\nhttps://cert.example/1,https://bad.example/a,today\r\n"
                    "https://cert.example/2,198.51.100.0/25,today\r\n,share.example/s/bad,\r\n,10.0.0.0/8,\r\n",
                    encoding="utf-16")
    said = node.muster("watch", "add", "table", "--indicators", str(path))
    check("4 indicators; 1 line cannot be watched, such as: ,10.0.0.0/8," in said, said)
    seen = {"ann": ("url", "https://bad.example/a"), "ben": ("ip", "198.51.100.77"),
            "cat": ("url", "http://share.example/s/bad"), "dan": ("url", "https://share.example/s/good"),
            "eve": ("url", "https://cert.example/1"), "fay": ("ip", "198.51.100.200"), "gus": ("ip", "10.0.0.0")}
    submit(cluster, [mail(f"{name}@example.com", observables=[{"type": kind, "value": value}],
                          **({"sender_ip": value} if kind == "ip" else {})) for name, (kind, value) in seen.items()])
    found = alerts(cluster)
    check_equal("the hits", sorted(alert["people"] for alert in found),
                [[f"{name}@example.com"] for name in ("ann", "ben", "cat")])
    check_equal("what their searches find",
                [cluster.call("report.count", {"key": "query", "value": one["search"]})["count"] for one in found],
                [1, 1, 1])
    close_all(cluster)
    node.muster("watch", "remove", "table")
    path.write_text("10.0.0.0/8\n")
    node.muster("watch", "add", "table", "--indicators", str(path), expect=EXIT_USAGE)


def test_a_search_matches_beyond_the_keys_of_the_index(cluster: Cluster) -> None:
    """Sixty domains leave the index no room for the subject. A search that only excludes has no key at all."""
    node = cluster.leader()
    node.muster("watch", "add", "word", "subject:overdue class:incoming")
    node.muster("watch", "add", "rest", "not to:ann")
    domains = [{"type": "domain", "value": f"www.mail.shop{number}.example"} for number in range(60)]
    submit(cluster, [mail("ann@example.com", subject="Overdue", observables=domains), mail("ann@example.com"),
                     mail("ben@example.com")])
    check_equal("the hits", sorted((one["watch"], one["count"], one["people"]) for one in alerts(cluster)),
                [("rest", 1, ["ben@example.com"]), ("word", 1, ["ann@example.com"])])


def test_unrelated_mail_pays_little_for_cases_and_watches(cluster: Cluster) -> None:
    """The bound is wide, for a busy machine. Comparing each search with each message costs 20 times as much."""
    node = cluster.leader()

    def ticks_of_feed() -> int:
        def ticks() -> int:
            return sum(map(int, pathlib.Path(f"/proc/{node.process.pid}/stat").read_text().split()[13:15]))
        before = ticks()
        Feed(node).mail("MX", "".join(lines(next(mids), "ann", DELIVERED, "news@shop.example", "https://shop.example/")
                                      for _ in range(4000)), NOW_MS // 1000 - 60)
        check_equal("alerts", alerts(cluster), [])
        return ticks() - before
    submit(cluster, [mail("ann@example.com", domain=f"evil{number}.example") for number in range(50)])
    alone = ticks_of_feed()
    for number in range(50):
        node.muster("watch", "add", f"w{number}", f"class:clean from:boss@lure{number}.example")
        cluster.call("case.contain", {"search": {"key": "query", "value": f"from:it@evil{number}.example"}})
    watched = ticks_of_feed()
    check(watched < 4 * alone, f"the feed took {alone} ticks alone, and {watched} with 50 cases and 50 watches")


def test_watches_of_indicators_and_cases(cluster: Cluster) -> None:
    node, path = cluster.leader(), pathlib.Path(cluster.world.directory, "indicators")
    path.write_text("# A bulletin\nvalue,seen\nboss[@]lure[.]example,today\nhxxps://files[.]example/a\n"
                    + "".join(f"d{i}[.]example\n" for i in range(9998)))
    check(node.muster("watch", "add", "list", "--indicators", str(path)).endswith("10000 indicators\n"), "read")
    node.muster("watch", "add", "more", "--indicators", str(path), expect=EXIT_REFUSED)
    case = cluster.call("case.new", {"title": "t", "observables": [{"type": "domain", "value": "case.example"}]})
    number = case["case"]["id"]
    node.muster("watch", "add", "case", "--case", number)
    submit(cluster, [mail("a@example.com", domain="mx.d77.example"), mail("b@example.com", domain="files.example"),
                     mail("c@example.com", **{"from": "The Boss <Boss@lure.example>"}),
                     mail("d@example.com", domain="case.example"), mail("e@example.com", domain="xd77.example"),
                     mail("f@example.com", domain="lure.example"), mail("D@Example.com", domain="case.example"),
                     mail("g@example.com", sender="prvs=0123abcdef=boss@lure.example")])
    check_equal("the hits", sorted((alert["search"], alert["people"]) for alert in alerts(cluster)),
                [("domain:case.example class:mail", ["d@example.com"]),
                 ("domain:d77.example class:mail", ["a@example.com"]),
                 ("from:boss@lure.example class:mail", ["c@example.com", "g@example.com"])])
    path.write_text("boss@lure.example\n")
    seen = node.muster("report", "indicators", str(path))
    check("boss@lure.example 2 " in " ".join(seen.split()), seen)
    close_all(cluster)
    node.muster("case", "close", number)
    check("not open, so not watched" in node.muster("watch", "list"), "the list says so")
    submit(cluster, [mail("d@example.com", domain="case.example")])
    check_equal("a closed case", sentences(cluster), [])
    submit(cluster, [mail("a@example.com", domain=f"d{i}.example") for i in range(1000)])
    submit(cluster, [mail("a@example.com", domain=f"d{i}.example") for i in range(1000, 1003)])
    alerts(cluster)
    listed = json.loads(node.muster("alert", "list", "-o", "json"))
    check_equal("at the limit", (len(listed["alerts"]), listed["open"], listed["dropped"]), (1001, 1001, 0))
    newest = listed["alerts"][0]
    check_equal("the rest shares an alert", (newest["count"], newest["value"]), (3, "d1002.example"))
    check("too many alerts were open" in str(cluster.call("alert.show", {"number": newest["number"]})), "and says so")
    check_equal("those that were done went first", cluster.call("alert.list", {"done": True}).get("alerts", []), [])
    node.muster("watch", "remove", "list")


def sent(who: str, count: int, ago_ms: int) -> list[Record]:
    return [mail("x@far.example", ago_ms - 1000 * i, direction="outgoing", sender=who) for i in range(count)]


def check_account(cluster: Cluster) -> None:
    submit(cluster, sent("ann@example.com", 2, 9 * DAY_MS) + sent("news@example.com", 30, 31 * DAY_MS))
    submit(cluster, sent("ann@example.com", 19, 9 * MINUTE_MS) + sent("news@example.com", 90, 9 * MINUTE_MS)
           + sent("first-issue@example.com", 90, 9 * MINUTE_MS))
    check_equal("within their habits", sentences(cluster), [])
    for count in (20, 21):
        submit(cluster, sent("ann@example.com", 1, MINUTE_MS))
        check_equal("beyond it", sentences(cluster),
                    [f'the account ann@example.com sends far more than usual: "給与の確認" ({count} messages)'])
    close_all(cluster)


def check_account_after_retention(cluster: Cluster) -> None:
    """The last issue of a monthly newsletter is deleted."""
    who = "monthly@example.com"
    submit(cluster, sent(who, 30, 31 * DAY_MS) + sent(who, 1, 2 * DAY_MS))
    cluster.leader().muster("retention", "set", "mail", "20", "--yes")
    search = {"key": "query", "value": f"sender:{who}"}
    wait_for("the issue is deleted", lambda: cluster.call("report.count", search)["count"] == 1, 90)
    submit(cluster, sent(who, 30, MINUTE_MS))
    check_equal("a guess", [(alert["value"], alert.get("guess")) for alert in alerts(cluster)], [(who, True)])
    close_all(cluster)


def check_leader_change(cluster: Cluster) -> None:
    """One leader dies as soon as it has stored a part of the wave, the next after it has raised the alert."""
    for count, has_raised in ((10, False), (20, True)):
        submit(cluster, [mail(f"p{i}@example.com", domain="evil.example") for i in range(10)])
        if has_raised:
            alerts(cluster)
        cluster.leader().kill()
        check_equal("one alert", [alert["count"] for alert in alerts(cluster)], [count])
        cluster.restart_dead()
    check_replicas(cluster)


def check_restore(cluster: Cluster) -> None:
    path, key = (os.path.join(cluster.world.directory, name) for name in ("snapshot", "key"))
    close_all(cluster)
    submit(cluster, [mail("x@example.com")])
    cluster.leader().muster("cluster", "recovery-key", key)
    cluster.leader().muster("snapshot", "save", path)
    Cluster.kill_together(cluster.nodes)
    node = Node(cluster.world, "restored", cluster.cloud)
    node.start()
    cluster.wait_standalone(node)
    node.muster("snapshot", "restore", path, "--recovery-key-file", key, "--yes")
    cluster.nodes = [node]
    wait_for("the watch is back", lambda: node.call("watch.list").get("watches"), 60, PASSING)
    check_equal("after a restore", sentences(cluster), [])


def test_alerts_outlast_leaders_and_a_restore(world: World) -> None:
    """The replicas are compared, and the snapshot is taken, with all that the earlier steps have left."""
    cluster = Cluster(world, 3, web_user="nobody")
    cluster.form()
    for step in (check_malware, check_roles, check_search, check_account, check_account_after_retention,
                 check_leader_change, check_restore):
        step(cluster)


def test_each_suggested_watch_finds_its_threat(node: Node) -> None:
    offers = wait_for("it has alerts", lambda: node.call("watch.list"), 30, PASSING)["offers"]
    check_equal("the offers", [one["name"] for one in offers], ["harmful-sites", "outgoing-threats"])
    for taken, offer in enumerate(offers, 1):
        node.call("watch.add", offer)
        check_equal("the others are still offered", node.call("watch.list").get("offers", []), offers[taken:])
    now_ms = round(1000 * time.time())
    common = {"serial": "ESA1", "revision": 1, "start_ms": now_ms, "last_ms": now_ms, "complete": True}
    node.call("records.submit", {"feed": "test", "records": [
        {**common, "mid": mid, "direction": direction, "disposition": result, "verdicts": verdicts,
         "sender": "a@example.org", "recipients": [f"u{mid}@example.com"], "recipient_count": 1}
        for mid, direction, result, verdicts in (
            (1, "incoming", "delivered", PHISHING), (2, "incoming", "quarantined", PHISHING),
            (3, "outgoing", "dropped", ["antivirus positive 'Worm'"]), (4, "outgoing", "delivered", []))]})
    log = pathlib.Path(node.directory, "access.log")
    visit = request("https://bad.example/", "ann", time.time())
    log.write_text(visit.replace("ann", "ben") + visit.replace("DEFAULT_CASE", "MONITOR_AMW_RESP"))
    node.muster("records", "import", "--serial", "WSA1", str(log))
    check_equal("the alerts", sorted((one["watch"], one["people"]) for one in alerts(node)),
                [("delivered-phishing", ["u1@example.com"]), ("harmful-sites", ["ann"]),
                 ("outgoing-threats", ["u3@example.com"])])
    node.call("watch.remove", {"name": "harmful-sites"})
    node.call("watch.add", {"name": "own", "search": "to:boss"})
    check_equal("with a watch of one's own", node.call("watch.list").get("offers", []), [])


def watch_longest_link(cluster: Cluster) -> Node:
    cluster.leader().muster("watch", "add", "link", "--indicators", "-", secret=LONGEST_LINK)
    submit(cluster, [mail("ann@example.com", observables=[{"type": "url", "value": LONGEST_LINK}])])
    return cluster.leader()


def test_a_shown_search_is_taken(cluster: Cluster) -> None:
    node = watch_longest_link(cluster)
    (alert,) = alerts(cluster)
    (command,) = re.findall(r"muster (records search .*)", node.muster("alert", "show", str(alert["number"])))
    contains(node.muster(*shlex.split(command)), "給与の確認")
    contains(node.muster("report", "affected", alert["search"]), "ann@example.com")

    (row,) = cluster.call("report.indicators", {"text": LONGEST_LINK})["rows"]
    period = {"from_ms": alert["since_ms"], "until_ms": alert["until_ms"] + 1}
    for text in (alert["search"], row["query"]):
        search = {"key": "query", "value": text}
        check_equal("the count", cluster.call("report.count", {"also": [search]})["count"], 1)
        top = cluster.call("report.top", {"kind": "sender", "search": search, **period})
        check_equal("the senders", [one["value"] for one in top["values"]], ["it@partner.example"])
    terms = cluster.call("records.explain", {"key": "query", "value": f"url:{LONGEST_LINK} to:bob"})["terms"]
    check_equal("without each term", [term["without"] for term in terms], ["to:bob", f"url:{LONGEST_LINK}"])

    search = {"key": "query", "value": alert["search"]}
    case = cluster.call("case.contain", {"search": search})["case"]["id"]
    check_equal("the case's messages", cluster.call("case.wave", {"case": case})["wave"]["message_count"], 1)

    script = new_script(node, begin(cluster.world, node).address, "siem", "viewer")
    status, found = script.call("records.search", search)
    check_equal("by the HTTP API", (status, len(found["records"])), (200, 1))
    contains(script.ask("GET", download("messages/messages.csv", search))[2], "給与の確認")


def test_a_search_that_is_too_long_is_refused(cluster: Cluster) -> None:
    node = watch_longest_link(cluster)

    def refusal(*words: str) -> str:
        return node.muster(*words, expect=EXIT_USAGE)

    contains(refusal("records", "search", " or ".join([f"url:{LONGEST_LINK}"] * 3)), "at most 4352 bytes")
    # A word that is too long must not be skipped like a dash, which would widen the search.
    for words in ([f"url:{LONGEST_LINK}a"], ["url", f"{LONGEST_LINK}a"], ["to:ann " + "a" * 2049]):
        contains(refusal("records", "search", *words), "a value in a search has at most 2048 bytes")
    contains(refusal("watch", "add", "long", f"url:{LONGEST_LINK}"), "at most 2048 bytes")

    case = cluster.call("case.contain", {"search": {"key": "query", "value": "from:it@partner.example"}})["case"]["id"]
    contains(refusal("case", "contain", f"url:{LONGEST_LINK}", "--case", case, "--reason", "test", "--yes"),
             "a further search in a case has at most 2048 bytes")
