"""What a gateway does with a mail. Each fate turns a mail into messages and their steps.

SPDX-License-Identifier: Apache-2.0
"""
import dataclasses
import itertools
import random
from collections.abc import Callable

from company import ALIASES, DOMAINS
from events import Action, Appliance, Found, Mail, Message, Step

HOUR, DAY = 3600, 86400
GREYLISTED = "4.7.1 Greylisted, try again later"
NO_MAILBOX = "5.1.1 No such mailbox"


class Numbers:
    """The counters of a gateway. Those of all gateways begin close together, so their MIDs overlap."""

    def __init__(self, chance: random.Random) -> None:
        self.mids = itertools.count(410_000 + chance.randrange(50))
        self.icids = itertools.count(930_000 + chance.randrange(50))


class Handling:
    """One mail on its way through a gateway. Steps apply to the newest message, and come in the order of time."""

    def __init__(self, chance: random.Random, mail: Mail, gateway: Appliance, numbers: Numbers) -> None:
        self.chance, self.numbers, self.now = chance, numbers, mail.at
        is_outgoing = FATES[mail.fate].source == "staff"
        policy = "Labs" if mail.recipients[0].endswith(DOMAINS[2]) else "DEFAULT"
        self.message = Message(mail, gateway, next(numbers.mids), next(numbers.icids), mail.at,
                               "outgoing" if is_outgoing else "incoming", "Staff Outbound" if is_outgoing else policy,
                               list(mail.recipients), list(FATES[mail.fate].findings))
        self.messages = [self.message]

    def step(self, action: Action, after_s: int = 0, rids: list[int] | None = None, **details: str) -> Step:
        self.now += after_s or self.chance.randrange(3)
        step = Step(self.now, action, rids or list(range(len(self.message.recipients))), **details)
        self.message.steps.append(step)
        return step

    def copy(self, original: Message, action: Action, rids: list[int], **details: str) -> None:
        self.message = dataclasses.replace(
            original, mid=next(self.numbers.mids), icid=0, at=original.at, steps=[], original=original,
            recipients=[original.recipients[rid] for rid in rids], is_scanned=not original.is_scanned,
            findings=list(original.findings))
        original.steps.append(Step(original.at, action, rids, copy=self.message.mid, **details))
        self.messages.append(self.message)

    def rewrite(self, name: str) -> None:
        self.copy(self.message, Action.REWRITE, list(range(len(self.message.recipients))), filter=name)

    def end_early(self, action: Action, reason: str) -> None:
        self.message.is_received = self.message.is_scanned = False
        self.message.policy = ""
        if action is not Action.REFUSE:
            self.message.direction = ""
        self.step(action, reason=reason)


def just(action: Action, **details: str) -> Callable[[Handling], object]:
    return lambda handling: handling.step(action, **details)


def rewritten(name: str, then: Callable[[Handling], object]) -> Callable[[Handling], None]:
    def handle(handling: Handling) -> None:
        handling.rewrite(name)
        then(handling)
    return handle


def split(handling: Handling) -> None:
    """One recipient has the sender on a safelist; the others' copy is spam."""
    original = handling.message
    original.is_scanned = False
    handling.copy(original, Action.SPLIT, [0])
    handling.step(Action.DELIVER)
    handling.copy(original, Action.SPLIT, list(range(1, len(original.recipients))))
    handling.message.findings.append(Found.SPAM)
    handling.step(Action.DROP, reason="CASE")


def copied_by_bcc(handling: Handling) -> None:
    original = handling.message
    handling.step(Action.DELIVER)
    handling.now = original.at
    handling.message = dataclasses.replace(original, mid=next(handling.numbers.mids), icid=0, steps=[],
                                           recipients=[f"journal@{DOMAINS[0]}"], bcc_of=original.mid)
    handling.messages.append(handling.message)
    handling.step(Action.DELIVER)


def to_alias(handling: Handling) -> None:
    handling.message.alias = handling.chance.choice(list(ALIASES))
    handling.message.recipients = ALIASES[handling.message.alias]
    handling.step(Action.DELIVER)


def delayed(waits_s: list[int], end: Action, reason: str = "") -> Callable[[Handling], None]:
    def handle(handling: Handling) -> None:
        for wait_s in [0, *waits_s[:-1]]:
            handling.step(Action.DELAY, wait_s, reason=GREYLISTED)
        handling.step(end, waits_s[-1], reason=reason)
    return handle


def partly_bounced(handling: Handling) -> None:
    handling.step(Action.BOUNCE, rids=[0], reason=NO_MAILBOX)
    handling.step(Action.DELIVER, rids=list(range(1, len(handling.message.recipients))))


def with_unknown_recipient(handling: Handling) -> None:
    handling.message.unknown_recipient = f"former.{handling.message.recipients[0]}"
    handling.step(Action.DELIVER)


def with_malformed_recipient(handling: Handling) -> None:
    handling.message.malformed_recipient = handling.message.recipients[0].replace(".", "..", 1)
    handling.step(Action.DELIVER)


def released(handling: Handling) -> None:
    handling.step(Action.HOLD, quarantine="Policy", filter="Review_Attachments")
    handling.step(Action.RELEASE, handling.chance.randrange(HOUR, 3 * DAY), quarantine="Policy")
    handling.step(Action.DELIVER)


def expired(handling: Handling) -> None:
    handling.step(Action.HOLD, quarantine="Policy", filter="Review_Attachments")
    handling.step(Action.EXPIRE, 10 * DAY, quarantine="Policy")


def remediated(handling: Handling) -> None:
    handling.step(Action.DELIVER)
    handling.step(Action.REMEDIATE, handling.chance.randrange(600, DAY))


def logged_in(handling: Handling) -> None:
    mail = handling.message.mail
    mail.account = mail.account or f"laptop{handling.chance.randrange(100, 400)}"
    handling.step(Action.DELIVER)


def made_by_the_gateway(handling: Handling) -> None:
    handling.message.icid, handling.message.is_scanned = 0, False
    handling.message.direction = handling.message.policy = ""
    handling.step(Action.DELIVER)


@dataclasses.dataclass(frozen=True)
class Fate:
    share: float  # Of ordinary mail.
    source: str  # Who sends it: "firm", "shady", "staff" or "gateway".
    handle: Callable[[Handling], object]
    findings: tuple[Found, ...] = ()
    needs: str = ""  # Of the mail: "link", "bare link", "file", "harmful file" or "recipients".
    fits_cef: bool = False  # One line of CEF can say all of it.


DELIVER = just(Action.DELIVER)
PHISHING = (Found.PHISHING_LINK, Found.BAD_LINK)
FATES = {
    "delivered": Fate(380, "firm", DELIVER, fits_cef=True),
    "marketing": Fate(90, "firm", DELIVER, (Found.MARKETING,), "link", True),
    "spam-dropped": Fate(90, "shady", just(Action.DROP, reason="CASE"), (Found.SPAM,), fits_cef=True),
    "spam-held": Fate(30, "shady", just(Action.HOLD_AS_SPAM), (Found.SPAM,)),
    "suspect": Fate(20, "shady", DELIVER, (Found.SUSPECT,), fits_cef=True),
    "virus-dropped": Fate(6, "shady", just(Action.DROP, reason="antivirus"), (Found.VIRUS,), "harmful file"),
    "virus-held-centrally": Fate(5, "shady", just(Action.HOLD_CENTRALLY, quarantine="Virus"), (Found.VIRUS,),
                                 "harmful file"),
    "virus-repaired": Fate(3, "firm", DELIVER, (Found.VIRUS_REPAIRED,), "harmful file", True),
    "malware-dropped": Fate(6, "shady", just(Action.DROP, reason="amp"), (Found.MALWARE,), "harmful file", True),
    "outbreak": Fate(4, "shady", just(Action.HOLD, quarantine="Outbreak"), (Found.OUTBREAK,), fits_cef=True),
    "phishing-delivered": Fate(3, "shady", DELIVER, PHISHING, "link", True),
    "phishing-held": Fate(5, "shady", just(Action.HOLD, quarantine="Phishing", filter="Bad_Links"),
                          PHISHING, "link", True),
    "phishing-rewritten": Fate(3, "shady", rewritten("Redirect_Links", DELIVER), PHISHING, "link"),
    "phishing-remediated": Fate(2, "shady", remediated, PHISHING, "link"),
    "bad-link": Fate(3, "shady", DELIVER, (Found.BAD_LINK,), "link", True),
    "listed-link": Fate(2, "shady", DELIVER, (Found.LISTED_LINK,), "link"),
    "link-in-file": Fate(3, "firm", DELIVER, (Found.LINK_IN_FILE,), "link"),
    "bare-link": Fate(4, "firm", DELIVER, (), "bare link", True),
    "forged-from": Fate(3, "shady", DELIVER, (Found.FORGED_FROM,)),
    "spf-failed": Fate(8, "firm", DELIVER, (Found.SPF_FAILED,), fits_cef=True),
    "dmarc-failed": Fate(6, "shady", just(Action.HOLD, quarantine="Policy", filter="Failed_DMARC"),
                         (Found.DKIM_FAILED, Found.DMARC_FAILED), fits_cef=True),
    "not-scanned": Fate(5, "firm", DELIVER, (Found.TOO_BIG_TO_SCAN,), "file"),
    "filtered": Fate(8, "firm", just(Action.DROP, filter="Block_Executables"), (), "file"),
    "rewritten": Fate(40, "firm", rewritten("External_Banner", DELIVER)),
    "rewritten-held": Fate(4, "firm", rewritten("External_Banner", just(Action.HOLD, quarantine="File Analysis")), (),
                           "file"),
    "split": Fate(15, "firm", split, (), "recipients"),
    "bcc": Fate(6, "firm", copied_by_bcc),
    "alias": Fate(12, "firm", to_alias),
    "released": Fate(8, "firm", released, (), "file"),
    "expired": Fate(5, "firm", expired, (), "file"),
    "unknown-recipient": Fate(10, "firm", with_unknown_recipient),
    "malformed-recipient": Fate(3, "firm", with_malformed_recipient),
    "partly-bounced": Fate(6, "firm", partly_bounced, (), "recipients"),
    "too-large": Fate(4, "firm", lambda handling: handling.end_early(Action.REFUSE, "Message size exceeds limit")),
    "sender-refused": Fate(6, "shady", lambda handling: handling.end_early(
        Action.REFUSE, "Message rejected by Sender Domain Reputation engine"), (Found.UNTRUSTED_SENDER,)),
    "hung-up": Fate(6, "shady", lambda handling: handling.end_early(Action.HANG_UP, "Receiving aborted by sender")),
    "outgoing": Fate(150, "staff", DELIVER, fits_cef=True),
    "logged-in": Fate(8, "staff", logged_in),
    "data-loss": Fate(4, "staff", just(Action.HOLD, quarantine="Policy"), (Found.DATA_LOSS,), "file", True),
    "bounced": Fate(8, "staff", just(Action.BOUNCE, reason=NO_MAILBOX), fits_cef=True),
    "greylisted": Fate(8, "staff", delayed([60, 900], Action.DELIVER)),
    "delayed-for-days": Fate(3, "staff", delayed([HOUR, 8 * HOUR, DAY, DAY], Action.DELIVER)),
    "given-up": Fate(3, "staff", delayed([900, HOUR, DAY, 2 * DAY], Action.BOUNCE, "Delivery expired")),
    "gateway-report": Fate(12, "gateway", made_by_the_gateway),
}


def handle(chance: random.Random, mail: Mail, gateway: Appliance, numbers: Numbers, until: int) -> list[Message]:
    """The messages that the mail becomes, with the steps that they have taken by `until`."""
    handling = Handling(chance, mail, gateway, numbers)
    FATES[mail.fate].handle(handling)
    for message in handling.messages:
        message.steps = [step for step in message.steps if step.at < until]
    return handling.messages
