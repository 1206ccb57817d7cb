#!/usr/bin/env python3
"""Time the page from the drop of a reported mail to its lists, on a real node that holds a month of records.

Run it with MUSTER_BUILD=build/release. The data goes to TMPDIR; allow 1 KB for each record. The records are those of
page_bench.py, and the waves below. Each reported mail also links to the site's most common domain and web host.

SPDX-License-Identifier: Apache-2.0
"""
import argparse
import email.utils
import json
import subprocess
import time
from typing import NamedTuple

from page_bench import TESTS, Cluster, Failure, Node, World, begin, fill, wait_for, wait_idle

FOOTERS = ("https://sender1.example/legal", "https://site1.example/")
CLICKERS = 5
BATCH = 500


class Wave(NamedTuple):
    name: str
    sender: str
    subject: str
    size: int  # Messages, each to one person; every fifth is held.
    logs_links: bool = True


WAVES = (
    Wave("a new sender", "hr@wages.test", "Confirm your details", 50),
    Wave("a large wave", "it@quota.test", "Your mailbox is full", 2000),
    Wave("the most common sender and subject", "info@sender1.example", "Meeting notes", 50),
    Wave("the most common sender, links not logged", "info@sender1.example", "See the file", 50, False),
)


def stage(node: Node, number: int, wave: Wave) -> dict:
    """Store the wave. Returns its reported mail, and the numbers that the page must show."""
    host, at_ms = f"login.bait{number}.test", round(1000 * time.time()) - 3_600_000
    link = f"https://{host}/in"
    seen = [{"type": "url", "value": link}, {"type": "domain", "value": host}]
    common = {"serial": f"WAVE{number}", "revision": 1, "complete": True, "start_ms": at_ms, "last_ms": at_ms}
    mails = [{**common, "mid": n + 1, "direction": "incoming", "sender": wave.sender, "subject": wave.subject,
              "message_id": f"<{number}.{n}@wave.test>", "recipients": [f"u{n}@example.com"], "recipient_count": 1,
              "disposition": "quarantined" if n % 5 == 4 else "delivered",
              "observables": seen if wave.logs_links else []} for n in range(wave.size)]
    clicks = [{**common, "mid": 0, "icid": n + 1, "direction": "web", "disposition": "delivered", "observables": seen,
               "start_ms": at_ms + 60_000, "last_ms": at_ms + 60_000,
               "request": {"user": f"u{n}", "method": "GET", "url": link, "result": "TCP_MISS", "status": 200}}
              for n in range(CLICKERS)]
    records = mails + clicks
    for first in range(0, len(records), BATCH):
        node.call("records.submit", {"records": records[first:first + BATCH]})
    mail = (f"From: {wave.sender}\nTo: u0@example.com\nSubject: {wave.subject}\nMessage-ID: {mails[0]['message_id']}\n"
            f"Date: {email.utils.formatdate(at_ms / 1000)}\n\n{link}\n{' '.join(FOOTERS)}\n")
    return {"name": wave.name, "mail": mail, "people": [wave.size - wave.size // 5, wave.size // 5, CLICKERS, 0]}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.split("SPDX")[0])
    parser.add_argument("records", type=int, help="at least 2000")
    count = parser.parse_args().records
    if count < 2000:
        parser.error("at least 2000 records are needed")
    with World("triage-bench") as world:
        cluster = Cluster(world, 1, web_user="nobody", log_level="notice", outbox_max=100_000_000,
                          records_max=100_000_000, store_size_max_mib=262_144)
        cluster.form()
        node = cluster.nodes[0]
        node.muster("user", "add", "admin", "admin", "--directory", node.directory)
        words = ("user", "password", "admin", "--password-file", "-")
        wait_for("the level is raised", lambda: [node.muster(*words, secret="correct horse")], 30, (Failure,))
        fill(cluster, count)
        tasks = [stage(node, number, wave) for number, wave in enumerate(WAVES)]
        wait_idle(node.process.pid)
        subprocess.run([TESTS / "web/run", "--triage-timing", f"https://{begin(world, node).address}",
                        json.dumps(tasks)], check=True)


if __name__ == "__main__":
    main()
