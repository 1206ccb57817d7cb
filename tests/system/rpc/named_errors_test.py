"""A failure reaches the page with its name and values, also from the leader; a plain RPC caller's response has neither.

SPDX-License-Identifier: Apache-2.0
"""
import json
import os
import socket

import pytest

from testenv.cluster import Cluster, Node, World
from testenv.page import Browser, begin, make_people, new_script, password_of
from testenv.rpc import RpcError, Unpacker, pack
from testenv.wait import check_equal, wait_for

APJC = {"region": "APJC", "through": "connector"}
ROWS = [
    ("registration.enable", APJC, "region_unsupported", ["APJC"]),
    ("registration.enable", {"region": "EUROPE", "through": "relay"}, "relay_url_missing", []),
    ("credentials.add", {"name": "main", "client_id": "id", "password": "", "region": "EUROPE"},
     "credential_empty", []),
    ("records.search", {"key": "query", "value": "since:1d since:2d"}, "search_period", ["since"]),
    ("records.search", {"key": "query", "value": "tls:none"}, "search_key",
     ["tls", "Did you mean tls_in: or tls_out:?", "", "search_meant_either", "tls_in:", "tls_out:"]),
    ("pivot.menu", {"observable": {"type": "ip", "value": "10.0.0.7"}}, "internal_address", []),
    ("registration.enable", {"region": "EUROPE", "through": "pigeon"}, "registration_method_invalid", []),
    ("credentials.select", {"name": "nobody"}, "refusal.credential_unknown", []),
]


def named(answer: tuple[int, dict]) -> tuple:
    return answer[1].get("name"), answer[1].get("values")


def result_beside_error(node: Node, params: dict) -> object:
    with socket.socket(socket.AF_UNIX) as link, link.makefile("rb") as stream:
        link.connect(node.socket)
        link.sendall(pack([0, 1, "registration.enable", [params]]))
        _, _, error, result = Unpacker(stream.read).value()
    check_equal("the error", (error[0], error[1].split(":")[0]), (1000, "region APJC is not supported for appliances"))
    return result


def through_page(admin: Browser) -> None:
    check_equal("adam signs in", admin.sign_in("adam")[0], 200)
    check_equal("he confirms", admin.call("session.confirm", {"password": password_of("adam")})[0], 200)
    for method, params, name, values in ROWS:
        check_equal(f"{method} {params}", named(admin.call(method, params)), (name, values))
    name, values = named(admin.call("records.search", {"key": "query", "value": "since:%s請求"}))
    check_equal("a time", (name, values), ("search_time", ["since"]))
    for file, name in ((b"\x89PNG\r\n\x1a\n", "mail_unknown"), (bytes.fromhex("d0cf11e0a1b11ae1") * 9, "mail_outlook")):
        status, _, answer = admin.ask("POST", "/api/v1/triage", file, {"Content-Type": "message/rfc822"})
        check_equal("a file that is no mail", named((status, answer)), (name, []))
    viewer = Browser(admin.address)
    check_equal("vera signs in", viewer.sign_in("vera")[0], 200)
    name, values = named(viewer.call("registration.enable", APJC))
    check_equal("a viewer", (name, values[:2]), ("role_needed", ["registration.enable", "admin"]))
    check_equal("a wrong password", named(admin.sign_in("adam", "x" * 20)), ("sign_in_wrong", []))


@pytest.mark.skipif(os.geteuid() != 0, reason="only under root is muster-web a user of its own")
def test_a_wrong_web_user_is_named(node: Node, page: Browser) -> None:
    """Not 401, which the page takes for a wrong password."""
    make_people(node)
    script = new_script(node, page.address, "desk", "helpdesk")
    node.stop()
    node.settings["web_user"] = "daemon"
    node.start()
    wait_for("muster-web has the node again", lambda: page.sign_in("adam")[0] != 503, 30)
    status, answer = page.sign_in("adam")
    check_equal("a wrong web_user", (status, "web_user" in answer["message"]), (403, True))
    status, answer = script.call("audit.list", {})
    check_equal("and a token", (status, "web_user" in answer["message"]), (403, True))


def test_names_reach_those_who_ask_for_them(world: World) -> None:
    cluster = Cluster(world, 2, web_user="nobody")
    cluster.form()
    make_people(cluster.leader())
    follower = cluster.followers()[0]
    for name in ("adam", "vera"):
        wait_for(f"the follower has {name}", lambda name=name: follower.call("session.invite", {"name": name}), 30,
                 (RpcError,))
    browser = begin(world, follower)
    through_page(browser)
    for node in cluster.nodes:
        check_equal("as released", result_beside_error(node, APJC), None)
        check_equal("when asked", result_beside_error(node, {**APJC, "named_errors": True}),
                    ["region_unsupported", "APJC"])


def test_wrong_input_has_its_own_name_or_a_general_one(node: Node) -> None:
    for method, params, name in (("report.flow", {"from_ms": 1, "until_ms": 2, "step": "week"}, "report_step_invalid"),
                                 ("records.search", {"key": "", "value": "invoice"}, "search_value_without_key"),
                                 ("records.search", {"key": 7}, "field_not_text")):
        with pytest.raises(RpcError) as raised:
            node.call(method, params)
        check_equal(f"{method}: {raised.value}", raised.value.name, name)


def test_the_web_server_names_its_own_errors(page: Browser) -> None:
    call = "/api/v1/call/records.search"
    for verb, path, body, headers, expected in (
            ("GET", call, None, {}, (405, 1, "web_call_needs_post")),
            ("GET", "/api/v1/weather", None, {}, (404, 3, "web_page_unknown")),
            ("POST", call, "{}", {}, (401, 4, "web_sign_in_first")),
            ("POST", call, "{}", {"Cookie": "__Host-muster=" + "A" * 43}, (401, 4, "refusal.session")),
            ("POST", call, None, {"Origin": None}, (401, 4, "web_token_missing")),
            ("POST", call, None, {"Origin": "https://other.example"}, (403, 4, "web_cross_origin")),
            ("POST", call, " " * (2 << 20), {}, (413, 1, "web_request_too_large")),
            ("POST", "/api/v1/session", "{", {}, (400, 1, "error.1"))):
        status, _, answer = page.ask(verb, path, body, headers)
        check_equal(answer["message"], (status, answer["code"], answer["name"]), expected)


def test_a_script_gets_the_code(node: Node) -> None:
    error = json.loads(node.muster("alert", "show", "4711", "-o", "json", expect=3))
    check_equal("the tool", (error["name"], error["failure"], error["values"]),
                ("not found", "alert_unknown", ["4711"]))
    with pytest.raises(RpcError) as raised:
        node.call("weather.forecast")
    check_equal("before the options are read", (raised.value.name, raised.value.values),
                ("method_unknown", ["weather.forecast"]))
