"""`muster doctor --report` tells what differed, and holds none of the values that are planted in its sources.

SPDX-License-Identifier: Apache-2.0
"""
import json
import pathlib
import re

from testenv.appliance import PASSWORD, Appliance
from testenv.cloud import Cloud
from testenv.cluster import Cluster, Node, World
from testenv.feed import Feed
from testenv.log_lines import START_S, bare_lines, stamped
from testenv.wait import check_equal, contains, wait_for

# An address, a name, a subject in small letters, a password, an IP address, a telephone number, and Japanese.
PLANTED = "taro.yamada@larkfield.example Nora Lind; layoffs zurich swordfish 203.113.77.91 5550142 山田太郎 請求書"
UNKNOWN_LINES = ["MID 7 RID 0 Destination: <taro.yamada@larkfield.example>", f"MID 7 Title {PLANTED}",
                 "MID 7 Title 'Nora's password expired'", PLANTED]


def planted_in(text: str) -> list[str]:
    return [word for word in re.findall(r"\w{3,}", PLANTED) if word.lower() in text.lower()]


def report(node: Node, *options: str) -> str:
    path = pathlib.Path(node.world.directory, "report.txt")
    contains(node.world.muster(node, "doctor", "--report", str(path), *options)[2], f"Wrote {path}.")
    text = path.read_text(encoding="ascii")
    print(text)
    check_equal("planted values", planted_in(text), [])
    check_equal("secrets", [one for one in (PASSWORD, Cluster.PASSWORD, Cluster.CLIENT_ID) if one in text], [])
    return text


def test_an_appliance_differs(world: World, node: Node) -> None:
    gateway = Appliance(world, "zurich", "5550142-MX")
    gateway.add_rest(node, "--host", gateway.endpoint("ssh"), "--host-key", gateway.endpoint("host_key"))
    keys = {PLANTED: 1, "swordfish": None, f"\n= {PLANTED}": True}
    gateway.state(user_key=node.call("appliance.access")["public_key"], host="mx.larkfield.example", fault="numbered",
                  dictionaries={"machine": {"muster_senders": []}},
                  banner=f"Last login: Mon Aug 31 from 203.113.77.91\nCall {PLANTED}\n",
                  rest_body=json.dumps({"data": [{"id": 7, "attrs": {"subject": "password expired"}}], "meta": keys}))
    check = ("appliance", "login", "check", gateway.name)
    contains(node.muster(*check, expect=3), "it asked a question: What would you like to do? 1. Switch modes",
             "was not understood (GET /quarantine/messages, HTTP 200)", "Add --transcript")
    transcript = node.muster(*check, "--transcript", expect=3)
    text = report(node)
    contains(text, "cloud: unknown [no-region]")
    for told in (transcript, text):
        contains(told, "= GET /config/dictionaries/...: HTTP 200\n", "{data: [{id: number, attrs: {subject: string}}]",
                 "> cloudserviceconfig\n", "< What would you like to do?\n")
        check_equal("banners and values", re.findall("Last login|Call |Welcome|expired", told), [])

    gateway.state(fault="", verbs=["FETCHCERTIFICATE"], rest_fault="403",
                  rest_body=json.dumps({"error": {"message": f"No access for {PLANTED}"}}))
    contains(report(node), "FETCHCERTIFICATE", "= GET /health: HTTP 403\n", "No access for xxxx.xxxxxx@")

    gateway.state(rest_fault="", rest_body=json.dumps({"data": {f"山田{i}": [[[{}]]] for i in range(500)}}))
    contains(report(node), "...\n", "> cloudserviceconfig\n")

    gateway.state(rest_fault="401")
    node.muster(*check, expect=3)
    gateway.state(requests=[])
    contains(report(node), "Not gathered: logins are stopped", "REST: stopped")
    check_equal("requests after a refused login", gateway.state()["requests"], [])


def test_a_gateway_has_its_dialogue_beside_an_sma(world: World, node: Node) -> None:
    gateway, sma = Appliance(world, "mx", "MX"), Appliance(world, "sma", "SMA1")
    gateway.add_rest(node, "--host", gateway.endpoint("ssh"), "--host-key", gateway.endpoint("host_key"))
    gateway.state(user_key=node.call("appliance.access")["public_key"])
    sma.state(product="sma")
    sma.add_rest(node, "--rest-url", sma.endpoint("rest") + "/sma")
    checked = node.world.muster(node, "appliance", "login", "check", "mx", "--transcript")
    for told in (checked[1] + checked[2], report(node)):
        contains(told, "= GET /config/dictionaries", "> cloudserviceconfig\n")


def refuse_export(world: World, cloud: Cloud, reason: str, **fault: str) -> Node:
    cluster = Cluster(world, 1, cloud)
    cluster.form()
    (node,) = cluster.nodes
    Feed(node).mail("MX1", [line for mid in range(1, 21) for line in bare_lines(mid)])
    cloud.fault(action="entity_error", external_id_prefix="muster-", count=0, **fault)
    cluster.add_credentials()
    cluster.call("export.enable", {"all": True})
    wait_for("the export shows the cloud's reason", lambda: reason in node.muster("export", "status"))
    return node


def test_the_cloud_refuses_every_record(world: World, cloud: Cloud) -> None:
    node = refuse_export(world, cloud, "Entity validation Error")
    contains(report(node), "Entity validation Error: - failed", "Not gathered: this leader has finished no")
    cloud.fault(action="status", status=400, body="json", path="/iroh/iroh-enrich", count=0)
    world.muster(node, "cloud", "check", "--yes")
    contains(report(node), "differs  400 ")


def test_the_cloud_quotes_a_record(world: World, cloud: Cloud) -> None:
    node = refuse_export(world, cloud, "山田太郎", error_type=f"bad {PLANTED}")
    contains(report(node), "bad xxxx.xxxxxx@")


def test_log_lines_with_and_without_a_node(world: World, node: Node) -> None:
    spool = pathlib.Path(world.directory, "larkfield")
    spool.mkdir()
    lines = stamped(START_S, [*bare_lines(1), *bare_lines(2), *UNKNOWN_LINES]).splitlines()
    (spool / "syslog.@20260302T100000.123").write_text(
        "".join(f"<22>{line[4:19]} zurich mail_logs: {line[25:]}\n" for line in lines))
    shown = (f"4 of {len(lines)} were not", "1  MID 0 RID 0 Destination: <xxxx.xxxxxx@xxxxxxxxx.xxxxxxx>\n",
             "Title 'xxxx'x xxxxxxxx xxxxxxx'")
    contains(report(node, "--log", str(spool)), *shown)
    check_equal("stored records", node.call("export.status")["produced"], 0)
    node.stop()
    contains(report(node, "--log", str(spool)), *shown, "== Export ==\nNot gathered: the node cannot be reached")
    contains(report(node, "--log", str(spool / "yamada")), "Not gathered: no log could be read")
    contains(node.muster("doctor", "--report", str(spool), expect=1), "Is a directory")


def test_a_log_is_not_overwritten(world: World, node: Node) -> None:
    log = pathlib.Path(world.directory, "mail.current")
    log.write_text("Evidence\n")
    contains(node.muster("doctor", "--report", str(log), expect=2), "is no earlier report", "--log")
    assert log.read_text() == "Evidence\n"
