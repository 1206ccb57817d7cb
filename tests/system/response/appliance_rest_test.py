"""muster and the REST API of a simulated appliance: each call against each variant and fault (through gateway_call),
then adding, checking, the regular calls and the password in a cluster.

SPDX-License-Identifier: Apache-2.0
"""
import base64
import json
import os
import subprocess
from collections.abc import Iterator
from typing import Any

import pytest

from testenv.appliance import PASSWORD, Appliance
from testenv.canary import Search
from testenv.cluster import Cluster, World
from testenv.wait import check, check_equal, contains, wait_for

EXIT_USAGE, EXIT_REFUSED, EXIT_UNREACHABLE = 2, 3, 4
NOON = 1714737600  # 2024-05-03T12:00:00Z
ODD = 'a+b&c="d"\\ü%41@example.org'
# As on a machine that was made to speak with old equipment.
LAX_OPENSSL = "openssl_conf = a\n[a]\nssl_conf = b\n[b]\nsystem_default = c\n[c]\nCipherString = ALL:@SECLEVEL=0\n"
CHANGES = ("add", "remove", "release", "delete")

# A fault, whether a change has its effect, and the statuses of a change and of a read.
FAULTS = [
    ("401", False, "unauthorized", "unauthorized"),
    ("403", False, "refused", "refused"),
    ("302", False, "unknown", "io"),
    ("500", False, "unknown", "io"),
    ("html", False, "unknown", "corrupt"),
    ("late_500", True, "unknown", "io"),
    ("lost", True, "unknown", "io"),
    ("cut", True, "unknown", "io"),
    ("endless", True, "unknown", "io"),
]
# A dictionary's reply, and its terms; None if it must not be understood.
DICTIONARIES = [
    ('{"data": [{"name": "other", "words": [["x", 1]]}, {"name": "d", "words": [["a", 1], "b"]}]}', ["a", "b"]),
    ('{"data": {"name": "d", "words_count": {"term_count": 0}}}', []),
    ('{"data": {"name": "other", "words": []}}', None),
    ('{"data": {"name": "d"}}', None),
    ('{"data": {"words": [["a", 1]], "words_count": {"term_count": 2}}}', None),
    ('{"data": {"words": [[1]]}}', None),
    ('{"data": {"words": []}, "error": {"code": "500"}}', None),
]


def message(mid: int, quarantine: str = "", **fields: Any) -> dict[str, Any]:
    return {"mid": mid, "quarantine": quarantine, "esa_mid": mid + 1000 if quarantine else 0, "subject": "Invoice",
            "sender": "mallory@example.org", "recipients": ["bob@example.com"], "received": NOON + 60 * mid, **fields}


class Calls:
    def __init__(self, program: subprocess.Popen, appliance: Appliance) -> None:
        self.program = program
        self.appliance = appliance
        self.state = appliance.state
        self.access = {"url": appliance.endpoint("rest") + "/esa/api/v2.0", "pin": appliance.endpoint("certificate"),
                       "password": PASSWORD, "machine": "esa.example", "dictionary": "d"}

    def ask(self, call: str, status: str = "ok", **fields: Any) -> dict[str, Any]:
        assert self.program.stdin and self.program.stdout
        print(json.dumps({**self.access, "call": call, **fields}), file=self.program.stdin, flush=True)
        result = json.loads(self.program.stdout.readline())
        check_equal(f"{call} {fields}: {result['message']}", result["status"], status)
        return result

    def mids(self, **query: Any) -> list[int]:
        return [row["mid"] for row in self.ask("search", **query)["rows"]]


class Access:
    def __init__(self, world: World, appliance: Appliance) -> None:
        self.appliance = appliance
        self.state = appliance.state
        # The appliance's plain port answers no CONNECT, so a call through this proxy would fail.
        self.cluster = Cluster(world, 2, cloud_proxy=appliance.endpoint("plain_rest"))
        self.a, self.b = self.cluster.nodes
        self.a.start()
        self.b.start()
        self.a.muster("cluster", "init", "office")

    def check(self, expected: str) -> dict[str, Any]:
        text = self.a.muster("appliance", "login", "check", self.appliance.name, "--rest", "-o", "json",
                             expect=0 if expected == "ok" else EXIT_UNREACHABLE)
        answer = json.JSONDecoder().raw_decode(text)[0]
        check_equal(f"the REST API in {answer}", answer["entry"]["rest"], expected)
        return answer

    def problems(self) -> dict[str, str]:
        return {one.get("topic", ""): one["what"] for one in self.cluster.call("cluster.status").get("problems", [])}

    def adding(self) -> None:
        a, appliance = self.a, self.appliance
        url = appliance.endpoint("rest")
        self.state(dictionaries={"machine": {"muster_senders": [], "muster_urls": []}}, whole_words=[],
                   case_sensitive=["muster_urls"])
        for bad in (("--rest-url", appliance.endpoint("plain_rest")), ("--rest-url", url + "/?"),
                    ("--rest-url", url.replace("//", "//u@")), ("--rest-user", "a:b"), ("--cluster", "a&b"),
                    ("--rest-pin", "/etc/key.pem"), ("--rest-ca", appliance.path)):
            appliance.add_rest(a, *bad, expect=EXIT_USAGE)
        contains(appliance.add_rest(a, "--yes", password="wrong"), appliance.endpoint("certificate"))
        check_equal("requests while adding", self.state()["requests"], [])
        contains(self.check("stopped")["entry"]["rest_error"], "refused the password")
        appliance.add_rest(a, "--replace", "--rest-ca", appliance.endpoint("ca"))
        check(self.check("ok").get("rest_serial_seen"), "tracking shows the serial number")
        self.state(tracks=False)
        check(not self.check("ok").get("rest_serial_seen"), "no message shows no serial number")
        self.state(tracks=True, serial="ANOTHER")
        contains(self.check("stopped")["entry"]["rest_error"], "ANOTHER")
        self.state(serial=appliance.serial, rest_fault="html")
        self.check("stopped")
        self.state(rest_fault="", tracks=False)
        contains(self.check("stopped")["entry"]["rest_error"], "ANOTHER")
        self.state(tracks=True)
        self.check("ok")

        contains(a.muster("appliance", "login", "check", appliance.name, expect=EXIT_REFUSED), "no SSH")
        check_equal("problems", [topic for topic in self.problems() if topic.startswith("appliance")], [])
        self.cluster.join(self.b)
        contains(a.muster("audit", "list", "--method", "member_admit"), "on the administrator's word")

    def password(self) -> None:
        self.state(password="a new one, with ü and :")
        self.appliance.add_rest(self.b, "--replace", password=self.state()["password"])
        epoch = self.cluster.call("cluster.key")["key_epoch"]
        self.b.muster("cluster", "leave", "--yes")
        self.cluster.nodes.remove(self.b)
        wait_for("the cluster key is rotated", lambda: self.cluster.call("cluster.key")["key_epoch"] > epoch, 60)
        self.check("ok")
        check("appliance_password:esa" in self.problems(), "a former member knew the password")
        search = Search()
        for password in (PASSWORD, self.state()["password"]):
            search.plant("a password", password.encode())
        for node in (self.a, self.b):
            check_equal(f"passwords in the files of {node.name}", search.of_tree(node.directory), [])
        check_equal("passwords in an answer", search.of(json.dumps(self.cluster.call("appliance.access")).encode()), [])

    def watching(self) -> None:
        """The entry "clock" shows that rounds go on."""
        self.a.muster("appliance", "login", "add", "clock", "--serial", "S2",
                      "--host", self.appliance.endpoint("ssh"), "--yes")
        self.state(user_key=self.cluster.call("appliance.access")["public_key"])
        self.a.muster("appliance", "login", "check", "clock", expect=EXIT_UNREACHABLE)
        self.a.stop()
        self.a.settings["appliance_look_s"] = 1
        self.a.start()
        for changes, words in (({"rest_certificate": "second"}, "not the pinned one"),
                               ({"rest_certificate": "first", "rest_fault": "401"}, "refused the password")):
            self.state(**changes)
            wait_for(words, lambda: words in self.problems().get("appliance_rest:esa", ""))
        connections = self.state(rest_fault="", requests=[])["connections"]
        wait_for("two more rounds", lambda: self.state()["connections"] >= connections + 2)
        check_equal("requests after a refused login", self.state()["requests"], [])
        self.check("ok")
        check("appliance_rest:esa" not in self.problems(), "the problem ends")


@pytest.fixture
def appliance(world: World) -> Appliance:
    return Appliance(world, "esa", "S1")


@pytest.fixture
def site(world: World, appliance: Appliance) -> Iterator[Calls]:
    settings = os.path.join(world.directory, "openssl.cnf")
    with open(settings, "w", encoding="utf-8") as file:
        file.write(LAX_OPENSSL)
    with subprocess.Popen([os.path.join(world.build, "tests", "system", "gateway_call")],
                          env={**os.environ, "OPENSSL_CONF": settings},
                          stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as program:
        yield Calls(program, appliance)
    check_equal("the exit code of gateway_call", program.returncode, 0)


def test_dictionaries_are_read_and_changed(site: Calls) -> None:
    site.state(dictionaries={"machine": {"d": ["old"]}}, weights={"old": 3})
    for code in (200, 201):
        site.state(added_code=code)
        site.ask("add", term=ODD)
    check_equal("terms", site.ask("read")["terms"], ["old", ODD, ODD])
    site.ask("remove", term=ODD)
    site.state(duplicates="refuse", case_sensitive=["d"], whole_words=["d"])
    contains(site.ask("add", "refused", term="old")["message"], "HTTP 400: The word already exists")
    site.ask("remove", "refused", term="missing")
    check_equal("what is stored", site.state()["dictionaries"]["machine"], {"d": ["old"]})
    check_equal("settings", site.ask("read")["settings"], [False, True])
    site.ask("read", "not_found", dictionary="d/words?")
    site.ask("read", "refused", cluster="superfluous")

    site.state(mode="Cluster", dictionaries={"cluster": {"d": []}, "machine": {}})
    site.ask("add", "refused", term="without a mode")
    site.ask("add", term="shared", cluster="c")
    site.ask("read", "not_found", cluster="c", level="machine")
    site.state(dictionaries={**site.state()["dictionaries"], "machine": {"d": ["own"]}})
    check_equal("levels", [site.ask("read", cluster="c", level=level)["terms"] for level in ("cluster", "machine")],
                [["shared"], ["own"]])
    site.state(mode="standalone", release="14.2.0-620")
    contains(site.ask("read", "refused")["message"], "HTTP 404: Not found", "AsyncOS 15.0")
    site.state(release="15.0.0-416")
    for body, terms in DICTIONARIES:
        site.state(rest_body=body)
        check_equal(body, site.ask("read", "corrupt" if terms is None else "ok")["terms"], terms or [])
    site.state(rest_body="")


def test_quarantines_are_searched(site: Calls) -> None:
    for quarantine in ("", "File Analysis"):
        odd = message(2, quarantine, sender=ODD, recipients=["bob@example.com", ODD])
        site.state(quarantined=[message(1, quarantine), odd, message(3, quarantine), message(4, "Virus")])
        for zone in ("", "+00:00", "+01:00", "-03:30"):
            site.state(zone=zone)
            check_equal(f"the row in the zone {zone}", site.ask("search", quarantine=quarantine)["rows"][1],
                        {**odd, "recipient_total": 2})
        check_equal("by sender", site.mids(quarantine=quarantine, sender=ODD), [2])
        check_equal("by recipient", site.mids(quarantine=quarantine, recipient=ODD), [2])
        check_equal("odd times are widened", site.mids(
            quarantine=quarantine, from_ms=(NOON + 150) * 1000, to_ms=(NOON + 151) * 1000), [3, 2])
    check(not site.ask("search", quarantine="Virus")["cut"], "one row is all")

    hostile = message(101, subject="\0\ud83d \U0001f600\\u0000" + "é" * 200, recipients=["a"] * 17,
                      name='"<boss@example.com>' + " " * 300 + '"')
    site.state(quarantined=[*map(message, range(1, 101)), hostile])
    found = site.ask("search")
    check_equal("a cut list", (len(found["rows"]), found["cut"]), (100, True))
    row = found["rows"][0]
    check_equal("a hostile row", (row["subject"], len(row["recipients"]), row["recipient_total"]),
                ("\ufffd\ufffd \U0001f600\\u0000" + "é" * 119, 16, 17))
    check_equal("the address behind a name", row["sender"], hostile["sender"])
    site.state(rest_body='{"data": [{"mid": 5, "attributes": {"subject": "\xff", "date": "noon"}}]}')
    check_equal("bytes", [(row["subject"], row["received"]) for row in site.ask("search")["rows"]], [("?", 0)])
    for body in ('{"data": [{"attributes": {}}]}', '{"message": "Busy"}', "[]"):
        site.state(rest_body=body)
        site.ask("search", "corrupt")
    site.state(rest_body="{}")
    check_equal("empty braces", site.mids(), [])
    site.state(rest_body="")


def test_messages_are_released_and_deleted(site: Calls) -> None:
    site.state(quarantined=[message(1), message(2), message(3, "Policy"), message(4, "Policy")])
    site.ask("release", "not_found", quarantine="Policy", mid=1003)
    site.ask("delete", "not_found", mid=3)
    for call, quarantine, mid in (("release", "", 1), ("delete", "", 2), ("release", "Policy", 3),
                                  ("delete", "Policy", 4)):
        site.ask(call, quarantine=quarantine, mid=mid)
    state = site.state(rest_fault="ignored")
    check_equal("released and deleted", (state["released"], state["deleted"]), ([1, 3], [2, 4]))
    site.ask("release", "unknown", mid=1)


def test_each_fault_has_its_status(site: Calls) -> None:
    for fault, has_effect, of_change, of_read in FAULTS:
        site.state(rest_fault=fault, requests=[], released=[], deleted=[], quarantined=[message(1), message(2)],
                   dictionaries={"machine": {"d": ["remove"]}})
        for call in CHANGES:
            site.ask(call, of_change, term=call, mid=1 + (call == "delete"))
        site.ask("read", of_read)
        site.ask("search", of_read)
        state = site.state()
        check_equal(f"requests with {fault}", len(state["requests"]),
                    (len(CHANGES) + 2) * (2 if fault == "401" else 1))
        check_equal(f"effects with {fault}",
                    (state["dictionaries"]["machine"]["d"], state["released"], state["deleted"]),
                    (["add"], [1], [2]) if has_effect else (["remove"], [], []))
    site.state(rest_fault="silence")
    contains(site.ask("release", "unknown", mid=1, timeout_ms=3000)["message"], "no answer in time")
    for echo in (PASSWORD, *(base64.b64encode(one.encode()).decode() for one in (PASSWORD, f"muster:{PASSWORD}"))):
        site.state(rest_fault="403", rest_body=json.dumps({"error": {"message": f"Not for {echo}"}}))
        check_equal("an error that quotes the login", site.ask("read", "refused")["message"],
                    "it answered HTTP 403")
    site.state(rest_fault="", rest_body="")
    site.ask("add", "unauthorized", term="a", password="wrong")


def test_strangers_get_no_request(site: Calls) -> None:
    site.state(dictionaries={"machine": {"d": []}})
    with open(site.appliance.endpoint("ca"), encoding="utf-8") as file:
        by_ca = {"pin": "", "ca": file.read()}
    site.state(rest_certificate="renewed")
    site.ask("read", **by_ca)
    site.state(requests=[])
    contains(site.ask("add", "unreachable", term="a")["message"], "not the pinned one")
    for name in ("second", "misnamed"):
        site.state(rest_certificate=name)
        contains(site.ask("add", "unreachable", term="a", **by_ca)["message"], "not from the given CA")
    site.state(rest_certificate="first")
    site.ask("add", "unreachable", term="a", pin="")
    for name in ("anonymous_rest", "plain_rest"):
        site.ask("add", "unreachable", term="a", url=site.appliance.endpoint(name) + "/esa/api/v2.0")
    site.ask("add", "timeout", term="a", timeout_ms=0)
    check_equal("requests to strangers", site.state()["requests"], [])


def test_a_cluster_keeps_and_watches_its_login(world: World, appliance: Appliance) -> None:
    access = Access(world, appliance)
    access.adding()
    access.password()
    access.watching()
