"""What the cloud sees of a cluster besides sightings, and `muster cloud check`: an Asia-Pacific account, tiles and
links of the relay, and the check against a simulated cloud that behaves, deviates and fails.

SPDX-License-Identifier: Apache-2.0
"""
import json
import time
from typing import Any

import pytest

from testenv.cloud import SCOPES
from testenv.cluster import PASSING, Cluster, World
from testenv.ledger import record
from testenv.page import start_web
from testenv.wait import check, check_equal, wait_for

EXIT_ERROR, EXIT_USAGE, EXIT_REFUSED, EXIT_WARNING = 1, 2, 3, 7
PAGE, PORTAL = "https://muster.example.org", "https://portal.example"
OLD_APIS = ["health", "observe/observables"]
HOUR_MS = 3600000


def mail(mid: int, hours_ago: int, sender: str, **more: Any) -> dict[str, Any]:
    at_ms = int(time.time() * 1000) - hours_ago * HOUR_MS
    return {**record("ESA-1", mid), "start_ms": at_ms, "last_ms": at_ms, "sender": sender, **more}


class Check:
    def __init__(self, world: World) -> None:
        self.world = world
        self.cluster = Cluster(world, 1, device_heartbeat_s=1, web_user="nobody", page_url=PAGE, portal_url=PORTAL)
        self.cluster.form()
        self.cloud, self.a = self.cluster.cloud, self.cluster.nodes[0]

    # ---- Asia-Pacific. The configuration leads every region to the simulator ----

    def register(self) -> None:
        self.cloud.add_client("apjc", Cluster.PASSWORD, scopes=f"{SCOPES} integration")
        self.a.muster("credentials", "add", "main", "--client-id", "apjc", "--region", "APJC",
                      "--password-file", "-", secret=Cluster.PASSWORD)
        for way in ("appliance", "connector"):
            text = self.a.muster("registration", "enable", "APJC", "--through", way, expect=EXIT_REFUSED)
            check("Asia-Pacific" in text and "--through relay" in text, text)
        page, relay = (f"127.0.0.1:{self.world.free_port()}" for _ in range(2))
        start_web(self.world, self.a, "--listen", page, "--relay-listen", relay)
        self.cloud.post("/integration", {"no_generic_type": True})
        wait_for("the cluster's level allows it", lambda: self.a.call(
            "registration.enable", {"region": "APJC", "through": "relay", "url": f"https://{relay}"}), 30, PASSING)
        self.a.muster("registration", "register", "--yes")
        self.id = self.cluster.wait_registration("registered")["device_id"]
        self.cloud.post("/integration", {"no_generic_type": False})

    # ---- Tiles and links ----

    def ask(self, api: str, body: Any) -> dict[str, Any]:
        """As the cloud; again while a busy machine misses the relay's time limits."""
        def answered() -> dict[str, Any] | None:
            answer = self.cloud.post(f"/instances/{self.id}/ask?api={api}", body)
            return None if answer.get("errors", [{}])[0].get("code") in ("connection error", "too many requests") \
                else answer
        return wait_for(f"the relay answers {api}", answered, 60, (OSError,))

    def tile(self, name: str, period: str = "last_24_hours") -> Any:
        return self.ask("tiles/tile-data", {"tile_id": name, "period": period})["data"]["data"]

    def module_of_an_older_release(self) -> None:
        def state() -> tuple[dict[str, Any], dict[str, Any]]:
            everything = self.cloud.json("/instances")
            instance = everything["instances"][self.id]
            return instance, everything["types"][instance["module_type_id"]]
        instance, own_type = state()
        self.cloud.post(f"/instances/{own_type['id']}", {"properties": {"supported-apis": OLD_APIS}})
        self.cloud.post(f"/instances/{self.id}", {"settings": {**instance["settings"], "supported-apis": OLD_APIS}})
        wait_for("the instance is updated", lambda: "tiles" in state()[0]["settings"]["supported-apis"], 60)
        check_equal("its type", state()[1], own_type)

    def tiles(self) -> None:
        virus = {"verdicts": ["antivirus positive 'Troj/Test|A'"]}
        records = [mail(1, 1, "a|[x](y)@evil.example", **virus), mail(2, 2, "a|[x](y)@evil.example", **virus),
                   mail(3, 2, "a|[x](y)@evil.example", **virus, disposition="dropped"),
                   mail(4, 3, "ann@corp.internal", verdicts=["CASE spam positive"]),
                   mail(5, 3, "ann@corp.internal"), mail(6, 72, "old@example.org")]
        records += [{"serial": "WSA-1", "mid": 0, "revision": n, "start_ms": records[0]["start_ms"], "direction": "web",
                     "last_ms": records[0]["start_ms"], "disposition": disposition, "icid": n,
                     "observables": [{"type": "domain", "value": "games.example"}],
                     "request": {"user": "bob", "method": "GET", "url": "http://games.example/", "category": "Games"}}
                    for n, disposition in enumerate(("dropped", "dropped", "delivered"), 1)]
        self.cluster.call("records.submit", {"feed": "test", "records": records})
        for one in self.ask("tiles", {})["data"]:
            check_equal("a definition", self.ask("tiles/tile", {"tile_id": one["id"]})["data"], one)
            content = self.ask("tiles/tile-data", {"tile_id": one["id"], "period": one["periods"][-1]})["data"]
            check(content["data"] and content["observed_time"]["start_time"] < content["valid_time"]["end_time"], one)
        check_equal("threats", {one["label"]: one["value"] for one in self.tile("mail-threats")},
                    {"Messages": 5, "Spam": 1, "Threats": 3, "Threats delivered": 2})
        for period, bars, clean in (("last_24_hours", 24, 1), ("last_7_days", 7, 2)):
            flow = self.tile("mail-flow", period)
            parts = [part for bar in flow for part in bar["values"]]
            sums = [sum(part["value"] for part in parts if part["key"] == key) for key in ("clean", "spam", "threat")]
            check_equal(period, (len(flow), sums, sum(bar["value"] for bar in flow)), (bars, [clean, 1, 3], clean + 4))
        check_equal("a bar's link", flow[0]["values"][0]["link_uri"],
                    f"{PAGE}/#/messages?from={flow[0]['key']}&until={flow[1]['key']}&class=clean")
        first = "| `a\\|[x](y)@evil.example` | 3 | 3 | 2 |"
        check_equal("senders", self.tile("top-senders")[2:], [first, "| `ann@corp.internal` | 2 | 0 | 0 |"])
        for name, row in (("web-hosts", "games.example"), ("web-categories", "games"), ("top-threats", "troj/test")):
            (line,) = self.tile(name)[2:]
            check(row in line.lower() and line.endswith("| 3 | 2 |"), line)
        for body in ({}, {"tile_id": "none"}, {"tile_id": "t" * 999}, {"tile_id": "mail-flow", "period": "ever"}, []):
            check_equal(f"{body}", self.ask("tiles/tile-data", body)["errors"][0]["code"], "invalid argument")

        asked = [{"type": "email", "value": "a+b&c@example.org"}, {"type": "mutex", "value": "m"},
                 {"type": "domain", "value": "corp.internal"}]
        links = [f"{PAGE}/#/messages?address=a%2Bb%26c%40example.org", f"{PAGE}/#/messages?domain=corp.internal"]
        check_equal("links", [one["url"] for one in self.ask("refer/observables", asked)["data"]], links)

        self.a.muster("export", "omit", "internal")
        check_equal("senders", self.tile("top-senders")[2:], [first, "| (withheld) | 2 | 0 | 0 |"])
        check_equal("links", [one["url"] for one in self.ask("refer/observables", asked)["data"]], links[:1])
        self.a.muster("export", "omit", "nothing,recipients")
        check("@" not in json.dumps(self.tile("top-senders")), "a sender may be a recipient, too")

    def unproven(self) -> None:
        """A message with more threats than the index takes."""
        verdicts = [f"antivirus positive '{n}{'x' * 100}'" for n in range(32)]
        self.cluster.call("records.submit", {"feed": "test", "records": [mail(7, 1, "a@b.example", verdicts=verdicts)]})
        check("is approximate" in self.tile("top-threats")[0], self.tile("top-threats"))

    # ---- muster cloud check ----

    def run(self, code: int, *words: str) -> tuple[dict[str, Any], str]:
        """The report, and stderr."""
        status, out, err = self.world.muster(self.a, "cloud", *(words or ("check", "--yes")), "-o", "json")
        check_equal(f"the exit code of {out} {err}", status, code)
        for private in (Cluster.PASSWORD, "apjc\"", "org-1", self.id, "127.0.0.1", "Bearer", "portal.example"):
            check(private not in out, f"the report has {private}: {out}")
        return json.loads(out), err

    def left(self) -> list[int]:
        """Test sightings, casebooks and modules in the cloud."""
        sightings = self.cloud.json("/sightings/summary")["created"] - sum(
            one["method"] == "DELETE" and one["status"] == 204 for one in self.cloud.requests("/ctia/sighting/"))
        return [sightings, json.dumps(self.cloud.json("/casebooks")).count("muster-check-"),
                len(self.cloud.json("/instances")["instances"]) - 1]

    @staticmethod
    def not_ok(report: dict[str, Any]) -> dict[str, str]:
        return {one["name"]: one["outcome"] for one in report["calls"] if one["outcome"] != "ok"}

    def as_assumed(self) -> None:
        self.a.muster("cloud", "check", expect=EXIT_USAGE)
        check_equal("calls without consent", self.cloud.requests("/ctia/"), [])
        report, _ = self.run(0)
        check_equal("what is not ok", self.not_ok(report), {})
        check_equal("left", self.left(), [0, 0, 0])
        check_equal("response actions", self.cloud.json("/executions")["executions"], [])
        check_equal("questions", [one["outcome"] for one in report["questions"]],
                    ["open", "open", "answered", "answered", "open"])
        text = self.a.muster("cloud", "check", "--yes", "--leave")
        check("0 differed" in text, text)
        check_equal("left on request", self.left(), [1, 1, 1])
        report, err = self.run(0, "check", "--yes", "--leave")
        check(f"{PORTAL}/investigate?spid=" in err and "an earlier run left it" in str(report), err)
        check_equal("left by two runs", self.left(), [1, 1, 1])

    def cleaning_is_refused(self) -> None:
        self.cloud.fault(method="DELETE", path="/ctia/casebook", action="status", status=403)
        report, err = self.run(EXIT_WARNING, "clean")
        check(report["data_left"] and "muster cloud clean" in err, err)
        check_equal("left", self.left(), [0, 1, 0])
        check(not self.run(0, "clean")[0].get("data_left"), "nothing is said to be left")
        check_equal("left", self.left(), [0, 0, 0])

    def audited(self) -> None:
        lines = self.cluster.call("audit.list", {"method": "cloud_probe"})["lines"]
        check_equal("runs in the audit log", sorted(one["target"] for one in lines),
                    ["check", "clean", "clean", "leave", "leave"])


@pytest.fixture
def site(world: World) -> Check:
    """One node that is registered as a relay."""
    made = Check(world)
    made.register()
    return made


def test_tiles_and_links(site: Check) -> None:
    site.module_of_an_older_release()
    site.tiles()
    site.unproven()


def test_a_check_leaves_only_what_it_is_told_to(site: Check) -> None:
    site.as_assumed()
    site.cleaning_is_refused()
    site.audited()


def test_a_cloud_that_deviates_and_fails(site: Check) -> None:
    """The answers to two calls that make something are lost, so only the mark leads to what they made."""
    site.cloud.post("/modules", {"refs": [{"module": "m", "module_instance_id": "i", "id": "1", "title": "t"}]})
    site.cloud.fault(path="/iroh/iroh-inspect", action="html_200")
    site.cloud.fault(path="/ctia/email/", action="status", status=404)
    site.cloud.fault(method="POST", path="/ctia/casebook", action="close_after_apply")
    site.cloud.fault(method="POST", path="/iroh/iroh-int/module-instance", action="close_after_apply")
    site.cloud.fault(method="DELETE", path="/ctia/sighting", action="status", status=503)
    report, _ = site.run(EXIT_ERROR)
    check_equal("noticed", {name: outcome for name, outcome in site.not_ok(report).items() if outcome != "skipped"},
                {"find observables in a text": "differs", "ask for links": "differs",
                 "find it by its recipient": "differs", "create a casebook": "failed",
                 "create a disabled module": "failed"})
    check("lacks `url`" in str(report) and not report.get("data_left"), report)
    check_equal("left", site.left(), [0, 0, 0])


def test_the_leader_stops_during_a_check(site: Check) -> None:
    site.cloud.fault(method="PATCH", path="/ctia/casebook", action="delay", delay_ms=60000)
    site.cluster.call("cloud.check", {"begin": "check"})
    wait_for("the check waits for an answer", site.cloud.fired, 60)
    site.a.stop()
    site.a.start()
    check_equal("left", site.left(), [1, 1, 0])
    check(not site.cluster.call("cloud.check", {}).get("started_ms"), "the next leader knows of no run")
    site.run(0, "clean")
    check_equal("left", site.left(), [0, 0, 0])


def test_a_client_with_few_scopes(site: Check) -> None:
    site.cloud.add_client("apjc", Cluster.PASSWORD, scopes="inspect:read private-intel:write")
    site.a.muster("credentials", "verify")
    report, _ = site.run(0)
    check_equal("tried", [one["name"] for one in report["calls"] if one["outcome"] != "skipped"],
                ["find observables in a text", "list the dashboard's tiles"])
