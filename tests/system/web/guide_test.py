"""docs/guides/connect-xdr.md in both languages, followed in chromium: three servers beside two simulated gateways.

tests/web/guide.ts works the web interface. For a step elsewhere, it prints the name of a method of `Outside` with its
arguments, and waits for a line. With MUSTER_PICTURES=FOLDER it also writes the guide's pictures.

SPDX-License-Identifier: Apache-2.0
"""
import json
import os
import pathlib
import subprocess
import time

import pytest

from testenv.appliance import Appliance
from testenv.cluster import Cluster, World
from testenv.page import begin
from testenv.wait import PATIENCE, Failure, check, check_equal, wait_for

ROOT = pathlib.Path(__file__).resolve().parents[3]
PASSWORD = "a long one for the guide, 31d9"
DOMAINS = ("payroll-notice-center.example", "parcel-tracking.example", "invoice-desk.example")


class Outside:
    """What the reader does and sees at the gateways, in the portal and in a terminal."""

    def __init__(self, world: World) -> None:
        self.cluster = Cluster(world, 3, web_user="nobody")
        self.cloud = self.cluster.cloud
        self.node = self.cluster.nodes[0]
        self.gateways = {name: Appliance(world, name, f"564D0A1B-000{name[-1]}") for name in ("mx1", "mx2")}

    def install(self) -> None:
        self.cluster.form()
        self.node.muster("user", "add", "sato", "admin", "--directory", self.node.directory)
        wait_for("the feature level allows passwords", lambda: [self.node.muster(
            "user", "password", "sato", "--password-file", "-", secret=PASSWORD)], 30, (Failure,))
        for gateway in self.gateways.values():
            self.node.muster("appliance", "login", "add", gateway.name, "--host", gateway.endpoint("ssh"),
                             "--serial", gateway.serial, "--host-key", gateway.endpoint("host_key"))
            gateway.state(user_key=self.cluster.call("appliance.access")["public_key"])
            self.node.muster("appliance", "login", "check", gateway.name)
        self.node.muster("retention", "set", "mail", "365", "--yes")
        self.cloud.add_client(Cluster.CLIENT_ID, Cluster.PASSWORD)
        self.cloud.post("/modules", {"verdicts": {DOMAINS[0]: [2, 2, 0], DOMAINS[1]: [3, 0, 0]}})
        self.cloud.post("/transcript", {})
        self.cluster.call("records.submit", {"records": [self.mail(number) for number in range(1, 21)]})

    def mail(self, number: int) -> dict:
        at_ms = round(1000 * time.time()) - number * 3000000
        domain = DOMAINS[number % 5 % 3]
        return {"serial": self.gateways[f"mx{1 + number % 2}"].serial, "mid": number, "revision": 1,
                "start_ms": at_ms, "last_ms": at_ms, "direction": "incoming", "sender": f"info@{domain}",
                "disposition": "dropped" if number % 7 else "delivered", "recipients": ["suzuki@corp.example"],
                "recipient_count": 1, "subject": "給与明細のお知らせ", "sender_ip": "192.0.2.60",
                "verdicts": ["antivirus positive 'EICAR'"], "observables": [{"type": "domain", "value": domain}]}

    def register(self, name: str) -> None:
        self.gateways[name].state(registration="registered")

    def deregister(self, name: str) -> None:
        self.gateways[name].state(registration="not_registered")

    def check_registered(self, *names: str) -> None:
        serials = [self.gateways[name].serial for name in names]
        for node in self.cluster.nodes:
            status = node.call("registration.status")
            check_equal(f"what {node.name} calls registered",
                        [status["serial"]] if status["state"] == "registered" else [], serials)

    def check_refused(self, name: str) -> None:
        said = self.cluster.nodes[1].muster("registration", "register", "--appliance", name, "--yes", expect=3)
        check("registration_exists" in said, said)

    def check_sent(self, value: str) -> None:
        wait_for(f"the cloud is asked about {value}", lambda: value in self.cloud.get("/transcript"))

    def check_unsent(self, *values: str) -> None:
        transcript = self.cloud.get("/transcript")
        check_equal("what left unasked", [value for value in values if value in transcript], [])

    def check_casebook(self, *texts: str) -> None:
        wait_for(f"a casebook in the cloud has {texts}", lambda: all(
            text in json.dumps(self.cloud.json("/casebooks"), ensure_ascii=False) for text in texts))


@pytest.mark.parametrize("language, guide", [("ja", "connect-xdr.ja.md"), ("en", "connect-xdr.md")],
                         ids=("ja", "en"))
def test_the_guide(world: World, language: str, guide: str) -> None:
    program = subprocess.run([ROOT / "tests/web/run", "--cluster", "guide"], stdout=subprocess.PIPE, text=True,
                             check=True).stdout.strip()
    outside = Outside(world)
    outside.install()
    known = {"at": f"https://{begin(world, outside.node).address}", "language": language, "password": PASSWORD,
             "guide": str(ROOT / "docs/guides" / guide), "client": Cluster.CLIENT_ID,
             "client_password": Cluster.PASSWORD, "domains": DOMAINS}
    environment = {"MUSTER_PATIENCE": str(30 * PATIENCE), **os.environ, "MUSTER_CLUSTER": json.dumps(known)}
    with subprocess.Popen(["node", program], env=environment, stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                          encoding="utf-8") as browser:
        for line in browser.stdout:
            step, *arguments = json.loads(line)
            getattr(outside, step)(*arguments)
            print("done", file=browser.stdin, flush=True)
    check_equal("the exit code of the browser's part", browser.returncode, 0)
