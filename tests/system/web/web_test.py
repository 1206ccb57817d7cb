"""muster-web with a real node: signing in, what each role may call, requests from elsewhere, and the end of sessions.

SPDX-License-Identifier: Apache-2.0
"""
import contextlib
import csv
import datetime
import http.client
import json
import os
import signal
import socket
import ssl
import subprocess
import urllib.parse
import warnings
from collections.abc import Iterator

import pytest

from testenv.clock import Clock
from testenv.cluster import Cluster, Node, World
from testenv.page import PEOPLE, Browser, begin, make_people, new_script, password_of
from testenv.wait import PATIENCE, Failure, check, check_equal, wait_for

NEVER = ("cluster.admit", "cluster.recovery_key", "snapshot.begin", "snapshot.read", "peer.forward", "peer.announce",
         "cluster.join", "session.open", "relay.ask", "relay.tile", "cloud.check", "no.such")
POLICY = ("default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; "
          "base-uri 'none'; form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'")


def no_secrets(world, browsers):
    secrets = [password_of(name) for name in PEOPLE] + [one for browser in browsers for one in browser.cookies_seen]
    for path in world.logs():
        with open(path, errors="replace") as file:
            text = file.read()
        check(not any(secret in text for secret in secrets), f"a secret in {path}")


@pytest.fixture
def browser(world: World, node: Node, page: Browser) -> Iterator[Browser]:
    """Of vera, a viewer. No test may leave a password or her cookie in a log."""
    make_people(node)
    check_equal("vera signs in", page.sign_in("vera")[0], 200)
    yield page
    no_secrets(world, [page])


def signing_in(browser):
    check_equal("nobody", browser.ask("GET", "/api/v1/session")[0], 401)
    check_equal("a call of nobody", browser.call("cluster.status")[0], 401)
    status, known = browser.sign_in("vera", "not the password")
    check_equal("a wrong password", status, 401)
    status, unknown = browser.sign_in("nobody-of-this-name", "not the password")
    check_equal("a wrong name", (status, unknown), (401, known))
    # Each wrong one doubles the wait, so that the next comes too soon on a slow machine, too.
    answer = wait_for("a try comes too soon", lambda: [answer for status, answer in [browser.sign_in("vera", "wrong")]
                                                       if status == 429], 30)[0]
    check("try again in" in answer["message"], answer)
    wait_for("vera signs in", lambda: browser.sign_in("vera")[0] == 200, 90)
    status, _, answer = browser.ask("GET", "/api/v1/session")
    check_equal("whose session", (status, answer["name"], answer["role"], "session" in answer),
                (200, "vera", "viewer", False))
    check("cluster.status" in answer["methods"] and not set(NEVER) & set(answer["methods"]), answer["methods"])


def roles(browser, node):
    everything = {}
    for name in PEOPLE:
        one = everything[name] = Browser(browser.address)
        check_equal(f"{name} signs in", one.sign_in(name)[0], 200)
        status, answer = one.call("cluster.status")
        check_equal(f"{name} reads", (status, answer.get("leader")), (200, node.name))
        check_equal(f"{name} pauses", one.call("export.pause", {"reason": "a test"})[0], 403 if name == "vera" else 200)
        check_equal(f"{name} makes a token", one.call("cluster.token.create", {"ttl_s": 60})[0],
                    200 if name == "adam" else 403)
        for method in NEVER:
            check_equal(f"{name} calls {method}", one.call(method)[0], 404)
    lines = everything["adam"].call("audit.list", {"actor": "oscar"})[1]["lines"]
    paused = [line for line in lines if line["command"] == "export_pause"][0]
    check_equal("the audit", (paused["actor"], paused["origin"]), ("operator oscar", f"127.0.0.1, web on {node.name}"))
    check_equal("a name in the body is no session",
                Browser(browser.address).call("cluster.status", {"session": everything["adam"].cookie})[0], 401)
    sessions = everything["adam"].call("session.list")[1]["sessions"]
    check({one["name"] for one in sessions} == set(PEOPLE) and not any(one["session"] for one in sessions), sessions)
    return everything


def test_a_role_changes_in_an_open_session(browser: Browser, node: Node) -> None:
    assert browser.call("operator.role", {"name": "vera", "role": "admin"})[0] == 403
    node.muster("user", "role", "vera", "admin")
    assert browser.call("operator.role", {"name": "adam", "role": "viewer"})[0] == 200
    node.call("operator.add", {"name": "logs", "role": "feed"})
    for name, role, said in (("nobody", "viewer", "no user"), ("adam", "feed", "a feed"), ("logs", "admin", "a feed"),
                             ("adam", "monitor", "must be")):
        assert said in browser.call("operator.role", {"name": name, "role": role})[1]["message"]
    node.muster("user", "role", "adam", "admin")
    node.muster("user", "role", "vera", "helpdesk")
    assert browser.call("cluster.status")[0] == 401
    assert browser.sign_in("vera")[1]["role"] == "helpdesk"
    assert "vera to helpdesk" in node.muster("audit", "list")


def status_without_host(browser: Browser, path: str) -> int:
    """Ask as HAProxy's `option httpchk` does."""
    host, _, port = browser.address.rpartition(":")
    with ssl._create_unverified_context().wrap_socket(socket.create_connection((host, int(port)), 60)) as link:
        link.sendall(f"GET {path} HTTP/1.0\r\n\r\n".encode())
        return int(link.makefile("rb").readline().split()[1])


def test_requests_from_elsewhere_are_refused(browser: Browser) -> None:
    """Nothing that changes something comes from another page, and no other site's name leads here."""
    rows = (
        ("another page", {"Origin": "https://evil.example"}, 403),
        ("another port of this machine", {"Origin": "https://127.0.0.1:1"}, 403),
        ("without encryption", {"Origin": f"http://{browser.address}"}, 403),
        ("no page", {"Origin": None}, 403),
        ("another site, as the browser says", {"Sec-Fetch-Site": "cross-site"}, 403),
        ("a form", {"Content-Type": "text/plain"}, 403),
        ("another name", {"Host": "evil.example", "Origin": "https://evil.example"}, 421),
        ("its own page", {}, 200),
    )
    for what, headers, wanted in rows:
        check_equal(what, browser.call("cluster.status", **headers)[0], wanted)
    check_equal("another name reads", browser.ask("GET", "/", headers={"Host": "evil.example"})[0], 421)
    check_equal("without a Host",
                [status_without_host(browser, path) for path in ("/readyz", "/livez", "/metrics", "/")],
                [200, 200, 421, 421])
    check_equal("a call by GET", browser.ask("GET", "/api/v1/call/export.pause")[0], 405)
    status, headers, _ = browser.ask("GET", "/")
    check_equal("the page", status, 200)
    check_equal("the policy", headers["Content-Security-Policy"], POLICY)
    check_equal("who may embed it", headers["Cross-Origin-Resource-Policy"], "same-origin")
    asked = {"Origin": "https://evil.example", "Access-Control-Request-Method": "POST"}
    status, preflight, _ = browser.ask("OPTIONS", "/api/v1/call/export.pause", headers=asked)
    check(status >= 400 and "access-control" not in str(preflight).lower(), f"a preflight: {status} {preflight}")
    check_equal("headers", [headers[name] for name in ("X-Content-Type-Options", "Referrer-Policy",
                                                       "Cross-Origin-Opener-Policy", "Access-Control-Allow-Origin")],
                ["nosniff", "no-referrer", "same-origin", None])
    check_equal("stored", browser.ask("GET", "/api/v1/session")[1]["Cache-Control"], "no-store")


def test_large_and_malformed_requests_are_refused(browser: Browser) -> None:
    check_equal("a body of 1 MiB and more", browser.call("cluster.status", " " * (1 << 20) + "{}")[0], 413)
    check(browser.ask("GET", "/livez", headers={"X-Long": "x" * 40000})[0] >= 400, "headers without end")
    for body in ("{", "[]", '{"deadline_ms":"soon"}', '{"stale":1}'):
        check_equal(body, browser.call("cluster.status", body)[0], 400)


def speaks(browser: Browser, version: ssl.TLSVersion) -> bool:
    context = ssl._create_unverified_context()
    context.set_ciphers("ALL:@SECLEVEL=0")  # Or this side would refuse the old ones.
    with warnings.catch_warnings():
        warnings.simplefilter("ignore", DeprecationWarning)
        context.minimum_version = context.maximum_version = version
    with contextlib.closing(http.client.HTTPSConnection(browser.address, context=context)) as link:
        try:
            link.connect()
        except (ssl.SSLError, ConnectionError):
            return False
    return True


def test_old_tls_is_refused(page: Browser) -> None:
    check_equal("TLS 1.1, 1.2", [speaks(page, ssl.TLSVersion[one]) for one in ("TLSv1_1", "TLSv1_2")], [False, True])


def test_streams_are_limited(world: World, node: Node, browser: Browser) -> None:
    """On a second gateway, which has no streams yet. The session is the node's, and holds there too."""
    cookie = browser.cookie
    browser = begin(world, node)
    gateway = world.processes[-1]
    with open(f"/proc/{gateway.pid}/limits") as file:
        check_equal("size of a core", [line.split()[4:6] for line in file if "core file" in line], [["0", "0"]])
    context = ssl._create_unverified_context()
    answers: list[http.client.HTTPResponse] = []
    with contextlib.ExitStack() as links:
        while len(answers) < 100 and all(answer.status == 200 for answer in answers):
            link = http.client.HTTPSConnection(browser.address, context=context, timeout=60 * PATIENCE,
                                               source_address=(f"127.0.0.{2 + len(answers) % 4}", 0))
            links.callback(link.close)
            link.request("GET", "/api/v1/events", headers={"Cookie": f"__Host-muster={cookie}"})
            answers.append(link.getresponse())
        check(len(answers) > 64 and answers[-1].status == 429, f"stream {len(answers)}: {answers[-1].status}")
        check_equal("beside them", browser.ask("GET", "/livez")[0], 200)
    gateway.terminate()
    check_equal("it stops", gateway.wait(60 * PATIENCE), 0)


def half_a_request(browser):
    host, port = browser.address.split(":")
    plain = socket.create_connection((host, int(port)))
    stream = ssl._create_unverified_context().wrap_socket(plain)
    stream.sendall(b"GET / HTTP/1.1\r\nHost: ")
    return stream


def is_cut(stream):
    stream.settimeout(60 * PATIENCE)
    try:
        return stream.recv(1) == b""
    except (ssl.SSLError, ConnectionError):
        return True


def test_events_follow_the_export(browser: Browser, node: Node) -> None:
    node.muster("export", "pause")
    context = ssl._create_unverified_context()
    link = http.client.HTTPSConnection(browser.address, context=context, timeout=60 * PATIENCE)
    link.request("GET", "/api/v1/events", headers={"Cookie": f"__Host-muster={browser.cookie}"})
    answer = link.getresponse()
    check_equal("events", (answer.status, answer.headers["Content-Type"]), (200, "text/event-stream"))

    def next_data():
        while True:
            line = answer.readline().decode()
            check(line != "", "the stream goes on")
            if line.startswith("data:"):
                return json.loads(line[5:])
    first = next_data()
    while first["export"] == 0:
        first = next_data()
    node.muster("export", "resume")
    wait_for("the export's counter has moved", lambda: next_data()["export"] > first["export"])
    link.close()


def test_a_download_is_text_to_a_spreadsheet(browser: Browser, node: Node) -> None:
    """What a sender wrote is text to a spreadsheet, too."""
    record = {"serial": node.serial, "mid": 7, "revision": 1, "start_ms": 1767323045000, "last_ms": 1767323045000,
              "disposition": "delivered", "sender": "eve@example.com", "subject": '=1+1,"x"',
              "recipients": ["a@x.test", "b@x.test"], "recipient_count": 2,
              "outcomes": [{"recipient": "b@x.test", "disposition": "delivered"},
                           {"recipient": "c@x.test", "disposition": "rejected"}]}
    node.call("records.submit", {"feed": "test", "records": [record]})
    path = "/api/v1/file/messages/messages.csv"

    def by(sender):
        params = {"key": "sender", "value": sender, "since": "2026-01-02T00:00Z", "until": "2026-01-03T00:00Z"}
        return f"{path}?{urllib.parse.urlencode({'params': json.dumps(params)})}"
    status, headers, text = browser.ask("GET", by("eve@example.com"))
    check_equal("a download", (status, headers["Content-Disposition"]), (200, 'attachment; filename="messages.csv"'))
    rows = list(csv.reader(text.removeprefix("\ufeff").splitlines()))
    check_equal("its rows", [(row[3], row[4], row[6]) for row in rows],
                [("MID", "FROM", "SUBJECT"), ("7", "eve@example.com", "'=1+1,\"x\"")])
    check_equal("every recipient, once", rows[1][5], "a@x.test, b@x.test, c@x.test")
    [row] = csv.DictReader(browser.ask("GET", by("eve@example.com") + "&zone=-03:30")[2].splitlines())
    check_equal("in another zone", datetime.datetime.fromisoformat(row["TIME"] + row["TIME ZONE"][3:]).isoformat(),
                datetime.datetime.fromisoformat(rows[1][1] + "+00:00")
                .astimezone(datetime.timezone(-datetime.timedelta(minutes=210))).isoformat())
    [row] = csv.DictReader(browser.ask("GET", by("eve@example.com") + "&zone=+09:00")[2].splitlines())
    check_equal("a plus as it is typed", row["TIME ZONE"], "UTC+09:00")
    check_equal("a file without zones", browser.ask("GET", "/api/v1/file/report/affected.csv?zone=Z")[0], 400)
    check_equal("in no zone", browser.ask("GET", path + "?zone=Berlin")[0], 400)
    check_equal("of another sender", len(browser.ask("GET", by("bob@example.com"))[2].splitlines()), 1)
    check_equal("by nobody", Browser(browser.address).ask("GET", path)[0], 401)


def test_a_long_download_is_whole_or_says_so(browser: Browser, node: Node) -> None:
    """Every message of an address comes once, newest first. A download that fails does not look whole."""
    count, me = 10_500, "me@long.test"
    base = {"serial": node.serial, "revision": 1, "disposition": "delivered", "recipient_count": 1,
            "subject": "a;=3+3;b " + "x" * 900, "verdicts": ["one", "two"],
            "attachments": [{"name": "a.pdf", "sha256": "a" * 64}]}
    times = {1000 + i: 1767000000000 + i * 7919 % count * 1000 for i in range(count)}
    records = [{**base, "mid": mid, "start_ms": at, "last_ms": at, "sender": me if mid % 3 else "you@long.test",
                "recipients": ["you@long.test" if mid % 3 == 1 else me]} for mid, at in times.items()]
    for i in range(0, count, 250):
        node.call("records.submit", {"records": records[i:i + 250]})
    path = "/api/v1/file/messages/messages.csv?" + urllib.parse.urlencode(
        {"params": json.dumps({"key": "address", "value": me})})
    rows = list(csv.DictReader(browser.ask("GET", path)[2].splitlines()))
    check([int(row["MID"]) for row in rows] == sorted(times, key=lambda mid: -times[mid]), f"{len(rows)} rows in order")
    check_equal("a row", (rows[0]["SUBJECT"][:9], rows[0]["VERDICTS"], rows[0]["FILES"]),
                ("a;'=3+3;b", "one | two", f"a.pdf ({'a' * 64})"))

    # The file is larger than the buffers of the sockets, so the gateway is still at work when the session ends.
    leaving = Browser(browser.address)
    leaving.sign_in("vera")
    link = http.client.HTTPSConnection(browser.address, context=ssl._create_unverified_context(), timeout=60 * PATIENCE)
    link.request("GET", path, headers={"Cookie": f"__Host-muster={leaving.cookie}"})
    link.sock.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 1 << 16)
    answer = link.getresponse()
    leaving.ask("DELETE", "/api/v1/session")
    try:
        answer.read()
    except http.client.IncompleteRead as cut:
        check(cut.partial.splitlines()[-1].startswith(b'"ERROR: this file is incomplete'), cut.partial[-200:])
    else:
        raise Failure("the download ended as if it were whole")
    link.close()


def cases(everything):
    """As the page works with them: the current case follows the person, and an answer that was lost is asked for."""
    vera, oscar = everything["vera"], everything["oscar"]
    check_equal("no current case", oscar.call("case.show")[0], 404)
    check("there is no method case.create" in str(oscar.call("case.create")[1]), "a method that does not exist")
    new = {"title": "=1+1", "observables": [{"type": "domain", "value": "EVIL.example"}], "current": True,
           "request_id": "AAAAAAAAAAAAAAAAAAAAAA"}
    status, first = oscar.call("case.new", new)
    case = first["case"]
    check_equal("a new case", (status, case["title"], case["current"], case["cloud"]), (200, "=1+1", True, ""))
    check_equal("the same request", oscar.call("case.new", new)[1]["case"]["id"], case["id"])
    check_equal("the current one", oscar.call("case.show")[1]["observables"][0]["value"], "evil.example")
    check_equal("whose it is", vera.call("case.list")[1]["cases"][0]["current_of"], ["oscar"])
    check_equal("a viewer adds", vera.call("case.add", {"case": case["id"], "observables": new["observables"]})[0], 403)
    of_case = urllib.parse.urlencode({"params": json.dumps({"case": case["id"]})})
    status, headers, text = vera.ask("GET", f"/api/v1/file/case/case.csv?{of_case}")
    check_equal("a file", (status, headers["Content-Disposition"]), (200, 'attachment; filename="case.csv"'))
    check('"domain","evil.example"' in text, text)
    check_equal("as JSON", vera.ask("GET", f"/api/v1/file/case/case.json?{of_case}")[2]["title"], "=1+1")
    check_equal("of nobody", Browser(vera.address).ask("GET", "/api/v1/file/case/case.csv?case=1")[0], 401)


def test_metrics_are_well_formed(browser: Browser, node: Node) -> None:
    check_equal("alive", browser.ask("GET", "/livez")[2], "alive\n")
    check_equal("without a token, from this host", browser.ask("GET", "/metrics")[0], 403)
    text = new_script(node, browser.address, "prometheus", "monitor").ask("GET", "/metrics")[2]
    for line in ("muster_up 1", "muster_quorum 1", "muster_is_leader 1",
                 f'muster_member_connected{{node="{node.name}"}} 1'):
        check(line + "\n" in text, f"{line} in the metrics")
    check(not any(name in text for name in PEOPLE), "no names of people in the metrics")
    promtool = os.path.join(os.path.dirname(os.path.dirname(os.path.abspath(__file__))), "promtool")
    said = subprocess.run([promtool, "check", "metrics"], input=text, capture_output=True, text=True, check=False)
    check_equal("what Prometheus says of them", (said.returncode, said.stdout + said.stderr), (0, ""))


def ends(everything, node, world):
    vera, oscar, adam = (everything[name] for name in ("vera", "oscar", "adam"))
    check_equal("somebody else's password",
                vera.call("operator.password", {"name": "adam", "password": "x" * 20})[0], 403)
    check_equal("her own", vera.call("operator.password", {"name": "vera", "password": "another long one"})[0], 200)
    listed = [session["name"] for session in adam.call("session.list")[1]["sessions"]]
    check("adam" in listed and "vera" not in listed, f"the sessions that her new password ended are listed: {listed}")
    check_equal("the old session", vera.call("cluster.status")[0], 401)
    check_equal("with the new one", vera.sign_in("vera", "another long one")[0], 200)
    new = {"name": "wendy", "role": "viewer"}
    check_equal("a new operator who would get a key", adam.call("operator.add", new)[0], 400)
    status, answer = adam.call("operator.add", {**new, "web": password_of("wendy")})
    check_equal("a new operator", (status, answer["key"], answer["certificate"]), (200, "", ""))
    check_equal("twice", adam.call("operator.add", {**new, "web": password_of("wendy")})[0], 409)
    check_equal("she signs in", Browser(adam.address).sign_in("wendy")[0], 200)
    node.muster("user", "add", "vera", "operator", "--replace", "--directory", world.directory)
    check_equal("somebody else of her name", vera.call("cluster.status")[0], 401)
    node.muster("user", "remove", "oscar", "--yes")
    check_equal("a removed operator", oscar.call("cluster.status")[0], 401)
    check_equal("signing out", adam.ask("DELETE", "/api/v1/session")[0], 200)
    check_equal("after it", adam.call("cluster.status")[0], 401)


def renewal(world: World, node: Node, cookie: str) -> None:
    """A certificate that is renewed in its files is served, and a session goes on."""
    certificate, key = (os.path.join(world.directory, name) for name in ("web.crt", "web.key"))

    def issue(*kind: str) -> str:
        subprocess.run(["openssl", "req", "-x509", "-nodes", "-subj", "/CN=localhost", "-newkey", *kind,
                        "-keyout", key, "-out", certificate], capture_output=True, check=True)
        os.chmod(key, 0o644)
        with open(certificate) as file:
            return file.read()
    issue("ec", "-pkeyopt", "ec_paramgen_curve:P-256")
    browser = begin(world, node, "--certificate", certificate, "--key", key)
    browser.cookie = cookie
    host, port = browser.address.split(":")
    renewed = issue("rsa:2048")
    world.processes[-1].send_signal(signal.SIGHUP)
    wait_for("the new certificate is served", lambda: ssl.get_server_certificate((host, int(port))) == renewed,
             ignore=(OSError,))
    check_equal("the session", browser.call("cluster.status")[0], 200)


def both_families(world: World, node: Node) -> None:
    """An IPv6 socket takes IPv4, too. A mapped loopback address shows that without listening on [::]."""
    port = world.free_port()
    world.spawn([world.program("muster-web"), "--listen", f"[::ffff:127.0.0.1]:{port}", "--socket", node.socket,
                 "--certificate", os.path.join(world.directory, "web.crt"),
                 "--key", os.path.join(world.directory, "web.key")], os.path.join(world.directory, "web6.log"))
    browser = Browser(f"127.0.0.1:{port}")
    wait_for("it answers over IPv4", lambda: browser.ask("GET", "/livez")[0] == 200, 30, (OSError,))


def test_a_certificate_of_its_own(world: World, node: Node, browser: Browser) -> None:
    renewal(world, node, browser.cookie)
    both_families(world, node)


def test_a_page_left_open_asks_for_the_password(world: World) -> None:
    """Twelve minutes after signing in, whatever deletes or takes credentials wants the password. A trial does not."""
    cluster = Cluster(world, 1, web_user="nobody")
    node = cluster.nodes[0]
    clock = Clock(node)
    cluster.form()
    make_people(node)
    browser = begin(world, node)
    check_equal("adam signs in", browser.sign_in("adam")[0], 200)
    clock.shift(720, 720)
    setting = {"kind": "mail", "days": 1}
    wait_for("a trial is answered", lambda: browser.call("retention.set", {**setting, "trial": True})[0] == 200)
    calls = [("retention.set", setting), ("retention.set", {**setting, "trial": False}),
             ("retention.confirm", {"id": "0-0-1-1-1-0-0", "trial": True}), ("cluster.resume", {}),
             ("appliance.add", {"name": "esa1"}), ("mailbox.disable", {}),
             ("m365.prepare", {}), ("m365.connect", {}), ("m365.disconnect", {}), ("m365.tag", {}),
             ("removal.confirm", {"reason": "a test"}), ("removal.add", {"reason": "a test", "address": "a@b"}),
             ("mailbox.enable", {"settings": {}, "password": "x"}), ("mailbox.try", {"settings": {}, "password": "x"}),
             ("appliance.identify", {"name": "esa1"}), ("appliance.remove", {"name": "esa1"}),
             ("registration.register", {}), ("case.remove", {"case": "1"}),
             ("export.discard", {}), ("operator.remove", {"name": "vera"}),
             ("remedy.delete", {"items": [{"what": "delete"}], "reason": "a test"}),
             ("quarantine.delete", {"appliance": "esa1", "quarantine": "Policy", "mid": 1, "reason": "a test"})]
    for method, params in calls:
        status, answer = browser.call(method, params)
        check(status == 403 and answer["message"].startswith("[confirm]"), f"{method}: {status} {answer}")
    check_equal("the days of mail", node.call("retention.status")["kinds"][0]["days"], 0)
    check_equal("the password", browser.call("session.confirm", {"password": password_of("adam")})[0], 200)
    check_equal("the setting", browser.call("retention.set", setting)[0], 200)
    check_equal("the days of mail", node.call("retention.status")["kinds"][0]["days"], 1)


def test_sessions_from_signing_in_to_their_end(world: World, node: Node, page: Browser) -> None:
    """Half a request waits for its time-out meanwhile."""
    make_people(node)
    late = half_a_request(page)
    signing_in(page)
    everything = roles(page, node)
    cases(everything)
    ends(everything, node, world)
    check(is_cut(late), "half a request is not waited for")
    no_secrets(world, [page, *everything.values()])
