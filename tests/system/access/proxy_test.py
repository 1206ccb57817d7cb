"""Single sign-on: what the headers of a reverse proxy do with its secret, and that they do nothing without it.

tests/sso/run tries the manual's recipe with a real proxy, provider and browser.

SPDX-License-Identifier: Apache-2.0
"""
import contextlib
import http.client
import json
import ssl

import pytest

from testenv.cluster import Node
from testenv.page import Browser, Proxied, download, make_people, new_script, password_of
from testenv.wait import Failure, check, check_equal, wait_for


@pytest.fixture
def address(page: Browser) -> str:
    return page.address


@pytest.fixture
def secret(node: Node, address: str) -> str:
    """Enables single sign-on."""
    make_people(node)
    check_equal("before it is enabled", Proxied(address, "", "ann", "soc").role(), 403)
    return wait_for("it is enabled", lambda: node.muster("sso", "enable", "--operators", "soc", "--viewers",
                                                         "readers", "--helpdesk", "desk"), 30, (Failure,)).strip()


def test_groups_give_roles(node: Node, address: str, secret: str) -> None:
    for name, groups, wanted in (("ann", "staff,soc,readers", "operator"), ("ann", "staff, readers", "viewer"),
                                 ("ann", "desk", "helpdesk"), ("ann", "socks,Soc,,admin", 401), ("ann", "", 401),
                                 ("", "soc", 401), ("adam", "soc", 401), ("a\tb", "soc", 401), ("a" * 65, "soc", 400)):
        check_equal(f"{name} in {groups}", Proxied(address, secret, name, groups).role(), wanted)
    for forged, wanted in ((None, 401), ("", 403), (secret[:-1], 403)):
        check_equal(f"the secret {forged and forged[:8]}", Proxied(address, forged, "ann", "soc").role(), wanted)
    otto = Proxied(address, secret, "otto", "soc")
    status, headers, _ = otto.ask("POST", "/api/v1/call/case.new", {"title": "t"})
    check_equal("a change, and no cookie", (status, headers["Set-Cookie"]), (200, None))
    check_equal("from another site", otto.call("case.new", {}, Origin="https://other.example")[0], 403)
    status, answer = otto.call("case.remove", {"case": "1"})
    check(status == 403 and "single sign-on" in answer["message"], answer)
    line = node.call("audit.list", {"method": "case_new"})["lines"][0]
    check_equal("the audit log", (line["actor"], line["origin"]), ("operator otto (proxy)", "203.0.113.9, web on a"))
    check_equal("one sign-in", [one["target"] for one in node.call("access.list", {"actor": "otto"})["entries"]
                                if one["action"] == "sign-in"], ["account:proxy"])
    node.muster("user", "add", "otto", "admin", "--directory", node.directory)
    otto.call("export.pause")
    check_equal("a local namesake", node.call("audit.list", {"method": "export_pause"})["lines"][0]["actor"],
                "operator otto (proxy)")


def test_deleting_held_mail_must_be_allowed(node: Node, address: str, secret: str) -> None:
    otto, vera = Proxied(address, secret, "otto", "soc"), Proxied(address, secret, "vic", "readers")
    token = new_script(node, address, "soar", "operator")
    for options, wanted in ([], 403), (["--allow-delete"], 400), ([], 403):
        node.muster("sso", "enable", "--operators", "soc", "--viewers", "readers", *options)
        for method in "quarantine.delete", "remedy.delete":
            check_equal(f"{method} of nothing, with {options}",
                        [one.call(method, {})[0] for one in (otto, vera, token)], [wanted, 403, 403])
        check_equal("deleting a case", otto.call("case.remove", {"case": "1"})[0], 403)
    said = node.world.muster(node, "sso", "enable", "--allow-delete")[2]
    check("give the groups again" in said, f"the flag alone would erase the groups: {said}")
    check("allow-delete operators=soc" in node.muster("audit", "list"), "the audit log lacks the permission")


def test_encodings_of_names_and_groups(address: str, secret: str) -> None:
    """http.client sends a header's text in Latin-1, as mod_auth_openidc does by default."""
    for groups, wanted in (("soc,Domänen-Benutzer", "operator"), ("Domänen-Benutzer,???", 401), ("fun\\,soc", 401),
                           ("fun\\, soc", 401), ("fun\\\\,soc", 401), ("soc\\,fun", 401),
                           (",a\\,soc,desk", "helpdesk")):
        check_equal(f"the groups {groups}", Proxied(address, secret, "ann", groups).role(), wanted)
    for name in ("田中", "jürgen"):
        answer = Proxied(address, secret, name.encode().decode("latin1"), "soc").ask("GET", "/api/v1/session")[2]
        check_equal("a name in UTF-8", answer["name"], name)
    for name in ("??", "jürgen"):
        status, _, answer = Proxied(address, secret, name, "soc").ask("GET", "/api/v1/session")
        check(status == 400 and "OIDCPassClaimsAs" in answer["helps"], f"{name}: {status} {answer}")
        check_equal("with a wrong secret", Proxied(address, "x", name, "soc").role(), 403)


def test_requests_without_an_origin(address: str, secret: str) -> None:
    status, headers, _ = Browser(address).ask("POST", "/api/v1/call/alert.list", {}, {"Origin": None})
    check_equal("no credentials", (status, headers["WWW-Authenticate"]), (401, "Bearer"))
    check_equal("a proxy without sign-on", Proxied(address, secret).call("alert.list", Origin=None)[0], 401)
    check_equal("the proxy's user", Proxied(address, secret, "otto", "soc").call("alert.list", Origin=None)[0], 403)
    status, headers, _ = Browser(address).ask("POST", "/api/v1/session",
                                              {"name": "adam", "password": password_of("adam")}, {"Origin": None})
    check_equal("a sign-in", (status, headers["Set-Cookie"]), (401, None))


def test_the_address_of_the_client_counts(node: Node, address: str, secret: str) -> None:
    guesser, neighbour = Proxied(address, secret, client="2001:db8::1"), Proxied(address, secret)
    names = (f"nobody{number}" for number in range(1000))
    wait_for("a guesser waits", lambda: guesser.sign_in(next(names), "wrong")[0] == 429, 60)
    check_equal("another client of the proxy", neighbour.sign_in("adam")[0], 200)
    check_equal("an address without the secret", Proxied(address, None).sign_in("oscar", password_of("oscar"))[0], 200)
    origins = {one["name"]: one["origin"] for one in node.call("session.list")["sessions"]}
    check_equal("the origins", (origins["adam"], origins["oscar"]), ("203.0.113.9", "127.0.0.1"))
    check_equal("metrics", neighbour.ask("GET", "/metrics")[0], 403)
    for number, (client, wanted) in enumerate((("203.0.113.7:80", "203.0.113.7"), ("[2001:db8::7]:443", "2001:db8::7"),
                                               ("2001:db8::7:443", "2001:db8::7:443"), ("[", "127.0.0.1"))):
        Proxied(address, secret, f"user{number}", "soc", client).role()
        check_equal(f"the client {client}", [one["origin"] for one in node.call("session.list")["sessions"]
                                             if one["name"] == f"user{number}"], [wanted])
    script = new_script(node, address, "soar", "viewer")
    check_equal("a token goes first", script.ask("GET", "/api/v1/session", None,
                                                 Proxied(address, secret, "ann", "soc").added)[2]["role"], "viewer")


def test_many_connections_of_one_proxy(address: str, secret: str) -> None:
    """More than one address may have. And a proxy that adds to the client's header instead of replacing it."""
    with contextlib.ExitStack() as stack:
        for groups, wanted in [(["readers"], 200)] * 40 + [(["soc", "readers"], 400)]:
            link = http.client.HTTPSConnection(address, context=ssl._create_unverified_context())
            stack.callback(link.close)
            link.putrequest("GET", "/api/v1/session")
            for header in (("X-Muster-Proxy-Secret", secret), ("X-Forwarded-User", "ann"),
                           *(("X-Forwarded-Groups", one) for one in groups)):
                link.putheader(*header)
            link.endheaders()
            check_equal(f"the groups {groups}", link.getresponse().status, wanted)


def test_changed_settings_count_at_once(node: Node, address: str, secret: str) -> None:
    node.muster("sso", "enable", "--admins", "soc", expect=2)
    ann = Proxied(address, secret, "ann", "soc")
    check_equal("before the change", ann.role(), "operator")
    check_equal("no second secret", node.muster("sso", "enable", "--viewers", "soc"), "")
    check_equal("other groups count at once", ann.role(), "viewer")
    check(secret not in node.muster("sso", "status", "-o", "json") + node.muster("audit", "list"), "the secret")
    node.muster("sso", "disable", "--yes")
    check_equal("after it is disabled", ann.role(), 403)
    check(node.muster("sso", "enable", "--viewers", "soc").strip() != secret, "a new secret")
    check_equal("the old one", ann.role(), 403)


def test_groups_in_json_are_compared_exactly(address: str, secret: str) -> None:
    marked = f"{secret}; claim=teams"
    for teams, wanted in ((["staff", "soc"], "operator"), ("desk", "helpdesk"), (["a\\", 7, "", "readers"], "viewer"),
                          ([" soc", "soc ", "\tsoc", "a,soc", ["soc"]], 401), (["soc\0"], 400), (None, 401)):
        claims = json.dumps({"groups": ["soc"], "teams": teams})
        check_equal(f"in {teams}", Proxied(address, marked, "ann", claims).role(), wanted)
    for header in ("soc", "(null)", None):
        check_equal(f"the header {header}", Proxied(address, marked, "ann", header).role(), 400)
    check_equal("a group named like JSON", Proxied(address, secret, "ann", '{"groups":"soc"}').role(), 401)
    check_equal("a wrong secret", Proxied(address, "x; claim=teams", "ann", '{"teams":"soc"}').role(), 403)
    answer = Proxied(address, marked, "ann", '{"_claim_names":{"teams":"src1"}}').ask("GET", "/api/v1/session")[2]
    check_equal("too many groups", answer["name"], "proxy_groups_omitted")


def test_refusals_are_recorded(node: Node, address: str, secret: str) -> None:
    def refusals() -> list[tuple[str, ...]]:
        return [(one.get("actor", ""), one.get("origin", ""), one["target"])
                for one in node.call("access.list", {"action": "refused"})["entries"]]
    for _ in range(5):
        Proxied(address, "wrong", "ann", "soc").role()
        Proxied(address, secret, "uid 0", "staff").role()
    check_equal("the entries", set(refusals()),
                {("", "127.0.0.1", "account:proxy reason:secret"),
                 ("operator uid 0 (proxy)", "203.0.113.9", "account:proxy reason:role")})
    check(len(refusals()) <= 4, f"once a minute: {refusals()}")
    for number in range(60):
        Proxied(address, secret, f"guest{number}", "staff").role()
    check(len(refusals()) < 60 and ("", "", "reason:flood") in refusals(), refusals())


def test_a_link_of_another_site_downloads_nothing(node: Node, address: str, secret: str) -> None:
    ann = Proxied(address, secret, "ann", "soc")
    for site, wanted in (("cross-site", 403), ("same-site", 403), ("same-origin", 200), (None, 200)):
        path = download("messages/messages.csv", {"key": "query", "value": f"to:x{wanted}@example.com"})
        check_equal(f"from {site}", ann.ask("GET", path, None, {"Origin": None, "Sec-Fetch-Site": site})[0], wanted)
    entries = node.call("access.list", {"action": "download"})["entries"]
    check_equal("the access log", {one["target"] for one in entries}, {"to:x200@example.com"})


def test_the_address_for_signing_out(node: Node, address: str, secret: str) -> None:
    node.muster("sso", "enable", "--viewers", "soc", "--sign-out", "javascript:void(0)", expect=2)
    node.muster("sso", "enable", "--viewers", "soc", "--sign-out", "/bye")
    session = Proxied(address, secret, "ann", "soc").ask("GET", "/api/v1/session")[2]
    check_equal("in the session", session["sign_out"], "/bye")
