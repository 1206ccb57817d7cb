"""How many revisions a message may have when its logs are read once, judged from the logs and the truth alone.

SPDX-License-Identifier: Apache-2.0
"""
import collections
import pathlib
import re
import sqlite3

import syslog_relay
from company import GATEWAYS
from events import Appliance

FLUSH_AFTER_S = 600


def later_events(gateway: Appliance, site: pathlib.Path) -> collections.Counter[str]:
    """By MID: how often its lines go on after its end, a delay, or a pause in which it is stored as it is."""
    counts: collections.Counter[str] = collections.Counter()
    open_until: dict[str, float] = {}
    for at, text in syslog_relay.messages_of(gateway, site / "mail"):
        for mid in set(re.findall(r"(?:MID|Message) (\d+)", text)):
            counts[mid] += mid in open_until and at >= open_until[mid]
            pause_s = 1 if "Delayed: " in text or " pending till " in text else FLUSH_AFTER_S
            open_until[mid] = at if "Message finished" in text else at + pause_s
    return counts


def allowed(site: pathlib.Path, truth: sqlite3.Connection) -> collections.Counter[str]:
    """Revisions beyond the first, by the beginning of the sighting's title. Most messages have none."""
    counts: collections.Counter[str] = collections.Counter()
    for gateway in GATEWAYS:
        if "mail_logs" not in gateway.logs:
            continue
        for mid, count in later_events(gateway, site).items():
            # With two logs, each part may come late, and is then followed by the whole message.
            counts[f"Message {mid} of {gateway.serial}"] = 2 * count + 2 if "cef" in gateway.logs else count
    counts.update(f"Message {number} of {serial}" for number, serial in truth.execute(
        "SELECT number, serial FROM records JOIN files ON record = id JOIN convictions USING (sha256)"))
    return counts
