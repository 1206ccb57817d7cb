"""Two receivers of the same log in a set order, the role of feeds, and the list of appliances.

tests/site/outages.py has them at work together, with nodes that fail.

SPDX-License-Identifier: Apache-2.0
"""
import json
import os
import pathlib

from testenv.cluster import PASSING, Cluster, Node, World
from testenv.feed import Service, connect, run
from testenv.ledger import record
from testenv.log_lines import START, access_line, cef_line, stamp, stamped
from testenv.wait import check, check_equal, wait_for

COUNT = 12  # Messages or requests in each log.
NOT_AUTHORISED = 5


def mail_lines(mid: int) -> list[str]:
    """A message that takes three seconds, from a connection of its own."""
    return [stamped(START + mid * 4 + second, text) for second, text in (
        (0, f"New SMTP ICID {mid} interface Data (192.0.2.1) address 198.51.100.7 reverse dns host a.test verified no"),
        (0, f"Start MID {mid} ICID {mid}"), (0, f"MID {mid} ICID {mid} From: <ann@a.test>"),
        (0, f"MID {mid} ICID {mid} RID 0 To: <bob@corp.test>"), (1, f"MID {mid} Subject 'Offer'"),
        (1, f"ICID {mid} close"), (2, f"Message done DCID {mid} MID {mid} to RID [0]"),
        (2, f"Message finished MID {mid} done"))]


def log_of(form: str, serial: str) -> list[str]:
    numbers = range(1, COUNT + 1)
    if form == "mail_logs":
        return [line for mid in numbers for line in mail_lines(mid)]
    return [cef_line(serial, number) if form == "cef" else access_line(number) for number in numbers]


class Site:
    def __init__(self, cluster: Cluster) -> None:
        self.cluster, self.world = cluster, cluster.world
        self.folder = pathlib.Path(self.world.directory)
        wait_for("the cluster has level 3", lambda: cluster.leader().status(stale=False)["level"] >= 3, ignore=PASSING)
        cluster.leader().muster("user", "add", "feeder", "feed", "--directory", str(self.folder))
        self.files = ["--certificate", str(self.folder / "feeder.crt"), "--key", str(self.folder / "feeder.key")]

    def start_feed(self, name: str, *options: str) -> Service:
        return Service(self.world, name, "--timezone=UTC", *options)

    def read(self, *options: str) -> None:
        done = run(self.world, "muster-feed", "--timezone=UTC", *options)
        check_equal(done.stdout + done.stderr, done.returncode, 0)

    def found(self, serial: str) -> list[dict]:
        answer = self.cluster.leader().muster("records", "search", "--serial", serial, "-o", "json")
        return [row["record"] for row in json.loads(answer)["records"]]

    def totals(self) -> tuple[int, int]:
        """Records stored, and sightings in the cloud, once nothing is pending."""
        wait_for("all is exported", lambda: self.cluster.export().get("pending", 0) == 0)
        return self.cluster.export().get("produced", 0), len(set(self.cluster.cloud.external_ids()))


def role(site: Site) -> None:
    """A feed's certificate opens nothing else, on the leader or through a follower."""
    for node in site.cluster.nodes:
        def refusal(node: Node = node) -> bool:
            code, _, said = site.world.muster(node, "--address", node.settings["rpc_listen"], *site.files, "records",
                                              "search")
            check_equal(f"a search as a feed: {said}", code, NOT_AUTHORISED)
            return "has feed" in said
        wait_for(f"{node.name} knows the feed", refusal)
    code, _, said = site.world.muster(site.cluster.leader(), "user", "password", "feeder", "--password-file", "-",
                                      secret="a long enough password")
    check(code != 0, f"a feed was given a password: {said}")


def receive(site: Site, node: Node, form: str, serial: str, parts: list[bytes]) -> None:
    """One receiver gets each part over a connection of its own, and is restarted in between."""
    port, spool = site.world.free_port(), site.folder / f"spool-{serial}-{node.name}"
    options = (f"--format={form}", "--socket", node.socket, f"--serial=esa={serial}", f"--serial=127.0.0.1={serial}",
               "--default-timezone=UTC")
    for part in parts:
        receiver = site.start_feed(f"{serial}-{node.name}", *options, f"--listen=tcp:127.0.0.1:{port}", str(spool))
        with connect(port) as link:
            link.sendall(part)
        receiver.stop()
    # A single run reads the rest of the spool, and submits what a service would after --flush-after.
    for path in spool.glob("syslog.*"):
        os.utime(path, (1, 1))
    site.read(*options, f"--state={spool}/state", str(spool))


def two_receivers(site: Site, form: str) -> None:
    """One receiver gets the whole log. The other one is cut off within a line and misses a third, before or after the
    first has submitted it."""
    for case in ("cut-last", "cut-first") if form == "mail_logs" else ("cut-first",):
        serial, before = f"{form}-{case}", site.totals()
        # Each destination has its own syslog header, with the time at which the line was sent there.
        whole, lines = ([f"<14>Jan  2 03:{minute}:00 esa log: {line}".encode() for line in log_of(form, serial)]
                        for minute in (10, 11))
        cut, back = len(lines) // 3 + 4, 2 * len(lines) // 3 + 3
        parts = [[*lines[:cut], lines[cut][:-9]], lines[back:]]
        turns = [[b"".join(whole)], [b"".join(part) for part in parts]]
        for node, sent in zip(site.cluster.nodes, turns[::-1] if case == "cut-first" else turns):
            receive(site, node, form, serial, sent)
        found = site.found(serial)
        records, sightings = (now - then for now, then in zip(site.totals(), before))
        check_equal(f"messages and sightings of {serial}", (len(found), sightings), (COUNT, records))
        # Submitted first, the messages at both ends of the gap have an incomplete revision besides.
        extra = 2 if form == "mail_logs" and case == "cut-first" else 0
        check(COUNT <= records <= COUNT + extra, f"{records} records of {serial}")
        if form == "mail_logs":
            check_equal(serial, {(one["complete"], one["sender_ip"], one["subject"], one["disposition"])
                                 for one in found}, {(True, "198.51.100.7", "Offer", "delivered")})


def other_times(site: Site) -> None:
    """The lines have no time but that of their syslog headers, which differ between the receivers."""
    def send(node: Node, late_s: int, lines: list[str]) -> None:
        port, name = site.world.free_port(), f"times-{late_s}"
        receiver = site.start_feed(name, "--socket", node.socket, "--serial=esa=TIMES", "--timezone=UTC",
                                   f"--listen=tcp:127.0.0.1:{port}", str(site.folder / name))
        with connect(port) as link:
            link.sendall("".join(f"<14>{stamp(START + number // 3 + late_s)} esa log: Info: {line.split(' Info: ')[1]}"
                                 for number, line in enumerate(lines)).encode())
            link.sendall(b"<14>Jan  2 03:04:05 last log: Info: Start MID 1 ICID 1\n")
        receiver.says("--serial last=")
        receiver.stop()

    held = [line.replace("Message done DCID 50 MID 50 to RID [0]", 'MID 50 quarantined to "Policy" (filter)')
            for line in mail_lines(50)]
    refused = [mail_lines(60)[0], " Info: ICID 60 REJECT SG BLOCKED match sbrs[-10.0:-3.0] SBRS -9.0\n",
               " Info: ICID 60 close\n"]
    lines, before = [*log_of("mail_logs", ""), *refused, *held], site.totals()
    for node, late_s in zip(site.cluster.nodes, (4, 9, 0)):
        send(node, late_s, lines)
    check_equal("records and sightings", site.totals(), (before[0] + COUNT + 2, before[1] + COUNT + 2))
    release = ' Info: MID 50 released from quarantine "Policy" (manual) t=1\n'
    send(site.cluster.nodes[0], COUNT * 3 + 8, [release, " Info: Message finished MID 50 done\n"])
    check_equal("what is new within the same seconds", site.totals()[0], before[0] + COUNT + 3)


def whole_after_parts(site: Site) -> None:
    """One receiver was restarted while a message was in quarantine. The other one's whole record adds nothing."""
    head = [*mail_lines(70)[:6], stamped(START + 281, 'MID 70 quarantined to "Policy" (filter)')]
    tail = [stamped(START + 9000, text) for text in (
        'MID 70 released from quarantine "Policy" (manual) t=1',
        "Message done DCID 70 MID 70 to RID [0] [('from', 'Ann <ann@b.test>')]", "Message finished MID 70 done")]
    before, path = site.totals()[0], site.folder / "parts"
    for lines in (head, tail, head + tail):
        path.write_text("".join(lines))
        site.read("--serial=PARTS", "--socket", site.cluster.leader().socket, str(path))
    check_equal("records", site.totals()[0], before + 2)


def appliances(site: Site) -> None:
    """Two feeds read one log, a third finds no record in its own; the list outlasts the leader."""
    def listed() -> dict[str, dict]:
        answer = site.cluster.leader().muster("appliance", "list", "-o", "json")
        return {one["serial"]: one for one in json.loads(answer)["appliances"]}

    texts = [line.split(" Info: ")[1] for line in log_of("mail_logs", "")] + ["MID 1 has lines of a new shape\n"] * 4
    logs = {"TWICE": texts, "IDLE": [texts[0], texts[5]]}
    for node, serial in zip(site.cluster.nodes, ("TWICE", "TWICE", "IDLE")):
        path = site.folder / f"{serial}.log"
        path.write_text("".join(f"2026-01-02T03:04:05Z gw-{serial.lower()} log: Info: {text}" for text in logs[serial]))
        site.read(f"--serial={serial}", f"--address={node.settings['rpc_listen']}", *site.files, str(path))
    wait_for("the last one is listed", lambda: "IDLE" in listed())
    before = listed()
    fields = ("name", "logs", "state", "records_last_hour", "lines", "lines_not_understood")
    check_equal("the appliance with two feeds", [before["TWICE"][field] for field in fields],
                ["gw-twice", ["mail_logs"], "learning", COUNT, 2 * len(texts), 2 * 4])
    check_equal("the one without records", [before["IDLE"][field] for field in fields[:5]],
                ["gw-idle", ["mail_logs"], "learning", 0, 2])
    check_equal("kinds of log", (before["cef-cut-first"]["logs"], before["access-cut-first"]["logs"]),
                (["cef"], ["access"]))
    table = site.cluster.leader().muster("appliance", "list")
    check(any(row.startswith("gw-twice") and "4.0 %" in row for row in table.splitlines()), table)

    leader = site.cluster.leader()
    leader.call("records.submit", {"records": [record("LAST", 1)]})
    leader.kill()
    after = wait_for("it answers", listed, ignore=PASSING)
    check("LAST" in after, "an appliance is unlisted, although its first record was acknowledged")
    before["LAST"] = after["LAST"]  # Its count may be lost.
    check_equal("the list of the next leader", after, before)
    site.cluster.leader().muster("appliance", "forget", "TWICE")
    check_equal("the others, and its records", (set(listed()), len(site.found("TWICE"))),
                (set(before) - {"TWICE"}, COUNT))
    check("forgot the appliance TWICE" in site.cluster.leader().muster("audit", "list"), "no entry in the audit log")
    code, _, said = site.world.muster(site.cluster.leader(), "appliance", "forget", "TWICE")
    check(code != 0 and "no appliance has this serial number" in said, said)


def test_redundant_feeds_and_the_list_of_appliances(world: World) -> None:
    """The list, at the end, shows the appliances of the earlier steps."""
    cluster = Cluster(world, export_interval_ms=100)
    cluster.form()
    cluster.add_credentials()
    cluster.leader().muster("export", "enable", "--all", "--yes")
    site = Site(cluster)
    role(site)
    for form in ("mail_logs", "cef", "access"):
        two_receivers(site, form)
    other_times(site)
    whole_after_parts(site)
    appliances(site)
