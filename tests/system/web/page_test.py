"""The web page in chromium, served by a real node, beside a simulated cloud and gateway.

What is done there is tests/web/cluster.ts.

SPDX-License-Identifier: Apache-2.0
"""
import json
import os
import subprocess
import time

from testenv.appliance import Appliance
from testenv.cluster import Cluster, Node, World
from testenv.page import begin
from testenv.wait import PATIENCE, Failure, check, check_equal, wait_for

RUN = os.path.join(os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__)))), "web", "run")
PASSWORD = "a long one for the page, 77ae"
RECORD = {"mid": 4711, "revision": 1, "disposition": "delivered", "direction": "incoming", "sender": "eve@example.com",
          "recipients": ["ann@example.org"], "recipient_count": 1, "subject": "Minutes of the meeting",
          "sender_ip": "192.0.2.60", "verdicts": ["antivirus positive 'EICAR'"],
          "observables": [{"type": "domain", "value": "example.com"}]}


def compile_test():
    """The program's path."""
    done = subprocess.run([RUN, "--cluster"], capture_output=True, text=True, check=False)
    check(done.returncode == 0, done.stdout + done.stderr)
    return done.stdout.strip()


def prepare(cluster, now_ms):
    """What the test in the browser has to know."""
    node = cluster.nodes[0]
    node.muster("user", "add", "anna", "admin", "--directory", node.directory)

    def has_password():
        node.muster("user", "password", "anna", "--password-file", "-", secret=PASSWORD)
        return True
    wait_for("anna has a password", has_password, 30, (Failure,))  # The cluster's level is raised soon after its start.
    node.call("records.submit", {"records": [{**RECORD, "serial": node.serial, "start_ms": now_ms, "last_ms": now_ms}]})
    cluster.cloud.add_client(cluster.CLIENT_ID, cluster.PASSWORD)
    return {"name": "anna", "password": PASSWORD, "sender": RECORD["sender"], "subject": RECORD["subject"],
            "domain": "example.com", "client": cluster.CLIENT_ID, "client_password": cluster.PASSWORD}


def hold_mail(node: Node, gateway: Appliance, now_ms: int) -> None:
    """Two messages that differ only in their MIDs. The number of one in the quarantine is the MID of the other."""
    mail = {"sender": "bad@evil.example", "recipients": ["bob@example.org"], "subject": "Held twice"}
    logged = {**mail, "serial": gateway.serial, "revision": 1, "disposition": "quarantined", "recipient_count": 1,
              "response": 'quarantined to "Policy" (content filter:Hold)', "message_id": "<same@evil.example>",
              "start_ms": now_ms, "last_ms": now_ms}
    node.call("records.submit", {"records": [{**logged, "mid": mid} for mid in (7, 8)]})
    held = {**mail, "quarantine": "Policy", "received": now_ms // 1000}
    gateway.state(quarantined=[{**held, "mid": 7, "esa_mid": 8}, {**held, "mid": 8, "esa_mid": 7}])
    gateway.add_rest(node)


def store_old_mail(node: Node, now_ms: int) -> None:
    """Mail is kept for a year: 600 messages are far older, which is too many to go unasked, and 20 are 100 days old."""
    node.muster("retention", "set", "mail", "365", "--yes")
    for first in range(0, 620, 20):
        at_ms = now_ms - (800 if first < 600 else 100) * 86400000
        node.call("records.submit", {"records": [
            {"serial": "OLD1", "mid": mid + 1, "revision": at_ms, "disposition": "delivered", "start_ms": at_ms,
             "last_ms": at_ms} for mid in range(first, first + 20)]})


def test_the_page_in_a_browser(world: World) -> None:
    program = compile_test()
    cluster = Cluster(world, 1, web_user="nobody")
    gateway = Appliance(world, "esa1", "ESA1")
    cluster.form()
    now_ms = round(1000 * time.time())
    known = prepare(cluster, now_ms)
    hold_mail(cluster.nodes[0], gateway, now_ms)
    store_old_mail(cluster.nodes[0], now_ms)
    browser = begin(world, cluster.nodes[0])
    text = browser.ask("GET", "/")[2]
    check("<title>" in text, f"muster-web has its page: {text}")
    environment = {**os.environ, "MUSTER_PATIENCE": str(30 * PATIENCE),
                   "MUSTER_CLUSTER": json.dumps({**known, "at": f"https://{browser.address}"})}
    done = subprocess.run(["node", "--test", program], env=environment, capture_output=True, text=True, check=False)
    check(done.returncode == 0, done.stdout + done.stderr)
    check_equal("the numbers that were released", gateway.state()["released"], [8])
    opened = wait_for("the access log has the opened message",
                      lambda: cluster.call("access.list", {"action": "open"}).get("entries"))
    check("from:eve@example.com to:ann@example.org" in opened[0]["target"], f"{opened}")
    wait_for("only today's three messages are left, and the record of the release",
             lambda: cluster.call("retention.status")["kinds"][0]["records"] == 4)
    export = cluster.call("export.status")
    check(export["enabled"] == "no", f"nobody has allowed the export: {export}")
