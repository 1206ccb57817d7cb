"""A gateway that numbers its messages and remembers them, and the verdict on what the cluster has made of them.

A message is *at risk* if one of its lines was sent where no receiver could have kept it, such as into the socket of a
process that was then killed. The test knows that by itself, so a gap that muster reports excuses nothing else:

1. No message is stored twice, none is invented, and no stored fact is false. Half an address is a false fact.
2. A message that was not at risk is stored whole.
3. A message that was at risk is stored whole, or a gap of its appliance touches it.
4. Every gap ends soon after a message that was at risk. It may begin much earlier: a feed saves the time of its last
   line only every few seconds, in which the log's clock runs for hours.

SPDX-License-Identifier: Apache-2.0
"""
import collections
import dataclasses
import random
from collections.abc import Iterable, Iterator

from testenv.cluster import Node
from testenv.log_lines import stamp

GAP_LAG_S = 900
SILENT = "lost in silence"
FIRST_MID = 100_000
MANY_RECIPIENTS = 30
NAMES = ("al", "bea", "carlos", "dominique", "evangelina.lee")

Fact = tuple[str, object]
Period = tuple[float, float]  # In seconds. Both bounds are included.


@dataclasses.dataclass
class Message:
    mid: int
    facts: set[Fact]
    first_s: int
    last_s: int
    is_at_risk: bool = False


@dataclasses.dataclass(frozen=True)
class Line:
    at_s: int
    text: str
    message: Message | None = None


class Gateway:
    """One that writes a mail log. `zone_s` is the offset of its syslog from UTC."""
    log = "mail_logs"

    def __init__(self, name: str, seed: int, zone_s: int = 0) -> None:
        self.name, self.serial, self.zone_s = name, f"SN-{name.upper()}", zone_s
        self.chance = random.Random(f"{seed} {name}")
        self.messages: dict[int, Message] = {}
        self.lines: list[Line] = []  # The whole log.
        self.unfinished: list[tuple[Message, list[str]]] = []
        self.newest_mid = 0  # Of the last message that has ended.

    def tell(self, mid: int, at_s: int, people: list[str]) -> tuple[list[str], set[Fact]]:
        """The lines of a message, and the facts that only this kind of log has."""
        link, rids = f"https://shop.test/order/{mid}", ", ".join(map(str, range(len(people))))
        return [f"New SMTP ICID {mid} interface Data 1 (192.0.2.1) address {address_of(mid)} reverse dns host "
                "mx.shop.test verified yes",
                f"Start MID {mid} ICID {mid}",
                f"MID {mid} ICID {mid} From: <s{mid}@shop.test>",
                *(f"MID {mid} ICID {mid} RID {rid} To: <{person}>" for rid, person in enumerate(people)),
                f"MID {mid} Message-ID '<{mid}@shop.test>'",
                f"MID {mid} Subject 'Order {mid} is on its way'",
                f"ICID {mid} close",
                f"MID {mid} attachment '{mid}.pdf'",
                f"MID {mid} URL {link} has reputation 0.0 matched Condition: URL Reputation Rule",
                f"Delivery start DCID {mid} MID {mid} to RID [{rids}]",
                f"Message done DCID {mid} MID {mid} to RID [{rids}]",
                f"Message finished MID {mid} done"], {("link", link), ("file", f"{mid}.pdf")}

    def receive(self, at_s: int, recipients: int) -> tuple[Message, list[str]]:
        mid = FIRST_MID + len(self.messages)
        people = [f"{self.chance.choice(NAMES)}.{rid}.{mid}@corp.test" for rid in range(recipients)]
        texts, facts = self.tell(mid, at_s, people)
        facts |= {("sender", f"s{mid}@shop.test"), ("sender_ip", address_of(mid)), ("complete", True),
                  ("message_id", f"<{mid}@shop.test>"), ("subject", f"Order {mid} is on its way"),
                  *((kind, person) for person in people for kind in ("recipient", "delivered"))}
        self.messages[mid] = Message(mid, facts, at_s, at_s)
        return self.messages[mid], texts

    def write(self, at_s: int, count: int, has_long: bool = False, leaves_open: bool = True) -> list[Line]:
        """The lines of one second, mixed: the ends of the messages before, and `count` new ones. Some of those end
        only with the next call. With `has_long`, every third has many recipients."""
        due, self.unfinished = self.unfinished, []
        for number in range(count):
            message, texts = self.receive(at_s, MANY_RECIPIENTS if has_long and number % 3 == 0 else
                                          self.chance.randint(1, 3))
            if leaves_open and number > 0 and len(texts) > 1 and self.chance.random() < 0.5:
                pause = self.chance.randrange(2, len(texts))
                self.unfinished.append((message, texts[pause:]))
                texts = texts[:pause]
            due.append((message, texts))
        lines, open_mids = [], {message.mid for message, _ in self.unfinished}
        while due:
            place = self.chance.randrange(min(len(due), 4))
            message, texts = due[place]
            message.last_s = at_s
            lines.append(Line(at_s, texts.pop(0), message))
            if not texts:
                del due[place]
                self.newest_mid = self.newest_mid if message.mid in open_mids else message.mid
        self.lines += lines
        return lines

    def as_syslog(self, line: Line) -> bytes:
        return f"<22>{stamp(line.at_s + self.zone_s)[4:-5]} {self.name} mail_logs: Info: {line.text}".encode()

    def as_file(self, lines: Iterable[Line]) -> bytes:
        """In UTC."""
        return "".join(f"{stamp(line.at_s)} Info: {line.text}\n" for line in lines).encode()

    def header(self, at_s: int) -> bytes:
        return self.as_file(Line(at_s, text) for text in (
            "Begin Logfile", f"Version: 15.5.1-055 SN: {self.serial}", "Time offset from UTC: 0 seconds"))


class CefGateway(Gateway):
    """One that writes a consolidated event log. Only a line with many recipients is longer than 1,024 bytes."""
    log = "cef"

    def tell(self, mid: int, at_s: int, people: list[str]) -> tuple[list[str], set[Fact]]:
        return [f"CEF:0|Cisco|C300V Secure Email Gateway Virtual|15.5.1-055|ESA_CONSOLIDATED_LOG_EVENT|"
                f"Consolidated Log Event|5|deviceExternalId={self.serial} ESAMID={mid} ESAICID={mid} ESADCID={mid} "
                f"end={stamp(at_s)} start={stamp(at_s)} "
                f"ESAASVerdict=NEGATIVE ESAAVVerdict=NEGATIVE deviceDirection=0 suser=s{mid}@shop.test act=DELIVERED "
                f"cs4Label=ExternalMsgID cs4='<{mid}@shop.test>' duser={';'.join(people)} shost=mx.shop.test "
                f"src={address_of(mid)} msg='Order {mid} is on its way'"], set()

    def as_syslog(self, line: Line) -> bytes:
        return f"<22>{stamp(line.at_s)[4:-5]} {self.name} cef_logs: {line.text}".encode()

    def as_file(self, lines: Iterable[Line]) -> bytes:
        return "".join(f"{stamp(line.at_s)}: {line.text}\n" for line in lines).encode()

    def header(self, at_s: int) -> bytes:
        return b""


def address_of(mid: int) -> str:
    return f"198.51.100.{mid % 250 + 1}"


# ---- What the cluster has ----

def stored_records(node: Node, serial: str) -> Iterator[dict]:
    query = {"serial": serial, "limit": 1000}
    while True:
        page = node.call("records.search", query)
        yield from (row["record"] for row in page.get("records", []))
        if not page.get("more"):
            return
        query.update(before_sequence=page["next"], before_time_ms=page.get("next_time_ms", 0))


def has_newest(node: Node, gateway: Gateway) -> bool:
    query = {"serial": gateway.serial, "key": "query", "value": f"mid:{gateway.newest_mid}", "limit": 1}
    return any(row["record"].get("complete") for row in node.call("records.search", query).get("records", []))


def open_gaps(node: Node, serial: str) -> list[Period]:
    """A gap without a serial number is one of every appliance."""
    return [(gap["from_ms"] / 1000, gap["until_ms"] / 1000)
            for gap in node.call("gaps.list", {"all": True}).get("gaps", [])
            if gap["state"] in ("open", "waiting") and gap.get("serial", "") in ("", serial)]


def facts_of(record: dict) -> set[Fact]:
    outcomes = record.get("outcomes", [])
    facts = {*((name, record.get(name)) for name in ("sender", "sender_ip", "message_id", "subject", "complete")),
             *(("recipient", person) for person in record.get("recipients", [])),
             *((one["disposition"], one.get("recipient")) for one in outcomes if one.get("disposition") == "delivered"),
             *(("file", one.get("name")) for one in record.get("attachments", [])),
             *(("link", one["value"]) for one in record.get("observables", []) if one["type"] == "url")}
    return {(name, value) for name, value in facts if value}


# ---- The verdict ----

def has_cause(gateway: Gateway, gap: Period) -> bool:
    from_s, until_s = gap
    return from_s >= gateway.lines[0].at_s - GAP_LAG_S and any(
        one.is_at_risk and one.first_s <= until_s <= one.last_s + GAP_LAG_S for one in gateway.messages.values())


class Verdict:
    """`faults` has the examples of each broken rule; `excused` counts the messages that rule 3 excuses."""

    def __init__(self, gateway: Gateway, records: Iterable[dict], gaps: list[Period]) -> None:
        self.gateway, self.gaps, self.excused = gateway, gaps, 0
        self.faults: dict[str, list[str]] = collections.defaultdict(list)
        stored = collections.defaultdict(list)
        for record in records:
            stored[record.get("mid", 0)].append(record)
        for mid in stored.keys() - gateway.messages.keys():
            self.faults["invented"].append(f"MID {mid}")
        for message in gateway.messages.values():
            self.judge(message, stored[message.mid])
        for from_s, until_s in gaps:
            if not has_cause(gateway, (from_s, until_s)):
                self.faults["gaps without a cause"].append(f"{stamp(from_s)} to {stamp(until_s)}")

    def judge(self, message: Message, records: list[dict]) -> None:
        name = f"MID {message.mid} of {stamp(message.first_s)}"
        facts = set().union(*map(facts_of, records))
        if len(records) > 1:
            self.faults["stored twice"].append(name)
        if facts - message.facts:
            self.faults["with false facts"].append(f"{name} has {sorted(facts - message.facts)}")
        if not message.facts - facts:
            if not any(message.first_s * 1000 == record["start_ms"] for record in records):
                self.faults["with a wrong time"].append(f"{name} begins {stamp(records[0]['start_ms'] / 1000)}")
            return
        name += f" lacks {sorted({kind for kind, _ in message.facts - facts})}" if records else " is missing"
        if not message.is_at_risk:
            self.faults["lost without a cause"].append(name)
        elif not any(from_s <= message.last_s and message.first_s <= until_s for from_s, until_s in self.gaps):
            self.faults[SILENT].append(name)
        else:
            self.excused += 1

    def __str__(self) -> str:
        messages = self.gateway.messages.values()
        return "\n".join([
            f"{self.gateway.name}: {len(messages)} messages, {sum(one.is_at_risk for one in messages)} at risk, "
            f"{self.excused} lost in {len(self.gaps)} gaps",
            *(f"    {len(found)} {fault}: {'; '.join(dict.fromkeys((found[0], found[-1])))}"
              for fault, found in self.faults.items()),
            *(f"    gap {stamp(from_s)} to {stamp(until_s)}" for from_s, until_s in self.gaps if self.faults)])


def verdict_on(node: Node, gateway: Gateway) -> Verdict:
    return Verdict(gateway, stored_records(node, gateway.serial), open_gaps(node, gateway.serial))
