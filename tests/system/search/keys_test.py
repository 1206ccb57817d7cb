"""A mailed link and the click on it meet in searches, counts and cases, however each is spelled.

SPDX-License-Identifier: Apache-2.0
"""
import json
from typing import Any

import pytest

from testenv.cloud import Cloud
from testenv.cluster import Cluster, Node, World
from testenv.wait import check_equal, wait_for

START_MS = 1_767_225_600_000
LINK = "https://xn--bcher-kva.example/sso"
COMMON = {"serial": "S", "revision": START_MS, "start_ms": START_MS, "last_ms": START_MS, "disposition": "delivered"}
MAIL = {**COMMON, "mid": 1, "sender": "bounce@bulk.example", "from": "Ștefan Lee <ceo@shop.example>",
        "policy": "Finance", "message_id": "<1@bulk.example>", "attachments": [{"name": "Invoice 7.PDF"}],
        "observables": [{"type": "url", "value": "https://bücher.example/sso"}]}
CLICK = {**COMMON, "mid": 0, "icid": 2, "direction": "web",
         "request": {"user": "CORP\\user1@AD", "method": "GET", "url": "https://xn--bcher-kva.example:443/sso"},
         "observables": [{"type": "url", "value": "https://xn--bcher-kva.example:443/sso"}]}
QUESTIONS = [("url", "https://BÜCHER.example:443/sso", 2), ("url", LINK, 2), ("from", "ceo@shop.example", 1),
             ("from", "ȘTEFAN", 1), ("from", "bounce@bulk.example", 0), ("file", "invoice 7.pdf", 1),
             ("policy", "finance", 1), ("sender_domain", "bulk.example", 1), ("user", "user1", 1),
             ("user", "CORP\\user1@AD", 1), ("user", "corp", 0)]


@pytest.fixture
def node(world: World, cloud: Cloud) -> Node:
    """A standalone node with the mail and the click."""
    cluster = Cluster(world, 1, cloud)
    cluster.start()
    cluster.leader().call("records.submit", {"records": [MAIL, CLICK]})
    return cluster.nodes[0]


def test_searches_and_counts_find_each_spelling(node: Node) -> None:
    for key, value, count in QUESTIONS:
        found = json.loads(node.muster("records", "search", key, value, "-o", "json"))
        check_equal(f"found by {key} {value}", len(found.get("records", [])), count)
        counted = node.call("report.count", {"key": key, "value": value})["count"]
        check_equal(f"counted by {key} {value}", counted, count)


def test_a_case_holds_one_spelling(node: Node) -> None:
    def change(method: str, kind: str, value: str) -> dict[str, Any]:
        return node.call(method, {"case": "1", "observables": [{"type": kind, "value": value}]})

    node.call("case.new", {"title": "phishing"})
    change("case.add", "url", "https://bücher.example:443/sso")
    change("case.add", "email_messageid", "<1@bulk.example>")
    check_equal("the other spelling is known", change("case.add", "url", LINK).get("known"), 1)

    def counted() -> bool:
        held = node.call("case.show", {"case": "1"})["observables"]
        return {one["value"]: one.get("messages") for one in held} == {LINK: 2, "1@bulk.example": 1}
    wait_for("the case holds one form, and counts both", counted)
    for text in ("https://bücher.example:443/sso", "<1@bulk.example>"):
        check_equal(f"cases with {text}", len(node.call("case.list", {"text": text}).get("cases", [])), 1)
