"""What a syslog receiver takes from whom, under which serial number and at which time.

SPDX-License-Identifier: Apache-2.0
"""
import pathlib
import re
import socket
import time
import types

import pytest

from testenv.appliance import Appliance
from testenv.clock import Clock
from testenv.cluster import Node, World
from testenv.fake_node import FakeStore, socket_of
from testenv.feed import Service, connect
from testenv.log_lines import LINK, SENDER, SUBJECT, bare_lines, request, stamp
from testenv.wait import check, check_equal, wait_for

GATEWAY, OTHER, RELAY = "127.0.0.2", "127.0.0.9", "127.0.0.3"
TOKYO_S = 9 * 3600


def text_of(form: str, number: int, at_s: float) -> list[str]:
    """One record in that format, which states no serial number."""
    if form == "cef":
        return [f"CEF:0|Cisco|C1|15|ESA_CONSOLIDATED_LOG_EVENT|Event|5|ESAMID={number} act=DELIVERED "
                f"endTime={stamp(at_s)} suser=ann@example.org duser=bob@corp.example"]
    if form == "access":
        return [f"accesslogs: Info: {request(f'{LINK}/{number}', 'ann', at_s=at_s + number / 1000).strip()}"]
    return [f"mail_logs: Info: {line}" for line in bare_lines(number)]


class Receiver:
    """It runs on a host in UTC."""

    def __init__(self, world: World, node_socket: object, form: str = "mail_logs") -> None:
        self.world, self.node_socket, self.form, self.port = world, node_socket, form, world.free_port()
        self.spool, self.runs = pathlib.Path(world.directory, "spool"), 0
        self.clock_holder = types.SimpleNamespace(world=world, directory=world.directory, environment={"TZ": "UTC"})
        self.clock, self.skipped_s = Clock(self.clock_holder), 0
        self.service: Service | None = None

    def restart(self, *options: str) -> None:
        if self.service:
            self.service.stop()
        self.runs += 1
        self.service = Service(self.world, str(self.runs), "--socket", self.node_socket, f"--format={self.form}",
                               f"--listen=tcp:127.0.0.1:{self.port}", *options, self.spool,
                               environment=self.clock_holder.environment)
        connect(self.port).close()
        wait_for("the receiver reads", (self.spool / ".no-serial").exists)

    def skip(self, seconds: int) -> None:
        self.skipped_s += seconds
        self.clock.shift(self.skipped_s)

    def put(self, origin: str, host: str, texts: list[str], at_s: float) -> None:
        """Returns when the receiver has read them."""
        with socket.create_connection(("127.0.0.1", self.port), source_address=(origin, 0)) as link:
            link.sendall("".join(f"<22>{stamp(at_s)[4:19]} {host} {text}\n" for text in texts).encode())
            link.shutdown(socket.SHUT_WR)
            link.recv(1)

    def send(self, origin: str, host: str, number: int, offset_s: int = 0) -> int:
        """Returns the true time of the record."""
        at_s = int(time.time()) + self.skipped_s
        self.put(origin, host, text_of(self.form, number, at_s + offset_s), at_s + offset_s)
        return at_s

    def waiting(self) -> str:
        return (self.spool / ".no-serial").read_text()


def await_records(store: FakeStore, *wanted: tuple[str, int]) -> None:
    """These serial numbers and numbers are stored, and no others."""
    def stored() -> set[tuple[str, int]]:
        return {(one["serial"], one.get("mid") or int(re.search(rf"{LINK}/(\d+)", str(one))[1]))
                for one in list(store.records.values())}
    wait_for(f"{wanted} are stored", lambda: stored() >= set(wanted))
    check_equal("stored", stored(), set(wanted))


@pytest.mark.parametrize("form", ["mail_logs", "cef", "access"])
def test_a_gateway_keeps_its_address_and_its_serial_number(world: World, form: str) -> None:
    """A relay brings two gateways. Then esa1 is replaced by one that sends directly."""
    store, receiver = FakeStore(world), Receiver(world, socket_of(world), form)
    receiver.restart("--timezone=UTC", "--serial=esa1=OLD,esa2=TWO")
    if form == "mail_logs":  # An open message makes each restart read the spool from here.
        receiver.put(RELAY, "esa2", ["mail_logs: Info: Start MID 99 ICID 0"], time.time())
    receiver.send(RELAY, "esa1", 1)
    receiver.send(RELAY, "esa2", 2)
    await_records(store, ("OLD", 1), ("TWO", 2))

    receiver.restart("--timezone=UTC", "--serial=esa1=OLD,esa2=TWO")
    receiver.send(GATEWAY, "ESA1.example.com", 3)
    receiver.send(OTHER, "esa2", 4)
    receiver.send(RELAY, "esa1", 5)
    await_records(store, ("OLD", 1), ("TWO", 2), ("OLD", 5))
    receiver.service.says(f"--serial esa1=OLD@{RELAY}@{GATEWAY}")

    receiver.restart("--timezone=UTC", f"--serial=esa1=NEW@{GATEWAY},esa2=TWO")
    receiver.send(RELAY, "esa1", 6)
    receiver.send(GATEWAY, "esa1", 7)
    await_records(store, ("OLD", 1), ("TWO", 2), ("OLD", 5), ("NEW", 3), ("NEW", 7))
    check_equal("whose lines wait", set(re.findall(r"(\w+) -/([\d.]+)", receiver.waiting())),
                {("esa2", OTHER), ("esa1", RELAY)})


def test_another_name_does_not_help(world: World) -> None:
    """A clone states the gateway's serial number in a header, or has its name behind a relay's."""
    store, receiver = FakeStore(world), Receiver(world, socket_of(world))
    receiver.restart("--timezone=UTC", "--serial=esa1=ONE")
    receiver.send(GATEWAY, "esa1", 1)
    receiver.put(OTHER, "lab", ["mail_logs: Info: Version: 15.0.0-104 SN: ONE"], time.time())
    receiver.send(OTHER, "lab", 2)
    receiver.put(OTHER, "relay", [f"{stamp(time.time())[4:19]} esa1 {text}" for text in text_of("mail_logs", 3, 0)],
                 time.time())
    receiver.send(GATEWAY, "esa1", 4)
    await_records(store, ("ONE", 1), ("ONE", 4))
    check_equal("lines that wait", receiver.waiting().count("MID"), 4)


def test_an_event_needs_the_address_of_its_host_and_of_its_serial_number(world: World) -> None:
    store, receiver = FakeStore(world), Receiver(world, socket_of(world), "cef")
    receiver.restart("--timezone=UTC", "--serial=esa1=ONE")
    for mid, (origin, host, serial) in enumerate([(GATEWAY, "esa1", "ONE"), (RELAY, "esa2", "TWO"),
                                                  (OTHER, "lab", "TWO"), (OTHER, "esa1", "LAB"),
                                                  (RELAY, "esa2", "TWO")], 1):
        receiver.put(origin, host, [f"{text_of('cef', mid, time.time())[0]} deviceExternalId={serial}"], time.time())
    await_records(store, ("ONE", 1), ("TWO", 2), ("TWO", 5))
    check_equal("lines that wait", receiver.waiting().count("ESAMID"), 2)


@pytest.mark.parametrize("form", ["mail_logs", "cef"])
def test_the_zone_is_measured(world: World, form: str) -> None:
    """Then the clocks go back. A restart reads the lines again, and gives them the same times."""
    store, receiver = FakeStore(world), Receiver(world, socket_of(world), form)
    receiver.restart("--serial=esa1=A,esa2=B")
    if form == "mail_logs":
        receiver.put(RELAY, "esa2", ["mail_logs: Info: Start MID 99 ICID 0"], time.time())
    times: dict[int, int] = {}

    def stored() -> set[tuple[int, int]]:
        return {(one["mid"], one["start_ms"]) for one in list(store.records.values())}

    def is_stored_at_once(offset_s: int) -> bool:
        """A further message, which comes a minute after the last one."""
        mid, before = len(times) + 1, receiver.waiting()
        receiver.skip(70)
        times[mid] = receiver.send(GATEWAY, "esa1", mid, offset_s) * 1000
        wait_for("it is read", lambda: receiver.waiting() != before or mid in dict(stored()))
        return mid in dict(stored())

    for offset_s in TOKYO_S, TOKYO_S - 3600:
        check(not is_stored_at_once(offset_s), "one line was enough for a new offset")
        wait_for("the offset is steady", lambda: is_stored_at_once(offset_s))
        wait_for("no line waits", lambda: not receiver.waiting())
    receiver.restart("--serial=esa1=A,esa2=B")
    check(is_stored_at_once(TOKYO_S - 3600), "the offset is forgotten")
    check_equal("times", (stored(), len(store.records)), (set(times.items()), len(times)))


def test_the_status_says_how_to_end_the_wait(world: World, node: Node) -> None:
    receiver = Receiver(world, node.socket)
    receiver.restart("--serial=esa1=ONE")
    at_s = receiver.send(GATEWAY, "esa1", 1, TOKYO_S)
    receiver.send(OTHER, "esa1", 2, TOKYO_S)
    accepted = f"esa1=ONE@{GATEWAY}@{OTHER}"

    def advice() -> str:
        return world.muster(node, "status")[1]
    wait_for("both problems", lambda: f"--gateway {accepted}" in advice() and "--timezone ONE=ZONE" in advice())
    receiver.restart(f"--serial={accepted}", "--timezone=ONE=Asia/Tokyo")
    found = wait_for("both messages", lambda: (
        rows := node.call("records.search", {"limit": 9}).get("records", []))[1:] and rows)
    check(at_s * 1000 in [row["record"]["start_ms"] for row in found], f"the times are wrong: {found}")


def test_mail_whose_lines_wait_is_not_released(world: World, node: Node) -> None:
    gateway, receiver = Appliance(world, "esa1", "ONE"), Receiver(world, node.socket)
    gateway.add_rest(node)
    receiver.restart(f"--serial=esa1=ONE@{GATEWAY}")
    at_s = receiver.send(OTHER, "esa1", 2)
    gateway.state(quarantined=[{"quarantine": "Policy", "mid": 2, "esa_mid": 2, "sender": SENDER, "subject": SUBJECT,
                                "recipients": ["ann@corp.example"], "received": at_s}])
    wait_for("the node knows that lines wait", lambda: "new address" in world.muster(node, "status")[1], 60)
    said = node.muster("quarantine", "release", "Policy", "esa1", "2", "--reason", "Expected", "--yes", expect=3)
    check("cannot look up the verdicts" in said, said)
    check_equal("released", gateway.state()["released"], [])
