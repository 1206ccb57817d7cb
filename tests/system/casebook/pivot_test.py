"""The pivot menu on real nodes: asked through any member, answered by the leader; a response action happens once at
most, also when its answer is lost or the leader dies within it.

SPDX-License-Identifier: Apache-2.0
"""
import json
import threading

from testenv.cluster import PASSING, Cluster
from testenv.rpc import RpcError
from testenv.wait import Failure, check, wait_for

TRIGGER = "/iroh/iroh-response/respond/trigger/"
DOMAIN = {"type": "domain", "value": "sender.example"}
UNKNOWN = 7  # Of the errors in docs/reference/rpc.md.


def executions(cluster):
    return len(cluster.cloud.json("/executions")["executions"])


def told(node, *arguments, **options):
    return json.loads(node.muster("-o", "json", *arguments, **options))


def newest(cluster):
    return cluster.call("pivot.actions")["actions"][0]


def questions(cluster, node):
    text = "see hxxp://sender[.]example/a and 10.0.0.1"
    found = told(node, "pivot", "find", secret=text)["found"]
    check([one["value"] for one in found] == ["http://sender.example/a", "sender.example", "10.0.0.1"],
          f"found: {found}")
    path = f"{node.directory}/saved.eml"
    with open(path, "w", encoding="utf-16") as file:
        file.write(f"Grüße, {text}")
    check(told(node, "pivot", "find", path)["found"] == found, "a mail in UTF-16 gives other observables")
    check(not cluster.cloud.requests("/iroh/iroh-inspect/inspect"), "the text left the cluster")
    found = told(node, "pivot", "find", "--cloud", secret=text)["found"]
    check(len(found) >= 3 and len(cluster.cloud.requests("/iroh/iroh-inspect/inspect")) == 1,
          f"with the cloud: {found}")

    cluster.cloud.post("/modules", {"verdicts": {"sender.example": [2, 1]},
                                    "refs": [{"module": "Bad\u001b[2J", "url": "javascript:alert(1)"}]})
    verdicts = told(node, "pivot", "verdicts", "sender[.]example", "10.0.0.1")["verdicts"]
    check((verdicts[0]["disposition"], verdicts[0]["say"], verdicts[0]["sources"]) == ("malicious", 1, 2),
          f"{verdicts}")
    check(verdicts[1]["why"] == "internal", f"{verdicts}")
    check("malicious" in node.muster("pivot", "verdicts", "sender.example"), "in words")
    menu = told(node, "pivot", "menu", "sender.example")
    check([link["module"] for link in menu["links"]] == ["Talos Intelligence"] and menu["faults"], f"{menu}")
    check(menu["investigate_url"] == "https://xdr.us.security.cisco.com/investigate?q=sender.example", f"{menu}")
    shown = node.muster("pivot", "menu", "sender.example")
    check("\x1b" not in shown, "a module moves the cursor")
    check("muster blocklist add" in shown, "the menu names the gateways' dictionaries")
    check("muster quarantine release" in shown, "the menu names the way to held messages")
    check("phishing" in node.muster("pivot", "observe", "sender.example"), "what sources say")
    cluster.cloud.fault(family="visibility", path="/iroh/iroh-enrich/refer/observables", action="status", status=400)
    check("No links were received" in node.muster("pivot", "menu", "unasked.example"), "a failed call is no answer")
    cluster.cloud.clear_faults()
    node.muster("pivot", "verdicts", "nonsense", expect=2)
    return menu["actions"][0]["action"]


def actions(cluster, node, action):
    act = ("pivot", "act", "sender.example", action, "--yes", "--reason")
    check(told(node, *act, "phishing of May")["state"] == "done", "an action")
    node.muster(*act, "", expect=2)
    node.muster("pivot", "act", "sender.example", "no such", "--yes", "--reason", "x", expect=3)
    node.muster("domain", "set", "corp.example")
    said = node.muster("pivot", "act", "www.corp.example", action, "--yes", "--reason", "x", expect=3)
    check("your own domain" in said, "an action on an own domain")
    check(executions(cluster) == 1, "one execution")
    line = told(node, "audit", "list", "--method", "action_ask")["lines"][-1]
    check(line["comment"] == "phishing of May" and line["target"] == "Block this domain: sender.example", f"{line}")
    check("phishing of May" in node.muster("pivot", "actions"), "the list of actions")

    params = {"observable": DOMAIN, "module": "Umbrella", "action": action, "reason": "again",
              "request_id": b"0123456789abcdef"}
    first = node.call("pivot.act", params)
    check(node.call("pivot.act", params) == first and executions(cluster) == 2, "the same request twice")

    cluster.cloud.fault(family="visibility", path=TRIGGER, action="close_after_apply", count=1)
    node.muster("pivot", "act", "sender.example", action, "--yes", "--reason", "lost", expect=6)
    check(executions(cluster) == 3 and newest(cluster)["state"] == "unknown", f"a lost answer: {newest(cluster)}")


def leader_dies(cluster, action):
    """The module works, and its leader is gone: the next one says that nobody knows, and asks for nothing."""
    leader = cluster.leader()
    other = next(node for node in cluster.nodes if node is not leader)
    errors = []

    def act():
        try:
            other.call("pivot.act",
                       {"observable": DOMAIN, "module": "Umbrella", "action": action, "reason": "late"}, 60)
        except RpcError as problem:
            errors.append(problem.code)
    cluster.cloud.clear_faults()
    cluster.cloud.fault(family="visibility", path=TRIGGER, action="delay", delay_ms=60000, count=1)
    asking = threading.Thread(target=act)
    asking.start()
    wait_for("the module works", cluster.cloud.fired, 30)
    leader.kill()
    asking.join()
    check(errors == [UNKNOWN], f"whoever asked was told {errors}")
    before = executions(cluster)
    wait_for("the next leader has settled it", lambda: newest(cluster)["state"] == "unknown", 30, (*PASSING, Failure))
    check(newest(cluster)["reason"] == "late" and executions(cluster) == before, f"{newest(cluster)}")


def test_questions_and_actions_through_a_follower(cluster: Cluster) -> None:
    cluster.add_credentials()
    wait_for("all know the new commands", lambda: cluster.leader().status()["level"] >= 2, 30, PASSING)
    node = cluster.followers()[0]
    action = questions(cluster, node)
    actions(cluster, node, action)
    leader_dies(cluster, action)
