"""Which alert a report belongs to, and whose reports count.

SPDX-License-Identifier: Apache-2.0
"""
import re

import pytest

from testenv.cluster import STEADY, Cluster, World
from testenv.dovecot import NEXT_ATTACHED, PASSWORD, USER, Dovecot, collect, logged, original, report
from testenv.releases import release_build
from testenv.stored import DAY_S, alerts
from testenv.wait import check, check_equal, contains


class Site:
    """A cluster and its mailbox. The logs have the messages 1 to 4 of the campaign "pay", without their link."""

    def __init__(self, world: World, node_count: int = 1) -> None:
        self.cluster, self.box = Cluster(world, node_count, **STEADY), Dovecot(world)
        self.cluster.form()
        self.node = self.cluster.nodes[0]
        self.log(logged("old", 900, 9 * DAY_S), *(logged("pay", mid) for mid in range(1, 5)), logged("news", 901, 300))
        self.node.muster("mailbox", "enable", *self.box.options, secret=PASSWORD)

    def log(self, *records: dict) -> None:
        """A search flushes the store. Without that, a check that is under way would not see the records."""
        self.cluster.call("records.submit", {"records": records})
        self.cluster.call("records.search", {"limit": 1})

    def take(self, *messages: str) -> list[str]:
        """The sentences of the open alerts after these reports."""
        for message in messages:
            self.box.deliver(message)
        collect(self.cluster)
        return sorted(alert["what"] for alert in alerts(self.cluster))

    def figures(self, name: str) -> dict:
        return {alert.get("detail"): alert["reports"].get(name, 0) for alert in alerts(self.cluster)}

    def plan(self, alert: int) -> str:
        code, _, plan = self.cluster.world.muster(self.node, "triage", "--alert", str(alert), "--contain", "--check")
        check_equal(plan, code, 0)
        return plan

    def ticked(self, alert: int) -> str:
        return "".join(re.findall(r"^\[x\] .*\n(?: {4}.*\n)*", self.plan(alert), re.M))


@pytest.fixture
def site(world: World) -> Site:
    return Site(world)


def link_to(url: str) -> list[dict]:
    return [{"type": "url", "value": url}, {"type": "domain", "value": url.split("/")[2]}]


def click(user: str, url: str) -> dict:
    at_ms = logged("", 0, 100)["start_ms"]
    return {"serial": "WSA-1", "mid": 0, "icid": 1, "revision": at_ms, "start_ms": at_ms, "last_ms": at_ms,
            "complete": True, "direction": "web", "disposition": "delivered", "observables": link_to(url),
            "request": {"user": user, "url": url, "method": "GET", "status": 200}}


def own_report(campaign: str, mid: int, body: str, subject: str = "") -> str:
    """A report by the recipient, of an email with this body."""
    return report(f"u{mid}", original(campaign, mid, subject).split("\n\n")[0] + f"\n\n{body}\n")


@pytest.mark.parametrize("is_closed", [False, True])
def test_phishing_does_not_vanish_into_its_senders_harmless_alert(site: Site, is_closed: bool) -> None:
    home = "https://www.tools.example/"
    site.log(logged("tools", 11, 3600), *(logged("tools", mid, subject="Shared document") for mid in (12, 13)))
    site.take(own_report("tools", 11, home))
    if is_closed:
        site.node.muster("alert", "done", "1")
    site.take(*(own_report("tools", mid, f"https://signin.example/v {home}", "Shared document") for mid in (12, 13)))
    check_equal("reporters", site.figures("reporters"),
                {"Shared document": 2} | ({} if is_closed else {"About tools": 1}))
    check("Shared document" in (ticked := site.ticked(2)) and "About tools" not in ticked, ticked)


def test_the_most_complete_email_is_kept(site: Site) -> None:
    link = "https://pay.example/go"
    site.log(click("u4", link))
    site.take(own_report("pay", 1, "The link is lost."))
    site.node.muster("alert", "done", "1")
    site.take(own_report("pay", 2, link))
    check_equal("alerts", site.take(own_report("pay", 3, "Lost again.")),
                ['mail "About pay" was reported by 3 people; delivered to 4; 1 clicked'])
    contains(site.node.muster("triage", "--alert", "1"), link)


def test_personal_links_are_one_group(site: Site) -> None:
    links = {mid: f"https://own.example/v?user={mid}" for mid in (11, 12, 13)}
    site.log(*(logged("own", mid, observables=link_to(link)) for mid, link in links.items()))
    site.take(own_report("own", 11, links[11]))
    site.node.muster("alert", "done", "1")
    check_equal("the closed alert takes it", site.take(own_report("own", 12, links[12])), [])
    contains(site.node.muster("alert", "list", "--done"), "About own")


def test_a_shared_new_link_makes_one_alert(site: Site) -> None:
    """No gateway logs links, so the host of the last email's other page looks new too."""
    site.log(*(logged(f"s{mid}", mid, subject="Parcel") for mid in range(11, 15)))
    site.take(*(own_report(f"s{mid}", mid, f"https://forms.example/a?u={mid}", "Parcel") for mid in (11, 12, 13)))
    check_equal("alerts", site.take(own_report("s14", 14, "https://forms.example/b", "Parcel")), [
        'mail "Parcel" was reported by 1 person; delivered to 1',
        'mail "Parcel" was reported by 3 people; delivered to 3'])
    contains(site.plan(1), "it@s11.example", "it@s12.example", "it@s13.example")


def test_a_known_sender_and_its_signature(site: Site) -> None:
    site.log(*(logged("firm", mid, 5 * DAY_S, subject=f"Minutes {mid}") for mid in range(20, 25)),
             logged("firm", 11, subject="Offers", verdicts=["graymail: POSITIVE"]),
             logged("firm", 12, subject="New bank account"))
    site.take(own_report("firm", 11, "https://www.firm.example/", "Offers"), report("u1", original("pay", 1)))
    site.take(own_report("firm", 12, "https://www.firm.example/", "New bank account"))
    check_equal("well known", site.figures("known_sender"),
                {"Offers": True, "New bank account": True, "About pay": False})
    check_equal("graymail", site.figures("graymail"), {"Offers": True, "New bank account": False, "About pay": False})


def test_only_a_recipients_report_counts_until_it_is_accepted(site: Site) -> None:
    site.log(click("u4", "https://login.pay.example/sso"))
    check_equal("alerts", site.take(report("desk", original("pay", 1))),
                ['mail "About pay" was reported, but not by a recipient; delivered to 4'])
    check_equal("ticks", site.ticked(1), "")
    contains(site.plan(1), "[ ] 1", "not reported by a recipient")
    contains(site.node.muster("alert", "show", "1"), "desk@corp.example", "muster alert accept 1")
    site.node.muster("alert", "accept", "1")
    check_equal("accepted", site.take(), ['mail "About pay" was reported by 1 person; delivered to 4; 1 clicked'])
    contains(site.ticked(1), "it@pay.example")
    contains(site.node.muster("audit", "list"), "accepted the reports of alert 1")


def test_an_outsider_adds_no_link_and_hides_no_report(site: Site) -> None:
    forged = original("pay", 1) + "https://benefits.example/e\n"
    site.log(click("x", "https://benefits.example/e"))
    site.take(report("eve", forged))
    site.node.muster("alert", "done", "1")
    said = ['mail "About pay" was reported by 1 person; delivered to 4']
    check_equal("a recipient reopens it", site.take(report("u2", original("pay", 2))), said)
    check_equal("another forged report", site.take(report("mallory", forged)), said)
    check_equal("not by a recipient", site.figures("unconfirmed"), {"About pay": 2})
    check("benefits" not in site.node.muster("triage", "--alert", "1"), "the link is not used")
    contains(site.ticked(1), "it@pay.example")


def test_members_of_an_alias_and_other_copies_are_recipients(site: Site) -> None:
    record = logged("list", 11, aliases=[{"address": "sales@corp.example", "members": ["u11@corp.example"]}])
    site.log(record | {"recipients": ["sales@corp.example", "u11@corp.example"], "recipient_count": 2})
    site.take(report("u11", original("list", 11).replace("u11@", "sales@")), report("u2", original("pay", 1)))
    check_equal("reporters", site.figures("reporters"), {"About list": 1, "About pay": 1})


def test_mail_that_reports_nothing_shares_a_quiet_row(site: Site) -> None:
    site.log(logged("oak", 11, recipients=[USER], outcomes=[]))
    bounce = report("mailer-daemon", original("pay", 1), "Undeliverable").replace(
        "multipart/mixed;", "multipart/report; report-type=delivery-status;")
    away = "Auto-Submitted: auto-replied\n" + report("u2", original("pay", 2), "I am away")
    check_equal("alerts", site.take(original("oak", 11).replace("u11@corp.example", USER), bounce, away),
                ["automatic replies, bounces and other mail that reports no email (3)"])
    check_equal("quiet", (list(site.figures("quiet").values()), site.box.counts()), ([True], [0, 0, 3]))
    told = site.node.muster("notify", "once", "--alone", "--delay=0", f"--state-file={site.node.directory}/told")
    check("automatic replies" not in told, told)


def test_each_attached_email_is_examined(site: Site) -> None:
    mids = range(11, 22)
    site.log(*(logged(f"c{mid}", mid) for mid in mids))
    as_file = NEXT_ATTACHED.replace("message/rfc822", "application/octet-stream; name=news.eml")
    site.take(report("u1", original("pay", 1) + as_file + original("news", 901)))
    check_equal("two", (site.figures("count"), site.box.counts()), ({"About pay": 1, "About news": 1}, [0, 1, 0]))
    site.node.muster("alert", "done", "1", "2")
    said = site.take(report("u1", NEXT_ATTACHED.join(original(f"c{mid}", mid) for mid in mids)))
    check_equal("ten of eleven", [text.split('"')[1] for text in said[:-1]], [f"About c{mid}" for mid in mids[:10]])
    contains(said[-1], "more than 10 emails")
    check_equal("folders", site.box.counts(), [0, 1, 1])
    site.box.move_back("Set aside")
    check_equal("none counts twice", (site.take(), set(site.figures("count").values())), (said, {1}))


def test_an_email_with_two_attached_ones_counts_once(site: Site) -> None:
    inner = "".join(f"--C\nContent-Type: message/rfc822\n\n{original(name, 50)}\n" for name in ("first", "second"))
    head = original("pay", 1).split("\n\n")[0]
    site.take(report("u1", f"{head}\nContent-Type: multipart/mixed; boundary=C\n\n{inner}--C--\n"))
    check_equal("reports", (site.figures("count"), site.box.counts()), ({"About pay": 1}, [0, 1, 0]))
    contains(site.node.muster("triage", "--alert", "1"), "login.first.example", "login.second.example")


@pytest.mark.older_releases
def test_after_an_upgrade(world: World) -> None:
    current, world.build = world.build, release_build("0.6.0")
    site = Site(world, 3)
    site.take(report("ann", original("pay", 1)))
    world.build = current
    for node in site.cluster.nodes:
        node.stop()
        node.binary = world.program("musterd")
    site.cluster.start()
    site.cluster.leader()
    site.take(report("u3", original("pay", 3)), report("eve", original("pay", 4)))
    check_equal("the old alert", [site.figures(name)["About pay"] for name in ("reporters", "unconfirmed")], [2, 1])
    contains(site.ticked(1), "it@pay.example")
