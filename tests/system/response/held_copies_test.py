"""Finding held copies at an appliance: how many requests that takes, the MID of spam, scheduled exits and headers.

SPDX-License-Identifier: Apache-2.0
"""
import collections
from typing import Any

import pytest

from testenv.appliance import Appliance
from testenv.cluster import Cluster, World
from testenv.feed import Feed
from testenv.log_lines import DELIVERED, HELD, LINK, SENDER, START_S, SUBJECT, lines
from testenv.rpc import RpcError
from testenv.wait import check, check_equal, contains, wait_for

SPAM = "ISQ: Quarantined MID {mid}"
CENTRAL = f"ISQ: Tagging MID {{mid}} for quarantine\n{DELIVERED} (external quarantine)"
SEARCH = "GET quarantine/messages"
MANY = range(1000, 1300)


def row(logged: int, quarantine: str = "Policy", **more: Any) -> dict[str, Any]:
    return {"quarantine": quarantine, "mid": logged, "esa_mid": logged, "sender": SENDER, "subject": SUBJECT,
            "recipients": [f"u{logged}@corp.example"], "received": START_S, **more}


class Site:
    def __init__(self, world: World) -> None:
        self.gateway = Appliance(world, "mx", "MX")
        self.state = self.gateway.state
        cluster = Cluster(world, 1)
        cluster.form()
        (self.node,) = cluster.nodes
        self.gateway.add_rest(self.node, "--machine", "esa.example")

    def log(self, ends: dict[int, str], sender: str = SENDER) -> None:
        Feed(self.node).mail("MX", "".join(lines(mid, f"u{mid}", end, sender.format(mid))
                                           for mid, end in ends.items()), START_S)

    def copies(self) -> dict[int, dict]:
        self.state(requests=[])
        plan = self.node.call("case.plan", {"search": {"key": "query", "value": f"url:{LINK}"}}, 60)
        return {one["mid"]: one for one in plan["copies"]}

    def tally(self) -> dict[str, int]:
        return dict(collections.Counter(one["state"] for one in self.copies().values()))

    def searches(self) -> int:
        return self.state()["requests"].count(SEARCH)


@pytest.fixture
def site(world: World) -> Site:
    return Site(world)


@pytest.mark.parametrize("sender", [SENDER, "bounce-{}@evil.example"])
def test_a_search_is_paged_once(site: Site, sender: str) -> None:
    site.log(dict.fromkeys(MANY, HELD), sender)
    site.state(delay_s=0.5, quarantined=[row(mid, mid=mid + 5000, sender=sender.format(mid)) for mid in MANY])
    check_equal("the numbers", {mid: one["id"] for mid, one in site.copies().items()}, {n: n + 5000 for n in MANY})
    check_equal("requests", site.state()["requests"],
                ["GET message-tracking/messages", *[SEARCH] * 4, "GET config/local_quarantines/Policy"])
    site.state(delay_s=0, quarantined=[])
    check_equal("when all have left", (site.tally(), site.searches()), ({"gone": 300}, 2))
    check_equal("the serial number is compared only once", site.state()["requests"], [SEARCH] * 2)


def test_mail_that_leaves_between_pages_hides_no_other(site: Site) -> None:
    site.log(dict.fromkeys(MANY, HELD))
    for count in (1, 5, 60):
        site.state(quarantined=[row(mid) for mid in MANY], leaving=list(MANY[-count:]))
        check_equal(f"if {count} of the first page leave", site.tally(), {"found": 300})


def test_one_copy_of_many_takes_one_search(site: Site) -> None:
    site.log({MANY[0]: HELD})
    site.state(quarantined=[row(mid) for mid in MANY])
    check_equal("the copy and its searches", (site.tally(), site.searches()), ({"found": 1}, 1))


def test_spam_is_found_in_a_crowd(site: Site) -> None:
    """The log does not have the From header, by which alone the spam quarantine is searched."""
    site.log(dict.fromkeys(MANY, SPAM))
    site.state(quarantined=[*(row(mid, "", header="boss@bank.example") for mid in MANY),
                            *(row(mid, "", sender="ad@shop.example", subject="Sale") for mid in range(2000, 7000))])
    check_equal("the copies", site.tally(), {"found": 300})
    check(site.searches() <= 6, f"{site.searches()} searches")


def test_the_number_of_spam_is_not_enough(site: Site) -> None:
    site.log(dict.fromkeys(range(1, 7), SPAM))
    site.state(quarantined=[
        row(1, ""), row(1, "", mid=91, esa_mid=91), row(2, "", subject="Minutes"),
        row(3, "", recipients=["ann@corp.example"]), row(4, "", received=START_S - 3 * 86400),
        row(5, "", mid=95, esa_mid=95), row(6, "", mid=96, esa_mid=0)])
    check_equal("the copies", {mid: (one["state"], one.get("id", 0)) for mid, one in site.copies().items()},
                {1: ("found", 1), 2: ("unsure", 0), 3: ("gone", 0), 4: ("gone", 0), 5: ("unsure", 0),
                 6: ("guessed", 96)})


def test_central_spam_is_confirmed(site: Site, world: World) -> None:
    """By the logged answer (1), or by its headers (2). 3 is from an unknown gateway, and 4 has a forged MID."""
    manager = Appliance(world, "sma", "SMA")
    site.log({mid: f"{CENTRAL}\nMID {mid} RID [0] Response 'ok:  Message {number} accepted'"
              for mid, number in enumerate((61, 72, 73, 74), 1)})
    manager.state(product="sma", quarantined=[
        row(1, "", mid=61, esa_mid=0), row(2, "", mid=62, header="boss@bank.example"), row(2, "", esa_mid=9),
        row(3, "", mid=63, esa_host="other.example"), row(4, "", mid=64, esa_mid=8, headers=["X-IronPort-MID: 4"])])
    manager.add_rest(site.node, "--rest-url", manager.endpoint("rest") + "/sma")
    check_equal("the copies", {mid: (one["state"], one["id"]) for mid, one in site.copies().items()},
                {1: ("found", 61), 2: ("found", 62), 3: ("guessed", 63), 4: ("guessed", 64)})


def test_a_copy_tells_when_it_leaves(site: Site) -> None:
    site.log({1: HELD, 2: HELD.replace("Policy", "Outbreak"), 3: SPAM})
    site.state(zone="+09:00", quarantined=[row(1), row(2, "Outbreak", exit=START_S + 7200), row(3, "")])
    times = [(START_S + 10 * 86400) * 1000, (START_S + 7200) * 1000, 0]
    for denied, actions in (([], ["delete", "release", ""]), (["config"], [""] * 3)):
        site.state(denied=denied)
        check_equal("exits", [(one.get("exit_ms", 0), one.get("exit_action", ""))
                              for _, one in sorted(site.copies().items())], list(zip(times, actions)))


def test_headers_are_shown_without_the_body(site: Site) -> None:
    site.log({1: HELD, 2: SPAM, 3: HELD})
    odd = ["Reply-To: <br><br>&lt; 請求 \x1b[2J\u202e"]
    site.state(quarantined=[row(1, headers=odd), row(2, "", headers=odd), row(3, headers=["X: " + "長" * 400000])])
    asked = {mid: {key: one[key] for key in ("search", "id", "generation")} for mid, one in site.copies().items()}
    for mid in (1, 2):
        check_equal("the headers", site.node.call("quarantine.headers", asked[mid], 60)["headers"],
                    "Received: from mail.sender.example ([192.0.2.1])\n  by esa.example with ESMTP\n"
                    f"X-IronPort-MID: {mid}\nFrom: Some Body <{SENDER}>\nTo: u{mid}@corp.example\n"
                    f"Subject: {SUBJECT}\nReply-To: <br><br>&lt; 請求 \ufffd[2J\ufffd\n")
    check(site.node.call("quarantine.headers", asked[3], 60)["cut"], "long headers are cut")
    wait_for("the access log", lambda: "to:u2@corp.example number:2" in str(site.node.call("access.list", {})), 60)
    unnamed = {key: value for key, value in asked[1]["search"].items() if key not in ("sender", "recipient")}
    site.node.call("quarantine.headers", {**asked[1], "search": unnamed}, 60)
    people = f"appliance:{unnamed['appliance']} number:1 from:{SENDER} to:u1@corp.example"
    wait_for("its people", lambda: people in str(site.node.call("access.list", {"text": "u1@corp.example"})), 60)
    for wrong in ({"id": 3}, {"id": 0}, {"generation": asked[1]["generation"] + 1}):
        with pytest.raises(RpcError):
            site.node.call("quarantine.headers", {**asked[1], **wrong}, 60)


def test_a_message_beyond_the_first_page_is_deleted(site: Site) -> None:
    site.state(quarantined=[row(mid, "") for mid in MANY])
    newest = site.node.call("quarantine.search", {"quarantine": "spam"}, 60)["messages"][0]
    done = site.node.call("quarantine.delete", {"search": {"quarantine": "spam", "appliance": "mx"}, "id": 1000,
                                                "generation": newest["generation"], "reason": "why"}, 60)
    contains(done["title"], "MID 1000")
    check_equal("deleted", site.state()["deleted"], [1000])
