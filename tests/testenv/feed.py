"""Logs that a test writes, and muster-feed that reads them into a node.

SPDX-License-Identifier: Apache-2.0
"""
import pathlib
import subprocess
import time

from testenv.cluster import Node, World

SENDER, LINK, SUBJECT = "bounce@evil.example", "https://login.evil.example/sso", "Confirm | <b>your</b> `pay`"
START_S = int(time.time()) // 60 * 60 - 5 * 86400
HELD = 'MID {mid} quarantined to "Policy" (content filter:Review)'
DELIVERED = "Delivery start DCID {mid} MID {mid} to RID [0]\nMessage done DCID {mid} MID {mid} to RID [0]"


def lines(mid: int, name: str, end: str, sender: str = SENDER, link: str = LINK, subject: str = SUBJECT) -> str:
    urls = "\n".join(f"MID {mid} URL {one} has reputation 0.0 matched Condition: URL Reputation Rule"
                     for one in link.split(" "))
    return f"""Start MID {mid} ICID {mid}
MID {mid} ICID {mid} From: <{sender}>
MID {mid} ICID {mid} RID 0 To: <{name}@corp.example>
MID {mid} Subject '{subject}'
{urls}
{end.format(mid=mid)}
Message finished MID {mid} done
"""


def scan_lines(sha256: str) -> str:
    """To stand before the `end` of lines(): a Message-ID, and a file that passes."""
    return ("MID {mid} Message-ID '<{mid}@mail.example>'\nResponse received for file reputation query from Cloud. "
            "File Name = 'a.doc', MID = {mid}, Disposition = FILE UNKNOWN, Malware = None, Analysis Score = 0, "
            f"sha256 = {sha256}, upload_action = 1\n")


def verdict_line(sha256: str, at_s: int) -> str:
    return (f"Retrospective verdict received. SHA256: {sha256}, Timestamp: {at_s}.1, Verdict: MALICIOUS, "
            "Reputation Score: 1, Spyname: W32.Late")


def request(link: str, name: str, at_s: int = START_S + 300) -> str:
    return (f'{at_s}.000 97 10.0.0.7 TCP_MISS/200 8187 GET {link} "CORP\\{name}@AD" DIRECT/192.0.2.9 '
            'text/plain DEFAULT_CASE_12-Policy-Identity-NONE-NONE-NONE-DefaultGroup <IW_comp,6.9,-,"-",-,-,-,-> -\n')


def feed(world: World, node: Node, serial: str, text: str, at_s: int) -> None:
    stamp = time.strftime("%a %b %e %T %Y Info: ", time.gmtime(at_s))
    log = pathlib.Path(world.directory, f"{serial}-{time.monotonic_ns()}")
    has_times = serial == "WEB" or text.startswith("CEF:")
    log.write_text(text if has_times else "".join(f"{stamp}{line}\n" for line in text.splitlines()))
    subprocess.run([world.program("muster-feed"), "--socket", node.socket, "--serial", serial, "--timezone", "UTC",
                    log], check=True, capture_output=True, timeout=120, env=world.environment())
