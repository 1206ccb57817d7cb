"""The cluster registers as a relay: real nodes, muster-web and the simulated cloud. One module instance is made and
kept through odd and lost answers; the relay answers who has the secret, and shows no more than the export would.

SPDX-License-Identifier: Apache-2.0
"""
import contextlib
import json
import os
import re
from typing import Any

from testenv.canary import Search, search_memory
from testenv.cloud import SCOPES
from testenv.cluster import PASSING, Cluster, Node, World
from testenv.ledger import record
from testenv.page import Browser, new_script, start_web
from testenv.wait import check, check_equal, wait_for

EXIT_USAGE, EXIT_REFUSED = 2, 3
INSTANCES = "/iroh/iroh-int/module-instance"
OBSERVE = "/observe/observables"
ENABLE = ("registration", "enable", "AMERICAS", "--through", "relay")
REGISTER = ("registration", "register", "--yes")
FOREIGN = {
    "same-name": {"name": "muster office"},
    "odd": {"external_references": [None, {"class": "muster-cluster", "external_id": 7}]},
    "other-cluster": {"external_references": [{"class": "muster-cluster", "external_id": "f" * 32},
                                              {"class": "muster-serial", "external_id": "SERIAL-B"}]},
}
WANTED = {
    **record("ESA-1", 1), "sender": "Mal@evil.example", "recipients": ["ann@example.org"], "subject": 'Pay "now" é',
    "message_id": "<1@evil.example>", "sender_ip": "2001:db8::7", "attachments": [{"name": "Bill.PDF"}],
    "observables": [{"type": "ipv6", "value": "2001:db8::7"}, {"type": "domain", "value": "evil.example"},
                    {"type": "url", "value": "http://evil.example/a"}, {"type": "sha256", "value": "ab" * 32},
                    {"type": "domain", "value": "wiki.internal"},
                    {"type": "ip", "value": "10.0.0.7", "internal": True}],
}
ALWAYS = [("domain", "EVIL.example."), ("ipv6", "2001:DB8:0::7"), ("url", "http://evil.example/a"), ("cisco_mid", "1"),
          ("sha256", "AB" * 32), ("email", "mal@evil.example"), ("email_messageid", "1@evil.example"),
          ("url", "http://evil.example:80/a"), ("file_name", "bill.pdf")]
OMISSIBLE = [("email", "ann@example.org"), ("email_subject", 'Pay "now" é'), ("domain", "wiki.internal")]
NEVER = [("ip", "10.0.0.7"), ("ip", "no address"), ("email", "mal"), ("email", "@evil.example"), ("mutex", "m"),
         ("email_subject", "Pay"), ("url", "http://evil.example/" + "a" * 3000), ("t" * 99, "v")]


class Relay:
    def __init__(self, world: World) -> None:
        self.world = world
        self.cluster = Cluster(world, 1, device_heartbeat_s=1, web_user="nobody")
        self.cluster.form()
        self.cloud, self.a = self.cluster.cloud, self.cluster.nodes[0]
        self.page, self.relay = (Browser(f"127.0.0.1:{world.free_port()}") for _ in range(2))
        self.url = f"https://{self.relay.address}/muster"
        self.search = Search()
        for name, instance in FOREIGN.items():
            self.cloud.post(f"/instances/{name}", instance)

    def ours(self) -> list[dict[str, Any]]:
        found = [one for name, one in self.cloud.json("/instances")["instances"].items() if name not in FOREIGN]
        for one in found:
            self.search.plant("a secret of the relay", one["settings"]["authorization-header"][-64:].encode())
        return found

    def secret(self) -> str:
        return self.ours()[0]["settings"]["authorization-header"]

    def wait_code(self, code: str) -> None:
        wait_for(f"the registration reports {code!r}", lambda: self.cluster.registration()["error_code"] == code, 60)

    def ask(self, route: str, body: Any, secret: str | None) -> dict[str, Any]:
        """Again while a busy machine misses the relay's time limits."""
        def answered() -> dict[str, Any] | None:
            headers = {"Authorization": secret, "Origin": None, "Sec-Fetch-Site": None, "Host": "relay.example"}
            status, _, answer = self.relay.ask("POST", route, body, headers)
            check_equal("the status", status, 200)
            return None if "connection error" in json.dumps(answer) else answer
        return wait_for("the relay answers", answered, 60, (OSError,))

    def observe(self, *observables: tuple[str, str]) -> list[dict[str, Any]]:
        def whole() -> dict[str, Any] | None:
            answer = self.ask(OBSERVE, [{"type": kind, "value": value} for kind, value in observables], self.secret())
            return None if "errors" in answer else answer
        return wait_for("a whole answer", whole, 60)["data"].get("sightings", {}).get("docs", [])

    def is_denied(self, secret: str | None) -> bool:
        def checked() -> dict[str, Any] | None:
            answer = self.ask(OBSERVE, [{"type": "cisco_mid", "value": "1"}], secret)
            return None if "too many requests" in json.dumps(answer) else answer
        answer = wait_for("the secret is checked", checked, 60)
        return "data" not in answer and answer["errors"][0]["code"] == "authorization error"

    def expect(self, words: str, *arguments: str, code: int = EXIT_REFUSED, secret: str | None = None) -> None:
        text = self.a.muster(*arguments, expect=code, secret=secret)
        check(words in " ".join(text.split()), text)

    def expect_remedy(self, words: str) -> None:
        wait_for(f"a problem says {words}",
                 lambda: words in str(self.cluster.call("cluster.status").get("problems")), 60)

    # ---- Registering ----

    def refusals(self) -> None:
        self.expect("--url", *ENABLE, code=EXIT_USAGE)
        for url in ("http://127.0.0.1", "https://", "https:///a", "https://u:p@127.0.0.1", "https://127.0.0.1/?a",
                    "https://127.0.0.1:99999", "https://127.0.0.1/a b"):
            self.expect("--url", *ENABLE, "--url", url, code=EXIT_USAGE)
        self.expect("only a relay", *ENABLE[:-1], "appliance", "--url", self.url, code=EXIT_USAGE)
        wait_for("the cluster's level allows it", lambda: self.a.call(
            "registration.enable", {"region": "EUROPE", "through": "relay", "url": self.url}), 30, PASSING)
        self.expect("no API client", *REGISTER)
        self.cluster.add_credentials()
        self.expect("lacks the scope integration", *REGISTER)
        self.expect("Add the scope to the selected client", *REGISTER)
        self.expect("relay: not available; missing scopes: integration", "credentials", "list", code=0)
        self.cloud.add_client("relay", Cluster.PASSWORD, scopes=f"{SCOPES} integration")
        self.a.muster("credentials", "add", "relay", "--client-id", "relay", "--region", "AMERICAS",
                      "--password-file", "-", secret=Cluster.PASSWORD)
        self.a.muster("credentials", "select", "relay")
        self.expect("belongs to AMERICAS", *REGISTER)
        self.a.muster(*ENABLE, "--url", self.url + "/")
        self.expect("senders, recipients", *REGISTER[:-1], code=EXIT_USAGE)
        self.expect("machine mode", *REGISTER, "--mode", "cluster")
        self.expect("needs no token", *REGISTER, "--token-file", "-", secret="0123")
        check_equal("calls so far", self.cloud.requests(INSTANCES), [])

    def refused_by_the_cloud(self) -> None:
        self.cloud.fault(method="POST", path=INSTANCES, action="status", status=403, body="html", count=0)
        self.a.muster(*REGISTER, "--no-wait")
        self.expect_remedy("HTTP status 403")
        self.cloud.clear_faults()
        self.cloud.fault(method="POST", path=INSTANCES, action="status", status=403, body="scope", count=0)
        self.a.muster(*REGISTER, "--no-wait")
        self.expect_remedy("Integration, read and write")
        self.cloud.clear_faults()
        self.cloud.post("/integration", {"refuse_settings": True, "no_generic_type": True})
        self.a.muster(*REGISTER, "--no-wait")
        error = self.cluster.wait_registration("failed")["error"]
        check(error.endswith("Bearer "), f"the cloud's words end before the secret: {error}")

    def lost_and_listed_late(self) -> None:
        """The worst case: the answer is lost, the leader dies, and the list does not show what was made."""
        self.cloud.post("/integration", {"refuse_settings": False, "listed_late": True, "page_size": 2,
                                         "created_201": True})
        self.cloud.fault(method="POST", path=INSTANCES, action="close_after_apply")
        self.a.muster(*REGISTER, "--no-wait")
        wait_for("an instance is made", self.ours, 60)
        self.a.kill()
        self.a.start()
        self.id = self.cluster.wait_registration("registered")["device_id"]
        check(len(self.ours()) > 1, "there is a second instance")
        self.cloud.post("/integration", {"listed_late": False})
        wait_for("one instance is left", lambda: [one["id"] for one in self.ours()] == [self.id], 60)
        check_equal("its URL", self.ours()[0]["settings"]["url"], self.url)
        check_equal("types", list(self.cloud.json("/instances")["types"]), [self.ours()[0]["module_type_id"]])
        self.expect("only one registration", *REGISTER)
        self.expect("deregister first", *ENABLE, "--url", self.url + "/elsewhere")

    def reached(self) -> None:
        self.expect_remedy("--relay-listen")
        start_web(self.world, self.a, "--listen", self.page.address, "--relay-listen", self.relay.address)
        self.wait_code("")

    # ---- Answering ----

    def sightings(self) -> None:
        many = [{**record("ESA-1", mid), "sender": "bulk@example.com"} for mid in range(2, 104)]
        tagged = {**record("ESA-1", 150), "sender": "prvs=0123abcdef=al@signed.example"}
        later = {**WANTED, "revision": 2}
        self.cluster.call("records.submit", {"feed": "test", "records": [WANTED, *many, later, tagged]})
        check_equal("found under a tag", len(self.observe(("email", "al@signed.example"))), 1)
        for observable in ALWAYS + OMISSIBLE:
            check_equal(f"found by {observable}", [one["title"] for one in self.observe(observable)],
                        ["Message 1 of ESA-1: delivered"])
        check_equal("found by what no sighting names", self.observe(*NEVER), [])
        (one,) = self.observe(*ALWAYS[:2])
        check(re.fullmatch(r"transient:sighting-\w{8}(-\w{4}){3}-\w{12}", one["id"]) and one["schema_version"], one)

        def cut_short() -> bool:
            answer = self.cloud.post(f"/instances/{self.id}/observe", [{"type": "email", "value": "bulk@example.com"}])
            found = answer.get("data", {}).get("sightings", {})
            return (found.get("count") == 100 and "Message 103 " in found["docs"][0]["title"]
                    and answer["errors"][0]["type"] == "warning")
        wait_for("the cloud gets the newest hundred, and a warning", cut_short, 60)
        answer = self.ask(OBSERVE, [{"type": "mutex", "value": "m"}] * 1001, self.secret())
        check("of 1001 observables" in answer["errors"][0]["message"], answer)

    def cut_recipients(self) -> None:
        """Once recipients are withheld, the warning is, too: omissions() waits for an answer without one."""
        mailing = {**record("ESA-1", 200), "recipients": [f"p{rid}@example.org" for rid in range(100)],
                   "recipient_count": 300, "cut": True}
        self.cluster.call("records.submit", {"feed": "test", "records": [mailing]})
        asked = [{"type": "email", "value": f"p{rid}@example.org"} for rid in (298, 299)]
        wait_for("one warning of the recipients that are not stored", lambda: json.dumps(
            self.ask(OBSERVE, asked, self.secret())).count("more recipients than are stored") == 1, 30)

    def omissions(self) -> None:
        self.a.muster("export", "omit", "subjects,recipients,internal,web-urls")
        check_equal("found by what is left out", self.observe(*OMISSIBLE), [])
        self.expect("relay still answers", "export", "disable", code=0)
        (one,) = self.observe(ALWAYS[0])
        check(not re.search("ann@|Pay|wiki|10\\.0\\.0", json.dumps(one)), one)

    def bad_requests(self) -> None:
        secret = self.secret()
        for wrong in (None, "", "Bearer " + "0" * 64, secret[:-1], secret + "0", "\xff" * len(secret)):
            check(self.is_denied(wrong), f"{wrong!r} is denied")
        for body in ("", "not JSON", "{}", "[1]", '[{"type":"ip"}]', '[{"type":"ip","value":""}]', "[" * 5000, b"\xff"):
            check_equal(f"{body[:20]!r}", self.ask(OBSERVE, body, secret)["errors"][0]["code"], "invalid argument")
        for route, data in (("/health", {"status": "ok"}), ("/deliberate/observables", {}), ("/refer/observables", [])):
            check_equal(route, self.ask(route, [], secret), {"data": data})
            check("data" not in self.ask(route, [], "0" * len(secret)), f"{route} needs the secret")
        for verb, path, status in (("GET", "/", 404), ("GET", "/metrics", 404), ("POST", "/api/v1/session", 404),
                                   ("GET", "/health", 405), ("GET", "/livez", 200),
                                   ("GET", "/manual/index.html", 404), ("GET", "/help", 404)):
            check_equal(path, self.relay.ask(verb, path)[0], status)
        check_equal("on the page's port", self.page.ask("POST", "/health", [], {"Authorization": secret})[0], 405)
        monitor = new_script(self.a, self.page.address, "prometheus", "monitor")
        check(re.search('relay_requests_total{result="denied"} [1-9]', monitor.ask("GET", "/metrics")[2]), "counted")

    def guessing(self) -> None:
        """Wrong secrets are soon turned away without asking the node; the right one, from the same address, is not."""
        secret = self.secret()
        wait_for("guesses are slowed down", lambda: any(
            self.ask("/health", [], "0" * len(secret))["errors"][0]["code"] == "too many requests" for _ in range(50)))
        for _ in range(5):
            check_equal("the right secret", self.ask("/health", [], secret), {"data": {"status": "ok"}})

    # ---- Keeping it ----

    def changed_in_the_portal(self) -> None:
        secret = self.secret()
        self.cloud.post(f"/instances/{self.id}", {"enabled": False})
        self.expect_remedy("Enable it in the portal")
        self.cloud.post(f"/instances/{self.id}", {"enabled": True, "settings": {
            "url": self.url, "authorization-header": "Bearer " + os.urandom(32).hex()}})
        wait_for("the secret is put back", lambda: self.secret() == secret, 60)
        self.wait_code("")

    def follower_obeys_omissions(self, b: Node, secret: str) -> None:
        """b is no voter, so an omission is acknowledged without it. Its leader is gone before b hears of that."""
        question = {"authorization": secret, "type": "email_subject", "value": WANTED["subject"], "deadline_ms": 1000}

        def found() -> list[Any]:
            return json.loads(b.call_once("relay.ask", question)["sightings"])
        self.a.muster("export", "omit", "nothing")
        wait_for("b has that in its copy",
                 lambda: b.call("export.status", {"stale": True})["omitted"] == "nothing" and found(), 60, PASSING)
        b.stop()
        self.a.muster("export", "omit", "subjects")
        self.a.stop()
        b.start()
        with contextlib.suppress(*PASSING):
            check_equal("what b shows from its old copy", found(), [])
        self.a.start()
        check_equal("what b shows", wait_for("b answers again", lambda: [found()], 60, PASSING), [[]])

    def members(self) -> None:
        """b becomes the machine and dies. With a heartbeat so rare, only the changes can cause what follows."""
        self.a.stop()
        self.a.settings["device_heartbeat_s"] = 3600
        self.a.start()
        b = Node(self.world, "b", self.cloud, serial="SERIAL-B")
        b.start()
        self.cluster.wait_standalone(b)
        token = self.cluster.leader().muster("cluster", "token", "create").strip()
        wait_for("the machine of another relay is refused", lambda: "Cisco XDR still lists" in "".join(
            self.world.muster(b, "cluster", "join", "--check", "--token-file", "-", secret=token)[1:]), 60)
        self.cloud.post("/instances/other-cluster", {"external_references": []})
        self.cluster.join(b)
        secret = self.secret()
        found = wait_for("b answers from its own copy", lambda: json.loads(b.call(
            "relay.ask", {"authorization": secret, "type": "cisco_mid", "value": "1"})["sightings"]), 60, PASSING)
        check_equal("sightings", len(found), 1)
        self.follower_obeys_omissions(b, secret)
        wait_for("b takes over", lambda: self.a.call("registration.hand_over", {"name": "b"}), 60, PASSING)
        wait_for("the instance names b", lambda: b.serial in json.dumps(self.ours()), 60)
        check_equal("the secret after a hand-over", self.secret(), secret)
        b.kill()
        self.a.muster("cluster", "remove", "b", "--force", "--yes")
        wait_for("the cloud has a new secret", lambda: self.secret() != secret, 60)
        check(self.is_denied(secret) and self.observe(ALWAYS[0]), "only the new secret is taken")
        self.expect_remedy("registration hand-over a")

    def forgotten_and_found(self) -> None:
        secret = self.secret()
        self.cloud.post("/integration", {"masked": True})
        self.cloud.post("/instances/0-younger", {**self.ours()[0], "id": "0-younger", "created_at": "2999"})
        self.a.muster("registration", "deregister", "--forget", "--yes")
        check(self.is_denied(secret), "a forgotten relay does not answer")
        self.a.muster(*REGISTER, "--no-wait")
        check_equal("the instance", self.cluster.wait_registration("registered")["device_id"], self.id)
        wait_for("one instance is left", lambda: len(self.ours()) == 1, 60)
        check(self.is_denied(secret) and self.observe(ALWAYS[0]), "it has a new secret")

    def deregistered(self) -> None:
        self.cloud.post(f"/instances/{self.id}", {})
        self.a.muster("cluster", "rotate-key", "--yes")
        self.wait_code("module_deleted")
        self.a.muster("registration", "deregister", "--yes")
        self.cloud.post("/integration", {"no_generic_type": False, "created_201": False, "masked": False})
        self.a.muster(*REGISTER)
        secret = self.secret()
        # A gateway's 404 says nothing about the module.
        self.cloud.fault(method="DELETE", path=INSTANCES, action="status", status=404, body="html")
        self.cloud.fault(method="DELETE", path=INSTANCES, action="close_after_apply")
        self.a.muster("registration", "deregister", "--yes")
        check_equal("what is left", list(self.cloud.json("/instances")["instances"]), list(FOREIGN))
        check(self.is_denied(secret), "a deregistered relay does not answer")

    def without_tiles(self) -> None:
        """A cloud that refuses them still gets the module, and a new secret."""
        self.cloud.post("/integration", {"refuse_tiles": True})
        self.a.muster(*REGISTER)
        check_equal("the routes", self.ours()[0]["settings"]["supported-apis"],
                    ["health", "observe/observables", "refer/observables"])
        secret = self.secret()
        self.a.muster("cluster", "rotate-key", "--yes")
        wait_for("the module has a new secret", lambda: self.secret() != secret, 60)
        self.a.muster("registration", "deregister", "--yes")

    def secrets(self) -> None:
        self.a.call("node.version")  # Once this is answered, the request before it has been wiped.
        search_memory(self.cluster, self.search)
        found = self.search.of(repr(self.world.cli_outputs).encode())
        found += self.search.of_file(os.path.join(self.world.directory, "web.log"))
        self.a.stop()
        for node in self.world.nodes:
            found += self.search.of_tree(node.directory)
        check(not found, f"secrets: {found}")


def test_the_life_of_a_relay(world: World) -> None:
    site = Relay(world)
    site.refusals()
    site.refused_by_the_cloud()
    site.lost_and_listed_late()
    site.reached()
    site.sightings()
    site.cut_recipients()
    site.omissions()
    site.bad_requests()
    site.guessing()
    site.changed_in_the_portal()
    site.members()
    site.forgotten_and_found()
    site.deregistered()
    site.without_tiles()
    site.secrets()
