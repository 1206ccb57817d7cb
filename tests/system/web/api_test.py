"""The HTTP API on two nodes: tokens, unknown fields, the OpenAPI description, and monitoring with a token.

SPDX-License-Identifier: Apache-2.0
"""
import base64
import json
import os
import signal
import subprocess

import jsonschema
import pytest

from testenv.clock import Clock
from testenv.cluster import AS_NOBODY, Cluster, Node, World
from testenv.page import Browser, Script, begin, download, make_people, new_script, password_of
from testenv.raft_log import read_expanded
from testenv.rpc import RpcError
from testenv.wait import Failure, check, check_equal, wait_for

DAY_MS = 86400000
FIRST_MS = 1767225600000  # 2026-01-01T00:00:00Z
RECORDS = [{"serial": "ESA1", "mid": day + 1, "revision": 1, "start_ms": FIRST_MS + day * DAY_MS,
            "last_ms": FIRST_MS + day * DAY_MS, "disposition": "delivered", "sender": "greta@example.org",
            "subject": "請求書", "recipients": ["board@example.com"], "recipient_count": 1} for day in range(5)]
GRETA = {"key": "sender", "value": "greta"}


def wait_for_tokens(leader: Node) -> None:
    wait_for("tokens can be made", lambda: leader.muster("api", "token", "create", "first", "viewer"), 30, (Failure,))


def tokens(leader: Node, other: Node, viewer: Script, admin: Script) -> None:
    said = subprocess.run(["curl", "-sk", "--noproxy", "*", "-H", f"Authorization: Bearer {viewer.token}", "-d",
                           '{"key":"query","value":"to:board[@]example[.]com"}',
                           f"https://{viewer.address}/api/v1/call/records.search"], capture_output=True, check=True)
    check_equal("curl", [row["record"]["mid"] for row in json.loads(said.stdout)["records"]], [5, 4, 3, 2, 1])
    check_equal("a download", viewer.ask("GET", download("messages/messages.csv", GRETA))[2].count("greta@"), 5)
    entries = leader.call("access.list", {"text": "board@example.com", "action": "search"})["entries"]
    check_equal("the access log", [(one["actor"], one["origin"]) for one in entries],
                [("token reports", f"127.0.0.1, API on {other.name}")])
    check_equal("a viewer's change", viewer.call("export.pause")[0], 403)
    check_equal("an admin's", admin.call("export.pause", {"comment": "by script"})[0], 200)
    line = leader.call("audit.list", {"method": "export_pause"})["lines"][0]
    check_equal("the audit log", (line["actor"], line["comment"]), ("token deploy", "by script"))
    for method, params in (("api.token.create", {"name": "heir", "role": "admin"}),
                           ("api.token.revoke", {"name": "reports"}), ("cluster.token.create", {}),
                           ("operator.password", {"name": "adam", "password": "x" * 20}),
                           ("retention.set", {"kind": "mail", "days": 1})):
        status, answer = admin.call(method, params)
        check(status == 403 and "a token does not have" in answer["message"], f"{method}: {status} {answer}")
    check_equal("a trial", admin.call("retention.set", {"kind": "mail", "days": 1, "trial": True})[0], 200)
    check_equal("a password for a token", admin.call("session.confirm", {"password": "x" * 20})[0], 400)
    for wrong in ("nonsense", viewer.token[:-1], "muster_api_" + "A" * 43):
        check_equal(f"the token {wrong[:12]}", Script(viewer.address, wrong).call("cluster.status")[0], 401)
    check_equal("two blanks (RFC 6750, 2.1)", Script(viewer.address, f" {viewer.token}").call("cluster.status")[0], 200)
    as_cookie = Browser(viewer.address)
    as_cookie.cookie = viewer.token.removeprefix("muster_api_")
    check_equal("a token as a cookie", as_cookie.call("cluster.status")[0], 401)
    check("already" in leader.muster("api", "token", "create", "reports", "admin", expect=3), "a name is taken once")
    leader.muster("api", "token", "create", "a b", "viewer", expect=2)
    leader.muster("api", "token", "create", "mail", "feed", expect=2)


def fields(viewer: Script, person: Browser) -> None:
    for name, value in (("since_ms", FIRST_MS + 3 * DAY_MS), ("since", "2026-01-04T00:00:00Z")):
        for client in (viewer, person):
            answer = client.call("report.count", {**GRETA, name: value})[1]
            check_equal(name, (answer["count"], "ignored" in answer), (2, False))
    for params, name in (({"sender": "greta"}, "'sender'"),
                         ({"also": [{"key": "mid", "value": "1", "not": 1}]}, "'not'"),
                         ({"session": "AAAA"}, "'session'"), ({'a"\r\né': 1}, "'a...'"),
                         ({"since": "2026-01-04T00:00:00Z", "since_ms": 1}, "twice")):
        status, answer = viewer.call("report.count", params)
        check(status == 400 and name in answer["message"], f"{params} with a token: {status} {answer}")
        status, answer = person.call("report.count", params)
        check(status == 200 and name in answer["ignored"], f"{params} with a cookie: {status} {answer}")
    check_equal("a value without a key", viewer.call("report.count", {"value": "from:greta"})[0], 400)
    check_equal("in the address", viewer.ask("POST", "/api/v1/call/report.count?sender=greta", {})[0], 400)
    path = download("messages/messages.csv", {"sender": "greta"})
    check_equal("of a download", viewer.ask("GET", path)[0], 400)
    check("'sender'" in person.ask("GET", path)[1]["Muster-Ignored"], "a download says what it ignored")
    seen, position = [], {}
    for _ in range(3):
        page = viewer.call("records.search", {**GRETA, "limit": 2, **position})[1]
        seen += [row["record"]["mid"] for row in page["records"]]
        position = {"before_sequence": page["next"], "before_time": page["next_time"]}
    check_equal("paging", (seen, page["more"]), ([5, 4, 3, 2, 1], False))


def description(admin: Script) -> None:
    """Every method is called. Answers may not have undescribed fields here, though a later release's may."""
    document = Browser(admin.address).ask("GET", "/api/v1/openapi.json")[2]
    assert document["paths"]["/api/v1/call/release.ask"]["post"]["description"] == "Role: operator or helpdesk."
    for schema in document["components"]["schemas"].values():
        jsonschema.Draft202012Validator.check_schema(schema)
        schema["additionalProperties"] = False

    def faults(part: dict, value: object) -> list[str]:
        schema = {**part["content"]["application/json"]["schema"], "components": document["components"]}
        return [f"{error.json_path}: {error.message}" for error in
                jsonschema.Draft202012Validator(schema).iter_errors(value)]
    observable = {"type": "domain", "value": "example.org"}
    period = {"from": "2026-01-01T00:00:00Z", "until": "2026-01-09T00:00:00Z"}
    given = {"case.new": {"title": "t", "observables": [observable], "current": True}, "records.show": {"mid": 1},
             "records.search": GRETA, "records.explain": {"key": "query", "value": "greta"}, "report.count": GRETA,
             "report.affected": {"search": GRETA}, "report.flow": {**period, "step": "day"},
             "report.top": {**period, "kind": "sender"}, "delivery.search": {"text": "greta"},
             "report.triage": {"mails": [{"from": "greta@example.org", "subject": "請求書"}]},
             "pivot.find": {"text": "example.org"}, "case.show": {}}
    methods = [path.removeprefix("/api/v1/call/") for path in document["paths"] if "/call/" in path]
    check_equal("the session", faults(document["paths"]["/api/v1/session"]["get"]["responses"]["200"],
                                      admin.ask("GET", "/api/v1/session")[2]), [])
    check_equal("the downloads", sum("/file/" in path for path in document["paths"]), 7)
    check_equal("the servers", document["servers"], [{"url": "/"}])
    check(faults(document["paths"]["/api/v1/call/export.select"]["post"]["requestBody"], {"only": "spam"}), "an enum")
    check_equal("the methods", sorted(methods), sorted(admin.ask("GET", "/api/v1/session")[2]["methods"]))
    skipped = ("cluster.transfer", "node.check")  # They would move the leader, and call the cloud.
    for method in [*given, *(one for one in methods if one not in given and one not in skipped)]:
        operation = document["paths"][f"/api/v1/call/{method}"]["post"]
        params = given.get(method, {})
        check_equal(f"the params of {method}", faults(operation["requestBody"], params), [])
        status, answer = admin.call(method, params)
        check(status == 200 or method not in given, f"{method}: {answer}")
        part = operation["responses"]["200"] if status == 200 else document["components"]["responses"]["error"]
        check_equal(f"the answer of {method}", faults(part, answer), [])
    status, _, answer = admin.ask("POST", "/api/v1/triage", "From: greta@example.org\nSubject: 請求書\n".encode())
    check(status == 200 and answer["found"], f"a mail: {answer}")
    check_equal("its answer", faults(document["paths"]["/api/v1/triage"]["post"]["responses"]["200"], answer), [])
    count = document["paths"]["/api/v1/call/report.count"]["post"]
    check(faults(count["requestBody"], {"sender": "x"}) and faults(count["responses"]["200"], {"count": True}),
          "the validator can fail")


def help_desk(leader: Node, other: Node, address: str) -> None:
    """On a follower, which passes her calls on. helpdesk_test.py has the rest."""
    leader.call("operator.add", {"name": "hana", "role": "helpdesk", "web": password_of("hana")})
    wait_for("the follower has her", lambda: other.call("session.invite", {"name": "hana"}), 30, (RpcError,))
    hana = Browser(address)
    check_equal("hana signs in", hana.sign_in("hana")[0], 200)
    check_equal("her search", len(hana.call("delivery.search", {"text": "greta"})[1]["messages"]), 5)
    check_equal("a viewer's", hana.call("records.search", GRETA)[0], 403)
    for name, wanted in (("adam", 403), ("hana", 200)):
        check_equal(f"the password of {name}",
                    hana.call("operator.password", {"name": name, "password": "another long one"})[0], wanted)


def no_words_for_the_gateway(world: World, other: Node) -> None:
    said = subprocess.run([world.public_program("muster"), "--socket", other.socket, "--stale", "-o", "json", "cluster",
                           "status"], capture_output=True, check=False, **AS_NOBODY)
    problems = json.loads(said.stdout)["problems"]
    check(problems and not any(one["what"] or one["remedy"] or ":" in one["topic"] for one in problems),
          f"the gateway's user gets no words of problems: {problems}")


def test_monitoring_with_a_token(world: World) -> None:
    """With a proper certificate, on the node that does not lead."""
    cluster = Cluster(world, 2, web_user="nobody")
    cluster.form()
    leader, other = cluster.nodes
    wait_for_tokens(leader)
    certificate, key = (os.path.join(world.directory, name) for name in ("page.crt", "page.key"))

    def issue(days: int, key_path: str = key) -> None:
        subprocess.run(["openssl", "req", "-x509", "-nodes", "-subj", "/CN=mx.example.com", "-days", str(days),
                        "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-keyout", key_path,
                        "-out", certificate], capture_output=True, check=True)
        os.chmod(key, 0o644)

    def warnings() -> list[str]:
        return [one["what"] for one in leader.status().get("problems", []) if "web page" in one["what"]]
    issue(3)
    address = begin(world, other, "--certificate", certificate, "--key", key).address
    gateway = world.processes[-1]
    monitor = new_script(leader, address, "prometheus", "monitor")
    status, _, text = monitor.ask("GET", "/metrics")
    check(status == 200 and "muster_export_enabled 0\n" in text and "muster_page_certificate_expiry" in text, text)
    members = [line for line in text.splitlines() if line.startswith("muster_member_")]
    check(f'muster_member_connected{{node="{other.name}"}} 1' in members and
          not any(f'"{leader.name}"' in line for line in members), f"a follower describes only itself: {members}")
    check_equal("what else a monitor may call", monitor.ask("GET", "/api/v1/session")[2]["methods"], [])
    check_equal("its search", monitor.call("records.search")[0], 403)
    check_equal("an unknown token", Script(address, "muster_api_" + "A" * 43).ask("GET", "/metrics")[0], 401)
    for host, wanted in (("localhost", 200), ("mx.example.com", 200), ("127.example.com", 421)):
        check_equal(host, monitor.ask("GET", "/metrics", None, {"Host": f"{host}:8443"})[0], wanted)
    wait_for("status warns", lambda: gateway.send_signal(signal.SIGHUP) or warnings())
    check(other.name in warnings()[0], warnings())
    check(("page", other.name, "ending") in [(one["kind"], one["name"], one["state"]) for one in
                                             leader.call("cluster.certificates")["certificates"]], "it is listed")
    if os.geteuid() == 0:
        no_words_for_the_gateway(world, other)
    issue(90, key + ".other")
    gateway.send_signal(signal.SIGHUP)
    wait_for("a certificate without its key is logged",
             lambda: "the old one stays" in open(os.path.join(world.directory, "web.log")).read())
    issue(90)
    wait_for("the warning ends", lambda: gateway.send_signal(signal.SIGHUP) or not warnings())
    if os.geteuid() != 0:
        pytest.skip("the rest has passed, but only under root is the gateway a user of its own")


def ends(world: World, nodes: list[Node], clock: Clock, viewer: Script, admin: Script) -> None:
    nodes[0].muster("api", "token", "revoke", "reports")
    wait_for("the other node refuses it", lambda: viewer.call("cluster.status")[0] == 401)
    nodes[0].muster("api", "token", "revoke", "reports", expect=3)
    clock.shift(2 * 86400)
    status, answer = admin.call("node.version")
    check(status == 401 and "deploy has expired" in answer["message"], answer)
    texts = [script.token.removeprefix("muster_api_") for script in (viewer, admin)]
    secrets = [form for text in texts for form in (text.encode(), base64.urlsafe_b64decode(text + "="))]
    paths = [os.path.join(folder, name) for node in nodes for folder, _, names in os.walk(node.data) for name in names]
    for path in (*paths, *world.logs()):
        content = read_expanded(path)
        check(not any(secret in content for secret in secrets), f"a token in {path}")


def test_tokens_from_creation_to_their_end(world: World) -> None:
    cluster = Cluster(world, 2, web_user="nobody")
    clock = Clock(cluster.nodes[1])
    cluster.form()
    leader, other = cluster.nodes
    make_people(leader)
    wait_for_tokens(leader)
    leader.call("records.submit", {"feed": "test", "records": RECORDS})
    person = begin(world, other)
    viewer = new_script(leader, person.address, "reports", "viewer")
    admin = new_script(other, person.address, "deploy", "admin", "--days", "1")
    wait_for("the follower has the users", lambda: other.call("session.invite", {"name": "adam"}), 30, (RpcError,))
    check_equal("adam signs in", person.sign_in("adam")[0], 200)
    tokens(leader, other, viewer, admin)
    fields(viewer, person)
    help_desk(leader, other, person.address)
    description(admin)
    ends(world, cluster.nodes, clock, viewer, admin)
