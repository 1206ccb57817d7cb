"""The node of `tests/bench features`: the invented site, a campaign within it, and the simulators around it.

What is planted is in proportion to the site, so its numbers are known without asking muster.

SPDX-License-Identifier: Apache-2.0
"""
import base64
import hmac
import json
import pathlib
import random
import string
import subprocess
import sys
import time
from collections.abc import Callable

from bench_common import ROOT
from full_node_site import SETTINGS, tools_s
from processor_time import processor_s
from testenv import page
from testenv.appliance import Appliance
from testenv.cluster import STEADY, Cluster, World
from testenv.graph import Graph
from testenv.log_lines import DELIVERED, HELD, LINK, SENDER, START_S, lines, request, stamped
from testenv.wait import check

BAIT = "Confirm your pay"
FORM = "https://forms.example/d?id="
NAMED = "MID {mid} Message-ID '<{mid}@evil.example>'\n"
DAY_MS = 86_400_000
DEADLINE = {"deadline_ms": 65_000}


def code_of(secret: str, ahead_s: int = 0) -> str:
    """As an authenticator app computes it (RFC 6238)."""
    digest = hmac.digest(base64.b32decode(secret), (int(time.time() + ahead_s) // 30).to_bytes(8, "big"), "sha1")
    return f"{(int.from_bytes(digest[digest[-1] & 15:][:4], 'big') & 0x7FFFFFFF) % 10 ** 6:06}"


def submitted(mid: int, days: int, sender: str, recipient: str, direction: str) -> dict:
    at_ms = int(time.time()) * 1000 - days * DAY_MS
    return {"serial": "MX9", "mid": mid, "icid": mid, "revision": at_ms, "start_ms": at_ms, "last_ms": at_ms,
            "complete": True, "disposition": "delivered", "sender": sender, "recipients": [recipient],
            "recipient_count": 1, "direction": direction,
            "outcomes": [{"recipient": recipient, "disposition": "delivered", "at_ms": at_ms}]}


class Site:
    def __init__(self, world: World, mail_count: int, seed: int) -> None:
        self.world, self.folder, self.chance = world, pathlib.Path(world.directory, "site"), random.Random(seed)
        self.victim_count, self.held_count, self.few_count = mail_count // 40, mail_count // 200, mail_count // 400
        subprocess.run([sys.executable, "-B", ROOT / "tests/site/make_site.py", self.folder, f"--seed={seed}",
                        f"--mails={mail_count}", "--until=now"], check=True, stdout=subprocess.DEVNULL)
        self.graph, self.gateway = Graph(world), Appliance(world, "esa", "MX1")
        self.cluster = Cluster(world, 1, web_user="nobody", **self.graph.settings, **SETTINGS | STEADY)
        self.cluster.form()
        self.node = self.cluster.leader()
        self.graph.connect(self.node)
        self.gateway.add_rest(self.node)
        page.make_people(self.node)
        self.browser = page.begin(world, self.node)
        self.pids = self.node.process.pid, world.processes[-1].pid
        self.script = page.new_script(self.node, self.browser.address, "bench", "admin")
        self.form_count, self.file_count = mail_count // 2, mail_count // 20
        self.partners = [self.invent_word() for _ in range(self.few_count)]

    def invent_word(self) -> str:
        return "".join(self.chance.choices(string.ascii_lowercase, k=10))

    def measure(self, action: Callable[[], object]) -> tuple[float, object]:
        """Milliseconds of processor time of musterd, muster-web and the tool, and the action's result."""
        before_s = sum(map(processor_s, self.pids)) + tools_s()
        result = action()
        return 1000 * (sum(map(processor_s, self.pids)) + tools_s() - before_s), result

    # ---- The three ways to ask ----

    def tool(self, command: str, text: str = "") -> str:
        return self.node.muster(*command.split(), secret=text, timeout_s=600)

    def tool_json(self, command: str, text: str = "") -> dict:
        return json.loads(self.tool(f"{command} -o json", text))

    def rpc(self, method: str, params: dict | None = None) -> dict:
        return self.node.call(method, DEADLINE | (params or {}), 120)

    def web(self, method: str, params: dict) -> dict:
        status, answer = self.script.call(method, DEADLINE | params)
        check(status == 200, f"{method}: {answer}")
        return answer

    def download(self, path: str, params: dict) -> str:
        return self.script.ask("GET", page.download(path, params))[2]

    # ---- What is stored ----

    def import_site(self) -> None:
        for feed in (self.folder / "feeds").read_text().splitlines():
            logs, *options = feed.split()
            subprocess.run([self.world.program("muster-feed"), "--quiet", "--socket", self.node.socket, *options,
                            self.folder / logs], check=True)

    def read(self, serial: str, texts: list[str]) -> None:
        (self.folder / serial).write_text("".join(texts))
        self.tool(f"records import --serial {serial} --timezone UTC {self.folder / serial}")

    def plant_campaign(self) -> None:
        """Each victim has it in a mailbox, and a few have clicked. The gateway holds further copies."""
        victims = range(1, self.victim_count + 1)
        held = range(victims.stop, victims.stop + self.held_count)
        ends = {mid: NAMED + (HELD if mid in held else DELIVERED) for mid in (*victims, *held)}
        self.read("MX1", [stamped(START_S + mid, lines(mid, f"u{mid}", end, subject=BAIT))
                          for mid, end in ends.items()])
        self.read("PROXY", [request(LINK, f"u{mid}", START_S + 7200 + mid) for mid in victims[:self.few_count]])
        self.delivered = [self.graph.deliver(f"u{mid}@corp.example", f"<{mid}@evil.example>", sender=SENDER,
                                             subject=BAIT, received=START_S + mid + 2) for mid in victims]
        self.gateway.state(quarantined=[
            {"quarantine": "Policy", "mid": mid, "esa_mid": mid, "sender": SENDER, "subject": BAIT,
             "recipients": [f"u{mid}@corp.example"], "received": START_S + mid} for mid in held])

    def plant_mailings(self) -> None:
        """A few, each to 60 people, which are delivered after two hours."""
        arrivals, deliveries = [], []
        for mid in range(1, self.few_count + 1):
            more = "\n".join(f"MID {mid} ICID {mid} RID {rid} To: <r{rid}@corp.example>" for rid in range(1, 60))
            *arrival, end = lines(mid, "r0", more, "news@weekly.example", "https://weekly.example", "News").splitlines()
            arrivals.append(stamped(START_S + mid, arrival))
            deliveries.append(stamped(START_S + 7200, [f"Message done DCID 1 MID {mid} to RID {list(range(60))}", end]))
        self.read("MX2", arrivals + deliveries)

    def plant_forms(self) -> None:
        """Each link to a busy host is requested once. They differ only in a parameter."""
        self.read("FORMS", [request(f"{FORM}{number}", "filler", START_S + number)
                            for number in range(self.form_count)])

    def write_rotated(self) -> pathlib.Path:
        """A folder in which each file has one message, from a domain of its own."""
        folder = self.folder / "rotated"
        folder.mkdir()
        for mid in range(1, self.file_count + 1):
            name = time.strftime("mail.@%Y%m%dT%H%M%S.s", time.gmtime(START_S + mid))
            (folder / name).write_text(stamped(START_S + mid, lines(
                mid, "rota", DELIVERED, f"s@rota{mid}.example", "https://rota.example/", "Rota")))
        return folder

    def plant_lookalikes(self) -> None:
        """Each partner is imitated under another ending."""
        own = "buyer@corp.example"
        self.rpc("records.submit", {"records": [
            record for mid, name in enumerate(self.partners, 1) for record in (
                submitted(mid, 20, own, f"office@{name}.com", "outgoing"),
                submitted(mid + len(self.partners), 3, f"office@{name}.net", own, "incoming"))]})

    def enrol(self, name: str) -> dict:
        """Gives the user a second factor, and returns what signs in once."""
        login = {"name": name, "password": page.password_of(name)}
        own = {"session": self.rpc("session.open", {**login, "origin": "192.0.2.1"})["session"]}
        secret = self.rpc("factor.offer", own)["secret"]
        self.rpc("factor.enrol", {**own, "code": code_of(secret)})
        return {**login, "code": code_of(secret, 30)}
