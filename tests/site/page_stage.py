"""A real node with the invented site, for the tests in a browser. tests/web/site/site.ts runs this program.

Each line of the input is a JSON array: the name of a method of Stage, then its arguments. Each line of the output has
the result or the error. The end of the input stops everything.

SPDX-License-Identifier: Apache-2.0
"""
import json
import pathlib
import shutil
import sqlite3
import subprocess
import sys
import time
import traceback
from typing import Any

from company import DOMAINS, GATEWAYS
from fates import DAY
from installation import Clock
from make_site import moment, write_site
from testenv import dovecot
from testenv.appliance import PASSWORD as APPLIANCE_PASSWORD
from testenv.appliance import Appliance
from testenv.cloud import Cloud
from testenv.cluster import PATIENTLY, STEADY, Cluster, Node, World
from testenv.connector import Neighbour
from testenv.graph import CLIENT, TENANT, TRIAL_MAILBOX, Graph
from testenv.nights import flip
from testenv.page import begin
from testenv.rpc import RpcError
from testenv.slapd import BASE, READER, READER_PASSWORD, Slapd
from testenv.wait import Failure, check, wait_for
from traffic import Plan

NOW = moment("2026-12-17T14:10:00Z")  # A Thursday afternoon, whenever the tests run.
DAYS = 48  # All of November is stored.
PLAN = Plan(1, NOW - DAYS * DAY, DAYS, 4000, 2000, frozenset({"convictions"}))
USERS = {"admin": "admin", "analyst": "operator", "viewer": "viewer", "helpdesk": "helpdesk"}
PASSWORD = "correct horse"
HELD = """
SELECT number, serial, subject, sender, at_ms, json_group_array(address) AS recipients,
       (SELECT max(value) FROM facts WHERE record = id AND kind = 'quarantine') AS quarantine
FROM records JOIN recipients ON record = id WHERE recipients.result = 'quarantined' GROUP BY id"""


class Stage:
    def __init__(self, world: World) -> None:
        self.world = world
        self.has_failed = False
        self.folder = pathlib.Path(world.directory)
        self.clock = Clock(world, NOW)
        self.appliances = {one.name: Appliance(world, f"gateway-{one.name}", one.serial) for one in GATEWAYS}
        self.appliances["sma"] = Appliance(world, "sma", "564D0A1B2C40-SMA")
        write_site(PLAN, self.folder / "site")
        self.database = sqlite3.connect(self.folder / "site/truth.sqlite")
        self.database.row_factory = sqlite3.Row
        self.graph = Graph(world)
        self.graph.now = self.clock.now
        self.cluster = Cluster(world, 0)
        self.node = Neighbour(world, "mx1", self.cluster.cloud, serial=GATEWAYS[0].serial, web_user="nobody",
                              log_level="info", **self.graph.settings, **STEADY)
        self.cluster.nodes.append(self.node)
        self.cluster.form()
        self.page = begin(world, self.node)
        self._add_users()
        self._keep_data("empty-data")
        self.node.start_alone()
        self.node.muster("domain", "set", *DOMAINS)
        for name, *options in map(str.split, (self.folder / "site/feeds").read_text().splitlines()):
            self._feed(self.folder / "site" / name, options)
        self.first_states = {name: self._add_appliance(name) for name in self.appliances}
        wait_for("the late verdict has raised its alert", lambda: "W32.TermsDropper" in self.muster(["alert", "list"]))
        self._keep_data("first-data")
        self.ready_at = self.clock.now()

    def _keep_data(self, name: str) -> None:
        self.node.stop()
        shutil.copytree(self.node.data, self.folder / name)

    def _add_users(self) -> None:
        wait_for("the cluster has raised its level", lambda: self.node.status()["level"] > 1)
        for name, role in USERS.items():
            self.muster(["user", "add", name, role, "--directory", self.node.directory])
            self.muster(["user", "password", name, "--password-file", "-"], PASSWORD)

    def _held_mail(self) -> list[dict[str, Any]]:
        hosts = {one.serial: f"{one.name}.{DOMAINS[0]}" for one in GATEWAYS}
        return [{"quarantine": "" if row["quarantine"] == "Spam" else row["quarantine"], "mid": number,
                 "esa_mid": row["number"], "esa_host": hosts[row["serial"]], "subject": row["subject"],
                 "sender": row["sender"], "recipients": json.loads(row["recipients"]), "received": row["at_ms"] // 1000}
                for number, row in enumerate(self.truth(HELD), 1000) if row["quarantine"]]

    def _add_appliance(self, name: str) -> dict:
        """The quarantines are central. Returns the simulator's state."""
        appliance = self.appliances[name]
        if name == "sma":
            appliance.state(product="sma", quarantined=self._held_mail())
            place = ["--rest-url", appliance.endpoint("rest") + "/sma"]
        else:
            appliance.state(dictionaries={"machine": {"muster_senders": [], "muster_urls": []}})
            place = ["--rest-url", appliance.endpoint("rest"), "--machine", f"{name}.{DOMAINS[0]}"]
        self.muster(["appliance", "login", "add", name, "--serial", appliance.serial, *place,
                     "--rest-pin", appliance.endpoint("certificate"), "--password-file", "-"], APPLIANCE_PASSWORD)
        return {field: value for field, value in appliance.state().items() if field != "fingerprint"}

    def _feed(self, path: pathlib.Path, options: list[str]) -> None:
        done = subprocess.run([self.world.program("muster-feed"), "--socket", self.node.socket, *options,
                               "--state", f"{path}.state", path], env=self.world.environment(),
                              stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False)
        check(done.returncode == 0, f"muster-feed ended with {done.returncode}: {done.stderr}")

    def _replace_cloud(self) -> None:
        self.cluster.cloud.process.terminate()
        self.cluster.cloud.process.wait()
        shutil.rmtree(self.cluster.cloud.directory)
        self.cluster.cloud = Cloud(self.world)
        region = self.cluster.cloud.endpoints["regions"]["nam"]
        self.node.settings.update(visibility_url=region["visibility"], ctia_url=region["private_intel"])

    def _wait_for_page(self) -> None:
        wait_for("muster-web is ready", lambda: self.page.ask("GET", "/readyz")[0] == 200, ignore=(OSError,))

    def reset(self, is_connected: bool, is_empty: bool) -> dict[str, Any]:
        """Puts the node, the appliances, the cloud and the clock back to how the first test found them."""
        for node in filter(Node.is_running, self.world.nodes):
            node.stop()
        shutil.rmtree(self.node.data)
        shutil.copytree(self.folder / ("empty-data" if is_empty else "first-data"), self.node.data)
        self.clock.set(self.ready_at)
        self._replace_cloud()
        for name, state in self.first_states.items():
            self.appliance(name, state)
        self.node.start_alone()
        if is_connected:
            self.cluster.register()
            self.cluster.add_credentials()
        self._wait_for_page()
        return {"address": f"https://{self.page.address}", "shift_ms": round(1000 * (self.clock.now() - time.time()))}

    def pass_time(self, seconds: int) -> None:
        self.clock.set(self.clock.now() + seconds)

    def join(self, name: str, token: str) -> None:
        node = Node(self.world, name, self.cluster.cloud, **STEADY)
        node.start_alone()
        node.muster("cluster", "join", "--token-file", "-", "--yes", secret=token)

    def join_registered(self, name: str, token: str) -> str:
        """The refusal that a node gets whose own registration is recorded."""
        node = Node(self.world, name, self.cluster.cloud, **STEADY)
        node.start_alone()
        node.muster("registration", "enable", "AMERICAS", "--through", "appliance")
        node.call("registration.register", {"appliance": node.serial})
        refusal = node.muster("cluster", "join", "--token-file", "-", "--yes", secret=token, expect=3)
        assert node.status()["standing"] == "standalone"
        node.stop()
        return refusal

    def back_up(self) -> str:
        path = f"{self.folder}/backup-{time.monotonic_ns()}"
        self.node.muster("cluster", "recovery-key", f"{path}.key")
        self.node.muster("snapshot", "save", path)
        return path

    def save_nights(self) -> list[str]:
        """Two whole files in one folder. The older one is found damaged. Gives their names."""
        folder = pathlib.Path(self.folder, f"nights-{time.monotonic_ns()}")
        folder.mkdir()
        self.node.muster("backup", "save", str(folder))
        (older,) = folder.glob("*.snapshot")
        flip(older, -1)
        self.node.muster("backup", "status", str(older), expect=1)
        self.node.muster("backup", "save", str(folder))
        return sorted(one.name for one in folder.glob("*.snapshot"))

    def enable_directory(self, viewers: str) -> None:
        slapd, group = Slapd(self.world), f"cn={viewers},{BASE}"
        slapd.tool("slapadd", f"dn: {group}\nobjectClass: groupOfNames\nmember: uid=vic,{BASE}\n\n"
                              f"dn: uid=vic,{BASE}\nobjectClass: account\n")
        slapd.start()
        self.muster(["directory", "enable", "--url", slapd.url, "--directory-ca", slapd.ca, "--user", READER,
                     "--base", BASE, "--viewers", group, "--password-file", "-"], READER_PASSWORD)

    def _fill_mailbox(self, reports: list[str]) -> dovecot.Dovecot:
        box = dovecot.Dovecot(self.world)
        for report in reports:
            box.deliver(report, NOW - DAY)
        return box

    def start_mailbox(self, reports: list[str]) -> dict[str, str]:
        box = self._fill_mailbox(reports)
        return {"url": box.url, "user": dovecot.USER, "password": dovecot.PASSWORD,
                "ca": pathlib.Path(box.ca).read_text()}

    def prepare_tenant(self) -> dict[str, str]:
        self.graph.deliver(TRIAL_MAILBOX, "<test@example.com>", subject="muster test")
        return {"tenant": TENANT, "client": CLIENT, "mailbox": TRIAL_MAILBOX}

    def upload_certificate(self, pem: str) -> None:
        self.graph.upload(pem)

    def collect_reports(self, reports: list[str], deadline_s: float) -> None:
        box = self._fill_mailbox(reports)
        self.muster(["mailbox", "enable", *box.options], dovecot.PASSWORD)
        wait_for("the first check has ended", lambda: self.call("mailbox.status", {}).get("checked_ms"), deadline_s,
                 poll_s=1)
        check(box.counts()[0] == 0, "no report stays in the inbox")

    def truth(self, query: str, *values: object) -> list[dict[str, Any]]:
        return [dict(row) for row in self.database.execute(query, values)]

    def muster(self, arguments: list[str], secret: str = "") -> str:
        return self.node.muster(*arguments, secret=secret)

    def muster_in_zone(self, arguments: list[str], zone: str) -> str:
        return subprocess.run([self.world.program("muster"), "--socket", self.node.socket, *PATIENTLY, *arguments],
                              env={**self.world.environment(), "TZ": zone}, capture_output=True, check=True,
                              timeout=150).stdout.decode()

    def call(self, method: str, params: dict) -> dict:
        return self.node.call(method, params)

    def feed(self, text: str, options: list[str]) -> None:
        path = self.folder / f"lines-{time.monotonic_ns()}"
        path.write_text(text, encoding="utf-8")
        self._feed(path, options)

    def appliance(self, name: str, changes: dict) -> dict:
        return self.appliances[name].state(**changes)

    def endpoint(self, name: str, kind: str) -> str:
        return self.appliances[name].endpoint(kind)

    def cloud(self, path: str, body: dict | None) -> object:
        return self.cluster.cloud.json(path) if body is None else self.cluster.cloud.post(path, body)

    def transcript(self) -> str:
        return self.cluster.cloud.get("/transcript")

    def note_failure(self) -> None:
        """The folder with the logs is then kept at the end."""
        self.has_failed = True


def main() -> None:
    with World("page") as world:
        stage = Stage(world)
        for line in sys.stdin:
            name, *arguments = json.loads(line)
            try:
                answer = {"result": getattr(stage, name)(*arguments)}
            except (Failure, RpcError, OSError, sqlite3.Error):
                answer = {"error": traceback.format_exc(-1)}
            print(json.dumps(answer, default=bytes.hex), flush=True)
        check(not stage.has_failed, "a test in the browser has failed")


if __name__ == "__main__":
    main()
