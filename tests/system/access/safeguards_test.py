"""What leaves a trace: changes that let more data out, looks at alerts and cases, and the life of an API token.

SPDX-License-Identifier: Apache-2.0
"""
import time

import pytest

from testenv.cloud import Cloud
from testenv.cluster import PASSING, Cluster, Node, World
from testenv.feed import run
from testenv.log_lines import bare_lines, stamped
from testenv.page import Browser, Proxied, Script, begin, make_people, new_script, password_of
from testenv.wait import check, check_equal, contains, wait_for


@pytest.fixture
def script(node: Node, page: Browser) -> Script:
    wait_for("the feature level", lambda: node.call("cluster.status")["level"] >= 5)
    return new_script(node, page.address, "soar", "admin")


def targets(node: Node, text: str = "", action: str = "") -> list[str]:
    entries = node.call("access.list", {"actor": "token soar", "text": text, "action": action}).get("entries", [])
    return [one["target"] for one in reversed(entries)]


def test_only_a_wider_export_is_an_event(node: Node, script: Script) -> None:
    wanted: list[str] = []
    steps: list[tuple[str, dict, str]] = [
        ("export.omit", {"omitted": "subjects,recipients"}, ""), ("export.select", {"only": "threats"}, "threats"),
        ("export.enable", {}, ""), ("export.enable", {"all": True}, "all_records"), ("export.enable", {}, ""),
        ("export.select", {"only": "threats"}, ""), ("export.omit", {"omitted": "internal"}, ""),
        ("export.omit", {"omitted": "nothing,recipients,internal"}, "omissions"), ("export.disable", {}, ""),
        ("domain.set", {"domains": ["sub.a.example"]}, ""),
        ("domain.set", {"domains": ["a.example", "ba.example"]}, ""),
        ("domain.set", {"domains": ["ba.example", "c.example"]}, "own_domain")]
    for method, params, kind in steps:
        check_equal(method, script.call(method, params)[0], 200)
        wanted += [f"widened_{kind}"] if kind else []
        check_equal(f"after {method} {params}", [one["code"] for one in node.call("cluster.status").get("events", [])],
                    wanted)
    for _ in range(20):
        script.call("export.enable")
        script.call("export.disable")
    said = node.muster("notify", "once", "--state-file", f"{node.directory}/notices", "--delay", "0s")
    check("token soar stopped withholding subjects from" in said and "among them a[.]example" in said, said)


def test_looks_through_a_watch(node: Node, script: Script) -> None:
    script.call("watch.add", {"name": "w", "search": "subject:bonus"})
    now_ms = int(time.time() * 1000)
    node.call("records.submit", {"feed": "test", "records": [
        {"serial": "ESA1", "mid": 7, "revision": 1, "start_ms": now_ms, "last_ms": now_ms, "disposition": "delivered",
         "sender": "ann@example.org", "subject": "Bonus", "recipients": ["chief@example.com"], "recipient_count": 1}]})
    wait_for("the alert", lambda: script.call("alert.list")[1]["alerts"], 60)
    for title in ("one", "two"):
        node.call("case.new", {"title": title})
    node.call("case.close", {"case": "1"})
    for method in ("alert.list", "watch.list", "case.list", "cluster.status") * 3:
        check_equal(method, script.call(method)[0], 200)
    check_equal("each look once", [one.split()[0] for one in targets(node)],
                ["watch:w", "alerts:open", "report:watches", "report:cases"])
    check_equal("the watch", targets(node, action="search"), ["watch:w subject:bonus"])
    check_equal("by the person", len(targets(node, "chief@example.com")), 1)
    check_equal("open cases", node.call("cluster.status")["open_cases"], 1)


def test_an_address_finds_the_searches_that_cover_it(node: Node, script: Script) -> None:
    covering = ["to:Chi", "to:(ann or chief)", "@hq.example.com", "domain:example.com", "from:*@example.com"]
    for text in (*covering, "subject:chief", "to:chill", "ample.com", "ann@hq.example.com"):
        check_equal(text, script.call("records.search", {"key": "query", "value": text})[0], 200)
    check_equal("the searches", targets(node, "chief@hq.example.com"), covering)
    check_equal("the help desk", script.call("delivery.search", {"text": "zo"})[0], 200)
    check_equal("its search", len(targets(node, "zoe@example.net")), 1)


def test_the_end_of_a_token(node: Node, page: Browser, script: Script) -> None:
    make_people(node)
    page.sign_in("adam")
    for name, days in (("day", 1), ("week", 7)):
        own = Script(page.address, page.call("api.token.create", {"name": name, "role": "viewer", "days": days})[1][
            "token"])
    check_equal("warnings", [one["topic"] for one in node.call("cluster.status")["problems"]
                             if one["code"] == "api_token_ends"], ["api_token:day"])
    node.muster("user", "remove", "adam", "--yes")
    check_equal("his token, and another's", [one.call("alert.list")[0] for one in (own, script)], [401, 200])
    Script(page.address, "muster_api_" + "A" * 43).call("alert.list")
    entries = node.call("access.list", {"action": "refused"})["entries"]
    check_equal("the refusals", [(one.get("actor"), one["target"], one["origin"].split(",")[0]) for one in entries],
                [(None, "account:token reason:unknown", "127.0.0.1"),
                 ("token week", "account:token reason:revoked", "127.0.0.1")])


def test_use_on_a_follower_is_known_everywhere(world: World) -> None:
    cluster = Cluster(world, 2, web_user="nobody")
    cluster.form()
    leader = cluster.leader()
    leader.muster("api", "token", "create", "idle", "viewer")
    used = new_script(leader, begin(world, cluster.followers()[0]).address, "used", "viewer")
    wait_for("the last use", lambda: used.call("alert.list") and
             [one["name"] for one in leader.call("api.token.list")["tokens"] if one.get("used_at_ms")] == ["used"])


def test_restored_users_and_secrets_wait_for_the_resume(world: World, cloud: Cloud, node: Node, script: Script) -> None:
    secret = node.muster("sso", "enable", "--viewers", "soc").strip()
    make_people(node)
    node.muster("user", "add", "logs", "feed", "--directory", node.directory)
    path, key = f"{world.directory}/backup", f"{world.directory}/key"
    node.muster("cluster", "recovery-key", key)
    node.muster("snapshot", "save", path)
    fresh = Node(world, "n", cloud, web_user="nobody")
    fresh.start()
    address = begin(world, fresh).address
    restoring = ("snapshot", "restore", path, "--recovery-key-file", key)
    check("revoked since" in fresh.muster(*restoring), "the dry run says that revoked tokens return")
    fresh.muster(*restoring, "--yes")
    wait_for("the pause", lambda: fresh.call("cluster.resume", {"trial": True}).get("was_paused"), 60, PASSING)
    callers = (Script(address, script.token), Proxied(address, secret, "ann", "soc"))
    wait_for("refusals", lambda: all(one.call("alert.list")[1].get("name") == "refusal.paused" for one in callers))
    browser = Browser(address)
    for password in (password_of("adam"), "a wrong one"):
        status, answer = browser.sign_in("adam", password)
        check_equal("signing in", (status, answer["name"]), (403, "refusal.paused"))

    def login_of(name: str) -> list[str]:
        return ["--address", fresh.settings["rpc_listen"], "--certificate", f"{node.directory}/{name}.crt",
                "--key", f"{node.directory}/{name}.key"]
    for words in (("records", "search"), ("cluster", "resume", "--yes")):
        code, _, err = world.muster(fresh, *login_of("adam"), *words)
        check(code != 0 and "until root on a member" in err, f"{words}: {err}")
    for mid, name in enumerate(("logs", "oscar"), 1):
        fed = run(world, "muster-feed", *login_of(name), "--serial", "FED", "--timezone", "UTC", "-",
                  text=stamped(time.time() - 60, bare_lines(mid)))
        check_equal(f"the feed of {name}: {fed.stderr}", fed.returncode, 0)
    check_equal("what feeds have stored meanwhile",
                len(fresh.call("records.search", {"key": "query", "value": "appliance:FED"})["records"]), 2)
    contains(" ".join(fresh.muster("cluster", "resume", expect=2).split()), "users adam, ", "administrators adam ")
    fresh.muster("cluster", "resume", "--yes")
    check_equal("afterwards", [one.call("alert.list")[0] for one in callers], [200, 200])
    check_equal("signing in afterwards", browser.sign_in("adam")[0], 200)
    fresh.muster(*login_of("adam"), "records", "search")
