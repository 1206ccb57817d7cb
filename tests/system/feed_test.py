#!/usr/bin/env python3
"""muster-feed against a node that misbehaves: every record arrives, once.

    feed_test.py MUSTER_FEED MAKE_MAIL_LOG

The node is played here, over a UNIX socket: it keeps records by their identity, and now and then
refuses, forgets to answer, or hangs up. muster-feed is killed and started again, and the log rotated
under it.

SPDX-License-Identifier: Apache-2.0
"""
import gzip
import json
import os
import random
import re
import shutil
import signal
import socket
import ssl
import struct
import subprocess
import sys
import tempfile
import threading
import time

from testenv.cluster import Share
from testenv.log_lines import access_line, cef_line

DEADLINE_S = 90
INVALID_MID = 666666666  # The node refuses a record with it.


class Reader:
    """MessagePack, as much of it as records need."""

    def __init__(self, stream):
        self.stream = stream

    def bytes(self, size):
        data = b""
        while len(data) < size:
            part = self.stream.recv(size - len(data))
            if not part:
                raise EOFError
            data += part
        return data

    def number(self, form):
        return struct.unpack(">" + form, self.bytes(struct.calcsize(form)))[0]

    def value(self):
        tag = self.number("B")
        if tag < 0x80:
            return tag
        if tag < 0x90:
            return self.map(tag & 15)
        if tag < 0xa0:
            return [self.value() for _ in range(tag & 15)]
        if tag < 0xc0:
            return self.bytes(tag & 31).decode()
        simple = {0xc0: None, 0xc2: False, 0xc3: True}
        if tag in simple:
            return simple[tag]
        numbers = {0xcc: "B", 0xcd: "H", 0xce: "I", 0xcf: "Q"}
        if tag in numbers:
            return self.number(numbers[tag])
        if 0xd9 <= tag <= 0xdb:
            return self.bytes(self.number("BHI"[tag - 0xd9])).decode()
        if 0xc4 <= tag <= 0xc6:
            return self.bytes(self.number("BHI"[tag - 0xc4]))
        if 0xdc <= tag <= 0xdd:
            return [self.value() for _ in range(self.number("HI"[tag - 0xdc]))]
        if 0xde <= tag <= 0xdf:
            return self.map(self.number("HI"[tag - 0xde]))
        raise ValueError(f"tag {tag:#x}")

    def map(self, count):
        return {self.value(): self.value() for _ in range(count)}


def packed(value):
    if value is None:
        return b"\xc0"
    if isinstance(value, int):
        return b"\xcf" + struct.pack(">Q", value)
    if isinstance(value, str):
        data = value.encode()
        return b"\xda" + struct.pack(">H", len(data)) + data
    if isinstance(value, list):
        return b"\xdc" + struct.pack(">H", len(value)) + b"".join(map(packed, value))
    return b"\xde" + struct.pack(">H", len(value)) + b"".join(packed(k) + packed(v) for k, v in value.items())


class Node:
    def __init__(self, path, trouble):
        self.records = {}
        self.bodies_differ = 0
        self.requests = 0
        self.health = {}  # Of the last report.
        self.takes_reports = False
        self.trouble = trouble
        self.owes_answer = False  # The last request failed, and will come again.
        self.rng = random.Random(7)
        self.lock = threading.Lock()
        self.listener = socket.socket(socket.AF_UNIX)
        self.listener.bind(path)
        self.listener.listen(8)
        threading.Thread(target=self.accept, daemon=True).start()

    def accept(self):
        while True:
            stream, _ = self.listener.accept()
            threading.Thread(target=self.serve, args=(stream,), daemon=True).start()

    def serve(self, stream):
        reader = Reader(stream)
        try:
            while True:
                _, request, method, params = reader.value()
                answer = self.answer(method, params[0])
                if answer == "hang up":
                    break
                stream.sendall(packed([1, request] + answer))
        except (EOFError, OSError):
            pass
        stream.close()

    def answer(self, method, params):
        if method == "appliance.report":
            self.health = params.get("health", {})
            if self.takes_reports:
                return [None, {"message": "counted"}]
            # As a node of 0.2.0 answers; the feed must go on.
            return [[2, "no such method"], None]
        assert method == "records.submit", method
        with self.lock:
            self.requests += 1
            kind = self.rng.random() if self.trouble else 1
            self.owes_answer = kind < 0.35
            if kind < 0.15:
                return [[8, "outbox full"], None]
            if kind < 0.25:
                return "hang up"
            if any(record["mid"] == INVALID_MID for record in params["records"]):
                return [[1, "not a record"], None]
            accepted, duplicates = self.store(params["records"])
            if kind < 0.35:
                return "hang up"  # Stored, but nobody hears of it.
            return [None, {"accepted": accepted, "duplicates": duplicates}]

    def store(self, records):
        accepted = 0
        for record in records:
            key = (record["serial"], record["mid"], record["revision"])
            if key not in self.records:
                self.records[key] = record
                accepted += 1
        return accepted, len(records) - accepted


def check(condition, what):
    if not condition:
        sys.exit(f"feed_test: {what}")


def wait_until(what, condition, *processes):
    deadline = time.monotonic() + DEADLINE_S
    while not condition():
        for process in processes:
            check(process.poll() is None, f"{what}: muster-feed ended with {process.returncode}")
        check(time.monotonic() < deadline, f"{what}: not within {DEADLINE_S} s")
        threading.Event().wait(0.02)


def terminate(process: subprocess.Popen, node: Node) -> None:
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
    at = time.strftime("%a %b %e %H:%M:%S %Y", time.gmtime(1767323045 + mid % 1000 * 60))
    return "".join(f"{at} Info: {line}\n" for line in (
        f"Start MID {mid} ICID 0", f"MID {mid} ICID 0 From: <a@example.com>",
        f"Message finished MID {mid} done")).encode()


class Test:
    def __init__(self, feed, maker, folder):
        self.feed = feed
        self.maker = maker
        self.folder = folder
        self.share = Share()

    def path(self, name):
        return os.path.join(self.folder, name)

    def make(self, name, *args):
        subprocess.run([sys.executable, self.maker, "--output", self.path(name), "--expect", self.path("expect"),
                        *args], check=True)
        with open(self.path("expect"), encoding="utf-8") as file:
            return json.load(file)

    def command(self, log, *args):
        return [self.feed, "--socket", self.path("socket"), "--batch", "50", "-o", "json", *args, self.path(log)]

    def run(self, log, *args):
        done = subprocess.run(self.command(log, *args), stdout=subprocess.PIPE, timeout=DEADLINE_S, check=False)
        return done.returncode, json.loads(done.stdout or "{}")

    def books(self, node, expect):
        check(len(node.records) == expect["records"], f"{len(node.records)} records, {expect['records']} expected")
        complete = sum(bool(record.get("complete")) for record in node.records.values())
        check(complete == expect["complete"], f"{complete} complete, {expect['complete']} expected")

    def once(self, trouble):
        node = Node(self.path("socket"), trouble)
        expect = self.make("mail.log", "--messages", "400", "--partial-percent", "15", "--bad-lines", "5")
        code, summary = self.run("mail.log")
        check(code == 0 and summary["ok"], f"exit {code}: {summary}")
        check(summary["lines_bad"] == 5 and summary["lines_unknown"] == 0, f"{summary}")
        check(summary["records"] == expect["records"], f"{summary}")
        self.books(node, expect)
        code, summary = self.run("mail.log")
        check(code == 0 and summary["accepted"] == 0, f"the second time: {summary}")
        self.books(node, expect)
        os.unlink(self.path("socket"))

    def nobody_there(self):
        self.make("mail.log", "--messages", "5")
        code, summary = self.run("mail.log", "--give-up-after", "1")
        check(code == 4 and not summary["ok"], f"exit {code} without a node: {summary}")

    def followed(self):
        """The log grows, is rotated twice, and muster-feed is killed again and again."""
        node = Node(self.path("socket"), True)
        expect = self.make("whole.log", "--messages", "600", "--per-second", "40")
        with open(self.path("whole.log"), "rb") as file:
            lines = file.readlines()
        header = lines[:3]
        log = open(self.path("live.log"), "wb", buffering=0)
        args = ("--follow", "--state", self.path("state"))
        process = None
        for turn in range(12):
            if process is None:
                log.flush()
                process = subprocess.Popen(self.command("live.log", *args), stdout=subprocess.DEVNULL)
            step = len(lines) // 12 + 1
            seen = node.requests
            log.write(b"".join(lines[turn * step:(turn + 1) * step]))
            wait_until(f"turn {turn}", lambda: node.requests > seen, process)
            if turn in (3, 8):
                log.close()
                for age in (2, 1):
                    if os.path.exists(self.path(f"live.log.{age}")):
                        os.rename(self.path(f"live.log.{age}"), self.path(f"live.log.{age + 1}"))
                os.rename(self.path("live.log"), self.path("live.log.1"))
                log = open(self.path("live.log"), "wb", buffering=0)
                log.write(b"".join(header))
            if turn % 3 == 2:
                process.kill()
                process.wait()
                process = None
        if process is None:
            process = subprocess.Popen(self.command("live.log", *args), stdout=subprocess.DEVNULL)
        wait_until("all records", lambda: len(node.records) >= expect["records"], process)
        terminate(process, node)
        check(process.wait(DEADLINE_S) == 0, f"exit {process.returncode} after SIGTERM")
        self.books(node, expect)
        os.unlink(self.path("socket"))

    def pushed(self):
        """Two appliances push their files into one folder, some compressed; muster-feed is killed in between."""
        node = Node(self.path("socket"), True)
        files = []  # By time, as they would arrive.
        expected = complete = 0
        for number, name in enumerate(("mail", "esa2")):
            expect = self.make("whole.log", "--messages", "300", "--per-second", "0.03", "--seed", str(number + 1),
                               "--serial", f"SERIAL{number}")
            expected += expect["records"]
            complete += expect["complete"]
            with open(self.path("whole.log"), "rb") as file:
                lines = file.readlines()
            step = len(lines) // 6 + 1
            for part in range(6):
                begin = b"" if part == 0 else b"".join(lines[:3])
                files.append((f"{name}.@20260102T{part:02}0000.s", begin + b"".join(lines[part * step:][:step])))
        files.sort(key=lambda file: file[0].split("@")[1])
        os.mkdir(self.path("pushed"))
        command = self.command("pushed", "--follow", "--state", self.path("pushed/state"), "--remove")
        for turn, (name, data) in enumerate(files):
            path = self.path("pushed/" + name)
            if turn % 3 == 0:
                process = subprocess.Popen(command, stdout=subprocess.DEVNULL)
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
        wait_until("the removal", lambda: sum("@" in name for name in os.listdir(self.path("pushed"))) == 1, process)
        terminate(process, node)
        check(process.wait(DEADLINE_S) == 0, f"exit {process.returncode} after SIGTERM")
        self.books(node, {"records": expected, "complete": complete})
        os.unlink(self.path("socket"))

    def listen(self, ports, *args):
        """muster-feed as a syslog server, when it listens."""
        options = [f"--listen={kind}:127.0.0.1:{port}" for kind, port in ports.items()]
        process = subprocess.Popen(self.command("spool", *options, *args,
                                                "--listen-certificate", self.path("cert"), "--listen-key",
                                                self.path("key"), "--serial", "esa0=S0", "--serial",
                                                "esa1=S1,127.0.0.1=S2"),
                                   stdout=subprocess.PIPE, stderr=subprocess.PIPE if args else None)

        def is_open():
            with socket.socket() as probe:
                return probe.connect_ex(("127.0.0.1", ports["tls"])) == 0
        wait_until("a syslog server", is_open, process)
        return process

    def free_ports(self):
        return {kind: self.share.free_port() for kind in ("udp", "tcp", "tls")}

    def held_up(self):
        """While the node is away more is sent than there is room for: over TCP it waits, over UDP it is dropped."""
        self.make("whole.log", "--messages", "100", "--utc-offset", "0")
        with open(self.path("whole.log"), "rb") as file:
            first = file.read().replace(b"Info: Version", b"Info: Begin")
        ports = self.free_ports()
        process = self.listen(ports, "--spool-max=16")
        open_for_ever = b"Fri Jan  2 03:04:06 2026 Info: Start MID 99 ICID 0\n"
        filler = b"Fri Jan  2 03:04:06 2026 Info: " + b"x" * 50000 + b"\n"
        last = b"".join(b"Fri Jan  2 03:04:07 2026 Info: " + line + b"\n" for line in (
            b"Start MID 98 ICID 0", b"Message finished MID 98 done"))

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
        node = Node(self.path("socket"), False)
        wait_until("the last record", lambda: any(key[1] == 98 for key in list(node.records)), process)
        sender.join()
        terminate(process, node)
        process.communicate(timeout=DEADLINE_S)
        os.unlink(self.path("socket"))

    def listened(self):
        """Appliances send over TCP and TLS while the node is away, and muster-feed is killed: nothing is lost."""
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256",
                        "-nodes", "-subj",
                        "/CN=localhost", "-keyout", self.path("key"), "-out", self.path("cert")], check=True,
                       stderr=subprocess.DEVNULL)
        expect = self.make("whole.log", "--messages", "300", "--utc-offset", "0")
        with open(self.path("whole.log"), encoding="utf-8") as file:
            lines = [line.rstrip("\n") for line in file if "SN: " not in line]
        ports = self.free_ports()
        process = self.listen(ports)
        half = len(lines) // 2

        def send(begin, end):
            """One appliance says its host and counts bytes; the other one does neither."""
            with socket.create_connection(("127.0.0.1", ports["tcp"])) as plain:
                for line in lines[begin:end]:
                    message = f"<166>Jan  2 03:04:05 esa1 mail_logs: {line}".encode()
                    plain.sendall(b"%d %s" % (len(message), message))
            context = ssl.create_default_context(cafile=self.path("cert"))
            with context.wrap_socket(socket.create_connection(("127.0.0.1", ports["tls"])),
                                     server_hostname="localhost") as secure:
                secure.sendall("".join(f"<166>{line}\n" for line in lines[begin:end]).encode())
                secure.unwrap()

        def spooled():
            size = 0
            for name in os.listdir(self.path("spool")):
                if name.startswith("syslog."):
                    with open(self.path("spool/" + name), "rb") as file:
                        size += file.read().count(b"\n")
            return size
        send(0, half)
        wait_until("the first half", lambda: spooled() == 2 * half, process)
        process.kill()
        process.wait()
        process = self.listen(ports)
        node = Node(self.path("socket"), True)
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
        self.books(node, {"records": 2 * expect["records"] + 1, "complete": 2 * expect["complete"] + 1})
        os.unlink(self.path("socket"))

    def printed(self, data, *args, **options):
        """What --print shows of a log given on standard input: exit code, records by MID, complaint."""
        done = subprocess.run([self.feed, "--print", "-q", *args, "-"], input=data, timeout=DEADLINE_S, check=False,
                              capture_output=True, **options)
        records = [json.loads(line) for line in done.stdout.decode().splitlines()]
        return done.returncode, {record["mid"]: record for record in records}, done.stderr.decode()

    def shown(self):
        """Without a node: each message once, however it was saved."""
        text = "".join(f"Mon Mar  2 10:00:0{second} 2020 Info: {line}\n" for second, line in [
            (0, "Version: 14.2.0-620 SN: 0A1B"), (1, "Start MID 5 ICID 7"),
            (2, "MID 5 ICID 7 RID 0 To: <bob@corp.test>"), (3, "MID 5 Subject 'caf\u00e9'"),
            (4, "MID 5 quarantined to \"Policy\" (x)"), (5, "MID 5 deleted from all quarantines")])
        zone = dict(os.environ, TZ="UTC")
        code, records, complaint = self.printed(text.encode(), env=zone)
        check(code == 0 and list(records) == [5], f"exit {code}: {complaint}")
        record = records[5]
        check(record["disposition"] == "dropped" and record["start"] == "2020-03-02T10:00:01.000Z", f"{record}")
        check(record["outcomes"][0]["recipient"] == "bob@corp.test", f"{record}")
        for name, data in {"a mark": b"\xef\xbb\xbf" + text.encode(), "UTF-16": text.encode("utf-16"),
                           "UTF-16 without a mark": text.encode("utf-16-be"), "a code page": text.encode("cp1252"),
                           "a title": f"Mail log of March\n\n{text}".encode(),
                           "CR LF": text.replace("\n", "\r\n").encode()}.items():
            check(self.printed(data, env=zone)[:2] == (0, records), f"not the same with {name}")
        _, records, _ = self.printed(text.replace("caf\u00e9", "\u8868").encode("cp932"), "--encoding", "shift_jis")
        check(records[5]["subject"] == "\u8868", f"{records}")
        then = time.gmtime(time.time() - 270 * 86400)
        _, records, _ = self.printed(time.strftime("%b 15 10:00:00 Info: Start MID 5 ICID 7", then).encode(), env=zone)
        check(records[5]["start"].startswith(time.strftime("%Y-%m-15", then)), f"not in the past: {records}")
        _, records, _ = self.printed(text.encode(), "--timezone", "Asia/Tokyo")
        check(records[5]["start"] == "2020-03-02T01:00:01.000Z", f"{records}")

    def other_files(self):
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
            with open(self.path("other"), "wb") as file:
                file.write(data)
            done = subprocess.run([self.feed, "--dry-run", *args, self.path("other")], capture_output=True,
                                  timeout=DEADLINE_S, check=False)
            check(done.returncode == 7 and word in done.stderr.decode(), f"{word}: {done}")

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
        return (done.returncode, sorted(os.listdir(self.path(folder))),
                dict(re.findall(r"/([^/]+) is not removed: (.*)", done.stderr)))

    def kept(self) -> None:
        """Only files of which everything is stored are removed; the others are named, by every run."""
        node = Node(self.path("socket"), False)
        reasons = {"notes": "not a log", "auth": "not a log", "binary": "not a log", "cef": "another format",
                   "strange": "not understood", "cut": "truncated", "unfinished": "incomplete", "invalid": "refused"}
        self.push("mixed", {
            "whole": message(1), "notes": b"Call the vendor.\n", "binary": b"\x7fELF\0\0\1\n",
            "auth": b"Jan  2 03:04:05 host sshd[7]: Accepted publickey for ann\n",
            "cef": b"CEF:0|Cisco|C390|14|X|Y|5|a=b\n", "strange": message(2) + b"???\n" + message(3),
            "cut": gzip.compress(message(4))[:-4], "unfinished": message(5)[:-1], "whole2": message(6),
            "invalid": message(INVALID_MID), "last": message(700)})
        options = ("--serial", "S", "--serial", "host=H", "--batch", "1")
        code, left, said = self.remove("mixed", *options)
        check((code, left) == (7, sorted([*reasons, "last"])), f"exit {code}, left {left}")
        check(all(word in said.get(name, "") for name, word in reasons.items()), f"{said}")
        _, left, said = self.remove("mixed", *options)
        check(left == sorted([*reasons, "last"]) and sorted(said) == sorted(reasons), f"again: {left}, {said}")

        self.push("lenient", {"strange": message(11) + b"???\n", "notes": b"Call the vendor.\n", "last": message(12)})
        check(self.remove("lenient", "--serial", "S", "--remove-unknown")[:2] == (7, ["last", "notes"]), "lenient")

        node.records.clear()
        self.push("nameless", {name: message(mid) for mid, name in enumerate("abc", 21)})
        for _ in range(2):
            _, left, said = self.remove("nameless")
            check(left == sorted(said) == list("abc") and not node.records, f"without a serial: {left}, {said}")
        check(self.remove("nameless", "--serial", "S") == (0, ["c"], {}), "with a serial")
        check(sorted(key[1] for key in node.records) == [21, 22, 23], f"{list(node.records)}")

        node.records.clear()
        header = b"Fri Jan  2 03:04:05 2026 Info: Version: 14.2.0-620 SN: %s\n"
        damaged, late = bytearray(gzip.compress(message(30))), gzip.compress(header % b"A" + message(35) + message(36))
        damaged[-6] ^= 1
        self.push("several", {"0": damaged, "1": header % b"A" + message(31), "2": header % b"B" + message(32),
                              "3": message(33), "4": late[:-14], "5": header % b"A" + message(34), "6": damaged})
        code, left, said = self.remove("several")
        check(code == 7 and {"0", "3", "4", "6"} == set(said) <= set(left), f"exit {code}, {left}, {said}")
        self.push("several", {"4": late})
        self.push("several", {"7": header % b"A" + message(37), "8": header % b"A" + message(900)}, 10)
        _, left, said = self.remove("several")
        check(left == ["0", "3", "6", "8"], f"after the file was completed: {left}, {said}")
        stored = {key[:2] for key in node.records}
        check(stored == {("B", 32), *(("A", mid) for mid in (31, 34, 35, 36, 37, 900))}, f"{stored}")
        self.push(".", {"one": message(INVALID_MID)})
        check(self.run("one", "--serial", "S")[0] == 3, "a refused record is no success")
        os.unlink(self.path("socket"))

    def headerless(self) -> None:
        """A file without a header is read only if its MIDs continue those of the file before it."""
        node = Node(self.path("socket"), False)
        header = b"Fri Jan  2 03:04:05 2026 Info: Version: 14.2.0-620 SN: A\n"
        self.push("headerless", {"1": gzip.compress(header + b"".join(map(message, range(1, 900)))),
                                 "2": message(5000), "3": message(901), "4": message(40)})
        code, left, said = self.remove("headerless")
        check(code == 7 and set(said) == {"2", "4"} <= set(left), f"exit {code}, {left}, {said}")
        self.push("headerless", {"5": message(7000), "6": message(902)}, 10)
        check("another appliance" in self.remove("headerless")[2].get("5", ""), "after a restart")
        check(sorted(key[1] for key in node.records) == [*range(1, 900), 901, 902], f"{list(node.records)[-5:]}")
        os.unlink(self.path("socket"))

    def unreadable(self) -> None:
        """A file that cannot be opened is named and reported, and read as soon as it can be."""
        node = Node(self.path("socket"), False)
        node.takes_reports = True
        self.push("closed", {name: message(mid) for mid, name in enumerate("abc", 1)})
        os.chmod(self.path("closed/b"), 0)
        # Root could open it.
        command = [*(["setpriv", "--bounding-set=-dac_override,-dac_read_search"] if os.geteuid() == 0 else []),
                   *self.command("closed", "--serial=S")]
        done = subprocess.run(command, capture_output=True, text=True, timeout=DEADLINE_S, check=False)
        check(done.returncode == 7 and "closed/b: it cannot be opened" in done.stderr, f"{done}")
        check(sorted(key[1] for key in node.records) == [1, 3], f"{list(node.records)}")
        with subprocess.Popen([*command, "--follow", "-q"]) as process:
            wait_until("a report", lambda: node.health.get("files_unread") == 1, process)
            os.chmod(self.path("closed/b"), 0o600)
            wait_until("the file", lambda: len(node.records) == 3, process)
            terminate(process, node)
        os.unlink(self.path("socket"))

    def recognised(self) -> None:
        """Without --format, each way of reading gives what it gives with it."""
        def printed(path: str, *args: str, data: bytes | None = None) -> bytes:
            return subprocess.run([self.feed, "--print", "-q", "--serial=S", *args, path], input=data,
                                  stdout=subprocess.PIPE, timeout=DEADLINE_S, check=True).stdout
        for form, lines in {"cef": [cef_line("S", n) for n in range(1, 5)],
                            "access": [access_line(n) for n in range(1, 5)]}.items():
            data = "".join(lines).encode()
            self.push(form, {"log": gzip.compress(data)})
            expected = printed("-", f"--format={form}", data=data)
            found = [printed("-", data=data), printed("-", data=data.decode().encode("utf-16")),
                     printed(self.path(form)), printed(self.path(f"{form}/log"))]
            check(expected.count(b"\n") == 4 and found == [expected] * 4, f"{form}: {found}")
        node, options = Node(self.path("socket"), False), ("--follow", "-q", "--state", self.path("late.state"))
        self.push(".", {"late": b"Fri Jan  2 03:04:05 2026 Info: Begin Logfile\n"})
        for count in (1, 2):
            with subprocess.Popen(self.command("late", *options)) as process, open(self.path("late"), "a") as file:
                wait_until("a checkpoint", lambda: os.path.exists(self.path("late.state")), process)
                print(cef_line("S", count), end="", file=file, flush=True)
                wait_until("a format that shows late", lambda count=count: len(node.records) == count, process)
                terminate(process, node)
        os.unlink(self.path("socket"))

    def warned(self) -> None:
        """A quiet service says that its file is no log, and that it was truncated."""
        self.push(".", {"notes": b"Call the vendor.\n"})
        with subprocess.Popen(self.command("notes", "--follow", "-q"), stderr=subprocess.PIPE) as process:
            first = process.stderr.readline()
            os.truncate(self.path("notes"), 0)
            second = process.stderr.readline()
            process.terminate()
        check(b"unknown kind" in first and b"was truncated" in second, f"{first}, {second}")

    def options(self) -> None:
        """Security options that would have no effect are refused; MUSTER_SOCKET is obeyed."""
        self.push(".", {"one": message(1)})
        for word, *args in [("tls:PORT", "--listen=tcp:127.0.0.1:0", "--listen-ca=ca"),
                            ("tls:PORT", "--listen=udp:127.0.0.1:0", "--listen-certificate=c", "--listen-key=k"),
                            ("tls:PORT", "--listen-ca=ca"), ("--address", "--ca=ca"),
                            ("--address", "--certificate=c", "--key=k"),
                            ("no-file", "--address=127.0.0.1:0", "--certificate=no-file", "--key=no-file")]:
            done = subprocess.run(self.command("one", *args), capture_output=True, text=True, timeout=DEADLINE_S,
                                  check=False)
            check(done.returncode == 2 and word in done.stderr, f"{done}")
        node = Node(self.path("other.socket"), False)
        subprocess.run([self.feed, "-q", "--serial", "S", self.path("one")], timeout=DEADLINE_S, check=True,
                       env=dict(os.environ, MUSTER_SOCKET=self.path("other.socket")))
        check(len(node.records) == 1, "MUSTER_SOCKET")


def main():
    folder = tempfile.mkdtemp(prefix="feed-test-")
    try:
        test = Test(sys.argv[1], sys.argv[2], folder)
        test.once(False)
        test.once(True)
        test.nobody_there()
        test.shown()
        test.other_files()
        test.kept()
        test.headerless()
        test.unreadable()
        test.recognised()
        test.warned()
        test.options()
        test.followed()
        test.pushed()
        test.listened()
        test.held_up()
    finally:
        shutil.rmtree(folder)


if __name__ == "__main__":
    main()
