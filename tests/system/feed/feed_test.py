"""muster-feed against a node that misbehaves: every record arrives, once.

The node is a FakeStore: it keeps records by their identity, and now and then
refuses, forgets to answer, or hangs up. muster-feed is killed and started again, and the log rotated
under it.

SPDX-License-Identifier: Apache-2.0
"""
import contextlib
import gzip
import json
import os
import re
import signal
import socket
import ssl
import subprocess
import threading
import time
from collections.abc import Callable

import msgpack
import pytest

from testenv.cluster import World
from testenv.fake_node import FakeStore, socket_of
from testenv.feed import make_mail_log
from testenv.log_lines import START, access_line, bare_lines, cef_line, stamped
from testenv.wait import PATIENCE, check, wait_for

DEADLINE_S = 90


def wait_until(what: str, condition: Callable[[], object], process: subprocess.Popen) -> None:
    def is_so() -> bool:
        if condition():
            return True
        check(process.poll() is None, f"{what}: muster-feed ended with {process.returncode}")
        return False
    wait_for(what, is_so, DEADLINE_S / PATIENCE)


def terminate(process: subprocess.Popen, node: FakeStore) -> None:
    """SIGTERM, once muster-feed catches it and has no failed request to repeat: that would rightly end it with 4."""
    def catches() -> bool:
        with open(f"/proc/{process.pid}/status") as file:
            caught = next(line.split()[1] for line in file if line.startswith("SigCgt:"))
        return bool(int(caught, 16) >> (signal.SIGTERM - 1) & 1)
    with node.lock:
        node.trouble = False
    wait_until("an answer", lambda: catches() and not node.owes_answer, process)
    process.send_signal(signal.SIGTERM)


def message(mid: int) -> bytes:
    """A whole message of a mail log, each at a time of its own."""
    first, last = bare_lines(mid)
    return stamped(START + mid % 1000 * 60, [first, f"MID {mid} ICID 0 From: <a@example.com>", last]).encode()


class Site:
    """Logs in a scratch folder, and the ways in which muster-feed is run on them."""

    def __init__(self, world: World) -> None:
        self.world = world
        self.feed = world.program("muster-feed")

    def path(self, name):
        return os.path.join(self.world.directory, name)

    def make(self, name, *args):
        return make_mail_log(self.path(name), *args)

    def spawn(self, command, **options):
        self.world.processes.append(subprocess.Popen(command, **options))
        return self.world.processes[-1]

    def command(self, log, *args):
        return [self.feed, "--socket", socket_of(self.world), "--batch", "50", "-o", "json", *args, self.path(log)]

    def run(self, log, *args):
        done = subprocess.run(self.command(log, *args), stdout=subprocess.PIPE, timeout=DEADLINE_S, check=False)
        return done.returncode, json.loads(done.stdout or "{}")

    def books(self, node, expect):
        check(len(node.records) == expect["records"], f"{len(node.records)} records, {expect['records']} expected")
        complete = sum(bool(record.get("complete")) for record in node.records.values())
        check(complete == expect["complete"], f"{complete} complete, {expect['complete']} expected")

    def listen(self, ports, *args):
        """muster-feed as a syslog server, when it listens."""
        options = [f"--listen={kind}:127.0.0.1:{port}" for kind, port in ports.items()]
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
                        "-subj", "/CN=localhost", "-keyout", self.path("key"), "-out", self.path("cert")], check=True,
                       stderr=subprocess.DEVNULL)
        process = self.spawn(self.command("spool", *options, *args, "--listen-certificate", self.path("cert"),
                                          "--listen-key", self.path("key"), "--serial", "esa0=S0", "--serial",
                                          "esa1=S1,127.0.0.1=S2", "--default-timezone=UTC"),
                             stdout=subprocess.PIPE, stderr=subprocess.PIPE if args else None)

        def is_open():
            with socket.socket() as probe:
                return probe.connect_ex(("127.0.0.1", ports["tls"])) == 0
        wait_until("a syslog server", is_open, process)
        return process

    def free_ports(self):
        return {kind: self.world.free_port() for kind in ("udp", "tcp", "tls")}

    def printed(self, data, *args, **options):
        """What --print shows of a log given on standard input: exit code, records by MID, complaint."""
        done = subprocess.run([self.feed, "--print", "-q", *args, "-"], input=data, timeout=DEADLINE_S, check=False,
                              capture_output=True, **options)
        records = [json.loads(line) for line in done.stdout.decode().splitlines()]
        return done.returncode, {record["mid"]: record for record in records}, done.stderr.decode()

    def push(self, folder: str, files: dict[str, bytes], first_s: int = 1) -> None:
        """Old enough to be read at once, and in this order."""
        os.makedirs(self.path(folder), exist_ok=True)
        for age, (name, data) in enumerate(files.items(), first_s):
            with open(self.path(f"{folder}/{name}"), "wb") as file:
                file.write(data)
            os.utime(file.name, (age, age))

    def remove(self, folder: str, *args: str) -> tuple[int, list[str], dict[str, str]]:
        """Exit code of a run with --remove, the files that are left, and what it says of each."""
        done = subprocess.run(self.command(folder, "--remove", "--state", self.path(folder + ".state"), *args),
                              capture_output=True, text=True, timeout=DEADLINE_S, check=False)
        return (done.returncode, sorted(set(os.listdir(self.path(folder))) - {"kept"}),
                dict(re.findall(r"/([^/]+) is not removed: (.*)", done.stderr)))


@pytest.fixture
def site(world: World) -> Site:
    return Site(world)


@pytest.mark.parametrize("trouble", [False, True], ids=["calm", "trouble"])
def test_each_record_arrives_once(site: Site, trouble: bool) -> None:
    node = FakeStore(site.world, trouble)
    expect = site.make("mail.log", "--messages", "400", "--partial-percent", "15", "--bad-lines", "5")
    code, summary = site.run("mail.log")
    check(code == 0 and summary["ok"], f"exit {code}: {summary}")
    check(summary["lines_bad"] == 5 and summary["lines_unknown"] == 0, f"{summary}")
    check(summary["records"] == expect["records"], f"{summary}")
    site.books(node, expect)
    code, summary = site.run("mail.log")
    check(code == 0 and summary["accepted"] == 0, f"the second time: {summary}")
    site.books(node, expect)


class PairingStore(FakeStore):
    """Answers the submission with the number `late` only after the next. `fates` has errors or CLOSE, by number."""

    def __init__(self, world: World, late: int, fates: dict[int, object]) -> None:
        self.late = late
        self.fates = fates
        self.first_mids: list[int] = []  # Of each submission, as they came.
        super().__init__(world)

    def talk(self, connection: socket.socket) -> None:
        unpacker = msgpack.Unpacker(raw=False)
        held = []
        with connection, contextlib.suppress(ConnectionError):
            while data := connection.recv(65536):
                unpacker.feed(data)
                for _, number, method, (params,) in unpacker:
                    fate = None
                    if method == "records.submit":
                        self.first_mids.append(params["records"][0]["mid"])
                        fate = self.fates.get(len(self.first_mids))
                    held.append((number, fate or self.answer_of(method, params)))
                    while held and not (method == "records.submit" and len(self.first_mids) == self.late):
                        number, answer = held.pop()
                        if answer is self.CLOSE:
                            return
                        failed = isinstance(answer, list)
                        error, result = (answer, None) if failed else (None, answer)
                        connection.sendall(msgpack.packb([1, number, error, result]))


FULL = [8, "outbox full"]


@pytest.mark.parametrize("fates, first_mids", [
    ({}, [1, 51, 101, 151, 201]),
    ({2: FULL}, [1, 51, 101, 51, 151, 201]),
    ({2: FakeStore.CLOSE}, [1, 51, 101, 51, 151, 201]),
    ({3: FULL}, [1, 51, 101, 101, 151, 201]),
    ({2: FULL, 3: FULL}, [1, 51, 101, 51, 101, 151, 201]),
], ids=["calm", "first_refused", "first_unanswered", "second_refused", "both_refused"])
def test_two_batches_are_under_way(site: Site, fates: dict[int, object], first_mids: list[int]) -> None:
    node = PairingStore(site.world, 2, fates)
    site.push("logs", {"mail.log": b"".join(message(mid) for mid in range(1, 251))})
    code, summary = site.run("logs/mail.log", "--serial", "S")
    check(code == 0 and (summary["accepted"], summary["duplicates"]) == (250, 0), f"exit {code}: {summary}")
    check(node.first_mids == first_mids and len(node.records) == 250, f"{node.first_mids}, {len(node.records)} records")


def test_the_checkpoint_stays_before_a_failed_batch(site: Site) -> None:
    """The checkpoint is saved while the third and the fourth batch are under way. The fourth is stored, and counted."""
    node = PairingStore(site.world, 3, {3: [4, "not allowed"]})
    site.push("logs", {"mail.log": b"".join(message(mid) for mid in range(1, 251))})
    args = ("logs/mail.log", "--serial", "S", "--state", site.path("state"), "--give-up-after", "60")
    code, summary = site.run(*args)
    check(code != 0 and summary["accepted"] == len(node.records) == 150, f"exit {code}: {summary}")
    code, summary = site.run(*args)
    check(code == 0 and (summary["accepted"], summary["duplicates"]) == (100, 50), f"exit {code}: {summary}")


def test_it_gives_up_without_a_node(site: Site) -> None:
    site.make("mail.log", "--messages", "5")
    code, summary = site.run("mail.log", "--give-up-after", "1")
    check(code == 4 and not summary["ok"], f"exit {code} without a node: {summary}")


def test_a_followed_log_outlasts_rotations_and_kills(site: Site) -> None:
    """The log grows, is rotated twice, and muster-feed is killed again and again."""
    node = FakeStore(site.world, trouble=True)
    expect = site.make("whole.log", "--messages", "600", "--per-second", "40")
    with open(site.path("whole.log"), "rb") as file:
        lines = file.readlines()
    header = lines[:3]
    log = open(site.path("live.log"), "wb", buffering=0)
    args = ("--follow", "--state", site.path("state"))
    process = None
    for turn in range(12):
        if process is None:
            log.flush()
            process = site.spawn(site.command("live.log", *args), stdout=subprocess.DEVNULL)
        step = len(lines) // 12 + 1
        seen = node.requests
        log.write(b"".join(lines[turn * step:(turn + 1) * step]))
        wait_until(f"turn {turn}", lambda: node.requests > seen, process)
        if turn in (3, 8):
            log.close()
            for age in (2, 1):
                if os.path.exists(site.path(f"live.log.{age}")):
                    os.rename(site.path(f"live.log.{age}"), site.path(f"live.log.{age + 1}"))
            os.rename(site.path("live.log"), site.path("live.log.1"))
            log = open(site.path("live.log"), "wb", buffering=0)
            log.write(b"".join(header))
        if turn % 3 == 2:
            process.kill()
            process.wait()
            process = None
    if process is None:
        process = site.spawn(site.command("live.log", *args), stdout=subprocess.DEVNULL)
    wait_until("all records", lambda: len(node.records) >= expect["records"], process)
    terminate(process, node)
    check(process.wait(DEADLINE_S) == 0, f"exit {process.returncode} after SIGTERM")
    site.books(node, expect)


def test_pushed_files_outlast_kills(site: Site) -> None:
    """Two appliances push their files into one folder, some compressed; muster-feed is killed in between."""
    node = FakeStore(site.world, trouble=True)
    files = []  # By time, as they would arrive.
    expected = complete = 0
    for number, name in enumerate(("mail", "esa2")):
        expect = site.make("whole.log", "--messages", "300", "--per-second", "0.03", "--seed", str(number + 1),
                           "--serial", f"SERIAL{number}")
        expected += expect["records"]
        complete += expect["complete"]
        with open(site.path("whole.log"), "rb") as file:
            lines = file.readlines()
        step = len(lines) // 6 + 1
        for part in range(6):
            begin = b"" if part == 0 else b"".join(lines[:3])
            files.append((f"{name}.@20260102T{part:02}0000.s", begin + b"".join(lines[part * step:][:step])))
    files.sort(key=lambda file: file[0].split("@")[1])
    os.mkdir(site.path("pushed"))
    command = site.command("pushed", "--follow", "--state", site.path("pushed/state"), "--remove")
    for turn, (name, data) in enumerate(files):
        path = site.path("pushed/" + name)
        if turn % 3 == 0:
            process = site.spawn(command, stdout=subprocess.DEVNULL)
        with open(path + ".tmp", "wb") as file:
            file.write(gzip.compress(data) if turn % 4 == 1 else data)
        os.utime(path + ".tmp", (turn + 1, turn + 1))
        seen = node.requests
        os.rename(path + ".tmp", path)
        wait_until(name, lambda: node.requests > seen, process)
        if turn % 3 == 2 and turn < 11:
            process.kill()
            process.wait()
    wait_until("all pushed records", lambda: len(node.records) >= expected, process)
    wait_until("the removal", lambda: sum("@" in name for name in os.listdir(site.path("pushed"))) == 1, process)
    terminate(process, node)
    check(process.wait(DEADLINE_S) == 0, f"exit {process.returncode} after SIGTERM")
    site.books(node, {"records": expected, "complete": complete})


def test_a_full_spool_holds_up_tcp_and_drops_udp(site: Site) -> None:
    """While the node is away more is sent than there is room for: over TCP it waits, over UDP it is dropped."""
    site.make("whole.log", "--messages", "100", "--utc-offset", "0")
    with open(site.path("whole.log"), "rb") as file:
        first = file.read().replace(b"Info: Version", b"Info: Begin")
    ports = site.free_ports()
    process = site.listen(ports, "--spool-max=16")
    open_for_ever = stamped(START + 1, "Start MID 99 ICID 0").encode()
    filler = stamped(START + 1, "x" * 50000).encode()
    last = stamped(START + 2, bare_lines(98)).encode()

    def send():
        with socket.create_connection(("127.0.0.1", ports["tcp"])) as stream:
            stream.sendall(first + open_for_ever + filler * 1000 + last)
    sender = threading.Thread(target=send)
    sender.start()
    told = (line for line in process.stderr if b"refused; the last" not in line and b"waiting:" not in line)
    check(b"waits" in next(told), "a full spool was not told")
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as datagrams:
        datagrams.sendto(b"<166>lost", ("127.0.0.1", ports["udp"]))
    check(b"1 syslog messages over UDP were dropped" in next(told), "a loss was not told")
    check(sender.is_alive(), "50 MB fit into 16")
    threading.Thread(target=process.stderr.read, daemon=True).start()
    node = FakeStore(site.world)
    wait_until("the last record", lambda: any(key[1] == 98 for key in list(node.records)), process)
    sender.join()
    terminate(process, node)
    process.communicate(timeout=DEADLINE_S)


def test_syslog_outlasts_a_kill(site: Site) -> None:
    """Appliances send over TCP and TLS while the node is away, and muster-feed is killed: nothing is lost."""
    expect = site.make("whole.log", "--messages", "300", "--utc-offset", "0")
    with open(site.path("whole.log"), encoding="utf-8") as file:
        lines = [line.rstrip("\n") for line in file if "SN: " not in line]
    ports = site.free_ports()
    process = site.listen(ports)
    half = len(lines) // 2

    def send(begin, end):
        """One appliance says its host and counts bytes; the other one does neither."""
        with socket.create_connection(("127.0.0.1", ports["tcp"])) as plain:
            for line in lines[begin:end]:
                message = f"<166>Jan  2 03:04:05 esa1 mail_logs: {line}".encode()
                plain.sendall(b"%d %s" % (len(message), message))
        context = ssl.create_default_context(cafile=site.path("cert"))
        with context.wrap_socket(socket.create_connection(("127.0.0.1", ports["tls"])),
                                 server_hostname="localhost") as secure:
            secure.sendall("".join(f"<166>{line}\n" for line in lines[begin:end]).encode())
            secure.unwrap()

    def spooled():
        size = 0
        for name in os.listdir(site.path("spool")):
            if name.startswith("syslog."):
                with open(site.path("spool/" + name), "rb") as file:
                    size += file.read().count(b" -/")
        return size
    send(0, half)
    wait_until("the first half", lambda: spooled() == 2 * half, process)
    process.kill()
    process.wait()
    process = site.listen(ports)
    node = FakeStore(site.world, trouble=True)
    send(half, len(lines))
    wait_until("all syslog records", lambda: len(node.records) >= 2 * expect["records"], process)
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as datagrams:
        for line in ("Start MID 77 ICID 0", "MID 77 ICID 0 From: <a@example.com>", "Message finished MID 77 done"):
            datagrams.sendto(f"<166>Jan  2 09:00:00 esa1 mail_logs: Info: {line}".encode(),
                             ("127.0.0.1", ports["udp"]))
    wait_until("the record over UDP", lambda: any(key[:2] == ("S1", 77) for key in list(node.records)), process)
    terminate(process, node)
    summary = json.loads(process.communicate(timeout=DEADLINE_S)[0])
    check(process.returncode == 0 and summary["syslog_messages"] == 2 * (len(lines) - half) + 3, f"{summary}")
    site.books(node, {"records": 2 * expect["records"] + 1, "complete": 2 * expect["complete"] + 1})


def test_print_shows_each_encoding_alike(site: Site) -> None:
    """Without a node: each message once, however it was saved."""
    text = "".join(f"Mon Mar  2 10:00:0{second} 2020 Info: {line}\n" for second, line in [
        (0, "Version: 14.2.0-620 SN: 0A1B"), (1, "Start MID 5 ICID 7"),
        (2, "MID 5 ICID 7 RID 0 To: <bob@corp.test>"), (3, "MID 5 Subject 'caf\u00e9'"),
        (4, "MID 5 quarantined to \"Policy\" (x)"), (5, "MID 5 deleted from all quarantines")])
    zone = dict(os.environ, TZ="UTC")
    code, records, complaint = site.printed(text.encode(), env=zone)
    check(code == 0 and list(records) == [5], f"exit {code}: {complaint}")
    record = records[5]
    check(record["disposition"] == "dropped" and record["start"] == "2020-03-02T10:00:01.000Z", f"{record}")
    check(record["outcomes"][0]["recipient"] == "bob@corp.test", f"{record}")
    for name, data in {"a mark": b"\xef\xbb\xbf" + text.encode(), "UTF-16": text.encode("utf-16"),
                       "UTF-16 without a mark": text.encode("utf-16-be"), "a code page": text.encode("cp1252"),
                       "a title": f"Mail log of March\n\n{text}".encode(),
                       "CR LF": text.replace("\n", "\r\n").encode()}.items():
        check(site.printed(data, env=zone)[:2] == (0, records), f"not the same with {name}")
    _, records, _ = site.printed(text.replace("caf\u00e9", "\u8868").encode("cp932"), "--encoding", "shift_jis")
    check(records[5]["subject"] == "\u8868", f"{records}")
    then = time.gmtime(time.time() - 270 * 86400)
    _, records, _ = site.printed(time.strftime("%b 15 10:00:00 Info: Start MID 5 ICID 7", then).encode(), env=zone)
    check(records[5]["start"].startswith(time.strftime("%Y-%m-15", then)), f"not in the past: {records}")
    _, records, _ = site.printed(text.encode(), "--timezone", "Asia/Tokyo")
    check(records[5]["start"] == "2020-03-02T01:00:01.000Z", f"{records}")


def test_other_files_are_named(site: Site) -> None:
    """What is no mail log is named, with an exit code of its own; nothing is submitted."""
    two = "".join(f"Mar 10 09:46:40 esa{n} mail_logs: Info: Start MID 5 ICID 7\n" for n in (1, 2)).encode()
    for word, data, args in [("compressed", b"\x1f\x8b\x08\x00", ()),
                             ("CEF", b"CEF:0|Cisco|C390|14|X|Y|5|a=b\n", ("--format=mail_logs",)),
                             ("give --format", b"name,value\n" * 200000 + message(1), ()),
                             ("carriage returns", two.replace(b"\n", b"\r"), ()),
                             ("--format cef", "CEF:0|Cisco|C390|14|X|Y|5|a=b\n".encode("utf-16"),
                              ("--format=access",)),
                             ("truncated", gzip.compress(b"".join(map(message, range(1, 99))))[:-20],
                              ("--serial", "S")),
                             ("unknown kind", b"Notes\n\nCall the vendor.\n\n", ()),
                             ("unknown kind", b"name,value\na,1\n", ()), ("esa2", two, ("--serial", "S"))]:
        with open(site.path("other"), "wb") as file:
            file.write(data)
        done = subprocess.run([site.feed, "--dry-run", *args, site.path("other")], capture_output=True,
                              timeout=DEADLINE_S, check=False)
        check(done.returncode == 7 and word in done.stderr.decode(), f"{word}: {done}")


def test_only_stored_files_are_removed(site: Site) -> None:
    """Only files of which everything is stored are removed; the others are named, by every run."""
    node = FakeStore(site.world)
    reasons = {"notes": "not a log", "auth": "not a log", "binary": "not a log", "cef": "another format",
               "strange": "not understood", "cut": "truncated", "unfinished": "incomplete", "invalid": "refused"}
    site.push("mixed", {
        "whole": message(1), "notes": b"Call the vendor.\n", "binary": b"\x7fELF\0\0\1\n",
        "auth": b"Jan  2 03:04:05 host sshd[7]: Accepted publickey for ann\n",
        "cef": b"CEF:0|Cisco|C390|14|X|Y|5|a=b\n", "strange": message(2) + b"???\n" + message(3),
        "cut": gzip.compress(message(4))[:-4], "unfinished": message(5)[:-1], "whole2": message(6),
        "invalid": message(FakeStore.INVALID_MID), "last": message(700)})
    options = ("--serial", "S", "--serial", "host=H", "--batch", "1")
    code, left, said = site.remove("mixed", *options)
    check((code, left) == (7, sorted([*reasons, "last"])), f"exit {code}, left {left}")
    check(all(word in said.get(name, "") for name, word in reasons.items()), f"{said}")
    _, left, said = site.remove("mixed", *options)
    check(left == sorted([*reasons, "last"]) and sorted(said) == sorted(reasons), f"again: {left}, {said}")

    site.push("lenient", {"strange": message(11) + b"???\n", "notes": b"Call the vendor.\n", "last": message(12)})
    check(site.remove("lenient", "--serial", "S", "--remove-unknown")[:2] == (7, ["last", "notes"]), "lenient")

    node.records.clear()
    site.push("nameless", {name: message(mid) for mid, name in enumerate("abc", 21)})
    for _ in range(2):
        _, left, said = site.remove("nameless")
        check(left == sorted(said) == list("abc") and not node.records, f"without a serial: {left}, {said}")
    check(site.remove("nameless", "--serial", "S") == (0, ["c"], {}), "with a serial")
    check(sorted(key[1] for key in node.records) == [21, 22, 23], f"{list(node.records)}")

    node.records.clear()
    header = stamped(START, "Version: 14.2.0-620 SN: %s").encode()
    damaged, late = bytearray(gzip.compress(message(30))), gzip.compress(header % b"A" + message(35) + message(36))
    damaged[-6] ^= 1
    site.push("several", {"0": damaged, "1": header % b"A" + message(31), "2": header % b"B" + message(32),
                          "3": message(33), "4": late[:-14], "5": header % b"A" + message(34), "6": damaged})
    code, left, said = site.remove("several")
    check(code == 7 and {"0", "3", "4", "6"} == set(said) <= set(left), f"exit {code}, {left}, {said}")
    site.push("several", {"4": late})
    site.push("several", {"7": header % b"A" + message(37), "8": header % b"A" + message(900)}, 10)
    _, left, said = site.remove("several")
    check(left == ["0", "3", "6", "8"], f"after the file was completed: {left}, {said}")
    stored = {key[:2] for key in node.records}
    check(stored == {("B", 32), *(("A", mid) for mid in (31, 34, 35, 36, 37, 900))}, f"{stored}")
    site.push(".", {"one": message(FakeStore.INVALID_MID)})
    check(site.run("one", "--serial", "S")[0] == 3, "a refused record is no success")


def test_a_file_without_a_header_must_continue(site: Site) -> None:
    """A file without a header is read only if its MIDs continue those of the file before it."""
    node = FakeStore(site.world)
    header = stamped(START, "Version: 14.2.0-620 SN: A").encode()
    site.push("headerless", {"1": gzip.compress(header + b"".join(map(message, range(1, 900)))),
                             "2": message(5000), "3": message(901), "4": message(40)})
    code, left, said = site.remove("headerless")
    check(code == 7 and set(said) == {"2", "4"} <= set(left), f"exit {code}, {left}, {said}")
    site.push("headerless", {"5": message(7000), "6": message(902)}, 10)
    check("another appliance" in site.remove("headerless")[2].get("5", ""), "after a restart")
    check(sorted(key[1] for key in node.records) == [*range(1, 900), 901, 902], f"{list(node.records)[-5:]}")


def test_an_unreadable_file_is_read_later(site: Site) -> None:
    """A file that cannot be opened is named and reported, and read as soon as it can be."""
    node = FakeStore(site.world)
    node.takes_reports = True
    site.push("closed", {name: message(mid) for mid, name in enumerate("abc", 1)})
    os.chmod(site.path("closed/b"), 0)
    # Root could open it.
    command = [*(["setpriv", "--bounding-set=-dac_override,-dac_read_search"] if os.geteuid() == 0 else []),
               *site.command("closed", "--serial=S")]
    done = subprocess.run(command, capture_output=True, text=True, timeout=DEADLINE_S, check=False)
    check(done.returncode == 7 and "closed/b: it cannot be opened" in done.stderr, f"{done}")
    check(sorted(key[1] for key in node.records) == [1, 3], f"{list(node.records)}")
    with site.spawn([*command, "--follow", "-q"]) as process:
        wait_until("a report", lambda: node.health.get("files_unread") == 1, process)
        os.chmod(site.path("closed/b"), 0o600)
        wait_until("the file", lambda: len(node.records) == 3, process)
        terminate(process, node)


def test_the_format_is_recognised(site: Site) -> None:
    """Without --format, each way of reading gives what it gives with it."""
    def printed(path: str, *args: str, data: bytes | None = None) -> bytes:
        return subprocess.run([site.feed, "--print", "-q", "--serial=S", *args, path], input=data,
                              stdout=subprocess.PIPE, timeout=DEADLINE_S, check=True).stdout
    for form, lines in {"cef": [cef_line("S", n) for n in range(1, 5)],
                        "access": [access_line(n) for n in range(1, 5)]}.items():
        data = "".join(lines).encode()
        site.push(form, {"log": gzip.compress(data)})
        expected = printed("-", f"--format={form}", data=data)
        found = [printed("-", data=data), printed("-", data=data.decode().encode("utf-16")),
                 printed(site.path(form)), printed(site.path(f"{form}/log"))]
        check(expected.count(b"\n") == 4 and found == [expected] * 4, f"{form}: {found}")
    node, options = FakeStore(site.world), ("--follow", "-q", "--state", site.path("late.state"))
    site.push(".", {"late": stamped(START, "Begin Logfile").encode()})
    for count in (1, 2):
        with site.spawn(site.command("late", *options)) as process, open(site.path("late"), "a") as file:
            wait_until("a checkpoint", lambda: os.path.exists(site.path("late.state")), process)
            print(cef_line("S", count), end="", file=file, flush=True)
            wait_until("a format that shows late", lambda count=count: len(node.records) == count, process)
            terminate(process, node)


def test_a_quiet_service_warns(site: Site) -> None:
    """A quiet service says that its file is no log, and that it was truncated."""
    site.push(".", {"notes": b"Call the vendor.\n"})
    with site.spawn(site.command("notes", "--follow", "-q"), stderr=subprocess.PIPE) as process:
        first = process.stderr.readline()
        os.truncate(site.path("notes"), 0)
        second = process.stderr.readline()
        process.terminate()
    check(b"unknown kind" in first and b"was truncated" in second, f"{first}, {second}")


def test_options_without_effect_are_refused(site: Site) -> None:
    """Security options that would have no effect are refused; MUSTER_SOCKET is obeyed."""
    site.push(".", {"one": message(1)})
    for word, *args in [("tls:PORT", "--listen=tcp:127.0.0.1:0", "--listen-ca=ca"),
                        ("tls:PORT", "--listen=udp:127.0.0.1:0", "--listen-certificate=c", "--listen-key=k"),
                        ("NUMBER@ADDRESS", "--serial=esa1=A@192.0.2"),
                        ("tls:PORT", "--listen-ca=ca"), ("--address", "--ca=ca"),
                        ("--address", "--certificate=c", "--key=k"),
                        ("no-file", "--address=127.0.0.1:0", "--certificate=no-file", "--key=no-file")]:
        done = subprocess.run(site.command("one", *args), capture_output=True, text=True, timeout=DEADLINE_S,
                              check=False)
        check(done.returncode == 2 and word in done.stderr, f"{done}")
    node = FakeStore(site.world)
    subprocess.run([site.feed, "-q", "--serial", "S", site.path("one")], timeout=DEADLINE_S, check=True,
                   env=dict(os.environ, MUSTER_SOCKET=node.path))
    check(len(node.records) == 1, "MUSTER_SOCKET")
