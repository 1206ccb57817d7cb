"""The mail and the web requests of a life, and the logs that tell of them.

The times of an event are those that its appliance writes down, so a wrong clock is in the event itself.

SPDX-License-Identifier: Apache-2.0
"""
import base64
import collections
import dataclasses
import itertools
import math
import os
import pathlib
from collections.abc import Iterable

import access_log
import fates
import mail_log
import outside
from company import MX1, MX2, PROXY1
from events import Action, Answer, Appliance, Conviction, File, Mail, Message, Person, Request, Step
from fates import DAY, FATES, HOUR
from log_files import Line, LogFiles
from traffic import Plan, Traffic
from truth import shows_content, time_ms

GATEWAYS = (MX1, dataclasses.replace(MX2, logs=("mail_logs",)))
# Its mail is so large that some thousand messages fill the smallest store.
BULK = Appliance("mx4", "564D0A1B2C40-MX4", "192.0.2.14", "UTC", ("mail_logs",))
BULK_LINKS, BULK_LINK_BYTES = 12, 660

# Fates that make one message. A release or an expiry is added later, by an operation.
SHARES = {"delivered": 10, "marketing": 2, "spam-dropped": 2, "virus-dropped": 1, "phishing-delivered": 1,
          "phishing-held": 2, "dmarc-failed": 2, "partly-bounced": 1, "outgoing": 3, "bounced": 1, "greylisted": 1}
COPYING_SHARES = {"rewritten": 2, "rewritten-held": 1, "split": 1}
COPIED_SHARE = 0.3  # Of all mail, once the gateways make copies.
ANSWERS = {Answer.PASSED: 7, Answer.BLOCKED_CATEGORY: 1, Answer.BLOCKED_PHISHING: 1}
MAILS_A_DAY, REQUESTS_A_DAY = 18, 12
HANDLING_S = 1000  # No fate takes longer.
MID_REST_S = 2 * DAY  # Between two messages with the same MID.

# A supplier who writes all the time, with the same link. Its attachment changes every few days.
SUPPLIER, SUPPLIER_LINK = "billing@steady-supplier.example", "https://www.steady-supplier.example/portal"
INTERNAL_LINK = "http://10.0.0.80/orders"  # The supplier quotes it, so that `export omit internal` has work.
SUPPLIER_SHARE, SUPPLIER_FILE_DAYS = 0.2, 20

Key = tuple[str, int, int]  # The serial number, the MID or 0, and the start in ms.


@dataclasses.dataclass(eq=False)
class Item:
    """What a search lists as one row: a message, a web request, or a verdict on a file."""
    key: Key
    kind: str  # Of retention: "mail", "blocked" or "web".
    event: Message | Request | Conviction
    records_max: int = 1  # What was fed of it makes at most so many records.
    is_scanned_apart: bool = False  # The digests of its files are in the AMP log only.
    scan_shift_s: int = 0  # By so much the zone of that log is wrong.
    verdict: "Item | None" = None  # On one of its files.
    family: list["Item"] = dataclasses.field(default_factory=list)  # Of a message: the original, then its copies.

    @property
    def at(self) -> float:
        return self.key[2] / 1000

    def __repr__(self) -> str:
        what = self.event.mail.fate if isinstance(self.event, Message) else type(self.event).__name__.lower()
        return f"{what} {self.key}"


@dataclasses.dataclass
class Log:
    """What one run of muster-feed reads."""
    folder: pathlib.Path
    options: list[str]
    role: str  # "whole": it has the items' beginnings; "end": their ends in a quarantine; "scan": their digests.
    items: list[Item]


@dataclasses.dataclass
class Wave:
    """The copies of one phishing mail."""
    items: list[Item]
    reported: Item
    click: Item  # By its recipient, on the bait.
    file: pathlib.Path  # The reported one, as an .eml.


def is_digest(text: str) -> bool:
    return text.startswith("Response received for file reputation query")


def lacks_connection(message: Message) -> bool:
    """The line that opens its delivery is lost, so the logs do not tell of its TLS."""
    return message.mail.fate == "outgoing" and message.mid % 3 == 0


def logged_lines(message: Message) -> Iterable[Line]:
    """A lost line has an idle one in its place, since the number of lines decides what a seed draws next."""
    for at, text in mail_log.message_lines(message):
        is_lost = lacks_connection(message) and text.startswith("New SMTP DCID")
        yield at, f"MID {message.mid} queued for delivery" if is_lost else text


def message_of(item: Item) -> Message:
    assert isinstance(item.event, Message)
    return item.event


def logged_files(item: Item) -> list[File]:
    """A message that was split before any scan has none."""
    return message_of(item).mail.files if shows_content(message_of(item)) else []


class Appliances:
    """Two gateways, a proxy, and the gateway for bulky mail."""

    def __init__(self, seed: int, folder: pathlib.Path) -> None:
        self.traffic = Traffic(Plan(seed, 0, 0, 0, 0))
        self.chance = self.traffic.chance
        self.folder = folder
        self.numbers = {gateway: fates.Numbers(self.chance) for gateway in (*GATEWAYS, BULK)}
        self.old_numbers = fates.Numbers(self.chance)
        self.old_numbers.mids = itertools.count(1000)
        self.clock_errors_s = dict.fromkeys((*GATEWAYS, PROXY1), 0)
        self.by_mid: dict[tuple[str, int], list[Item]] = collections.defaultdict(list)
        self.taken: set[int] = set()  # Moments.
        self.held: list[Item] = []  # In a quarantine.
        self.unscanned: list[Item] = []  # The AMP log with their digests is not written yet.
        self.has_amp_log = self.makes_copies = False
        self.file_version = 0  # Of the supplier's attachment. No file is sent again after a verdict on it.
        self.log_numbers = itertools.count()

    def write(self, appliance: Appliance, form: str, role: str, items: list[Item], lines: Iterable[Line]) -> Log:
        folder = self.folder / f"{next(self.log_numbers):03}-{appliance.name}-{role}"
        files = LogFiles(folder, appliance, "access" if form == "access" else "mail_logs", self.chance, 4000)
        files.add(lines)
        files.write_before(math.inf)
        files.close()
        # muster-feed leaves a file alone that has just changed.
        for path in folder.iterdir():
            os.utime(path, (DAY, DAY))
        return Log(folder, ["--format", form, "--serial", appliance.serial], role, items)

    def moments(self, begin: int, end: int, count: float) -> list[int]:
        """No two of a life are equal, and what begins at the last one is over by `end`."""
        moments = sorted(set(self.chance.sample(range(begin, end - HANDLING_S), math.ceil(count))) - self.taken)
        self.taken.update(moments)
        return moments

    # ---- Mail ----

    def is_free(self, serial: str, mid: int, at: int) -> bool:
        """A MID is used again only where the logs leave no doubt which message a line belongs to."""
        def is_apart(item: Item) -> bool:
            message = message_of(item)
            has_late_part = item.is_scanned_apart or message.did(Action.RELEASE, Action.EXPIRE)
            return at > message.steps[-1].at + MID_REST_S or (at < message.at - MID_REST_S and not has_late_part)
        return all(map(is_apart, self.by_mid[serial, mid]))

    def is_only_use(self, item: Item) -> bool:
        return len(self.by_mid[item.key[:2]]) == 1

    def mail(self, at: int) -> Mail:
        if self.makes_copies and self.chance.random() < COPIED_SHARE:
            return self.supplier_mail(at, self.traffic.pick(COPYING_SHARES))
        if self.chance.random() >= SUPPLIER_SHARE:
            return self.traffic.mail(at, self.traffic.pick(SHARES))
        return self.supplier_mail(at)

    def supplier_mail(self, at: int, fate: str = "") -> Mail:
        mail = self.traffic.mail(at, fate or self.chance.choice(("delivered", "delivered", "dmarc-failed")))
        file = outside.file_named(f"statement-{at // DAY // SUPPLIER_FILE_DAYS}.xlsm", self.file_version)
        return dataclasses.replace(mail, sender=SUPPLIER, from_address=SUPPLIER, files=[file],
                                   links=[INTERNAL_LINK, SUPPLIER_LINK])

    def receive(self, mail: Mail, gateway: Appliance, numbers: fates.Numbers) -> Item:
        (message,) = fates.handle(self.chance, mail, gateway, numbers, mail.at + HANDLING_S)
        while not self.is_free(gateway.serial, message.mid, message.at):
            message.mid = next(numbers.mids)
        return self.add_family([message])[0]

    def receive_with_copies(self, mail: Mail, gateway: Appliance, numbers: fates.Numbers) -> list[Item]:
        if mail.fate not in COPYING_SHARES:
            return [self.receive(mail, gateway, numbers)]
        while True:
            messages = fates.handle(self.chance, mail, gateway, numbers, mail.at + HANDLING_S)
            if all(self.is_free(gateway.serial, message.mid, message.at) for message in messages):
                return self.add_family(messages)

    def add_family(self, messages: list[Message]) -> list[Item]:
        family = [Item((one.gateway.serial, one.mid, time_ms(one.gateway, one.at)), "mail", one, len(one.steps))
                  for one in messages]
        for item in family:
            item.family = family
            self.by_mid[item.key[:2]].append(item)
        return family

    def mail_log(self, gateway: Appliance, begin: int, end: int, numbers: fates.Numbers, count: float) -> Log:
        items = [item for at in self.moments(begin, end, count)
                 for item in self.receive_with_copies(self.mail(at), gateway, numbers)]
        lines: list[Line] = []
        for item in items:
            message = message_of(item)
            item.is_scanned_apart = (self.has_amp_log and bool(logged_files(item))
                                     and all(map(self.is_only_use, item.family))
                                     and not FATES[message.mail.fate].findings)
            lines += (line for line in logged_lines(message) if not (item.is_scanned_apart and is_digest(line[1])))
        self.unscanned += (item for item in items if item.is_scanned_apart)
        self.held += (item for item in items if message_of(item).did(Action.HOLD))
        return self.write(gateway, "mail_logs", "whole", items, lines)

    def bulk_log(self, begin: int, end: int, count: int) -> Log:
        """The links are in the log alone: no question asks for them."""
        items = [self.receive(self.traffic.envelope(at, "delivered"), BULK, self.numbers[BULK])
                 for at in self.moments(begin, end, count)]
        lines: list[Line] = []
        for message in map(message_of, items):
            paths = [base64.urlsafe_b64encode(self.chance.randbytes(BULK_LINK_BYTES)) for _ in range(BULK_LINKS)]
            links = [f"https://files.example/{path.decode()}" for path in paths]
            lines += mail_log.message_lines(
                dataclasses.replace(message, mail=dataclasses.replace(message.mail, links=links)))
        return self.write(BULK, "mail_logs", "whole", items, lines)

    def amp_logs(self, now: int) -> list[Log]:
        """Dates over a week ahead get a log of their own, as their mail did: behind others, a feed replaces them."""
        logs = []
        for gateway, is_ahead in itertools.product(GATEWAYS, (False, True)):
            items = [item for item in self.unscanned
                     if item.key[0] == gateway.serial and (item.at > now + 7 * DAY) == is_ahead]
            lines = [(at + item.scan_shift_s, text) for item in items
                     for at, text in mail_log.message_lines(message_of(item)) if is_digest(text)]
            logs += [self.write(gateway, "scanner", "scan", items, lines)] if items else []
        self.unscanned = []
        return logs

    def releasable(self, gateway: Appliance, now: int) -> list[Item]:
        """After 90 days, muster takes a line with the same MID for a new message."""
        now += self.clock_errors_s[gateway]
        return [item for item in self.held if item.key[0] == gateway.serial and self.is_only_use(item)
                and now - 80 * DAY < item.at < now - HOUR]

    def quarantine_log(self, gateway: Appliance, items: list[Item], now: int) -> Log:
        """Each of the items is released and delivered, or expires."""
        lines: list[Line] = []
        for at, item in enumerate(items, now + self.clock_errors_s[gateway] - len(items)):
            message = message_of(item)
            hold = message.steps[0]
            actions = self.chance.choice(((Action.RELEASE, Action.DELIVER), (Action.EXPIRE,)))
            message.steps += (Step(at, action, hold.rids, quarantine=hold.quarantine) for action in actions)
            lines += (line for line in mail_log.message_lines(message) if line[0] == at)
            self.held.remove(item)
        return self.write(gateway, "mail_logs", "end", items, lines)

    def verdict_log(self, gateway: Appliance, file: File, now: int) -> Log:
        conviction = Conviction(now + self.clock_errors_s[gateway], gateway, file, self.chance.choice(outside.THREATS))
        verdict = Item((gateway.serial, 0, time_ms(gateway, conviction.at)), "mail", conviction)
        for item in itertools.chain.from_iterable(self.by_mid.values()):
            if file in logged_files(item):
                item.verdict = verdict
        self.file_version += 1
        return self.write(gateway, "scanner", "whole", [verdict], mail_log.conviction_lines(conviction))

    def forget_quarantine(self, gateway: Appliance) -> None:
        self.held = [item for item in self.held if item.key[0] != gateway.serial]

    # ---- The web ----

    def browse(self, at: int, person: Person, url: str, answer: Answer = Answer.PASSED) -> Item:
        request = dataclasses.replace(self.traffic.request(at, person, url, answer), proxy=PROXY1)
        return Item((PROXY1.serial, 0, at * 1000), "web" if answer is Answer.PASSED else "blocked", request)

    def write_requests(self, items: list[Item]) -> Log:
        lines = [line for item in items for line in access_log.request_lines(item.event)]
        return self.write(PROXY1, "access", "whole", items, lines)

    def access_log(self, begin: int, end: int, count: float) -> Log:
        items = []
        for at in self.moments(begin, end, count):
            answer = self.traffic.pick(ANSWERS)
            url = (SUPPLIER_LINK if self.chance.random() < 0.1 else
                   outside.link(self.chance, outside.firm_domain(outside.zipf(self.chance, outside.FIRMS))))
            items.append(self.browse(at, self.traffic.person(), url, answer))
        return self.write_requests(items)

    # ---- All of them ----

    def live_logs(self, begin: int, end: int) -> list[Log]:
        """Of the time between two moments of a right clock."""
        days, errors = (end - begin) / DAY, self.clock_errors_s
        logs = [self.mail_log(gateway, begin + errors[gateway], end + errors[gateway], self.numbers[gateway],
                              days * MAILS_A_DAY / len(GATEWAYS)) for gateway in GATEWAYS]
        logs.append(self.access_log(begin + errors[PROXY1], end + errors[PROXY1], days * REQUESTS_A_DAY))
        self.chance.shuffle(logs)
        return logs
