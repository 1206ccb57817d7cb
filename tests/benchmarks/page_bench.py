#!/usr/bin/env python3
"""Time the web page in chromium, on a real node that holds a month of records.

Run it with MUSTER_BUILD=build/release. The data goes to TMPDIR; allow 1 KB for each record.

SPDX-License-Identifier: Apache-2.0
"""
import argparse
import concurrent.futures
import hashlib
import pathlib
import random
import struct
import subprocess
import sys
import time

TESTS = pathlib.Path(__file__).resolve().parent.parent
sys.path.insert(0, str(TESTS))
from testenv.cluster import Cluster, Node, World  # noqa: E402
from testenv.rpc import RpcClient, RpcError, Unpacker, pack  # noqa: E402
from testenv.wait import Failure, check_equal, wait_for  # noqa: E402
from processor_time import wait_idle  # noqa: E402
from testenv.page import begin  # noqa: E402

MONTH_MS = 30 * 86_400_000
BATCH = 500
WRITERS = 4
PATTERNS_MAX = 50_000  # Records repeat these with a number and a time of their own: encoding is slow in Python.
CLASSES = (  # Share, verdict, disposition, subject
    (65, "CASE spam negative", "delivered", "Meeting notes"),
    (10, "GRAYMAIL positive", "delivered", "Our newsletter"),
    (19, "CASE spam positive", "dropped", "You won"),
    (5, "", "rejected", ""),
    (0.95, "antivirus positive 'EICAR'", "quarantined", "Overdue invoice"),
    (0.05, "AMP file reputation verdict : MALICIOUS", "delivered", "Overdue invoice"),
)


def skewed(chance: random.Random, count: int) -> int:
    """From 1 to count, by Zipf's law."""
    return int(count ** chance.random())


def message(chance: random.Random) -> dict:
    share, verdict, disposition, subject = chance.choices(CLASSES, [row[0] for row in CLASSES])[0]
    sender = skewed(chance, 10_000)
    domain, address = f"sender{sender}.example", f"198.18.{sender // 250}.{sender % 250 + 1}"
    seen = {"domain": domain, "ip": address}
    files = []
    if share < 1:
        seen.update(url=f"http://{domain}/pay", sha256=hashlib.sha256(domain.encode()).hexdigest())
        files = [{"name": f"invoice{sender}.pdf", "sha256": seen["sha256"]}]
    return {"direction": "incoming" if chance.random() < 0.85 else "outgoing", "disposition": disposition,
            "sender": f"info@{domain}", "sender_ip": address, "subject": subject, "attachments": files,
            "recipients": [f"u{skewed(chance, 5000)}@example.com"], "recipient_count": 1,
            "verdicts": [verdict] if verdict else [],
            "observables": [{"type": kind, "value": value} for kind, value in seen.items()]}


def web_request(chance: random.Random) -> dict:
    host, user = f"site{skewed(chance, 1000)}.example", skewed(chance, 250)
    return {"mid": 0, "direction": "web", "disposition": "dropped" if chance.random() < 0.2 else "delivered",
            "request": {"user": f"u{user}", "method": "GET", "url": f"http://{host}/", "result": "TCP_MISS",
                        "status": 200, "category": chance.choice(["IW_game", "IW_news", "IW_shop"])},
            "sender_ip": f"10.0.0.{user}", "observables": [{"type": "domain", "value": host}]}


def pattern(chance: random.Random, serials: list[str]) -> bytes:
    """A record's map up to the value of its number; that and the two times follow."""
    is_web = chance.random() < 0.05
    fields = {"serial": chance.choice(serials), "revision": 1, "complete": True,
              **(web_request(chance) if is_web else message(chance))}
    pairs = b"".join(pack(name) + pack(value) for name, value in fields.items())
    return struct.pack(">BH", 0xDE, len(fields) + 3) + pairs + pack("icid" if is_web else "mid") + b"\xcf"


def submit(node: Node, records: list[bytes]) -> bool:
    head = pack([0, 1, "records.submit", [{"records": []}]])[:-1] + struct.pack(">BH", 0xDC, len(records))
    with RpcClient(node.socket, timeout_s=120) as client:
        client.stream.sendall(head + b"".join(records))
        error = Unpacker(client.take).value()[2]
    if error:
        raise RpcError(*error)
    return True


def fill(cluster: Cluster, count: int) -> None:
    chance = random.Random(7)
    serials = [node.serial for node in cluster.nodes]
    patterns = [pattern(chance, serials) for _ in range(min(count, PATTERNS_MAX))]
    first_ms = round(1000 * time.time()) - MONTH_MS
    start, last = pack("start_ms") + b"\xcf", pack("last_ms") + b"\xcf"
    tail = struct.Struct(f">Q{len(start)}sQ{len(last)}sQ").pack

    def write(first: int) -> None:
        times = ((i, first_ms + i * MONTH_MS // count) for i in range(first, min(count, first + BATCH)))
        records = [patterns[i % len(patterns)] + tail(i + 1, start, at_ms, last, at_ms) for i, at_ms in times]
        wait_for("records are taken", lambda: submit(cluster.nodes[0], records), 10, (RpcError,))

    begun = time.monotonic()
    with concurrent.futures.ThreadPoolExecutor(WRITERS) as writers:
        for done, _ in enumerate(writers.map(write, range(0, count, BATCH)), 1):
            if done * BATCH % 1_000_000 == 0 or done * BATCH >= count:
                print(f"{min(count, done * BATCH):,} records after {time.monotonic() - begun:.0f} s", flush=True)
    check_equal("records stored", cluster.export()["produced"], count)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.split("SPDX")[0])
    parser.add_argument("records", type=int, help="at least 2000")
    parser.add_argument("--pictures", metavar="FOLDER", type=pathlib.Path,
                        help="instead of timing, take pictures of every page of a registered cluster of three")
    arguments = parser.parse_args()
    if arguments.records < 2000:
        parser.error("at least 2000 records are needed")
    with World("page-bench") as world:
        cluster = Cluster(world, 3 if arguments.pictures else 1, web_user="nobody", log_level="notice",
                          outbox_max=100_000_000, records_max=100_000_000, store_size_max_mib=262_144)
        cluster.form()
        node = cluster.nodes[0]
        node.muster("user", "add", "admin", "admin", "--directory", node.directory)
        words = ("user", "password", "admin", "--password-file", "-")
        wait_for("the level is raised", lambda: [node.muster(*words, secret="correct horse")], 30, (Failure,))
        if arguments.pictures:
            cluster.add_credentials()
            cluster.register()
        fill(cluster, arguments.records)
        wait_idle(node.process.pid)
        command = [TESTS / "web/run", "--timing", f"https://{begin(world, node).address}"]
        subprocess.run(command + ([arguments.pictures.resolve()] if arguments.pictures else []), check=True)
        status = pathlib.Path(f"/proc/{node.process.pid}/status").read_text()
        print(f"private memory of the node: {int(status.split('RssAnon:')[1].split()[0]) >> 10} MiB")


if __name__ == "__main__":
    main()
