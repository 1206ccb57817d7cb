"""Rare situations, each on a gateway of its own: muster tells what happened there, however the logs are cut.

SPDX-License-Identifier: Apache-2.0
"""
import collections
import contextlib
import datetime
import fcntl
import itertools
import json
import os
import pathlib
import pty
import struct
import subprocess
import termios
import urllib.parse
from typing import Any

import pytest

from answers import csv_cells
from installation import PASSING, Browser, Cloud, Cluster, Installation, World, check, password_of, wait_for
from testenv.log_lines import digest, stamped, verdict_line
from testenv.releases import release_build

JUNE = datetime.datetime(2025, 6, 3, 10, tzinfo=datetime.timezone.utc).timestamp()
DAY = 86400
ANN, BOB, CARLA = (f"{name}@corp.example" for name in ("ann", "bob", "carla"))
Row = dict[str, Any]


def at(seconds: float, *lines: str) -> list[str]:
    return stamped(JUNE + seconds, lines).split("\n")[:-1]


def connects(icid: int, address: str = "203.0.113.40", name: str = "unknown") -> str:
    return (f"New SMTP ICID {icid} interface Data 1 (192.0.2.10) address {address} reverse dns host {name} "
            f"verified {'no' if name == 'unknown' else 'yes'}")


def envelope(mid: int, icid: int, sender: str, *recipients: str) -> list[str]:
    return [f"MID {mid} ICID {icid} From: <{sender}>",
            *(f"MID {mid} ICID {icid} RID {rid} To: <{one}>" for rid, one in enumerate(recipients))]


def arrives(mid: int, subject: str, *recipients: str, sender: str = "mia@partner.test") -> list[str]:
    icid = 100 + mid
    return [connects(icid), f"Start MID {mid} ICID {icid}", *envelope(mid, icid, sender, *recipients),
            f"MID {mid} Subject '{subject}'", f"MID {mid} ready 5120 bytes from <{sender}>", f"ICID {icid} close"]


def finishes(mid: int) -> str:
    return f"Message finished MID {mid} done"


def leaves(mid: int, count: int = 1) -> list[str]:
    rids = list(range(count))
    return [f"New SMTP DCID {mid} interface 192.0.2.10 address 192.0.2.25 port 25",
            f"Message done DCID {mid} MID {mid} to RID {rids}", f"MID {mid} RID {rids} Response 'ok'", finishes(mid)]


def rewritten(mid: int, copy: int) -> list[str]:
    return [f"MID {mid} rewritten to MID {copy} by add-heading filter 'External'", finishes(mid)]


def split_off(mid: int, copy: int, recipient: str) -> list[str]:
    return [f"MID {mid} was split creating MID {copy} due to a per-recipient policy Staff in the inbound table",
            *envelope(copy, 0, "mia@partner.test", recipient)]


def held_as_spam(mid: int) -> list[str]:
    return [f"MID {mid} using engine: CASE spam positive", f"ISQ: Quarantined MID {mid}", finishes(mid)]


def released_by(mid: int, copy: int, recipient: str) -> list[str]:
    return [f"Start MID {copy} ICID 0 (ISQ Released Message)", f"ISQ: Reinjected MID {mid} as MID {copy}",
            *envelope(copy, 0, "mia@partner.test", recipient), *leaves(copy)]


class Gateway:
    def __init__(self, site: Installation, serial: str, **params: bool) -> None:
        self.site, self.serial, self.params = site, serial, params

    def feed(self, lines: list[str], *options: str) -> None:
        """By a feed that knows nothing of the earlier files."""
        log = pathlib.Path(self.site.world.directory, "situation.log")
        log.write_text("".join(f"{line}\n" for line in lines))
        self.site.run("muster-feed", *(options or ("--serial", self.serial)), log, zone="UTC")

    def call(self, method: str, text: str, **more: int) -> Row:
        """Merging hundreds of revisions takes seconds of processor time, so the deadline is the longest."""
        params = {"key": "query", "value": text, "serial": self.serial, "deadline_ms": 120_000, **self.params, **more}
        return self.site.node.call(method, params, 125)

    def rows(self, text: str = "") -> list[Row]:
        """Oldest first. The count agrees."""
        text = text or f"serial:{self.serial}"
        page = self.call("records.search", text, limit=500)
        rows = page.get("records", [])
        while page.get("more"):
            page = self.call("records.search", text, limit=500, before_sequence=page["next"],
                             before_time_ms=page["next_time_ms"])
            rows += page.get("records", [])
        wait_for(f"{text} is counted as {len(rows)}", lambda: self.call("report.count", text)["count"] == len(rows), 20)
        return sorted(rows, key=lambda row: (row["record"]["start_ms"], row["record"]["mid"]))

    def same(self, what: str, told: object, expected: object) -> None:
        check(told == expected, f"{self.serial}, {what}:\n  muster: {told}\n  truth:  {expected}")

    def has(self, text: str, *expected: tuple[int, str, dict[str, str]]) -> None:
        """Each message as its MID, its subject, and what became of it for whom."""
        records = [row["record"] for row in self.rows(text)]
        self.same(text, [(one["mid"], one.get("subject", ""),
                          {to.get("recipient"): to["disposition"] for to in one.get("outcomes", [])})
                         for one in records], list(expected))

    def finds(self, text: str, *mids: int) -> None:
        self.same(text, [row["record"]["mid"] for row in self.rows(text)], list(mids))

    def ranking(self, key: str, text: str = "") -> Row:
        search = {"search": {"key": "query", "value": text}} if text else {}
        return self.site.node.call("report.top", {"kind": key, "from_ms": 1, "until_ms": round(JUNE + 99 * DAY) * 1000,
                                                  "serial": self.serial, **search})

    def top(self, key: str, text: str = "") -> dict[str, int]:
        return {row["value"]: row["messages"] for row in self.ranking(key, text).get("values", [])}

    def is_proven(self, key: str, text: str = "") -> bool:
        return self.ranking(key, text).get("exact", False)

    def affected(self, text: str) -> Row:
        search = {"key": "query", "value": text, "serial": self.serial}
        return self.site.node.call("report.affected", {"search": search})

    def offers(self, text: str, change: str) -> dict[str, int]:
        """Each offer's text finds as many as it says."""
        offers = [one for one in self.call("records.explain", text).get("offers", []) if one["change"] == change]
        for offer in offers:
            self.same(offer["query"], len(self.rows(offer["query"])), offer["count"])
        return {offer["value"]: offer["count"] for offer in offers}

    def on_terminal(self, *words: str) -> str:
        """What people see of `muster`, with its notes."""
        screen, terminal = pty.openpty()
        fcntl.ioctl(terminal, termios.TIOCSWINSZ, struct.pack("HHHH", 50, 250, 0, 0))
        world, seen = self.site.world, b""
        with subprocess.Popen([world.program("muster"), "--socket", self.site.node.socket, *words, "--serial",
                               self.serial], env=world.environment(), stdout=terminal, stderr=terminal):
            os.close(terminal)
            with contextlib.suppress(OSError):
                while more := os.read(screen, 4096):
                    seen += more
        os.close(screen)
        return seen.decode()


@pytest.fixture(scope="module")
def shared_site(module_world: World) -> Installation:
    return Installation(module_world)


@pytest.fixture
def one(request: pytest.FixtureRequest) -> Gateway:
    """A gateway named after the test. It shares its node, unless the test is marked `alone` or is repeated."""
    is_alone = request.node.get_closest_marker("alone") or request.config.getoption("count") > 1
    return Gateway(request.getfixturevalue("site" if is_alone else "shared_site"),
                   request.node.originalname.removeprefix("test_"))


# ---- A message is counted once, and whole ----

def test_reset_then_copy(one: Gateway) -> None:
    one.feed(at(0, *arrives(2, "Pills", ANN), *held_as_spam(2)) +
             at(17 * DAY, *arrives(1, "Order", BOB), *rewritten(1, 2), *leaves(2)))
    one.has("mid:2", (2, "Pills", {ANN: "quarantined"}), (2, "Order", {BOB: "delivered"}))


def test_copy_then_reset(one: Gateway) -> None:
    one.feed(at(0, *arrives(1, "Contract", ANN), *rewritten(1, 2), 'MID 2 quarantined to "Legal" (DLP violation)') +
             at(17 * DAY, *arrives(2, "Order", BOB), *leaves(2)))
    one.has("mid:2", (2, "Contract", {ANN: "quarantined"}), (2, "Order", {BOB: "delivered"}))


def test_relatives_after_a_reset(one: Gateway) -> None:
    """The story of a message has no other use of its relatives' MIDs."""
    def notice(mid: int, source: int) -> list[str]:
        return [f"Start MID {mid} ICID 0", f"MID {mid} was generated based on MID {source} by notify filter 'Tell'",
                *envelope(mid, 0, "gateway@corp.example", CARLA), *leaves(mid)]

    one.feed(at(0, *(line for mid in (1, 2, 3) for line in (*arrives(mid, "Old", ANN), *leaves(mid))),
                *arrives(4, "Held", ANN), *held_as_spam(4)) + at(DAY, *notice(5, 4)) +
             at(17 * DAY, *arrives(1, "New", BOB), *notice(3, 1), *rewritten(1, 2), *leaves(2)))
    new, held = [(17, 1), (17, 2), (17, 3)], [(0, 4), (1, 5)]
    for mid, story in {1: [(0, 1), *new], 2: [(0, 2), *new], 3: [(0, 3), *new], 4: held, 5: held}.items():
        rows = one.site.node.call("records.show", {"serial": one.serial, "mid": mid})["records"]
        one.same(f"the days and MIDs in the story of {mid}",
                 [((row["record"]["start_ms"] // 1000 - JUNE) // DAY, row["record"]["mid"]) for row in rows], story)


def test_reset_and_end_first(one: Gateway) -> None:
    old = at(0, *arrives(1, "Order", ANN), *leaves(1))
    new = at(17 * DAY, *arrives(1, "Invoice", BOB), *leaves(1))
    for gateway, files in ((one, [old, new[-2:], new[:-2]]), (Gateway(one.site, "joined"), [old + new[-2:], new[:-2]])):
        for lines in files:
            gateway.feed(lines)
        gateway.has("mid:1", (1, "Order", {ANN: "delivered"}), (1, "Invoice", {BOB: "delivered"}))


def test_reset_after_a_cut_message(one: Gateway) -> None:
    for lines in (at(0, *arrives(1, "First", ANN)), at(60, *leaves(1)),
                  at(10 * DAY + 60, *leaves(1)), at(10 * DAY, *arrives(1, "Second", BOB))):
        one.feed(lines)
    one.has("", (1, "First", {ANN: "delivered"}), (1, "Second", {BOB: "delivered"}))


def scanned(mid: int, name: str) -> str:
    return (f"Response received for file reputation query from Cloud. File Name = '{name}', MID = {mid}, "
            "Disposition = MALICIOUS, Malware = W32.Test, Reputation Score = 1, "
            f"sha256 = {f'{name}{mid}'.encode().hex():0>64}, upload_action = 1")


def passed(mid: int, name: str, sha256: str) -> str:
    return (f"Response received for file reputation query from Cloud. File Name = '{name}', MID = {mid}, "
            f"Disposition = FILE UNKNOWN, Malware = None, Analysis Score = 0, sha256 = {sha256}, upload_action = 1")


def in_five_parts(mid: int, subject: str, start: int) -> list[list[str]]:
    """Three of the mail log and two of a scanner's, whose clock is a little ahead."""
    return [at(start, *arrives(mid, subject, ANN, BOB)),
            at(start + 600, f"Message done DCID {mid} MID {mid} to RID [0]"),
            at(start + 900, f"Message done DCID {mid + 500} MID {mid} to RID [1]", finishes(mid)),
            at(start + 2, scanned(mid, f"{subject}.exe")), at(start + 902, scanned(mid, f"{subject}.zip"))]


def test_reset_in_every_order(one: Gateway) -> None:
    """Each MID has its parts in another order. The logs from before the reset come first, or are imported later."""
    orders = list(itertools.permutations(range(5)))
    uses = [("first", 0), ("second", 10 * DAY)]
    for gateway, in_turn in ((one, uses), (Gateway(one.site, "backfilled"), uses[::-1])):
        for (subject, start), step, parts in itertools.product(in_turn, range(5), ((0, 1, 2), (3, 4))):
            gateway.feed([line for mid, order in enumerate(orders, 1) if order[step] in parts
                          for line in in_five_parts(mid, subject, start + 1000 * mid)[order[step]]])
        for subject, _ in uses:
            whole = [(mid, subject, {ANN: "delivered", BOB: "delivered"}) for mid in range(1, len(orders) + 1)]
            for text in (f"subject:{subject}", f"file:{subject}.exe", f"file:{subject}.zip"):
                gateway.has(text, *whole)
        gateway.same("all messages", len(gateway.rows()), 2 * len(orders))


@pytest.mark.alone
def test_reset_while_held(one: Gateway) -> None:
    """A scanner's line on the later message does not join the two, even if it is stamped a second early."""
    old = at(0, *arrives(1, "Old", ANN), *held_as_spam(1))
    new = at(10 * DAY, *arrives(1, "New", BOB)) + at(10 * DAY + 5, *leaves(1))
    gateways = []
    for second in (-1, 2):
        for number, files in enumerate(itertools.permutations([old, new, at(10 * DAY + second, scanned(1, "a.exe"))])):
            gateway = Gateway(one.site, f"held{second}_{number}")
            for lines in files:
                gateway.feed(lines)
            gateway.has("", (1, "Old", {ANN: "quarantined"}), (1, "New", {BOB: "delivered"}))
            if files[-1] is not new:  # Else the line was read when nothing showed that the MID is reused.
                gateway.has("file:a.exe", (1, "New", {BOB: "delivered"}))
            gateway.has("subject:Old", (1, "Old", {ANN: "quarantined"}))
            gateways.append(gateway)
    days = (datetime.datetime.now(datetime.timezone.utc).timestamp() - JUNE) // DAY - 5
    one.site.node.muster("retention", "set", "mail", str(int(days)), "--yes")
    search = {"key": "query", "value": "subject:Old"}
    wait_for("the old mail is deleted", lambda: not one.site.node.call("records.search", search).get("records"), 60)
    for gateway in gateways:
        gateway.has("file:a.exe", (1, "New", {BOB: "delivered"}))


@pytest.mark.alone
def test_reset_with_scanner_ahead(one: Gateway) -> None:
    """The line was stored as of the earlier message. It is listed, and retention deletes all in one step."""
    for lines in (at(0, *arrives(1, "Old", ANN)), at(10 * DAY + 2, scanned(1, "a.exe")), at(5, *leaves(1))):
        one.feed(lines)
    one.same("the rows", len(one.call("records.search", "mid:1")["records"]), 2)
    one.feed(at(10 * DAY, *arrives(1, "New", BOB)) + at(10 * DAY + 5, *leaves(1)))
    one.site.node.muster("retention", "set", "mail", "30", "--yes")
    wait_for("both are deleted", lambda: not one.call("records.search", "mid:1").get("records"), 60)


def test_reset_within_a_scanner_log(one: Gateway) -> None:
    """The first use of each even MID is held. There are more than a count examines one by one."""
    uses = [(mid, name, start + 60 * mid, name == "old" and mid % 2 == 0)
            for name, start in (("old", 0), ("new", 10 * DAY)) for mid in range(1, 101)]
    mail = [line for mid, name, start, is_held in uses for line in
            at(start, *arrives(mid, name, ANN)) + at(start + 5, *(held_as_spam if is_held else leaves)(mid))]
    scans = [line for mid, name, start, _ in uses for line in at(start + 2, scanned(mid, f"{name}.exe"))]
    halves = ([line for line in mail if line[:10] == day[:10]] for day in (mail[0], mail[-1]))
    orders = {"after": (mail, scans), "before": (scans, mail), "between": (next(halves), scans, next(halves))}
    for order, files in orders.items():
        gateway = Gateway(one.site, f"scanned_{order}")
        for lines in files:
            gateway.feed(lines)
            gateway.rows("subject:old")
        for wanted in ("old", "new"):
            whole = [(mid, name, {ANN: "quarantined" if is_held else "delivered"})
                     for mid, name, _, is_held in uses if name == wanted]
            gateway.has(f"subject:{wanted}", *whole)
            # Held mail that is stored behind a later scan of its MID has that file's keys too
            # (server/merge/message_merge.h).
            is_exact = (order, wanted) != ("before", "new")
            gateway.has(f"file:{wanted}.exe" + ("" if is_exact else " not result:quarantined"), *whole)


def test_scanned_again_days_later(one: Gateway) -> None:
    one.feed(at(0, *arrives(1, "Order", ANN), 'MID 1 quarantined to "Policy" (content filter:Hold)', finishes(1)) +
             at(5 * DAY, scanned(1, "a.exe"), 'MID 1 released from quarantine "Policy" (manual) t=1',
                *rewritten(1, 2), *leaves(2)))
    one.has("file:a.exe result:delivered", (2, "Order", {ANN: "delivered"}))


def test_scanned_before_it_was_copied(one: Gateway) -> None:
    """The answers are those of one log with all lines, whenever the scanner's own log is read, and how often."""
    head = at(0, *arrives(1, "Order", ANN, BOB))
    scan = at(1, scanned(1, "a.exe"))
    ends = {"rewritten": (at(3, *rewritten(1, 2), *rewritten(2, 3), *leaves(3, 2)), [3]),
            "split": (at(3, *split_off(1, 2, ANN), *split_off(1, 3, BOB), finishes(1), *leaves(2), *leaves(3)), [2, 3]),
            "released": (at(3, *held_as_spam(1)) + at(5 * DAY, *released_by(1, 2, ANN), *released_by(1, 3, BOB)),
                         [2, 3])}
    for name, (end, copies) in ends.items():
        orders = ([head + scan + end], [scan, head + end], [head + end, scan], [head, scan, end], [head, end, scan],
                  [head + end + scan], [head + end[:1] + scan + end[1:]])
        for number, files in enumerate(orders):
            gateway = Gateway(one.site, f"copied_{name}{number}")
            for lines in files:
                gateway.feed(lines)
            gateway.finds("file:a.exe result:delivered", *copies)
            gateway.finds("class:threat", *copies)
            gateway.same("the threats", list(gateway.top("threat").values()), [1])
            last = one.site.node.call("export.status")["produced"]
            gateway.feed(files[0] if len(files) == 1 else scan)
            gateway.same("the last record", one.site.node.call("export.status")["produced"], last)


def test_scanned_after_it_was_copied(one: Gateway) -> None:
    """By more than zones differ, so only malware reaches the copy. No scan reaches the copy of a MID's other use."""
    for start, subject in ((0, "Old"), (10 * DAY, "New")):
        one.feed(at(start, *arrives(1, subject, ANN, BOB), *split_off(1, 2, BOB), *leaves(2)) +
                 at(start + 2 * DAY, *leaves(1)))
    one.feed(at(DAY + 60, passed(1, "late.pdf", digest(1))) + at(10 * DAY, scanned(1, "new.exe")))
    one.finds("file:late.pdf", 1)
    one.feed(at(DAY + 120, scanned(1, "late.exe")))
    for name, subject in (("late.exe", "Old"), ("new.exe", "New")):
        one.finds(f"file:{name}", 1, 2)
        one.finds(f"file:{name} subject:{subject}", 1, 2)


def test_a_late_verdict_on_many_split_emails(one: Gateway) -> None:
    """The sweep takes several steps, which end among the copies of an email. No original has a scan."""
    sha256 = digest("swept")
    emails = {mid: dict(enumerate(people(5 + mid % 7), mid + 1)) for mid in range(20, 1620, 20)}
    one.feed([line for mid, people_of in emails.items() for line in at(
        mid, *arrives(mid, "Order", *people_of.values()),
        *(line for copy, to in people_of.items()
          for line in (*split_off(mid, copy, to), passed(copy, "a.doc", sha256), *leaves(copy))), finishes(mid))])
    one.feed(at(DAY, verdict_line(sha256, round(JUNE) + DAY)))
    copies = [copy for people_of in emails.values() for copy in people_of]
    wait_for("the sweep", lambda: one.call("report.count", "class:threat result:delivered")["count"] >= len(copies), 60)
    one.finds("class:mail class:threat", *copies)
    one.finds("file:a.doc", *copies)


def test_scanned_with_many_copies(one: Gateway) -> None:
    """As many as the manual promises, in width and in depth."""
    copies = dict(enumerate(people(32), 2))
    one.feed(at(0, *arrives(1, "Order", *copies.values()),
                *(line for copy, to in copies.items() for line in (*split_off(1, copy, to), *leaves(copy))),
                finishes(1), *arrives(50, "Order", ANN),
                *(line for mid in range(50, 54) for line in rewritten(mid, mid + 1)), *leaves(54)))
    one.feed(at(0, scanned(1, "a.exe"), scanned(50, "a.exe")))
    one.finds("file:a.exe class:threat result:delivered", *copies, 54)


@pytest.mark.alone
def test_withheld_in_a_scan(one: Gateway) -> None:
    """A scan has neither the subject nor the recipients of its message."""
    cloud = one.site.cloud
    cases = (("subjects", "Dismissal"), ("subjects", "解雇通知書"), ("recipients", "ann=corp.example"))
    for mid, (omission, secret) in zip((10, 20, 30), cases):
        one.site.node.call("export.omit", {"omitted": f"nothing,{omission}"})
        cloud.post("/transcript", {})
        one.feed(at(0, *arrives(mid, secret if omission == "subjects" else "Order", ANN), *rewritten(mid, mid + 1),
                    scanned(mid, f"{secret}.htm"), *leaves(mid + 1)))
        wait_for("all is exported", lambda: not one.site.node.call("export.status")["pending"])
        sent = cloud.json("/transcript")["transcript"]
        check(f"Message {mid + 1} of {one.serial}: scanned" in sent and secret not in sent, sent)
        one.feed(at(0, scanned(mid + 5, f"{secret}.pdf")))
        headers = {"Authorization": one.site.relay_secret, "Origin": None, "Sec-Fetch-Site": None}
        told = [one.site.relay.ask("POST", "/observe/observables", [{"type": "file_name", "value": name}], headers)[2]
                for name in (f"{secret}.pdf", "unknown.pdf")]
        one.same("the relay's answer on a scan without its message", *told)


def test_idle_scanner_lines(one: Gateway) -> None:
    """Of the four lines about each file, one is worth a record."""
    def about(name: str) -> list[str]:
        result = scanned(1, name)
        return [f"File reputation query initiating. File Name = '{name}', MID = 1, File Size = 4096 bytes, "
                "File Type = application/pdf", result.replace("MALICIOUS, Malware = W32.Test", "CLEAN, Malware = None"),
                f"File not uploaded for analysis.  MID = 1, File SHA256[{result.partition('sha256 = ')[2][:64]}], "
                "File mime[application/pdf], Reason: No active/dynamic contents exists",
                "sophos antivirus - MID 1 - Result 'CLEAN' ()"]

    names, before = [f"{number}.pdf" for number in range(10, 40)], one.site.node.call("export.status")["produced"]
    one.feed(at(0, *arrives(1, "Order", ANN, BOB), *split_off(1, 2, BOB)) +
             at(1, *(line for name in names for line in about(name)), *leaves(2), *leaves(1)))
    one.same("the files", [sorted(file.get("name", "") for file in row["record"]["attachments"])
                           for row in one.rows()], [names, names])
    # The copy ends first, and learns the number of its email's recipients in one more record.
    one.same("the records", one.site.node.call("export.status")["produced"] - before, 2 * (1 + len(names)) + 1)
    asked, answered, not_uploaded, _ = about("a.exe")
    one.feed(at(9 * DAY, *arrives(1, "Swapped", ANN), "MID 1 attachment '=?utf-8?Q?b=C3=A4r.pdf?='", asked,
                not_uploaded, answered, *leaves(1)))
    one.finds("file:a.exe", 1)


def test_scanned_in_another_zone(one: Gateway) -> None:
    for number, zones in enumerate((["+05:30"], ["-05:00"], ["UTC", "+02:00", "-01:00"], ["+01:00", "UTC"])):
        gateway = Gateway(one.site, f"scanner_zone{number}")
        gateway.feed(at(0, *arrives(1, "Order", ANN), *rewritten(1, 2), *arrives(3, "Order", BOB)) +
                     at(3, *leaves(2), *leaves(3)))
        for zone in zones:
            gateway.feed(at(1, scanned(1, "a.exe"), scanned(3, "a.exe")), "--serial", gateway.serial,
                         f"--timezone={zone}", "--format", "scanner")
            gateway.finds("", 1, 2, 3)
            gateway.finds("file:a.exe class:threat result:delivered", 2, 3)


def test_scanned_in_any_zone_and_order(one: Gateway) -> None:
    """Each family has a zone of its own. There are more than a count examines one by one."""
    zones = dict(zip(range(1, 400, 4), itertools.cycle(range(-23, 24))))
    head = at(0, *(line for mid in zones for line in (*arrives(mid, "Order", ANN), *arrives(mid + 2, "Held", BOB))))
    end = at(100, *(line for mid in zones
                    for line in (*rewritten(mid, mid + 1), *leaves(mid + 1), *held_as_spam(mid + 2))))
    scans = [line for mid in sorted(zones, key=lambda mid: zones[mid])
             for line in at(90 + 3600 * zones[mid], scanned(mid, "a.exe"), scanned(mid + 2, "a.exe"),
                            scanned(mid, "b.exe"))]
    june_ms = round(JUNE * 1000)
    for number, files in enumerate(([scans, head + end], [scans, head, end], [head, scans, end], [head + end, scans])):
        gateway = Gateway(one.site, f"any_zone{number}")
        for lines in files:
            gateway.feed(lines, "--serial", gateway.serial, "--format", "scanner" if lines is scans else "mail_logs")
            gateway.rows()
        gateway.has("file:a.exe class:threat result:delivered",
                    *((mid + 1, "Order", {ANN: "delivered"}) for mid in zones))
        gateway.has("file:a.exe subject:Held", *((mid + 2, "Held", {BOB: "quarantined"}) for mid in zones))
        gateway.same("the times", {(row["record"]["start_ms"] - june_ms, row["record"]["last_ms"] - june_ms)
                                   for row in gateway.rows()}, {(0, 100_000), (100_000, 100_000)})
        gateway.same("the files", gateway.top("file"), {"a.exe": 2 * len(zones), "b.exe": len(zones)})
        gateway.same("the gaps", gaps_of(gateway, "file:a.exe"), {})
        for period in ("until:2025-06-03T09:59:00Z", "since:2025-06-03T10:05:00Z"):
            gateway.finds(f"file:a.exe {period}")
        last = one.site.node.call("export.status")["produced"]
        gateway.feed(scans, "--serial", gateway.serial, "--format", "scanner")
        gateway.same("the last record", one.site.node.call("export.status")["produced"], last)


@pytest.mark.alone
def test_scanned_before_retention(one: Gateway) -> None:
    """The scan is dated before what is kept, and its message is not."""
    edge = datetime.datetime.now(datetime.timezone.utc).timestamp() - JUNE - 30 * DAY
    one.feed(at(edge - 5 * 3600, scanned(2, "a.exe")))
    one.feed(at(edge - 4 * 3600, *arrives(1, "Old", ANN), *leaves(1)) +
             at(edge + 4 * 3600, *arrives(2, "New", BOB), *leaves(2)))
    one.site.node.muster("retention", "set", "mail", "30", "--yes")
    wait_for("the old mail is deleted", lambda: not one.call("records.search", "mid:1").get("records"), 60)
    one.has("file:a.exe", (2, "New", {BOB: "delivered"}))


def gaps_in(answer: Row) -> Row:
    return {name: value for name, value in answer["freshness"].items() if value and name.startswith(("lacks", "lone"))}


def gaps_of(one: Gateway, text: str) -> Row:
    """List, count, top list and affected people agree."""
    told = [gaps_in(answer) for answer in (one.call("records.search", text), one.call("report.count", text),
                                           one.ranking("sender", text), one.affected(text))]
    one.same(f"the gaps of {text}", told, [told[0]] * len(told))
    return told[0]


def test_scanned_without_a_message(one: Gateway) -> None:
    one.feed(at(0, scanned(1, "a.exe"), scanned(2, "b.exe")))
    for text, count in (("class:mail", 2), ("file:a.exe result:delivered", 1), ("file:c.exe", 0), (f"to:{ANN}", 0),
                        ("class:threat result:delivered", 2), ('class:"incoming threat"', 2),
                        ("file:a.exe -not_stored:tls_out", 1), ("not_stored:message", 0),
                        ('class:"incoming threat" or file:c.exe', 2)):
        one.same(text, gaps_of(one, text).get("lone_scans", 0), count)
    one.same("a top list", gaps_in(one.ranking("threat", f"to:{ANN}")), {"lone_scans": 2})
    one.same("the note", "2 messages are known only from" in one.on_terminal("records", "search", "class:mail"), True)
    one.feed(at(9 * 3600, *arrives(1, "Order", ANN), *leaves(1)))
    one.finds("not_stored:message", 2)
    one.same("what is left", gaps_of(one, "class:mail"), {"lone_scans": 1})
    now = datetime.datetime.now(datetime.timezone.utc).timestamp() - JUNE
    one.feed(at(now, scanned(3, "new.exe")) + at(now + 5 * 3600, scanned(4, "new.exe")))
    one.same("the newest may still be joined", gaps_in(one.call("report.count", "file:new.exe")), {"lone_scans": 1})
    one.feed(at(0, scanned(5, "fresh.exe")))
    one.same("a list right after a feed", gaps_of(one, f"file:fresh.exe to:{BOB}"), {"lone_scans": 1})


@pytest.mark.alone
def test_scanned_as_if_yesterday(one: Gateway) -> None:
    """The mail is two hours old, so its malware is news."""
    start = datetime.datetime.now(datetime.timezone.utc).timestamp() - JUNE - 7200
    one.feed(at(start, *arrives(1, "Order", ANN), *leaves(1)))
    one.feed(at(start - 23 * 3600, scanned(1, "a.exe")))
    wait_for("there is an alert", lambda: "W32.Test" in str(one.site.node.call("alert.list")))


def test_facts_not_stored(one: Gateway) -> None:
    """An answer has a note only if mail without the fact fits the rest of the question."""
    sdr = "SDR: Domains for which SDR is requested: header-from: partner.test, reply-to:"
    one.feed(at(0, *arrives(1, "Plain", ANN), f"MID 1 {sdr} Not Present", *leaves(1),
                *arrives(2, "Desk", ANN), f"MID 2 {sdr} desk.test", *held_as_spam(2),
                *arrives(3, "Unknown", BOB), *leaves(3)[1:]))
    for fact, mid in (("tls_out", 3), ("reply_to", 3), ("reply_address", 2)):
        one.finds(f"not_stored:{fact}", mid)
    for text, gap in (("tls_out:none", "lacks_tls_out"), ("-tls_out:1.3", "lacks_tls_out"), (f"to:{BOB}", ""),
                      (f"tls_out:none to:{ANN}", ""), ("reply_to:desk.test", "lacks_reply_to"),
                      (f"reply_to:desk.test to:{ANN}", ""), (f"reply_to:help@other.test to:{ANN}", ""),
                      (f"reply_to:help@desk.test to:{ANN}", "lacks_reply_address"),
                      (f"reply_to:<help@desk.test> to:{ANN}", "lacks_reply_address"),
                      (f"reply_to:help@desk.test or reply_to:desk.test to:{ANN}", "")):
        one.same(text, gaps_of(one, text), {gap: True} if gap else {})
    one.same("both", gaps_of(one, "tls_out:none reply_to:desk.test"), {"lacks_tls_out": True, "lacks_reply_to": True})
    one.same("a top list", (one.top("tls_out"), gaps_in(one.ranking("tls_out"))), ({"none": 1, "not_logged": 1}, {}))
    one.same("the note", one.on_terminal("records", "search", "tls_out:none").count("not_stored:tls_out"), 1)
    one.feed(at(9, *arrives(4, "Both", CARLA), f"MID 4 {sdr} desk.test", *leaves(4)[1:]))
    one.same("one mail lacks both", gaps_of(one, f"tls_out:none reply_to:help@desk.test to:{CARLA}"),
             {"lacks_tls_out": True})
    one.same("another Reply-To", gaps_of(one, f"tls_out:none reply_to:other.test to:{CARLA}"), {})


def test_gaps_by_role(one: Gateway) -> None:
    """A note would tell the help desk that a file exists."""
    one.feed(at(0, scanned(1, "salaries.exe"), *arrives(2, "Order", "desk@roles.test"), *leaves(2)[1:]))
    node, browser = one.site.node, Browser(one.site.page.address)
    for role in ("viewer", "helpdesk"):
        node.muster("user", "add", role, role, "--directory", node.directory)
        node.muster("user", "password", role, "--password-file", "-", secret=password_of(role))
    search = {"key": "query", "value": "file:salaries.exe or tls_out:none or from_domain:x.test", "serial": one.serial}
    browser.sign_in("viewer")
    one.same("a viewer's notes", gaps_in(browser.call("report.count", search)[1]),
             {"lone_scans": 1, "lacks_tls_out": True, "lacks_from_domain": True})
    browser.sign_in("helpdesk")
    one.same("the help desk's count", browser.call("report.count", search)[0], 403)
    known, unknown = (browser.call("delivery.search", {"text": f"{name}.exe or desk@roles.test"})[1]
                      for name in ("salaries", "unknown"))
    one.same("the help desk's mail", [message["mid"] for message in known["messages"]], [2])
    one.same("the help desk's answer on the file", known, unknown)


def test_rejected_before_a_policy(one: Gateway) -> None:
    """No line names the direction. The senders of 2 and 3 may relay."""
    login = "SMTP Auth: (ICID 103) succeeded for user: ann using AUTH mechanism: PLAIN with profile: staff"
    for mid, action, more in (1, "ACCEPT", []), (2, "RELAY", []), (3, "ACCEPT", [login]):
        icid = 100 + mid
        one.feed(at(mid, connects(icid), f"ICID {icid} {action} SG HOSTS match ALL SBRS 2.0", *more,
                    f"Start MID {mid} ICID {icid}", *envelope(mid, icid, "mia@partner.test", ANN),
                    f"MID {mid} DMARC: Verification failed.", f"MID {mid} rejected by DMARC policy",
                    f"Message aborted MID {mid} Receiving aborted", f"Message finished MID {mid} aborted"))
    one.finds("verdict:dmarc result:rejected", 1, 2, 3)
    one.finds("class:incoming", 1)
    one.same("who fails", one.top("sender_domain", "verdict:dmarc class:incoming"), {"partner.test": 1})


def test_domain_that_dmarc_judged(one: Gateway) -> None:
    """DMARC judges the From header, which a bulk mailer's envelope does not show."""
    fails = "DMARC: Message from domain {}, DMARC fail, (SPF aligned False, DKIM aligned False)"
    sdr = "SDR: Domains for which SDR is requested: header-from: bank.test, reply-to: Not Present"
    verdicts = ([fails.format("Bank.test")], [sdr, fails.format("bank.test")], [sdr, "DMARC: Verification failed"],
                [fails.format("news.bank.test")], ["DMARC: Message from domain shop.test, DMARC pass"])
    for mid, lines in enumerate(verdicts, 1):
        one.feed(at(mid, *arrives(mid, "Account", ANN, sender="bounce@bulk.test"),
                    *(f"MID {mid} {line}" for line in lines), *leaves(mid)))
    one.same("who fails", one.top("from_domain", "verdict:dmarc"), {"bank.test": 3, "news.bank.test": 1})
    one.same("the notes", gaps_in(one.ranking("from_domain")), {})
    one.same("a near miss", one.offers("from_domain:shpo.test", "near_miss"), {"shop.test": 1})
    one.finds("from_domain:bank.test", 1, 2, 3)
    one.finds("from_domain:shop.test", 5)
    one.finds("from_domain:bulk.test")
    for text in "from:bank.test", "domain:bank.test":
        one.finds(text, 1, 2, 3, 4)
    one.finds("not_stored:reply_to", 1, 4, 5)
    one.feed(at(6, *arrives(6, "口座", ANN), f"MID 6 {fails.format('xn--r8jz45g.test')}", *leaves(6)))
    one.finds("from_domain:例え.test", 6)
    search = {"key": "from_domain", "value": "shop.test", "serial": one.serial}
    case = one.site.node.call("case.contain", {"search": search, "title": "Shop", "reason": "test"})["case"]
    one.same("the case", [(seen["type"], seen["value"]) for seen in one.site.node.call(
        "case.show", {"case": case["id"]})["observables"]], [("domain", "shop.test")])


def test_from_domain_not_stored(one: Gateway) -> None:
    """DMARC rejects 3 after its headers have arrived. 4 ends before that."""
    one.feed(at(0, *arrives(1, "Known", ANN), "MID 1 DMARC: Message from domain known.test, DMARC pass", *leaves(1)[1:],
                *arrives(2, "Unknown", BOB), *leaves(2)))
    for mid, lines in (3, ["MID 3 DMARC: Verification failed.", "MID 3 rejected by DMARC policy"]), (4, []):
        one.feed(at(mid, connects(mid), f"Start MID {mid} ICID {mid}", *envelope(mid, mid, "mia@partner.test", CARLA),
                    *lines, f"Message aborted MID {mid} Receiving aborted", f"Message finished MID {mid} aborted"))
    one.finds("not_stored:from_domain", 2, 3)
    for text, facts in (("from_domain:known.test", {"from_domain"}), ("-from_domain:known.test", {"from_domain"}),
                        (f"from_domain:known.test to:{ANN}", set()), ("from:known.test", set()),
                        ("from_domain:known.test tls_out:1.3", {"tls_out"}),
                        ("from_domain:other.test tls_out:1.3", set()),
                        ("from_domain:other.test reply_to:desk.test", {"from_domain", "reply_to"})):
        one.same(text, set(gaps_of(one, text)), {f"lacks_{fact}" for fact in facts})
    one.same("who fails", gaps_in(one.ranking("from_domain", "verdict:dmarc")), {"lacks_from_domain": True})
    one.same("the note", one.on_terminal("records", "search", "from_domain:x.test").count("not_stored:from_domain"), 1)
    one.feed(at(0, "MID 2 DMARC: Message from domain late.test, DMARC pass"))
    delivery = [line.replace("to RID [0]", "to RID [0] [('from', 'a@shop.test')]") for line in leaves(6)]
    one.feed(at(9, *arrives(5, "Banner", ANN), *rewritten(5, 6), *delivery))
    one.finds("not_stored:from_domain", 3)


@pytest.mark.alone
def test_from_domain_withheld(one: Gateway) -> None:
    """The cloud learns of a domain that only DMARC logged, but not of the mail's subject and recipient."""
    one.site.node.call("export.omit", {"omitted": "subjects,recipients"})
    one.site.cloud.post("/transcript", {})
    one.feed(at(0, *arrives(1, "Dismissal", ANN), "MID 1 DMARC: Message from domain bank.test, DMARC pass", *leaves(1)))
    wait_for("all is exported", lambda: not one.site.node.call("export.status")["pending"])
    sent = one.site.cloud.json("/transcript")["transcript"]
    check("bank.test" in sent and "Dismissal" not in sent and ANN not in sent, sent)
    one.finds("from_domain:bank.test", 1)


def test_dropped_after_a_split(one: Gateway) -> None:
    one.feed(at(0, *arrives(1, "Order", ANN, BOB), "MID 1 was split creating MID 2 due to per-recipient policy Sales "
                "in the inbound table", f"MID 2 ICID 0 RID 0 To: <{BOB}>", *leaves(2),
                "Message aborted MID 1 Dropped by amp", finishes(1)))
    one.has("", (1, "Order", {ANN: "dropped", BOB: "split"}), (2, "Order", {BOB: "delivered"}))


def test_many_files_in_one_batch(one: Gateway) -> None:
    one.feed(at(0, *arrives(1, "Order", ANN), *leaves(1)))
    harmless = [scanned(1, f"z{number}.txt").replace("MALICIOUS, Malware = W32.Test", "FILE UNKNOWN, Malware = None")
                for number in range(70)]
    one.feed(at(0, scanned(1, "a.exe"), *harmless), "--serial", one.serial, "--format", "scanner")
    one.finds("verdict:malware", 1)


def test_released_twice_by_one(one: Gateway) -> None:
    """The feed has forgotten the original by the third release, and the leader has not stored it yet."""
    others = [line for step in range(60) for line in at(100 + 170 * step, connects(900 + step))]
    one.feed(at(0, *arrives(1, "Offer", ANN, BOB), *held_as_spam(1)) + at(60, *released_by(1, 2, ANN)) +
             at(70, *released_by(1, 3, ANN)) + others + at(5 * DAY, *released_by(1, 4, BOB)))
    one.finds("subject:Offer class:spam result:delivered", 2, 3, 4)


def test_reset_after_the_last_release(one: Gateway) -> None:
    one.feed(at(0, *arrives(1, "Offer", ANN), *held_as_spam(1)) + at(60, *released_by(1, 2, ANN)) +
             at(10 * DAY, *leaves(1)))
    one.has("mid:1 subject:Offer", (1, "Offer", {ANN: "split"}))


def test_counted_as_listed(one: Gateway) -> None:
    """Parts that seem to be of two messages if only neighbours are compared."""
    head = arrives(1, "Order", ANN)
    skewed = [at(10, *head), at(12, *leaves(1)), at(13, *head, *leaves(1))]
    held = [at(10, *head, 'MID 1 quarantined to "Policy" (content filter:Hold)'), at(11, finishes(1)),
            at(5 * DAY, 'MID 1 released from quarantine "Policy" (manual) t=1', *leaves(1))]
    for number, files in enumerate([*itertools.permutations(skewed), *itertools.permutations(held)]):
        gateway = Gateway(one.site, f"parts{number}")
        for lines in files:
            gateway.feed(lines)
        gateway.has("", (1, "Order", {ANN: "delivered"}))


def test_spam_to_many_released_by_some(one: Gateway) -> None:
    """Hours apart, in other letter case, and by recipients whom only the roster names."""
    people = [f"u{number}@corp.example" for number in range(300)]
    for name, releasers in (("few", people[250:0:-100]), ("most", people[80:])):
        files = [at(0, *arrives(1, "Offer", *people), *held_as_spam(1))]
        for copy, person in enumerate(releasers, 2):
            others = [line for step in range(20) for line in at(3600 * copy + 170 * step, connects(900 + step))]
            files.append(others + at(3600 * (copy + 1), *released_by(1, copy, person.upper())))
        for runs in ([sum(files, [])], [*files[:3], sum(files[3:], [])]):
            gateway = Gateway(one.site, f"{name}{len(runs)}")
            for lines in runs:
                gateway.feed(lines)
            gateway.finds("subject:Offer class:spam result:delivered", *range(2, len(releasers) + 2))
            story = one.site.node.call("records.show", {"serial": gateway.serial, "mid": len(releasers) + 1})
            gateway.same("where the story of the last release begins", story["records"][0]["record"]["mid"], 1)
            (original,) = gateway.rows("mid:1")
            told: collections.Counter[str] = collections.Counter()
            for end in original["results"]:
                told[end["disposition"]] += len(end["recipients"]) + end.get("unlisted", 0)
                gateway.same("who released it", {person.lower() in releasers for person in end["recipients"]},
                             {end["disposition"] == "split"})
            gateway.same("the results", told, {"split": len(releasers), "quarantined": 300 - len(releasers)})


def test_spam_released_by_some(one: Gateway) -> None:
    files = [at(0, *arrives(1, "Offer", ANN, BOB, CARLA), *held_as_spam(1)), at(3600, *released_by(1, 2, BOB)),
             at(7200, *released_by(1, 3, ANN))]
    one.feed(sum(files, []))
    restarted = Gateway(one.site, "restarted")
    for lines in files:
        restarted.feed(lines)
    for gateway in (one, restarted):
        gateway.has("", (1, "Offer", {ANN: "split", BOB: "split", CARLA: "quarantined"}),
                    (2, "Offer", {BOB: "delivered"}), (3, "Offer", {ANN: "delivered"}))
        gateway.finds("result:quarantined", 1)
        gateway.finds(f"to:{CARLA} not result:delivered", 1)
        gateway.finds(f"to:{ANN} not result:delivered")
        gateway.same("the results", {(result["disposition"], result["cause"], result["quarantine"])
                                     for row in gateway.rows() for result in row["results"]},
                     {("split", "released", "Spam"), ("delivered", "released", "Spam"),
                      ("quarantined", "spam", "Spam")})
        for words, said in ((("records", "search", "result:quarantined"), f"{CARLA} +2"),
                            (("report", "held", f"to:{ANN}"), "No mail is held")):
            check(said in (shown := gateway.on_terminal(*words)), shown)
        shown = gateway.on_terminal("records", "show", "1")
        check("rewritten from 1" in shown and "rewritten as" not in shown, shown)
        gateway.feed(at(9000, *released_by(1, 4, CARLA)))
        gateway.finds("result:quarantined")
        gateway.finds("class:spam", 2, 3, 4)
        gateway.finds("quarantine:Spam result:delivered", 2, 3, 4)
        gateway.same("the top list", gateway.top("quarantine"), {"spam": 1})


def test_two_quarantines(one: Gateway) -> None:
    one.feed(at(0, *arrives(1, "Contract", ANN), 'MID 1 quarantined to "Policy" (content filter:Macros)',
                'MID 1 quarantined to "Legal" (content filter:Legal)'))
    one.feed(at(DAY, 'MID 1 released from quarantine "Legal" (manual) t=86400'))
    one.same("where it is", [(result["disposition"], result.get("quarantine")) for result in one.rows()[0]["results"]],
             [("quarantined", "Policy")])
    one.feed(at(2 * DAY, 'MID 1 released from quarantine "Policy" (manual) t=172800',
                "MID 1 released from all quarantines"))
    one.has("", (1, "Contract", {ANN: "pending"}))


def test_cef_says_less(one: Gateway) -> None:
    one.feed(["CEF:0|Cisco|C600V|15.5|ESA_CONSOLIDATED_LOG_EVENT|Consolidated Log Event|5|ESAMID=1 ESAICID=101 "
              f"start=Tue Jun  3 10:00:00 2025 end=Tue Jun  3 10:00:01 2025 duser={ANN} act=DROPPED"])
    one.feed(at(0, *arrives(1, "Setup", ANN), "Message aborted MID 1 Dropped by content filter 'Exe' in the inbound "
                "table") + at(1, finishes(1)))
    one.finds("filter:Exe", 1)
    one.same("why", [result.get("name") for result in one.rows()[0]["results"]], ["Exe"])


def test_host_after_new_year(one: Gateway) -> None:
    lines = [*arrives(1, "Order", ANN), *leaves(1)]
    one.feed([f"{stamp} mail_logs: Info: {line}" for stamp in ("Dec 31 23:59:58 esa1", "Jan  1 00:00:01 esa2")
              for line in lines], "--year", "2025", "--serial", "esa1=first", "--serial", f"esa2={one.serial}")
    one.finds("since:2026-01-01 until:2026-01-01 mid:1", 1)


def test_pause_in_repeated_hour(one: Gateway) -> None:
    times = ("01:50", "02:55", "02:05", "02:50")
    one.feed([f"Sun Oct 26 {time}:00 2025 Info: {line}" for mid, time in enumerate(times, 1)
              for line in (*arrives(mid, "Order", ANN), *leaves(mid))],
             "--serial", one.serial, "--timezone", "Europe/Berlin")
    one.same("the minutes in UTC", [row["record"]["start_ms"] // 60000 % 1440 for row in one.rows()],
             [1430, 55, 65, 110])


def test_refused_in_one_second(one: Gateway) -> None:
    for _ in range(2):
        one.feed(at(0, *(line for address in ("203.0.113.7", "203.0.113.8", "203.0.113.7") for line in (
            connects(0, address), "ICID 0 TCPREFUSE SG BLOCKED_LIST match sbrs[-10.0:-3.0] SBRS -9.9"))))
        one.finds("203.0.113.0/24", 0, 0, 0)
        one.same("the hosts", one.top("ip"), {"203.0.113.7": 2, "203.0.113.8": 1})


def test_file_and_syslog(one: Gateway) -> None:
    lines = [*arrives(1, "Order", ANN), *leaves(1)]
    one.feed(at(0, *lines))
    one.feed([f"Jun  3 10:00:01 esa1 mail_logs: Info: {line}" for line in lines], "--year", "2025", "--serial",
             one.serial)
    one.finds("", 1)


def test_rewritten_with_unknown_recipient(one: Gateway) -> None:
    one.feed(at(0, *arrives(1, "Order", ANN), "MID 1 ICID 101 To: <gone@corp.example> Rejected by LDAPACCEPT",
                *rewritten(1, 2), *leaves(2)))
    one.same("the rows", [(row["record"]["disposition"], row["class"]) for row in one.rows()],
             [("split", "clean"), ("partial", "clean")])
    for text in ("to:gone result:rejected", "result:rejected", "reason:recipient", "to:gone not result:delivered"):
        one.finds(text, 2)
    for text in ("not result:delivered", "to:ann not result:delivered", "to:ann result:rejected"):
        one.finds(text)
    one.finds("mid:1 result:rejected", 1)
    one.finds("result:partial", 2)
    one.same("the messages of the affected", one.affected("from:mia")["messages"], 1)
    table = one.on_terminal("records", "search", "from:mia").splitlines()
    one.same("the table", (table[0].split(), [line.split()[-1] for line in table[1:]]),
             (["TIME", "MESSAGE", "FROM", "TO", "SUBJECT", "RESULT"], ["delivered"]))
    piped = one.site.run("muster", "records", "search", "from:mia", "--serial", one.serial).splitlines()
    one.same("what scripts read", (piped[0].split()[0], len(piped)), ("SEQUENCE", 3))
    one.feed(at(9, *arrives(3, "Order", ANN), "MID 3 ICID 103 To: <gone@corp.example> Rejected by LDAPACCEPT",
                *rewritten(3, 4), finishes(4)))
    copy = one.rows()[-1]
    one.same("a copy that may have arrived", (copy["record"]["disposition"], copy["class"]), ("finished", "clean"))


def test_rejected_recipient_counts_once(one: Gateway) -> None:
    """Whichever message counts in the end has the rejected recipient."""
    def comes(mid: int, *recipients: str) -> list[str]:
        return [*arrives(mid, "Order", *recipients),
                f"MID {mid} ICID {100 + mid} To: <gone{mid}@corp.example> Rejected by LDAPACCEPT"]

    def split(mid: int, copy: int, to: str, why: str = "per-recipient policy P in the inbound table") -> list[str]:
        return [f"MID {mid} was split creating MID {copy} due to a {why}", *envelope(copy, 0, "mia@partner.test", to)]

    first = at(0, *comes(10, ANN), *rewritten(10, 11), *rewritten(11, 12), *leaves(12),
               *comes(20, ANN, BOB), *split(20, 21, ANN), *split(20, 22, BOB), finishes(20), *leaves(21),
               *rewritten(22, 23), *leaves(23),
               *comes(30, ANN, BOB), *split(30, 31, BOB, f"SL/BL configuration for following recipients: {BOB}"),
               *leaves(30), *leaves(31),
               *comes(40, ANN), *held_as_spam(40), *comes(50, ANN, BOB), *held_as_spam(50), *comes(60, ANN))
    second = at(9, *released_by(40, 41, ANN), *released_by(50, 51, ANN), *rewritten(60, 61), *leaves(61))
    gone = {f"gone{mid}@corp.example": 1 for mid in range(10, 70, 10)}
    one.feed(first)
    for gateway, lines in ((one, second), (one, first + second), (Gateway(one.site, "at_once"), first + second)):
        gateway.feed(lines)
        gateway.finds("result:partial", 12, 23, 30, 41, 61)
        gateway.same("the recipients", gateway.top("recipient").keys(), {ANN, BOB})
        gateway.same("the rejected", gateway.top("recipient", "result:rejected"), gone)
        gateway.same("the listed rejections", len(gateway.rows("result:rejected")), 6)
        gateway.same("the reasons", gateway.top("reason"), {"recipient": 6})
        affected = gateway.affected("from:mia")
        (stopped,) = (rows["rows"] for rows in affected["lists"] if rows["list"] == "stopped")
        gateway.same("the affected", (affected["messages"], {row["person"]: row["count"] for row in stopped}),
                     (9, gone))
    one.feed(at(20, *comes(70, ANN), *rewritten(70, 71), *leaves(71), *arrives(72, "Order", BOB), *leaves(72)))
    one.same("an original without its copy", one.affected("mid:70 or mid:72 not mid:71")["messages"], 2)
    one.feed(at(30, *comes(80, ANN), "MID 80 antivirus positive 'Eicar'", *leaves(80)))
    delivered = {row["value"]: row.get("delivered", 0) for row in one.ranking("recipient", "mid:80")["values"]}
    one.same("whom the threat reached", delivered, {ANN: 1})

    listed = "SL/BL configuration for following recipients: "
    steps = [[*comes(10, ANN, BOB), *comes(20, ANN, BOB), *comes(30, ANN, BOB), *comes(40, ANN, BOB)],
             [*split(10, 11, ANN), *split(20, 21, ANN), *split(30, 31, BOB, listed + BOB),
              *split(40, 41, ANN, listed + ANN)],
             [*split(10, 12, BOB), *split(20, 22, BOB), *split(40, 42, BOB, listed + BOB)],
             [finishes(10), finishes(20), finishes(40), *rewritten(22, 23),
              *(line for mid in (12, 11, 21, 23, 30, 31, 41, 42) for line in leaves(mid))]]
    for cut in range(1, len(steps)):
        gateway = Gateway(one.site, f"split_cut_{cut}")
        for seconds, part in enumerate((steps[:cut], steps[cut:])):
            gateway.feed(at(seconds, *(line for step in part for line in step)))
        gateway.same("who lists them", {row["record"]["mid"] for row in gateway.rows("result:partial")},
                     {12, 23, 30, 42})
        gateway.same("the reasons", gateway.top("reason"), {"recipient": 4})

    def ends_last(mid: int) -> list[list[str]]:
        one_copy, last_copy = split(mid, mid + 1, ANN), split(mid, mid + 2, BOB)
        return [comes(mid, ANN, BOB), one_copy[:1], one_copy[1:], last_copy[:1], last_copy[1:], leaves(mid + 1),
                rewritten(mid + 2, mid + 3), leaves(mid + 3), [finishes(mid)]]

    gateway, cuts = Gateway(one.site, "original_ends_last"), range(1, 10)
    head = at(0, *(line for cut in cuts for step in ends_last(10 * cut)[:cut] for line in step))
    tail = at(1, *(line for cut in cuts for step in ends_last(10 * cut)[cut:] for line in step))
    gateway.feed(head)
    for lines in (tail, head + tail):
        gateway.feed(lines)
        gateway.same("who lists them", {row["record"]["mid"] for row in gateway.rows("result:partial")},
                     {10 * cut + 3 for cut in cuts})
        gateway.same("the reasons", gateway.top("reason"), {"recipient": len(cuts)})
    gateway = Gateway(one.site, "original_ends_late")
    *arrival, rejection = comes(90, ANN, BOB)
    gateway.feed(at(2, *arrival))
    gateway.feed(at(3, rejection, *split(90, 91, ANN), *split(90, 92, BOB), *leaves(91), *leaves(92)) +
                 at(20, connects(1)) + at(30, connects(2)) + at(40, finishes(90)))
    gateway.finds("to:gone90 result:partial", 92)


def bounces(mid: int, rid: int, answer: str = "5.1.1 No such user") -> str:
    return f"Bounced: DCID 1 MID {mid} to RID {rid} - 5.1.0 - Unknown address error ('550', ['{answer}'])"


def test_result_of_another_recipient(one: Gateway) -> None:
    """A virus reached Ann, and bounced for Bob and Kim. A second message reached nobody, for two reasons."""
    kim = "kim@far.test"
    one.feed(at(0, *arrives(1, "Order", ANN, BOB, kim), "MID 1 antivirus positive 'Troj/Agent-A'",
                bounces(1, 1), bounces(1, 2, "5.2.2 Full"), *leaves(1),
                *arrives(2, "Again", BOB, kim), bounces(2, 0), bounces(2, 1, "5.2.2 Full"), finishes(2),
                *arrives(3, "Hello", ANN, kim), *leaves(3, 2)))
    for text, mids in ((f"to:{BOB} result:delivered", ()), ("to:bob result:delivered", ()),
                       (f"to:{BOB} not result:delivered", (1, 2)), (f"{BOB} not result:delivered", (1, 2)),
                       (f"to:{ANN} not result:bounced", (1, 3)), ("to:ann to:kim result:delivered", (3,)),
                       ("to:ann or bob result:delivered", (1, 3)), (f"to:{BOB} reason:full", ()),
                       (f"to:{BOB} not reason:full", (1, 2)), ("recipient_domain:far.test result:delivered", (3,)),
                       ("far.test reason:recipient", ()), (f"to:{kim} tls_out:none", (3,)),
                       (f"to:{BOB} result:partial", (1,)), ("mia@partner.test not result:delivered", (2,)),
                       (f"to:{BOB} result:delivered or verdict:virus", (1,)), ("-to:ann result:bounced", (2,))):
        one.finds(text, *mids)
    for key, text, rows in (("recipient", "result:bounced", {BOB: 2, kim: 2}),
                            ("recipient", "not result:delivered", {BOB: 2, kim: 2}),
                            ("recipient", "result:delivered", {ANN: 2, kim: 1}),
                            ("recipient_domain", "reason:full", {"far.test": 2}),
                            ("parent_domain", "reason:full", {"far.test": 2, "partner.test": 2}),
                            ("reason", f"to:{BOB}", {"recipient": 2}), ("reason", "to:ann", {})):
        one.same(f"{text} by {key}", (one.top(key, text), one.is_proven(key, text)), (rows, True))
    for key, text, rows in (("recipient", "", {ANN: 1, BOB: 0, kim: 0}), ("sender", "to:bob", {"mia@partner.test": 0}),
                            ("recipient_domain", "", {"corp.example": 1, "far.test": 0})):
        told = {row["value"]: row.get("delivered", 0) for row in one.ranking(key, text)["values"]}
        one.same(f"delivered threats of {text} by {key}", told, rows)
    for name, delivered in ((ANN, 1), (BOB, 0)):
        flow = one.site.node.call("report.flow", {"from_ms": round(JUNE) * 1000, "until_ms": round(JUNE + 60) * 1000,
                                                  "serial": one.serial, "search": {"key": "recipient", "value": name}})
        one.same(f"the flow of {name}", flow["steps"][0].get("threat_delivered", 0), delivered)
        one.same(f"affected with {name}", one.affected(f"to:{name} result:delivered mid:1")["messages"], delivered)
    shown = one.on_terminal("records", "search", "to:bob result:bounced")
    one.same(shown, "note:" in shown, False)


def test_reasons_have_no_share(one: Gateway) -> None:
    """Both bounces have one reason. A rejection has it too, which must not make them "2 of 3"."""
    one.feed(at(0, *(line for mid in (1, 2) for line in (*arrives(mid, "Order", BOB), bounces(mid, 0), finishes(mid))),
                *arrives(3, "Hello", ANN), "MID 3 ICID 103 To: <gone@corp.example> Rejected by RAT", *leaves(3)))
    one.same("all reasons", one.top("reason"), {"recipient": 3})
    told = one.ranking("reason", "result:bounced")
    one.same("those of bounces", ([(row["value"], row["messages"], row.get("total")) for row in told["values"]],
                                  told.get("shares_unknown", False)), ([("recipient", 2, None)], False))


def test_bounces_of_a_mailing(one: Gateway) -> None:
    """Each of 150 people has a bounce of their own. The last has another in a mailing that reached the rest."""
    people = [f"p{number:03}@corp.example" for number in range(150)]
    one.feed(at(0, *arrives(1, "News", *people), bounces(1, 149), *leaves(1, 149),
                *(line for mid, to in enumerate(people, 2)
                  for line in (*arrives(mid, "Hello", to), bounces(mid, 0), finishes(mid)))))
    one.same("the list", (one.top("recipient", "result:bounced"), one.is_proven("recipient", "result:bounced")),
             ({people[149]: 2, **dict.fromkeys(people[:9], 1)}, True))
    one.finds(f"to:{people[148]} result:delivered", 1)
    one.finds(f"to:{people[149]} result:delivered")


@pytest.mark.alone
def test_watch_for_own_result(one: Gateway) -> None:
    for name, text in (("reached", f"to:{BOB} result:delivered"), ("missed", f"to:{BOB} not result:delivered")):
        one.site.run("muster", "watch", "add", name, text)
    one.feed(at(datetime.datetime.now().timestamp() - JUNE, *arrives(1, "Order", ANN, BOB), bounces(1, 1), *leaves(1)))
    alerts = wait_for("a watch has an alert", lambda: one.site.node.call("alert.list").get("alerts"))
    one.same("the watches", [alert["watch"] for alert in alerts], ["missed"])


def test_one_wave(one: Gateway) -> None:
    """Three emails are six messages. Four of those reach somebody, and two originals do not."""
    sender = "hr@one-wave.test"
    split = [line for copy, to in ((5, ANN), (6, BOB)) for line in (
        f"MID 4 was split creating MID {copy} due to a per-recipient policy P{copy} in the inbound table",
        *envelope(copy, 0, sender, to))]
    one.feed(at(0, *arrives(1, "Pay", ANN, sender=sender), *leaves(1),
                *arrives(2, "Pay", CARLA, sender=sender), *rewritten(2, 3), *leaves(3),
                *arrives(4, "Pay", ANN, BOB, sender=sender), *split, finishes(4), *leaves(5), *leaves(6)))
    count = one.call("report.count", "one-wave.test")
    one.same("the count", (count["count"], count.get("uncounted")), (6, 3))
    one.same("the report", one.top("sender"), {sender: 3})
    one.same("the table", one.on_terminal("records", "search", f"sender:{sender}").count(" Pay "), 4)
    (row,) = one.site.node.call("report.indicators", {"text": "one-wave.test"})["rows"]
    one.same("the indicator", row["messages"], 3)
    (row,) = case_of(one, "domain", "one-wave.test")["observables"]
    one.same("the case", (row["messages"], row.get("uncounted")), (6, 3))


def case_of(one: Gateway, kind: str, value: str) -> Row:
    return one.site.node.call("case.new", {"title": value, "observables": [{"type": kind, "value": value}]})["case"]


def test_reply_to_in_a_case(one: Gateway) -> None:
    """A triage puts that address into its case. A mail log has only the domain, which the case says."""
    one.feed([f"CEF:0|Cisco|C600V|15.5|ESA_CONSOLIDATED_LOG_EVENT|Consolidated Log Event|5|ESAMID={mid} ESAICID=101 "
              f"start=Tue Jun  3 10:00:00 2025 end=Tue Jun  3 10:00:01 2025 duser={ANN} act=DELIVERED "
              f"ESAReplyTo={header}"
              for mid, header in ((1, "pay@replies.test"), (3, "a@one.test, b@two.test"), (4, "Desk: a@x.test;"),
                                  (5, "a@shop.test(Ann) ESAFriendlyFrom=a@brand.test (Ann @ Shop)"))])
    one.finds("reply_to:a@shop.test exact_domain:shop.test exact_domain:brand.test", 5)
    one.finds("not_stored:reply_to", 3, 4)
    one.feed(at(0, *arrives(2, "Pay", BOB), "MID 2 SDR: Domains for which SDR is requested: "
                "header-from: partner.test, reply-to: replies.test", *leaves(2)))
    one.finds("from:pay@replies.test or reply_to:pay@replies.test", 1)
    case = case_of(one, "email", "pay@replies.test")["id"]
    affected = one.site.node.call("report.affected", {"case_id": case})
    one.same("who is affected", (affected["messages"], gaps_in(affected)), (1, {"lacks_reply_address": True}))
    wait_for("the case counts it",
             lambda: one.site.node.call("case.show", {"case": case})["observables"][0]["messages"] == 1)


def test_reply_to_in_a_list(one: Gateway) -> None:
    """It is seen where the log has it, and noted where the log has only its domain, in any order of the list."""
    one.feed(["CEF:0|Cisco|C600V|15.5|ESA_CONSOLIDATED_LOG_EVENT|Consolidated Log Event|5|ESAMID=1 ESAICID=101 "
              f"start=Tue Jun  3 10:00:00 2025 end=Tue Jun  3 10:00:01 2025 suser=mia@partner.test duser={ANN} "
              "act=DELIVERED ESAReplyTo=boss@fraud.test"])
    one.feed(at(0, *arrives(2, "Pay", BOB), "MID 2 SDR: Domains for which SDR is requested: "
                "header-from: partner.test, reply-to: swindle.test", *leaves(2), scanned(3, "listed.exe")))
    answer = one.site.node.call("report.indicators", {"text": "boss@fraud.test"})
    one.same("the address", (answer["rows"][0]["messages"], gaps_in(answer)), (1, {}))
    one.finds(answer["rows"][0]["query"], 1)
    one.finds("boss@fraud.test", 1)
    for text in ("boss@fraud.test", "mia@partner.test", "from:boss@fraud.test", f"boss@fraud.test to:{BOB}"):
        notes = one.site.node.call("records.search", {"key": "query", "value": text})["freshness"].get("notes", [])
        one.same(text, [note["code"] for note in notes], [])
    values = ["boss@fraud.test", "boss@swindle.test", "e" * 64, f"{b'listed.exe3'.hex():0>64}"]
    for order in (values, values[::-1]):
        one.same("the notes", gaps_in(one.site.node.call("report.indicators", {"text": "\n".join(order)})),
                 {"lacks_reply_address": True, "lone_scans": 1})


@pytest.mark.alone
def test_reply_to_in_a_watch(one: Gateway) -> None:
    """The mail with another address is stored first, so the alerter has passed it."""
    node, now = one.site.node, datetime.datetime.now(datetime.timezone.utc).ctime()
    node.call("watch.add", {"name": "listed", "indicators": "pay@replies.test"})
    node.muster("watch", "add", "case", "--case", str(case_of(one, "email", "pay@replies.test")["id"]))
    one.feed([f"CEF:0|Cisco|C600V|15.5|ESA_CONSOLIDATED_LOG_EVENT|Consolidated Log Event|5|ESAMID={mid} ESAICID=101 "
              f"start={now} end={now} suser=mia@partner.test duser={to} act=DELIVERED ESAReplyTo={name}@replies.test"
              for mid, to, name in ((1, BOB, "help"), (2, ANN, "pay"))])
    wait_for("each watch has one alert, on Ann's mail",
             lambda: sorted((alert["watch"], alert["count"], alert["people"])
                            for alert in node.call("alert.list").get("alerts", []))
             == [("case", 1, [ANN]), ("listed", 1, [ANN])])


def test_alias_after_rotation(one: Gateway) -> None:
    files = [at(0, *arrives(1, "Help", "support@corp.example")[:4]),
             at(1, f"Alias match: MID 1 RID 0 recipient support@corp.example mapped to {[ANN, BOB]}",
                "MID 1 Subject 'Help'", *leaves(1, 2))]
    for gateway, order in ((one, files), (Gateway(one.site, "backwards"), files[::-1])):
        for lines in order:
            gateway.feed(lines)
        gateway.has("to:support result:delivered -result:partial", (1, "Help", {ANN: "delivered", BOB: "delivered"}))


def check_mailing(one: Gateway, mid: int, truth: dict[str, str]) -> None:
    """All people are named, and each finds the message with their own outcome."""
    last, bounced = list(truth)[-1], next(to for to, result in truth.items() if result == "bounced")
    for to in (last, bounced, list(truth)[100]):
        (row,) = one.rows(f"to:{to} class:mail")
        one.same(to, (row["record"]["mid"], row["record"]["recipient_count"], row["record"]["disposition"],
                      row["record"]["recipients"][0], row["results"][0]["recipients"][0],
                      row["results"][0]["disposition"]), (mid, len(truth), "partial", to, to, truth[to]))
        counts = collections.Counter()
        for result in row["results"]:
            counts[result["disposition"]] += len(result["recipients"]) + result.get("unlisted", 0)
        one.same("the results", counts, collections.Counter(truth.values()))
    one.finds(f"to:{last.partition('@')[0]}@ class:mail", mid)
    one.same("the domains", one.top("recipient_domain"), {"corp.example": 1, "far.test": 1})
    file = one.site.run("muster", "report", "affected", "from:mia", "--serial", one.serial, "-o", "csv")
    lists = {"delivered": "received", "bounced": "stopped", "pending": "waiting"}
    told = {row["person"]: row["list"] for row in csv_cells(file)}
    one.same("wrongly affected", set(told.items()) ^ {(to, lists[result]) for to, result in truth.items()}, set())


def mailing(mid: int, truth: dict[str, str]) -> list[str]:
    """The deliveries: to 50 at once, and one that has to wait."""
    rids = [rid for rid, result in enumerate(truth.values()) if result == "delivered"]
    lines = [line for at_ in range(0, len(rids), 50) for line in (
        f"Message done DCID {at_ + 1} MID {mid} to RID {rids[at_:at_ + 50]}",
        f"MID {mid} RID {rids[at_:at_ + 50]} Response '2.0.0 Ok: queued as {at_:08X}'")]
    return lines + [f"Bounced: DCID 9 MID {mid} to RID {rid} - 5.1.0 - Unknown address error ('550', ['5.1.1 No'])"
                    for rid, result in enumerate(truth.values()) if result == "bounced"]


def test_large_mailing(one: Gateway) -> None:
    for count in (300, 5000):
        truth = {f"person.number{rid}@{'far.test' if rid == count - 1 else 'corp.example'}":
                 "pending" if rid == count - 9 else "bounced" if rid % 250 == 200 else "delivered"
                 for rid in range(count)}
        head, copy = arrives(1, "News", *truth), rewritten(1, 2)
        tail = mailing(1, truth)
        ways = {"whole": (1, [at(0, *head, *tail)]),
                "cut": (1, [at(9, *tail[4:]), at(0, *head[:150]), at(0, *head[150:], *tail[:4])]),
                "rewritten": (2, [at(0, *head, *copy, *mailing(2, truth))]),
                "rewritten-later": (2, [at(0, *head), at(1, *copy, *mailing(2, truth))])}
        for name, (mid, files) in ways.items():
            gateway = Gateway(one.site, f"{name}-{count}")
            for lines in files * 2:
                gateway.feed(lines)
            check_mailing(gateway, mid, truth)


def test_file_to_all_staff(one: Gateway) -> None:
    staff = [f"{''.join(letters)}.lee@corp.example" for letters in itertools.product("abcdefg", repeat=3)]
    one.feed(at(0, *arrives(1, "Plan", *staff), "MID 1 attachment 'plan.pdf'", *leaves(1, len(staff))))
    one.same("the files", (one.top("file"), one.is_proven("file")), ({"plan.pdf": 1}, True))
    one.finds("to:ggg", 1)


def people(count: int) -> list[str]:
    return [f"person.number{rid}@d{rid % 7}.corp.example" for rid in range(count)]


def lacks_recipients(one: Gateway, text: str) -> bool:
    """A list, a count and the affected people say it alike."""
    search = {"key": "query", "value": text, "serial": one.serial}
    answers = [one.call("report.count", text), one.call("records.search", text),
               one.site.node.call("report.affected", {"search": search})]
    told = {answer["freshness"].get("recipients_cut", False) for answer in answers}
    one.same(f"the answers to {text}", len(told), 1)
    return told.pop()


def test_cut_cef_line(one: Gateway) -> None:
    head = ("CEF:0|Cisco|C600V|15.5|ESA_CONSOLIDATED_LOG_EVENT|Consolidated Log Event|5|ESAMID=1 ESAICID=101 "
            "start=Tue Jun  3 10:00:00 2025 end=Tue Jun  3 10:00:01 2025")
    everyone = people(3000)
    duser = f"duser={';'.join(everyone)}"
    for result, line in (("received", f"{head} act=DELIVERED {duser}"), ("unknown", f"{head} {duser} act=DELIVERED")):
        gateway = Gateway(one.site, f"cut-{result}")
        gateway.feed([line])
        whole = everyone[:line[:64 << 10].count(";")]
        answer = one.site.node.call("report.affected", {"search": {"key": "mid", "value": "1",
                                                                   "serial": gateway.serial}})
        gateway.same("what is lacking", (answer["complete"], answer["unnamed"]), (False, 1))
        (row,) = gateway.rows(f"to:{whole[-1]}")
        gateway.same("the results", [(told["disposition"], len(told["recipients"]) + told["unlisted"])
                                     for told in row["results"]],
                     [("delivered" if result == "received" else "finished", len(whole))])
        check(lacks_recipients(gateway, f"to:{everyone[-1]}"), "the last recipient is missed without a note")
        gateway.feed(at(0, *arrives(1, "News", *everyone), *mailing(1, dict.fromkeys(everyone, "delivered"))))
        gateway.finds(f"to:{everyone[-1]} result:delivered", 1)
        check(not lacks_recipients(gateway, f"to:{ANN}"), "the mail log has named everyone")


def test_rotated_within_a_second(one: Gateway) -> None:
    """The head of the message and all of it have one revision, and its CEF line has a higher one."""
    cef = ["CEF:0|Cisco|C600V|15.5|ESA_CONSOLIDATED_LOG_EVENT|Consolidated Log Event|5|ESAMID=1 ESAICID=101 "
           f"start=Tue Jun  3 10:00:00 2025 end=Tue Jun  3 10:00:00 2025 act=DELIVERED duser={ANN}"]
    head = at(0, *arrives(1, "Order", ANN))
    whole = head + at(0, *leaves(1))
    for gateway, files in ((one, [cef, head, whole]), (Gateway(one.site, "cef-between"), [head, cef, whole])):
        for file in files:
            gateway.feed(file)
        gateway.finds("tls_out:none", 1)
        (row,) = gateway.rows()
        gateway.same("the response", row["record"].get("response"), "ok")
        gateway.feed(whole)
        gateway.same("the sequence after another reading", gateway.rows()[0]["sequence"], row["sequence"])


def one_by_one(count: int) -> list[str]:
    return [line for rid in range(count) for line in (
        f"Delivery start DCID {rid + 1} MID 1 to RID [{rid}]", f"Message done DCID {rid + 1} MID 1 to RID [{rid}]",
        f"MID 1 RID [{rid}] Response 'ok'")]


def test_bounces_come_last(one: Gateway) -> None:
    ways = {"two": (["5.1.1", "5.2.2"], {"recipient": 1, "full": 1}, True),
            "many": (["5.2.2"] * 150, {"full": 1}, False)}
    for name, (codes, reasons, is_exact) in ways.items():
        gateway = Gateway(one.site, f"bounces-{name}")
        gateway.feed(at(0, *arrives(1, "News", *people(200 + len(codes))), *one_by_one(200), *(
            f"Bounced: DCID 999 MID 1 to RID {rid} - 5.1.0 - Unknown address error ('550', ['{code} No'])"
            for rid, code in enumerate(codes, 200)), finishes(1)))
        gateway.same("the reasons", (gateway.top("reason"), gateway.is_proven("reason")), (reasons, is_exact))
        gateway.finds("reason:full", 1)
        gateway.finds("reason:other")


def test_capped_by_earlier_release(one: Gateway) -> None:
    start_ms = round(JUNE) * 1000
    one.site.node.call("records.submit", {"feed": "earlier", "records": [
        {"serial": one.serial, "mid": count, "revision": 1, "start_ms": start_ms, "last_ms": start_ms, "complete": True,
         "disposition": "delivered", "recipients": people(100), "recipient_count": count, "cut": True}
        for count in (100, 300)]})
    one.same("the notes", [lacks_recipients(one, f"to:{ANN} mid:{mid}") for mid in (100, 300)], [False, True])


def test_wave_with_cut_recipients(one: Gateway) -> None:
    """Ann and Bob may be among the 200 recipients who are not stored."""
    start_ms, note, site = round(JUNE + 40 * DAY) * 1000, "more recipients than are stored", one.site
    site.node.call("records.submit", {"feed": "earlier", "records": [
        {"serial": one.serial, "mid": 1, "revision": 1, "start_ms": start_ms, "last_ms": start_ms, "complete": True,
         "disposition": "delivered", "sender": "all@cut.test", "subject": "Pay", "recipients": people(100),
         "recipient_count": 300, "cut": True}]})
    one.feed(at(40 * DAY, *arrives(2, "Order", ANN), *leaves(2)))
    told = {text: note in " ".join(one.on_terminal("case", "contain", text, "--since=2025-06-01", "--check").split())
            for text in (f"to:{ANN}", f"to:{BOB}", "mid:2")}
    for days in (0, 9):
        triage = site.node.call("report.triage", {"mails": [
            {"from": "all@cut.test", "subject": "Pay", "recipients": [BOB],
             "sent_at_ms": start_ms + days * DAY * 1000}]})
        told[f"triage after {days} days"] = triage["freshness"].get("recipients_cut", False)
    case = site.node.call("case.contain", {"search": {"key": "recipient", "value": ANN, "serial": one.serial},
                                           "observables": [{"type": "domain", "value": "far.test"}]})["case"]["id"]
    told["report"] = note in site.run("muster", "case", "report", case)
    query = urllib.parse.urlencode({"params": json.dumps({"case": case})})
    told["file"] = note in site.page.ask("GET", f"/api/v1/file/case/case.csv?{query}")[2].splitlines()[-1]
    one.same("the answers without a note", [name for name in told if not told[name]], ["mid:2", "triage after 9 days"])


def test_removed_for_many(one: Gateway) -> None:
    everyone = people(300)
    removals = [f"Message 1 was processed with 'Delete' remedial action for recipient '{to}' in batch 'june'. "
                "Remediation status: Remediated." for to in everyone]
    deliveries = {"at-once": mailing(1, dict.fromkeys(everyone, "delivered")), "one-by-one": one_by_one(300)}
    for name, lines in deliveries.items():
        sent = at(0, *arrives(1, "Pay", *everyone), *lines, finishes(1))
        for gateway, files in ((Gateway(one.site, name), [sent + at(99, *removals)]),
                               (Gateway(one.site, f"{name}-later"), [sent, at(99, *removals)])):
            for file in files:
                gateway.feed(file)
            gateway.same("the causes", {result.get("cause") for result in gateway.rows()[0]["results"]}, {"removed"})
            gateway.finds(f"to:{everyone[-1]} result:removed", 1)
    one.feed(at(0, *arrives(1, "Pay", *everyone), *deliveries["at-once"], finishes(1)) + at(99, removals[0]))
    one.same("one removal", [result.get("cause") for result in one.rows()[0]["results"]], ["removed", None])


def test_beyond_the_roster(one: Gateway) -> None:
    everyone = people(9000)
    one.feed(at(0, *arrives(1, "News", *everyone), *mailing(1, dict.fromkeys(everyone, "delivered")), finishes(1)) +
             at(2 * DAY, *arrives(2, "Order", ANN, sender="kim@other.test"), *leaves(2)))
    last = f"to:{everyone[-1]}"
    one.finds(last)
    asked = [{"type": "email", "value": address} for address in everyone[2000:2002]]
    headers = {"Authorization": one.site.relay_secret, "Origin": None, "Sec-Fetch-Site": None}
    found = wait_for("the relay finds recipients of the roster", lambda: one.site.relay.ask(
        "POST", "/observe/observables", asked, headers)[2].get("data", {}).get("sightings"), 30)
    check(all(to in sighting["observables"] for to in asked for sighting in found["docs"]), "a sighting lacks one")
    for text, lacks in ((last, True), (f"{last} from:mia", True), ("recipient_domain:far.test", True),
                        (f"{last} mid:2", False), (f"{last} since:2025-06-05", False), ("from:mia", False)):
        one.same(f"the note of {text}", lacks_recipients(one, text), lacks)
    for kind, value, lacks in (("domain", "far.test", True), ("ip", "203.0.113.40", False)):
        answers = (case_of(one, kind, value), one.site.node.call("report.indicators", {"text": value}))
        one.same(f"the notes of {value}", [told["freshness"].get("recipients_cut", False) for told in answers],
                 [lacks, lacks])
    seen = one.on_terminal("report", "affected", last)
    one.same("the notes", seen.count("more recipients than are stored"), 1)
    for key in ("recipient", "recipient_domain"):
        one.same(f"the ranking of {key} is proven", [one.is_proven(key, f"mid:{mid}") for mid in (1, 2)],
                 [False, True])
    one.same("the domains", one.top("recipient_domain", "mid:1"), {f"d{n}.corp.example": 1 for n in range(7)})


# ---- Keys ----

def test_the_way_of_mail(one: Gateway) -> None:
    secure = arrives(1, "Offer", "kim@safe.test")
    secure[1:1] = ["ICID 101 TLS success protocol TLSv1.3 cipher TLS_AES_256_GCM_SHA384"]
    start, *rest = leaves(1)
    one.feed(at(0, *secure, start, "DCID 1 TLS success protocol TLSv1.2 cipher AES128-SHA", *rest,
                *arrives(2, "Offer", "lee@plain.test"), "MID 2 SDR: Domains for which SDR is requested: "
                "header-from: partner.test, reply-to: mail.free.test", *leaves(2),
                *arrives(3, "Offer", "max@plain.test"),
                "Bounced: DCID 9 MID 3 to RID 0 - 5.1.0 - Unknown address error ('552', ['5.2.2 Full'])", finishes(3)))
    one.same("on arrival", one.top("tls_in"), {"none": 2, "1.3": 1})
    one.same("on delivery", one.top("tls_out"), {"none": 1, "1.2": 1})
    one.same("without TLS", one.top("recipient_domain", "tls_out:none"), {"plain.test": 1})
    one.same("the reasons", one.top("reason"), {"full": 1})
    one.finds("reply_to:free.test", 2)
    one.finds("recipient_domain:plain.test -reason:full", 2)
    one.finds("kim@safe.test, max@plain.test", 1, 3)
    one.same("a final dot", "domain:safe.test." in one.on_terminal("records", "search", "safe.test."), True)
    deliveries = [line for rid in (0, 1) for line in (
        f"New SMTP DCID 4{rid} interface 192.0.2.11 address 198.51.100.{rid + 1} port 25",
        *["DCID 41 TLS success protocol TLSv1.2 cipher AES128-SHA"] * rid,
        f"Delivery start DCID 4{rid} MID 4 to RID [{rid}]", f"Message done DCID 4{rid} MID 4 to RID [{rid}]")]
    one.feed(at(60, *arrives(4, "Offer", "lee@plain.test", "kim@safe.test"), *deliveries, finishes(4)))
    for mid, told in (("1", "(TLSv1.2)"), ("2", "(no TLS)"), ("4", "(no TLS)"), ("4", "(TLSv1.2)")):
        story = one.on_terminal("records", "show", mid)
        one.same(story, told in story, True)
    one.same("each partner's own TLS", one.top("recipient_domain", "tls_out:none"), {"plain.test": 2})
    one.same("the TLS of one recipient", one.top("tls_out", "to:kim mid:4"), {"1.2": 1})
    one.finds("to:kim tls_out:none")
    one.finds("to:lee mid:4 not tls_out:1.2", 4)
    one.same("the notes", one.ranking("recipient_domain", "tls_out:none mid:4")["freshness"].get("notes", []), [])


def test_at_a_domain(one: Gateway) -> None:
    """Keys prove the domain itself. A subdomain matches too, and the other party's domain does not."""
    for mid, (sender, to) in enumerate((("x.test", "y.test"), ("a.x.test", "b.y.test"), ("y.test", "x.test")), 1):
        one.feed(at(0, *arrives(mid, "Order", f"ann@{to}", sender=f"mia@{sender}"), *leaves(mid)))
    for text in ("from:x.test", "to:y.test", "from:x.test to:y.test", "class:mail -to:x.test"):
        one.finds(text, 1, 2)


def test_wrapped_links(one: Gateway) -> None:
    link = "https://login.pay.test/sso?a=1"
    cisco = f"https://secure-web.cisco.com/1aBc/{urllib.parse.quote(link, '')}"
    both = f"https://eur01.safelinks.protection.outlook.com/?url={urllib.parse.quote(cisco, '')}&data=05"
    one.feed(at(0, *arrives(1, "Pay", ANN), f"MID 1 URL {cisco} has reputation 0.0 matched Condition: URL Reputation "
                "Rule", *leaves(1)))
    one.feed([request(60, "ann", both)])
    for text in (link, "pay.test", "exact_domain:login.pay.test"):
        one.finds(text, 1, 0)


def request(seconds: int, user: str, url: str) -> str:
    return (f'{JUNE + seconds:.3f} 9 192.0.2.7 TCP_MISS/200 512 GET {url} "CORP\\{user}@AD" DIRECT/news.test text/html '
            "DEFAULT_CASE_12-Staff-Office-NONE-NONE-NONE-DefaultGroup <IW_news,5.0> -")


def test_one_row_for_a_user(one: Gateway) -> None:
    one.feed([request(0, "ann", "http://news.test/")])
    top = one.site.node.call("report.top", {"kind": "user_name", "direction": "web", "serial": one.serial,
                                            "from_ms": 1, "until_ms": round(JUNE + DAY) * 1000})
    one.same("the users", [(row["value"], row["messages"]) for row in top["values"]], [("corp\\ann@ad", 1)])


def test_decrypted_tunnel(one: Gateway) -> None:
    """A proxy that decrypts logs the connection, and then each page."""
    link = "https://login.tunnel.test/sso"
    one.feed(at(0, *arrives(1, "Pay", ANN, BOB), f"MID 1 URL {link} has reputation -9.0 matched Condition: URL "
                "Reputation Rule", *leaves(1, 2)))
    tunnels = [request(60, user, "tunnel://login.tunnel.test:443/").replace("GET", "CONNECT")
               .replace("DEFAULT_CASE_12", f"{decision}_WEBCAT_7")
               for user, decision in (("ann", "DECRYPT"), ("dirk", "DECRYPT"), ("bob", "PASSTHRU"))]
    one.feed([*tunnels, request(61, "ann", link), request(61, "dirk", "https://login.tunnel.test/help")])
    for text in (link, "mid:1", "tunnel.test"):
        rows = one.site.run("muster", "report", "affected", text, "--serial", one.serial, "-o", "csv").splitlines()
        one.same(f"Bob alone opened an unknown page, by {text}",
                 ["bob@AD" in row for row in rows if "same_host" in row], [True])


# ---- Why did it not arrive? ----

def test_a_name(one: Gateway) -> None:
    one.feed(at(0, *(line for mid, to in enumerate(("lena.fischer", "lena.fischer", "lfischer", "lena.fischerova"), 1)
                     for line in (*arrives(mid, "Order", f"{to}@corp.example"), *leaves(mid)))))
    one.feed([request(60, "lena.fischer", "http://news.test/")])
    one.finds("Lena Fischer", 0)
    words = ("records", "search", "Lena Fischer")
    seen = [one.site.run("muster", *words, "--serial", one.serial), one.on_terminal(*words, "-o", "json"),
            one.on_terminal(*words)]
    one.same("who sees the browsing", ["news.test" in text for text in seen], [True, True, False])
    one.same("the offer, unquoted", "news.test" in one.on_terminal("records", "search", "lena", "class:web"), True)
    one = Gateway(one.site, one.serial, hide_browsing=True)
    one.finds("Lena Fischer")
    addresses = {"lena.fischer@corp.example": 2, "lfischer@corp.example": 1}

    def offers_all(text: str) -> bool:
        """The node gives up looking for names after a moment, so a busy machine may find only some."""
        offered = one.offers(text, "person")
        check(offered.items() <= addresses.items(), f"{text} offers {offered}")
        return offered == addresses
    for text in ("Lena Fischer", 'to:"Lena Fischer"'):
        wait_for(f"{text} offers both addresses", lambda text=text: offers_all(text))
    one.same("the browsing", one.offers("Lena Fischer", "browsing"), {"Lena Fischer": 1})
    one.finds("user:lena.fischer", 0)
    for text in ("Lena Fischer not result:dropped", "-result:dropped Lena Fischer", 'subject:"Lena Fischer"'):
        one.finds(text)
        one.same(f"the browsing for {text}", one.offers(text, "browsing"), {"Lena Fischer": 1})
    one.finds("Lena Fischer class:web", 0)


def test_no_dead_end(one: Gateway) -> None:
    one.feed(at(0, connects(7, name="mx.pearlbay.test"), "ICID 7 TLS failed: (336109761, 'no shared cipher')",
                "ICID 7 close", *arrives(1, "Bill", ANN, sender="billing@quillpark-legal.test"),
                "MID 1 ICID 101 To: <calra@corp.example> Rejected by LDAPACCEPT", *leaves(1)))
    one.same("the sender's typo", one.offers(f"to:{CARLA}", "near_miss"), {"calra@corp.example": 1})
    one.same("the connections", one.offers("from:sales@pearlbay.test to:ann", "connections"), {"pearlbay.test": 1})
    for text, meant in (("from:quillpark to:ann", "quillpark-legal.test"), ("to:ann@corp", ANN),
                        ("to:anm@corp.example", ANN), ("from:quillpark-legla.test", "quillpark-legal.test")):
        one.same(text, one.offers(text, "near_miss"), {meant: 1})
    one.same("nothing near", one.offers("from:quillpark to:bob", "near_miss"), {})
    for text, words in (("from:pearlbay.test to:ann", "1 rejected connection from pearlbay.test"),
                        ("from:quillpark", "Did you mean quillpark-legal.test?")):
        seen = one.on_terminal("records", "search", text)
        check(words in seen, seen)


def test_another_command(one: Gateway) -> None:
    for command, advice in (("report top address", "group by sender, from or recipient"),
                            ("report top category", "muster report web category"),
                            ("report top domain class:web", "muster report web domain"),
                            ("records search order sendr:mia", "Did you mean sender:?"),
                            ("records show icid 7", "(--serial)")):
        _, _, said = one.site.world.muster(one.site.node, *command.split())
        check(advice in said, f"{command}: {said}")
    one.feed(at(0, *arrives(1, "Order", ANN), *leaves(1)))
    for words in (("sender", ANN, "subjet", "re: order"), ("sender",)):
        one.site.node.muster("records", "search", *words, expect=2)
    one.feed(at(9, *arrives(2, "The reason why", ANN), *leaves(2)))
    for words in (("why", "from:mia"), ("why", "To:ann"), ("why", "since:2025-06-01"), ("reason",),
                  ("the", "reason"), ("why", "from：mia"), (f"{one.serial}:2",)):
        found = json.loads(one.site.run("muster", "records", "search", *words, "--serial", one.serial, "-o", "json"))
        one.same(" ".join(words), [row["record"]["mid"] for row in found["records"]], [2])
    for key in ("sender", "from", "recipient"):
        one.site.run("muster", "report", "top", key)
    one.feed(at(19, *arrives(3, "Policy update", ANN), *leaves(3)))
    for command in ("records search", "report top sender --since 2025-06-01"):
        seen = one.on_terminal(*command.split(), "policy", "update")
        check('1 message found by: subject:"policy update"' in seen, seen)
    seen = one.on_terminal("records", "search", "to", "ann")
    check('Searched for subject:"to ann"' in seen and "3 messages found by: to:ann" in seen, seen)


def test_delivered_then_removed(one: Gateway) -> None:
    one.feed(at(0, *arrives(1, "Pay", ANN, BOB, CARLA), *leaves(1, 3)) + at(600, *(
        f"Message 1 was processed with 'Delete' remedial action for recipient '{recipient}' in batch 'june'. "
        f"Remediation status: {status}." for recipient, status in ((ANN, "Remediated"), (BOB, "Failed")))))
    seen = one.site.run("muster", "records", "show", "1", "--serial", one.serial)
    for sentence in (f"Delivered to {ANN}, then removed from the mailbox.", f"Delivered to {BOB}, {CARLA}."):
        check(sentence in seen, seen)


def test_end_of_period(one: Gateway) -> None:
    """Each message is in one of two periods that adjoin, whichever way is asked."""
    one.feed([f"Tue Jun  3 15:00:00 2025 Info: {line}" for line in (*arrives(1, "Order", ANN), *leaves(1))])
    for text, mids in (("since:2025-06-01 until:2025-06-03T15:00:00Z", ()),
                       ("since:2025-06-03T15:00:00Z until:2025-06-05", (1,))):
        one.finds(f"to:ann {text}", *mids)
        for command in ("records search", "report top recipient", "report affected"):
            one.same(f"{command} {text}", ANN in one.on_terminal(*command.split(), f"mid:1 {text}"), bool(mids))
    one.same("the released option", ANN in one.on_terminal("records", "search", "--until=2025-06-03T15:00:00Z"), True)
    one.same("the default period", "the 24 hours from" in one.on_terminal("report", "top", "sender"), True)


def test_not_delivered(one: Gateway) -> None:
    """Originals have left their outcome to their copies."""
    one.feed(at(0, *arrives(1, "Order", ANN), *rewritten(1, 2), *rewritten(2, 3), *leaves(3),
                *arrives(4, "Prize", BOB), *rewritten(4, 5), *held_as_spam(5),
                *arrives(6, "Both", ANN, BOB), *split_off(6, 7, ANN), *split_off(6, 8, BOB), finishes(6),
                *leaves(7), *held_as_spam(8)))
    one.finds("class:mail -result:delivered", 5, 8)
    for text, mids in (("-result:delivered", (5, 8)), ("from:mia -result:delivered", (5, 8)),
                       ("to:ann -result:delivered", ()), ("-class:spam", (3, 7)), ("-verdict:spam", (3, 7)),
                       ("-quarantine:Spam", (3, 7)), ("-class:mail", (1, 2, 4, 6)), ("-to:bob", (1, 2, 3, 7)),
                       ("result:split -verdict:virus", (1, 2, 4, 6))):
        one.finds(text, *mids)
    one.same("what became of it", f"Was held for {BOB}" in one.on_terminal("records", "show", "4"), True)
    one.same("not of its sibling", f"Was held for {BOB}" in one.on_terminal("records", "show", "7"), False)


def test_rewritten_campaign(one: Gateway) -> None:
    """The link is as old as the campaign, whose first mail is an original without a class."""
    link = "https://campaign.test/a"
    logged = f"URL {link} has reputation 0.0 matched Condition: URL Reputation Rule"
    one.feed(at(-20 * DAY, *arrives(1, "Old", BOB), *leaves(1))
             + at(-3 * DAY, *arrives(2, "Payroll", ANN, BOB), f"MID 2 {logged}", *split_off(2, 3, BOB),
                  *split_off(2, 4, ANN), finishes(2), *held_as_spam(3), *leaves(4))
             + at(0, *arrives(5, "Payroll", ANN), f"MID 5 {logged}", *rewritten(5, 6), *leaves(6)))
    one.feed([request(60, "ann", link)])
    for text in ("subject:Payroll", "subject:Payroll class:mail", "subject:Payroll result:delivered"):
        one.same(f"the clicks of {text}", one.affected(f"{text} since:2025-06-03")["requests"], 1)
    one.same("the copies and the click", len(one.rows("campaign.test -result:blocked")), 4)


def test_campaign_before_the_period(one: Gateway) -> None:
    """Its earlier mail makes neither its link familiar, nor its site a known sender's."""
    def mail(mid: int, subject: str, *hosts: str) -> list[str]:
        return [*arrives(mid, subject, ANN, sender=f"a@{subject}.test"),
                *(f"MID {mid} URL https://{host} has reputation 0.0 matched Condition: URL Reputation Rule"
                  for host in hosts)]
    subjects = ("large", "crossed", "own", "personal", "older")
    one.feed(at(-20 * DAY, *mail(1, "older", "older.test/a"), *leaves(1),
                *mail(8, "hacked", "hacked.test/"), *leaves(8))
             + at(-4 * DAY, *mail(9, "hacked", "signature.test/"), *leaves(9))
             + at(-3 * DAY, *mail(2, "crossed", "crossed.test/a"), *mail(3, "crossed", "crossed.test/a"),
                  *rewritten(2, 4), *rewritten(3, 5), *leaves(5), *leaves(4),
                  *mail(6, "own", "own.test/a", "first.test/"), *leaves(6),
                  *mail(7, "personal", "personal.test/b", "first.test/"), *leaves(7),
                  *(line for mid in range(10, 2110) for line in (*mail(mid, "large", "large.test/a"), *leaves(mid))))
             + at(0, *(line for mid, subject in enumerate(subjects, 3000)
                       for line in (*mail(mid, subject, f"{subject}.test/a", "second.test/"), *leaves(mid))),
                  *mail(4000, "hacked", "hacked.test/a", "signature.test/"), *leaves(4000)))
    subjects += ("hacked",)
    one.feed([request(60 + i, "ann", f"https://{subject}.test/a") for i, subject in enumerate(subjects)])
    for subject in subjects:
        told = one.affected(f"subject:{subject} result:delivered since:2025-06-03")
        one.same(f"the clicks of {subject}", (told["requests"], told["complete"]), (int(subject != "older"), True))


def test_part_in_japanese(one: Gateway) -> None:
    subjects = ("ガス料金12月分", "ガス料金12日分", "定例第３回会議", "A社様の03月分", "山田 花子です")
    one.feed(at(0, *(line for mid, subject in enumerate(subjects, 1)
                     for line in (*arrives(mid, subject, ANN), *leaves(mid)))))
    for text, mid in (("12月", 1), ("ガス料金12月", 1), ("金12月分", 1), ("第3回", 3), ("a社", 4), ("3月", 4)):
        one.finds(text, mid)
    one.finds("第2回")
    one.same("a name", one.offers("山田花子", "near_miss"), {"山田 花子": 1})


def test_known_from_sdr(one: Gateway) -> None:
    """A mail log has the From header only at a delivery."""
    one.feed(at(0, connects(7, name="mx.brand.test"), "ICID 7 TLS failed: (336109761, 'no shared cipher')",
                "ICID 7 close", *arrives(1, "News", ANN), "MID 1 SDR: Domains for which SDR is requested: "
                "header-from: news.brand.test, reply-to: desk.test", *held_as_spam(1)))
    one.finds("from:brand.test", 1)
    one.finds("sender:brand.test")
    shown = one.on_terminal("records", "show", "1")
    one.same("they are shown", ("news.brand.test" in shown, "desk.test" in shown), (True, True))
    for text, domain in (("from:info@news.brand.test", "news.brand.test"), ("reply_to:help@desk.test", "desk.test"),
                         ("help@desk.test", "desk.test")):
        one.same(text, one.offers(text, "reading"), {domain: 1})
    one.same("the connections", one.offers("from:brand.test", "connections"), {"brand.test": 1})


@pytest.mark.older_releases
def test_wrappers_and_tags_after_an_upgrade(world: World) -> None:
    """0.3.0 gave no record the keys of a link's target, or of an untagged sender."""
    link = "https://login.pay.test/sso"
    cloud = Cloud(world)
    current, world.build = world.build, release_build("0.3.0")
    cluster = Cluster(world, 1, cloud)
    cluster.form()
    node, log = cluster.nodes[0], pathlib.Path(world.directory, "wrapped.log")
    wait_for("0.3.0 has its level", lambda: node.status()["level"] == 3, 30, PASSING)
    tags = {"al": "prvs=0123abcdef=", "bo": "msprvs1=19aBcD=", "cy": "btv1==8a1b2c3d4e5=="}
    reported = dict(enumerate([*tags, "stranger", "prvs=0124fedcba=bo"], 20))
    partners = [line for mid, (name, tag) in enumerate(tags.items(), 10) for line in at(
        -10 * DAY, *arrives(mid, "Hello", ANN, sender=f"{tag}{name}@signed.test"), *leaves(mid))]
    partners += [line for mid, name in reported.items() for line in at(
        0, *arrives(mid, f"Bill {mid}", ANN, sender=f"{name}@signed.test"), f"MID {mid} Message-ID '<{mid}@mail.test>'",
        *leaves(mid))]
    log.write_text("".join(f"{line}\n" for line in partners + at(
        0, *arrives(1, "Pay", ANN), f"MID 1 URL https://secure-web.cisco.com/1aBc/{urllib.parse.quote(link, '')} has "
        "reputation 0.0 matched Condition: URL Reputation Rule", *leaves(1), *arrives(2, "定例第3回会議", ANN), *leaves(2))))
    subprocess.run([world.program("muster-feed"), "--socket", node.socket, "--serial", "held", log],
                   env=world.environment(), capture_output=True, check=True)
    node.stop()
    world.build = current
    node.binary = world.program("musterd")
    node.start()

    def ask(text: str) -> tuple[int, set[bool]]:
        """How many are found, and whether the answers say that some may be missing."""
        search = {"key": "query", "value": text}
        count = node.call("report.count", search)
        answers = [count, node.call("records.search", search), node.call("report.affected", {"search": search})]
        return count["count"], {one["freshness"].get("reindexing", False) for one in answers} | {
            has_note("recipient", search=search)}

    def top(kind: str, **more: Row) -> Row:
        return node.call("report.top", {"kind": kind, "from_ms": 1, "until_ms": round(JUNE + DAY) * 1000, **more})

    def has_note(kind: str, **more: Row) -> bool:
        return top(kind, **more)["freshness"].get("reindexing", False)

    def source(mid: int) -> str:
        return f"Message-ID: <{mid}@mail.test>\nFrom: {reported[mid]}@signed.test\nSubject: Bill {mid}\n\nPay.\n"

    def check_senders() -> None:
        for mid, name in reported.items():
            told = json.loads(node.muster("-o", "json", "triage", "-", secret=source(mid)))
            sender, is_known = told["features"][0], name != "stranger"
            check((sender["why"], sender["earlier_messages"] > 0, told["messages"])
                  == ("familiar" if is_known else "new", is_known, 1), f"the triage of {name}'s mail: {told}")

    wait_for("the link is found without a note", lambda: ask(link) == (1, {False}) and not has_note("url"), 60, PASSING)
    check(ask("第3回") == (1, {False}), "a short Japanese part is found")
    check(ask("from:al@signed.test") == (2, {False}), "a sender's tagged mail is found")
    check_senders()


@pytest.mark.older_releases
def test_scanned_before_the_upgrade(world: World) -> None:
    """0.3.0 gave a copy no scan. It gets one when the scanner's log is read again."""
    cloud = Cloud(world)
    current, world.build = world.build, release_build("0.3.0")
    cluster = Cluster(world, 1, cloud)
    cluster.form()
    node = cluster.nodes[0]

    def threats_after(lines: list[str], form: str) -> list[int]:
        subprocess.run([world.program("muster-feed"), "--socket", node.socket, "--serial", "A", "--format", form, "-"],
                       input="\n".join([*lines, ""]).encode(), env=world.environment(), capture_output=True, check=True)
        found = node.call("records.search", {"key": "query", "value": "file:請求書.exe verdict:malware"})
        return sorted(row["record"]["mid"] for row in found.get("records", []))

    wait_for("0.3.0 has its level", lambda: node.status()["level"] == 3, 30, PASSING)
    scan = at(1, scanned(1, "請求書.exe"))
    threats_after(at(0, *arrives(1, "Order", ANN)) + at(3, *rewritten(1, 2), *leaves(2)), "mail_logs")
    check(threats_after(scan, "scanner") == [1], "at first only the original has the scan")
    dmarc = "MID 5 DMARC: Message from domain bank.test, DMARC pass"
    threats_after(at(0, *arrives(5, "Order", ANN), dmarc, *leaves(5)), "mail_logs")
    threats_after(at(-9 * 3600, scanned(5, "b.exe")), "scanner")
    node.stop()
    world.build = current
    node.binary = world.program("musterd")
    node.start()
    wait_for("the level has risen", lambda: node.status(stale=False)["level"] == 9, 30, PASSING)
    check(threats_after(scan, "scanner") == [1, 2], "the copy has the scan too")
    for text, gaps in (("tls_out:none", {"lacks_tls_out": True}), ("reply_to:desk.test", {"lacks_reply_to": True}),
                       ("mid:5", {"lone_scans": 1}), ("from_domain:bank.test", {"lacks_from_domain": True})):
        wait_for(f"{text} says what 0.3.0 did not store or join",
                 lambda: gaps_in(node.call("report.count", {"key": "query", "value": text})) == gaps, 60, PASSING)
    counts = {key: node.call("report.count", {"key": "query", "value": f"{key}:bank.test"})["count"]
              for key in ("from_domain", "from", "domain", "exact_domain")}
    check(counts == {"from_domain": 1, "from": 1, "domain": 1, "exact_domain": 1}, f"DMARC's domain: {counts}")


def test_top_list_says_what_it_counts(one: Gateway) -> None:
    one.feed(at(0, *arrives(1, "Order", BOB), *leaves(1)))
    top = ("report", "top", "sender", "--since", "2020-03-10")
    one.same("a share", "1 of 1, 100 %" in one.on_terminal(*top, "subject:order"), True)
    one.same("no columns of zeros", "THREATS" in one.on_terminal(*top), False)
    empty = one.on_terminal(*top, "--until", "2020-03-11")
    one.same(empty, "No top entries from 2020-03-10 00:00:00 until 2020-03-12 00:00:00." in empty, True)
