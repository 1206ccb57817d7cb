"""What comes of a call to the cloud or a gateway is a code with values, beside its English.

SPDX-License-Identifier: Apache-2.0
"""
import time

from testenv.appliance import Appliance
from testenv.cloud import Cloud
from testenv.cluster import Node, World
from testenv.wait import check_equal

DICTIONARIES: dict[str, dict[str, list[str]]] = {"machine": {"muster_senders": [], "muster_urls": []}}


def said(coded: dict) -> tuple[str, dict[str, object]]:
    """The code, and each value by its name. That of a cause is its code."""
    return coded["code"], {one["name"]: one.get("code") or one.get("count") or one["text"]
                           for one in coded.get("values", [])}


def block(node: Node) -> dict:
    return node.call("dictionary.add", {"observable": {"type": "domain", "value": "evil.example"}, "reason": "why"}, 60)


def release(node: Node, appliance: Appliance, mid: int) -> dict:
    appliance.state(quarantined=[{"quarantine": "Policy", "mid": 8, "esa_mid": mid, "sender": "a@evil.example",
                                  "recipients": ["ann@corp.example"], "subject": "Pay",
                                  "received": int(time.time()) - 600}])
    search = {"quarantine": "Policy", "appliance": appliance.name}
    (found,) = node.call("quarantine.search", search, 60)["messages"]
    return node.call("quarantine.release",
                     {"search": search, "id": 8, "generation": found["generation"], "reason": "why"}, 60)


def test_a_gateway_refuses(world: World, node: Node, appliance: Appliance) -> None:
    other = Appliance(world, "esa2", "MX2")
    for gateway in (appliance, other):
        gateway.state(dictionaries=DICTIONARIES)
        gateway.add_rest(node)
    other.state(dictionaries={"machine": {}})
    block(node)
    node.stop()
    node.start()
    (action,) = node.call("pivot.actions")["actions"]
    check_equal("the English", action["error"],
                "done on 1 of 2 gateways; esa2: it has no dictionary muster_senders: create it and its filter")
    check_equal("at the gateway", said(action["outcomes"][1]["error_coded"]),
                ("listing_not_set_up", {"why": "listing_no_dictionary", "why.dictionary": "muster_senders"}))
    check_equal("in all", said(action["error_coded"]),
                ("remedy_partly_done", {"done": 1, "total": 2, "appliance": "esa2", "why": "listing_not_set_up",
                                        "why.why": "listing_no_dictionary", "why.why.dictionary": "muster_senders"}))


def test_the_cloud_refuses(node: Node, cloud: Cloud) -> None:
    def client() -> dict:
        node.call("credentials.verify", {"name": "main"}, 60)
        return node.call("credentials.list")["credentials"][0]

    node.world.muster(node, "credentials", "add", "main", "--client-id", "late", "--region", "AMERICAS",
                      "--password-file", "-", secret="a-password")
    check_equal("the stored error", said(client()["error_coded"]), ("oauth_client_unknown", {"region": "AMERICAS"}))
    causes = [said(one)[1].get("reason") for one in node.status()["problems"] if "client id" in one["what"]]
    check_equal("the cause of the problem", causes, ["oauth_client_unknown"])
    cloud.add_client("late", "a-password")
    check_equal("the code ends with the error", client().get("error_coded"), None)
