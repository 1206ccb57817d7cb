"""Logs of all kinds against a real cluster.

A folder, the syslog of twenty appliances and a CEF file are fed at once while the leader is killed: every line is
counted, and every record is stored once and reaches the cloud once. MUSTER_LOGS_MESSAGES sets the number of messages
of each appliance, for a large run.

SPDX-License-Identifier: Apache-2.0
"""
import contextlib
import csv
import gzip
import json
import os
import pathlib
import time

import pytest

from testenv.cluster import PASSING, Cluster, Node, World
from testenv.feed import Feed, Service, connect, make_mail_log, write
from testenv.log_lines import START, access_line, amp_line, cef_line, digest, stamp, stamped
from testenv.wait import check, check_equal, wait_for

MESSAGES = int(os.environ.get("MUSTER_LOGS_MESSAGES", "20"))
APPLIANCES = 20
DEADLINE_S = 30 + MESSAGES // 50
STRANGE = stamped(START, "A line of a later release")


@pytest.fixture
def cluster(world: World) -> Cluster:
    """One node."""
    made = Cluster(world, 1)
    made.form()
    return made


def follow(node: Node, name: str, *options: str) -> Service:
    return Feed(node).start(name, "--follow", "--timezone", "UTC", *options)


def mail_log(folder: pathlib.Path) -> tuple[list[str], int]:
    """Lines, of which the last ends a message, and how many records they make."""
    expect = make_mail_log(folder / "whole", "--messages", str(MESSAGES), "--utc-offset", "0")
    lines = (folder / "whole").read_text().splitlines(keepends=True)
    while "Message finished" not in lines[-1]:
        lines.pop()
    return lines[:3] + [STRANGE] + lines[3:], expect["records"]


def half(lines: list[str], which: int) -> list[str]:
    return lines[len(lines) // 2:] if which else lines[:len(lines) // 2]


def all_at_once(cluster: Cluster, folder: pathlib.Path) -> None:
    mail, mail_records = mail_log(folder)
    cef = [cef_line("CEF", mid + 1) for mid in range(MESSAGES)]
    pushed, events, port = folder / "pushed", folder / "events", cluster.world.free_port()
    pushed.mkdir()
    events.touch()
    a, b, c = cluster.nodes  # Whichever leads: one feed loses its own node, the others their leader.
    feeds = [follow(a, "folder", str(pushed)), follow(b, "cef", "--format", "cef", str(events)),
             follow(c, "syslog", "--listen", f"tcp:127.0.0.1:{port}", str(folder / "spool"), "--default-timezone=UTC",
                    *(f"--serial=esa{i}=S{i}" for i in range(APPLIANCES)))]
    expected = [(len(mail), mail_records, 1), (MESSAGES, MESSAGES, 0),
                (APPLIANCES * len(mail), APPLIANCES * mail_records, APPLIANCES)]
    total = sum(records for _, records, _ in expected)
    with contextlib.ExitStack() as stack:
        links = [stack.enter_context(connect(port)) for _ in range(APPLIANCES)]

        def send(which: int) -> None:
            write(pushed / f"mail.@20260102T03040{which}.s.gz", gzip.compress("".join(half(mail, which)).encode()))
            with events.open("a") as file:
                file.writelines(half(cef, which))
            lines = half(mail, which)
            for at in range(0, len(lines), 100):
                for i, link in enumerate(links):
                    link.sendall("".join(f"<166>{line[4:19]} esa{i} mail_logs: {line}"
                                         for line in lines[at:at + 100]).encode())
        send(0)
        wait_for("records arrive", lambda: cluster.export().get("produced"))
        cluster.leader().kill()
        send(1)
    cluster.leader()
    cluster.restart_dead()
    wait_for(f"{total} records are delivered", lambda: cluster.export().get("delivered", 0) >= total, DEADLINE_S)
    for feed, counts in zip(feeds, expected):
        told = feed.stop()
        seen = (told["lines"], told["records"], told["lines_bad"] + told["lines_unknown"])
        print("{:8}{:9} lines{:9} records{:4} not understood".format(feed.name, *seen), *told["samples"], sep="  ")
        check_equal(f"lines, records and unknown lines of {feed.name}", seen, counts)
    stored, sightings = cluster.export()["produced"], len(set(cluster.cloud.external_ids()))
    print(f"{stored} records stored, {sightings} sightings in the cloud")
    check_equal("records and sightings", (stored, sightings), (total, total))


def submit(node: Node, serial: str, form: str, text: str) -> None:
    Feed(node).read(serial, text, "--give-up-after", "0", "--format", form)


def search(node: Node, serial: str, *question: str) -> list[dict]:
    found = json.loads(node.muster("records", "search", *question, "--serial", serial, "-o", "json"))
    return [row["record"] for row in found["records"]]


def followed(node: Node, position: int) -> list[dict]:
    lines = node.muster("records", "follow", "--no-wait", "--from", str(position)).splitlines()
    return [json.loads(line)["record"] for line in lines]


def applied_everywhere(cluster: Cluster) -> None:
    """So that whichever node leads next knows what was submitted."""
    index = cluster.export()["freshness"]["index"]
    wait_for("all nodes have it", lambda: all(node.status()["freshness"]["index"] >= index for node in cluster.nodes),
             ignore=PASSING)


def joined(cluster: Cluster, node: Node) -> None:
    """Whichever log is read first, there is one message, found by what either says, and counted once."""
    mail = stamped(START, (
        "New SMTP ICID 7 interface Data (192.0.2.1) address 203.0.113.9 reverse dns host unknown verified no",
        "Start MID 5 ICID 7", "MID 5 ICID 7 From: <eve@bad.test>", "MID 5 ICID 7 RID 0 To: <bob@corp.test>",
        "MID 5 Subject 'Your invoice'", "MID 5 AMP file reputation verdict : MALWARE",
        "Message aborted MID 5 Dropped by amp", "Message finished MID 5 done"))
    logs = [("mail_logs", mail), ("scanner", amp_line(5, 1) + amp_line(5, 2))]
    for serial, order in (("J1", logs), ("0A1B2C3D4E5F0A1B2C3D-FFFFFFFFFFFF", logs[::-1])):
        position = cluster.export()["produced"]
        for form, text in order:
            submit(node, serial, form, text)
            applied_everywhere(cluster)
        for file in (1, 2):
            found = search(node, serial, "sha256", digest(file), "sender", "eve", "recipient", "@corp.test", "subject",
                           "invoice", "network", "203.0.113.0/28", "result", "dropped", "verdict", "malware")
            check_equal(f"files of {serial}", [len(record["attachments"]) for record in found], [2])
        check_equal("pending", search(node, serial, "result", "pending"), [])
        steps = cluster.call("report.flow", {"from_ms": START * 1000, "until_ms": START * 1000 + 1, "serial": serial})
        check_equal("counted", [(step["threat"], step["clean"]) for step in steps["steps"]], [(1, 0)])
        check_equal("a line a record", [record["disposition"] for record in followed(node, position)], ["dropped"] * 3)


def requests(cluster: Cluster, node: Node) -> None:
    position = cluster.export()["produced"]
    submit(node, "W", "access", access_line(10) + access_line(11))
    table = node.muster("records", "search", "class", "web threat", "word", "user10", "-o", "csv")
    [row] = csv.DictReader(table.lstrip("\ufeff").lower().splitlines())
    url = "https://www.site10.test:443/news/10/index.html"
    check_equal("columns", (row["url"], row["user"], row["status"]), (url, "corp\\user10@realm", "403"))
    flat = node.muster("records", "follow", "class", "web threat", "word", "user10", "--flat", "--no-wait")
    check_equal("a flat row", [json.loads(flat)[name] for name in ("url", "result")], [url, "blocked"])
    shown = node.muster("records", "show", "request", row["request"], "--serial", "W")
    check(url in shown and digest(10) in shown and "subject" not in shown, shown)
    check_equal("in a mixed list", search(node, "W", "url", url)[0]["subject"], f"GET {url}")
    check_equal("followed", [record["status"] for record in followed(node, position)], [403, 200])
    wait_for("the cloud has every record", lambda: len(set(cluster.cloud.external_ids())) == position + 2)


def test_lines_without_a_serial_number_are_kept(cluster: Cluster) -> None:
    """Lines of a host without a serial number are kept, once each, until it is given one."""
    node = cluster.nodes[0]
    spool, port = pathlib.Path(node.world.directory, "unnamed"), node.world.free_port()
    kept = spool / ".no-serial"
    lines = [("new", "Start MID 5 ICID 7"), ("old", "Start MID 1 ICID 1"),  # A restart reads again from here.
             ("new", "MID 5 ICID 7 RID 0 To: <bob@corp.test>"), ("new", "Message finished MID 5 done")]
    options = ("--listen", f"tcp:127.0.0.1:{port}", "--serial=old=OLD", "--timezone=UTC", str(spool))

    def is_problem() -> bool:
        return any("has no serial number" in one["what"] for one in cluster.call("cluster.status").get("problems", []))

    for run in range(2):
        feed = follow(node, f"unnamed{run}", *options)
        with connect(port) as link:
            for host, text in ([] if run else lines) + [(f"last{run}", "Start MID 9 ICID 9")]:
                link.sendall(f"<13>{stamp(START)} {host} mail_logs: Info: {text}\n".encode())
        feed.says(f"--serial last{run}=")
        wait_for("the cluster lists the problem", is_problem)
        feed.stop()
        check_equal("warnings", feed.log.read_text().count("--serial new="), 1)
        check_equal("kept lines", kept.read_text().count(" new "), 3)
    feed = follow(node, "named", "--serial=new=NEW", *options)
    wait_for("its lines are taken", lambda: " new " not in kept.read_text())
    feed.stop()
    check_equal("lines of other hosts", len(kept.read_text().splitlines()), 2)
    applied_everywhere(cluster)
    check_equal("found", [record["complete"] for record in search(node, "NEW", "recipient", "bob@corp.test")], [True])
    feed = follow(node, "by-host", "--host-as-serial", "--serial=new=NEW", *options)
    wait_for("the other hosts go by their names", lambda: kept.read_text() == "")
    feed.stop()


ONE_SECOND = """New SMTP ICID {0} interface Data (192.0.2.1) address 198.51.100.7 reverse dns host mx.test verified yes
Start MID {0} ICID {0}
MID {0} ICID {0} From: <ann@cut.test>
MID {0} ICID {0} RID 0 To: <bob@corp.test>
MID {0} ICID {0} RID 1 To: <eve@corp.test>
MID {0} Subject 'Offer'
MID {0} queued for delivery
Delivery start DCID {0} MID {0} to RID [0]
Message done DCID {0} MID {0} to RID [0]
Bounced: DCID {0} MID {0} to RID 1 - 5.1.0 - Unknown address error ('550', ['no such user'])
Message finished MID {0} done""".splitlines()


def test_a_cut_message_becomes_whole(cluster: Cluster) -> None:
    """Message N is cut after N lines, all of one second. Separate runs read the parts, in any order."""
    node = cluster.nodes[0]
    mids = range(2, len(ONE_SECOND))
    orders = [("head", "tail"), ("tail", "head"), ("head", "whole"), ("tail", "whole"), ("whole", "head", "tail")]

    def read_all() -> int:
        for order, part in ((order, part) for order in orders for part in order):
            lines = [line.format(mid) for mid in mids
                     for line in ONE_SECOND[mid if part == "tail" else 0:mid if part == "head" else None]]
            submit(node, "-".join(order), "mail_logs", stamped(START, lines))
        applied_everywhere(cluster)
        return cluster.export()["produced"]

    check_equal("records after reading it all again", read_all(), read_all())
    outcomes = [("bob@corp.test", "delivered"), ("eve@corp.test", "bounced")]
    for serial in map("-".join, orders):
        found = search(node, serial, "sender", "ann@cut.test", "result", "bounced")
        check_equal(serial, sorted((record["mid"], record["complete"], record["subject"], record["sender_ip"],
                                    [(one["recipient"], one["disposition"]) for one in record["outcomes"]])
                                   for record in found),
                    [(mid, True, "Offer", "198.51.100.7", outcomes) for mid in mids])


def test_parts_in_one_batch_are_joined(cluster: Cluster) -> None:
    """Parts of one revision in one batch, which is too large to be compared in one step."""
    node = cluster.nodes[0]

    def part(mid: int, revision: int = START * 1000, **fields: object) -> dict:
        return {"serial": "PARTS", "mid": mid, "revision": revision, "start_ms": START * 1000, "last_ms": START * 1000,
                "disposition": "pending", **fields}

    virus = ["antivirus positive 'EICAR'"]
    people = [f"{number}{'x' * 50}@corp.test" for number in range(60)]
    records = [part(mid, **fields) for mid in range(1, 61) for fields in (
        {"started": True, "recipients": people, "recipient_count": 60}, {"subject": "Offer"}, {"verdicts": virus})]
    records += [part(61, complete=True, disposition="delivered", subject="Offer"), part(61, verdicts=virus),
                part(61, complete=True, disposition="delivered", size=5),
                part(62, 1, subject="Offer"), part(62, 1, verdicts=virus)]
    before = cluster.export()["produced"]
    for _ in range(2):
        cluster.call("records.submit", {"feed": "parts", "records": records})
        check_equal("stored", cluster.export()["produced"] - before, len(records) - 1)
    applied_everywhere(cluster)
    check_equal("threats", len(search(node, "PARTS", "subject", "offer", "class", "threat")), 61)


def test_large_messages_get_their_last_parts(cluster: Cluster) -> None:
    """Short last parts of messages that, when whole, do not fit into one command."""
    node = cluster.nodes[0]

    def part(mid: int, **fields: object) -> dict:
        at_ms = START * 1000 + (9000 if mid % 2 and "finished" in fields else 0)
        return {"serial": "LARGE", "mid": mid, "revision": at_ms, "start_ms": at_ms, "last_ms": at_ms, **fields}

    links = [{"type": "url", "value": f"http://a.test/{number:0900}"} for number in range(20)]
    for first in (1, 49):
        cluster.call("records.submit", {"records": [
            part(mid, disposition="pending", started=True, observables=links, verdicts=["antivirus positive 'EICAR'"])
            for mid in range(first, first + 48)]})
    cluster.call("records.submit", {"records": [part(mid, disposition="delivered", finished=True)
                                                for mid in range(1, 97)]})
    applied_everywhere(cluster)
    check_equal("delivered threats", len(search(node, "LARGE", "class", "threat", "result", "delivered")), 96)


def test_released_spam_counts_once(cluster: Cluster) -> None:
    """Spam that a later run sees released counts once, and the last record has it all, in whichever order."""
    node = cluster.nodes[0]

    def read(serial: str, later: int, *lines: str) -> None:
        submit(node, serial, "mail_logs", stamped(START + later, [line.format(5) for line in lines]))

    held = (*ONE_SECOND[:4], "MID 5 Subject 'Offer'", "MID 5 using engine: CASE spam positive")
    read("COPY", 0, *held, "ISQ: Quarantined MID 5", ONE_SECOND[-1])
    read("COPY", 900000, "Start MID 6 ICID 0 (ISQ Released Message)", "ISQ: Reinjected MID 5 as MID 6",
         "MID 6 ICID 0 RID 0 To: <bob@corp.test>", "Message done DCID 9 MID 6 to RID [0]",
         "Message finished MID 6 done")
    position = cluster.export()["produced"]
    read("LATE", 900, ONE_SECOND[8], ONE_SECOND[-1])
    read("LATE", 0, *held)
    applied_everywhere(cluster)
    for found, mid in (search(node, "COPY", "class", "mail"), 6), (followed(node, position)[-1:], 5):
        check_equal("found", [[record[field] for field in ("mid", "subject", "sender_ip", "verdicts", "disposition")]
                              for record in found],
                    [[mid, "Offer", "198.51.100.7", ["CASE spam positive"], "delivered"]])


def late_verdict(cluster: Cluster, node: Node) -> None:
    """One appliance learns that a file is malware. Mail of others that was fed before and after becomes a threat."""
    sha256 = digest(4471)

    def read_mail(serial: str, recipient: str) -> None:
        scan = ("Response received for file reputation query from Cloud. File Name = 'terms.doc', MID = 5, "
                f"Disposition = FILE UNKNOWN, Malware = None, Analysis Score = 0, sha256 = {sha256}, upload_action = 1")
        lines = [line.format(5).replace("bob", recipient) for line in ONE_SECOND]
        submit(node, serial, "mail_logs", stamped(START, [*lines[:6], scan, *lines[6:]]))

    def wait_notice(ending: str) -> None:
        def notice() -> str:
            state = pathlib.Path(cluster.world.directory, "notices")
            state.unlink(missing_ok=True)
            return node.muster("notify", "once", "--alone", "--delay", "0", "--state-file", str(state))
        text = f"WARNING: malware W32[.]Late-1 in terms[.]doc was delivered to {ending}"
        wait_for(text, lambda: text in notice(), DEADLINE_S)

    def exported() -> bool:
        sightings = map(json.dumps, cluster.cloud.json("/sightings/last?count=10"))
        return sum("W32.Late-1" in text and "ann@cut.test" in text for text in sightings) == 2

    read_mail("BEFORE", "bob")
    now = int(time.time())
    submit(node, "SCANNER", "scanner", stamped(now, [
        f"Retrospective verdict received. SHA256: {sha256}, Timestamp: {now}.0, Verdict: MALICIOUS, "
        "Reputation Score: 0, Spyname: W32.Late-1"]))
    wait_notice("bob@corp.test (1 message)")
    cluster.leader().stop()
    cluster.restart_dead()
    read_mail("AFTER", "joe")
    wait_notice("bob@corp.test, joe@corp.test (2 messages)")
    wait_for("the cloud has both messages with the threat", exported, DEADLINE_S)
    for serial in ("BEFORE", "AFTER"):
        check_equal("threats", [record["mid"] for record in search(node, serial, "class", "threat")], [5])


def test_all_kinds_of_logs_while_leaders_change(world: World) -> None:
    cluster = Cluster(world)
    cluster.form()
    cluster.add_credentials()
    cluster.leader().muster("export", "enable", "--all", "--yes")
    all_at_once(cluster, pathlib.Path(world.directory))
    joined(cluster, cluster.nodes[0])
    requests(cluster, cluster.nodes[0])
    late_verdict(cluster, cluster.nodes[0])
