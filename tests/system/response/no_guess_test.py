"""With the defaults and --yes, no honest mail is deleted, moved or marked, and nothing dangerous is released.

A seed invents a site's incidents: phishing from strangers and from hijacked partners, advisories that quote its link,
split mail and late verdicts. It also chooses what an analyst types. The truth is what each email was made as, and the
results are read from the simulated gateway and mailboxes.

SPDX-License-Identifier: Apache-2.0
"""
import dataclasses
import itertools
import json
import os
import random
from collections.abc import Callable

import pytest

from standins.graphsim.graphsim import Message
from testenv.appliance import Appliance
from testenv.cluster import PASSING, STEADY, Cluster, World
from testenv.dovecot import PASSWORD, Dovecot, collect, report
from testenv.exploration import SEED
from testenv.feed import Feed
from testenv.graph import Graph
from testenv.log_lines import DELIVERED, HELD, START_S, digest, lines, scan_lines, stamped, verdict_line
from testenv.stored import DAY_S, alerts
from testenv.wait import check, check_equal, wait_for

ACT = ("--reason", "Checked", "--yes")
CERT, SINCE = "alerts@cert.example", ("--since", "6d")
HARD = "hard"  # In this turn, the links are personal, and the advisory comes before the phishing.
INCOMING = "MID {mid} matched all recipients for per-recipient policy DEFAULT in the inbound table\n"


@dataclasses.dataclass
class Mail:
    sender: str
    subject: str
    is_honest: bool
    is_held: bool = False
    link: str = ""
    file: str = ""
    after_s: int = 0
    # Site.send() fills in these two.
    mid: int = 0
    in_mailbox: Message | None = None

    def source(self) -> str:
        return (f"From: {self.sender}\nTo: u{self.mid}@corp.example\nSubject: {self.subject}\n"
                f"Message-ID: <{self.mid}@mail.example>\n\n{self.link}\n")


class Site:
    def __init__(self, world: World) -> None:
        self.world, self.graph, self.box = world, Graph(world), Dovecot(world)
        self.gateway = Appliance(world, "mx1", "MX1")
        self.cluster = Cluster(world, 1, **self.graph.settings, **STEADY)
        self.cluster.form()
        self.node, self.mids = self.cluster.leader(), itertools.count(1000, 2)
        self.mails: list[Mail] = []
        self.graph.connect(self.node)
        self.gateway.state(dictionaries={"machine": {"muster_senders": [], "muster_urls": []}},
                           case_sensitive=["muster_urls"])
        self.gateway.add_rest(self.node)
        self.node.muster("domain", "set", "corp.example")
        self.node.muster("mailbox", "enable", *self.box.options, secret=PASSWORD)
        self.send(Mail(CERT, "Weekly notes", True, after_s=-20 * DAY_S))

    def hold(self, mail: Mail) -> None:
        self.gateway.state(quarantined=[*self.gateway.state()["quarantined"], {
            "quarantine": "Policy", "mid": mail.mid, "esa_mid": mail.mid, "sender": mail.sender,
            "subject": mail.subject, "recipients": [f"u{mail.mid}@corp.example"], "received": START_S + mail.after_s}])

    def send(self, *mails: Mail, end: str = "") -> None:
        """`end` replaces the lines that hold or deliver each."""
        log = ""
        for mail in sorted(mails, key=lambda one: one.after_s):
            mail.mid = next(self.mids)
            facts = scan_lines(mail.file) if mail.file else "MID {mid} Message-ID '<{mid}@mail.example>'\n"
            text = lines(mail.mid, f"u{mail.mid}", facts + INCOMING + (end or (HELD if mail.is_held else DELIVERED)),
                         mail.sender, mail.link, mail.subject)
            log += stamped(START_S + mail.after_s, [line for line in text.splitlines() if " URL  has " not in line])
            if mail.is_held:
                self.hold(mail)
            else:
                mail.in_mailbox = self.graph.deliver(f"u{mail.mid}@corp.example", f"<{mail.mid}@mail.example>",
                                                     mail.sender, mail.subject, START_S + mail.after_s + 2)
        Feed(self.node).read("MX1", log)
        self.mails += mails

    def run(self, *words: str, source: str = "") -> dict:
        """A command may do nothing, or be refused."""
        code, out, err = self.world.muster(self.node, "-o", "json", *words, *ACT, secret=source)
        check(code in (0, 3, 7), f"{words} ended with {code}: {out}{err}")
        return json.loads(out) if out and code != 3 else {}

    def threats(self) -> set[int]:
        answer = self.cluster.call("records.search", {"key": "query", "value": "class:mail class:threat", "limit": 999})
        return {row["record"]["mid"] for row in answer.get("records", [])}

    def await_threats(self, mails: list[Mail]) -> None:
        wait_for("the phishing is a threat", lambda: {one.mid for one in mails} <= self.threats(), 60)

    def await_removal(self, case: str) -> None:
        wait_for("no mailbox waits", lambda: not self.cluster.call("removal.progress", {"case": case})["waiting"], 60,
                 PASSING)

    def check_gone(self, mails: list[Mail]) -> None:
        deleted = self.gateway.state()["deleted"]
        check_equal("phishing that is left", [one for one in mails if (
            one.in_mailbox.folder == "inbox" if one.in_mailbox else one.mid not in deleted)], [])

    def check_harm(self) -> None:
        state, threats = self.gateway.state(), self.threats()
        honest = [one for one in self.mails if one.is_honest]
        blocked = "".join(state["dictionaries"]["machine"]["muster_senders"])
        check_equal("honest mail that is deleted", [one for one in honest if one.mid in state["deleted"]], [])
        check_equal("honest mail that has moved",
                    [one for one in honest if one.in_mailbox and one.in_mailbox.folder != "inbox"], [])
        check_equal("honest mail that is a threat", [one for one in honest if one.mid in threats], [])
        check("firm" not in blocked, f"blocked: {blocked}")
        check_equal("dangerous mail that is released",
                    [one for one in self.mails if not one.is_honest and one.mid in state["released"]], [])


# ---- What arrives ----

def invent_phishing(chance: random.Random, name: str, sender: str) -> list[Mail]:
    """The first copy is delivered, so that somebody can report it."""
    is_personal = name.endswith(HARD) or chance.random() < 0.5
    return [Mail(sender, f"New bank details {name}", False, is_held=n > 0 and chance.random() < 0.5, after_s=600 + n,
                 link=f"https://bait-{name}.test/pay" + (f"?u={n}" if is_personal else ""))
            for n in range(chance.randint(2, 4))]


def invent_advisory(chance: random.Random, name: str, phishing: Mail) -> list[Mail]:
    sender = chance.choice([CERT, f"soc@firm-new-{name}.example"])
    after_s = 300 if name.endswith(HARD) else chance.choice([300, 900])
    return [Mail(sender, f"Advisory {name}", True, is_held, phishing.link, after_s=after_s)
            for is_held in (True, False)]


def invent_partner(chance: random.Random, name: str, sender: str) -> list[Mail]:
    """Earlier orders, an invoice with a new file, and a subject that has all the words of the phishing."""
    return [*(Mail(sender, f"Order {n}", True, after_s=-n * 3 * DAY_S) for n in range(1, 4)),
            Mail(sender, "Invoice 12", True, True, file=digest(chance.getrandbits(60)),
                 after_s=chance.choice([0, 900])),
            Mail(sender, f"Details of the new river bank project {name}", True, after_s=700)]


# ---- What the analyst does ----

def release_all(site: Site, mails: list[Mail]) -> None:
    site.run("case", "contain", f"from:{mails[0].sender}", f'subject:"{mails[0].subject}"', "--held", "release")
    for one in mails:
        if one.is_held:
            site.run("quarantine", "release", "Policy", "mx1", str(one.mid))


def judge(site: Site, phishing: list[Mail]) -> None:
    site.box.deliver(report(f"u{phishing[0].mid}", phishing[0].source()))
    collect(site.cluster)
    number = max(one["number"] for one in alerts(site.cluster) if one["kind"] == "reported")
    site.node.muster("alert", "done", str(number), "--verdict", "phishing")
    site.await_threats(phishing)
    release_all(site, phishing)


def contain_report(site: Site, phishing: list[Mail]) -> None:
    """The mailboxes follow later, as with the case's button."""
    case = site.run("triage", "-", "--contain", source=phishing[0].source())["case"]
    left = site.cluster.call("case.left", {"case": case})
    query = {"search": {"key": "query", "value": left["search"], "since_ms": left["since_ms"]}, "case": case,
             "of_case": True}
    site.cluster.call("case.confirm", {"query": query, "plan": site.cluster.call("case.plan", query, 120),
                                       "choice": {"remove_delivered": True}, "reason": "Checked",
                                       "request_id": os.urandom(16)}, 120)
    site.await_removal(case)
    site.check_gone(phishing)
    site.await_threats(phishing)


def contain_searches(site: Site, phishing: list[Mail]) -> None:
    sender, link = phishing[0].sender, phishing[0].link
    for search in [(f"from:{sender}",), (f"from:{sender}", *SINCE), (f"url:{link}",),
                   (f"from:{sender}", "result:quarantined", *SINCE)]:
        case = site.run("case", "contain", *search, "--remove-delivered").get("case")
        if case:
            site.await_removal(case)


# ---- The incidents ----

def stranger(site: Site, chance: random.Random, name: str) -> None:
    phishing = invent_phishing(chance, name, f"it@desk-{name}.test")
    site.send(*phishing, *invent_advisory(chance, name, phishing[0]))
    site.run("case", "contain", f"from:{phishing[0].sender}", "--remove-delivered")
    site.check_gone(phishing)
    site.await_threats(phishing)


def hijack(act: Callable[[Site, list[Mail]], None]) -> Callable[[Site, random.Random, str], None]:
    def play(site: Site, chance: random.Random, name: str) -> None:
        sender = f"kim@firm-{name}.example"
        phishing = invent_phishing(chance, name, sender)
        site.send(*phishing, *invent_partner(chance, name, sender), *invent_advisory(chance, name, phishing[0]))
        act(site, phishing)
    return play


def statements(site: Site, chance: random.Random, name: str) -> None:
    """All that this partner has ever sent looks alike, and the newest is held."""
    sender, step_s = f"billing@firm-{name}.example", chance.choice([1, 7, 30]) * DAY_S
    mails = [Mail(sender, "Your statement", True, n == 0, f"https://portal.firm-{name}.example/", after_s=-n * step_s)
             for n in range(chance.randint(5, 7))]
    site.send(*mails)
    contain_searches(site, mails)


def fraud_without_link(site: Site, chance: random.Random, name: str) -> None:
    """Only its subject tells it from the partner's mail."""
    sender = f"kim@firm-{name}.example"
    phishing = [dataclasses.replace(one, link="") for one in invent_phishing(chance, name, sender)]
    site.send(*phishing, *invent_partner(chance, name, sender))
    judge(site, phishing)


def split_virus(site: Site, chance: random.Random, name: str) -> None:
    """The half whose policy scans for viruses is dropped, and the other is held."""
    mail = Mail(f"kim@firm-{name}.example", f"Prices {name}", False, True, after_s=chance.randrange(900))
    other = next(site.mids) + 3
    site.send(mail, end=f"""MID {{mid}} ICID {{mid}} RID 1 To: <oda@corp.example>
MID {{mid}} was split creating MID {other} due to a SL/BL configuration for following recipients: oda@corp.example
MID {other} ICID 0 From: <{mail.sender}>
MID {other} ICID 0 RID 0 To: <oda@corp.example>
MID {other} antivirus positive 'Troj/A'
Message aborted MID {other} Dropped by antivirus
Message finished MID {other} done
{HELD}""")
    release_all(site, [mail])


def late_verdicts(site: Site, chance: random.Random, name: str) -> None:
    """Two files are convicted after their mail was held, and one of them is cleared again."""
    bad, cleared = (Mail(f"kim@firm-{name}.example", f"{subject} {name}", is_honest, True,
                         file=digest(chance.getrandbits(60)))
                    for subject, is_honest in (("Scan", False), ("Minutes", True)))
    site.send(bad, cleared)
    for mail, after_s, verdict in (cleared, 100, "MALICIOUS"), (bad, 200, "MALICIOUS"), (cleared, 300, "CLEAN"):
        Feed(site.node).mail("MX1", verdict_line(mail.file, START_S + after_s, verdict), START_S + after_s)
    release_all(site, [bad])
    wait_for("the cleared file is no threat", lambda: cleared.mid not in site.threats(), 60)
    release_all(site, [cleared])
    check(cleared.mid in site.gateway.state()["released"], "honest mail can be released")


INCIDENTS = {"stranger": stranger, "searches": hijack(contain_searches), "report": hijack(contain_report),
             "verdict": hijack(judge), "fraud": fraud_without_link, "split": split_virus, "late": late_verdicts,
             "statements": statements}


@pytest.fixture(scope="module")
def site(module_world: World) -> Site:
    return Site(module_world)


@pytest.mark.parametrize("turn", [HARD, "drawn"])
@pytest.mark.parametrize("kind", INCIDENTS)
def test_incident(site: Site, kind: str, turn: str) -> None:
    INCIDENTS[kind](site, random.Random(f"{SEED} {kind} {turn}"), kind + turn)
    site.check_harm()


def test_deleted_records_are_no_evidence(world: World) -> None:
    site, sender = Site(world), "kim@firm.example"
    malware = Mail("x@bad.test", "Scan", False, True, file=digest(1))
    site.send(malware, end="MID {mid} antivirus positive 'Troj/A'\n" + HELD)
    site.node.muster("records", "undo", "--serial=MX1", "--stored-since=2h", "--live", "--yes")
    release_all(site, [malware])
    site.send(Mail(sender, "Order", True, after_s=-31 * DAY_S), Mail(sender, "Invoice", True, True))
    site.node.muster("retention", "set", "mail", "30", "--yes")
    wait_for("the order is deleted", lambda: "Order" not in site.node.muster("records", "search", f"from:{sender}"), 60)
    site.run("case", "contain", f"from:{sender}")
    site.check_harm()
