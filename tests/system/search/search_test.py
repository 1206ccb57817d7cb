"""Searches and counts equal a plain filter over whole messages, in whatever order and batches their records arrive.

SPDX-License-Identifier: Apache-2.0
"""
import dataclasses
import random
from typing import Any

from testenv.cluster import Node
from testenv.rpc import RpcClient, Unpacker, pack
from testenv.wait import check, check_equal

DAY_MS = 86_400_000
FROM_MS = 1_767_225_600_000
MESSAGES = 700  # Enough that counts use the index.
UNKNOWN = 2**64 - 1
Record = dict[str, Any]
Fact = tuple[str, str]


@dataclasses.dataclass
class Message:
    mid: int
    start_ms: int
    facts: set[Fact]  # The questions that it answers.
    records: list[Record]


def make_message(chance: random.Random, mid: int) -> Message:
    """It is quarantined. It may be released days later, and a scanner's log may give digests."""
    start_ms = FROM_MS + chance.randrange(3 * DAY_MS)

    def record(at_ms: int, **fields: Any) -> Record:
        return {"serial": "S", "mid": mid, "revision": at_ms, "start_ms": at_ms, "last_ms": at_ms, **fields}

    def some(many: int) -> list[int]:
        return chance.sample(range(many), many - 5 if chance.random() < 0.03 else 1)

    domain = f"s{chance.randrange(2)}.example"
    firms, words, networks = some(45), some(100), some(50)
    facts = {("sender", f"ann@{domain}"), ("sender", f"@{domain}"), ("class", "mail"),
             *(("recipient", f"@a.b.c.d.firm{i}.example") for i in firms), *(("mailbox", f"u{i}x") for i in firms),
             *(("subject", f"word{i}") for i in words), *(("network", f"10.{i}.0.0/16") for i in networks)}
    records = [record(start_ms, last_ms=start_ms + 9, started=True, disposition="quarantined", sender=f"ann@{domain}",
                      recipients=[f"u{i}x@a.b.c.d.firm{i}.example" for i in firms], recipient_count=len(firms),
                      subject=" ".join(f"word{i}" for i in words),
                      observables=[{"type": "ip", "value": f"10.{i}.0.1", "internal": True} for i in networks])]
    for i in range(80 if mid == 1 else chance.randrange(2)):
        records.append(record(start_ms + DAY_MS + i, disposition="quarantined"))
    if mid == 1 or chance.random() < 0.6:
        records.append(record(start_ms + 2 * DAY_MS, disposition="delivered", finished=True))
    facts.add(("result", records[-1]["disposition"]))
    for i in chance.sample(range(3), chance.randrange(3)):
        facts.add(("sha256", str(i) * 64))
        records.append(record(start_ms + 5, revision=start_ms - 1 - i, disposition="pending", supplement=True,
                              observables=[{"type": "sha256", "value": str(i) * 64}]))
    return Message(mid, start_ms, facts, records)


def submit(node: Node, chance: random.Random, messages: list[Message]) -> None:
    """The records of a message arrive close together or far apart. Up to four batches are in flight."""
    records = sorted((record for message in messages for record in message.records),
                     key=lambda record: record["mid"] + chance.uniform(0, chance.choice((3, 20, 400))))
    with RpcClient(node.socket, 120) as client:
        while records:
            requests = []
            while records and len(requests) < 4:
                size = chance.randint(1, 30)
                requests.append(pack([0, len(requests), "records.submit",
                                      [{"records": records[:size], "deadline_ms": 60_000}]]))
                del records[:size]
            client.stream.sendall(b"".join(requests))
            for _ in requests:
                check_equal("the error of a submission", Unpacker(client.take).value()[2], None)


def search(node: Node, question: Record) -> list[int]:
    found: list[int] = []
    page = {"more": True, "next": 0}
    while page.get("more"):
        page = node.call("records.search", {**question, "limit": 70, "before_sequence": page["next"]})
        found += [row["record"]["mid"] for row in page.get("records", [])]
    return sorted(found)


def compare(node: Node, messages: list[Message], facts: list[Fact], day: int | None) -> list[str]:
    """What is wrong in the answers to one question."""
    question: Record = {"also": [{"key": key, "value": value} for key, value in facts]}
    if day is not None:
        question.update(since_ms=FROM_MS + day * DAY_MS, until_ms=FROM_MS + (day + 1) * DAY_MS - 1)
    expected = [message.mid for message in messages if message.facts.issuperset(facts)
                and day in (None, (message.start_ms - FROM_MS) // DAY_MS)]
    found = search(node, question)
    count = node.call("report.count", question)["count"]
    by_parts = any(key in ("mailbox", "subject", "network") or value[0] == "@" for key, value in facts)
    if found == expected and (count == len(expected) or by_parts and count == UNKNOWN):
        return []
    return [f"{facts}, day {day}: {len(expected)} expected, {len(found)} found, {count} counted"]


def test_answers_equal_a_plain_filter(node: Node) -> None:
    chance = random.Random(12)
    messages = [make_message(chance, mid) for mid in range(1, MESSAGES + 1)]
    submit(node, chance, messages)
    wrong = []
    for _ in range(80):
        facts = chance.sample(sorted(chance.choice(messages).facts), chance.randint(1, 3))
        wrong += compare(node, messages, facts, chance.choice((None, 0, 1, 2, 3)))
    check(not wrong, f"{len(wrong)} wrong answers:\n" + "\n".join(wrong))
