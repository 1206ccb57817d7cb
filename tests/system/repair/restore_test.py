"""A restored cluster does nothing outside, and deletes nothing, until an administrator has resumed it.

The snapshot has a backlog with subjects, access to a gateway, and old mail whose deletion is confirmed.

SPDX-License-Identifier: Apache-2.0
"""
import os
import time

from testenv.appliance import Appliance
from testenv.cloud import SCOPES
from testenv.cluster import PASSING, Cluster, Node, World
from testenv.ledger import record
from testenv.rpc import RpcError
from testenv.stored import kept, submit_mail
from testenv.wait import check, check_equal, wait_for

EXIT_USAGE, EXIT_REFUSED = 2, 3
SUBJECT = "Merger with Acme"
LINK = "https://app.example/reset?token=7"
BACKLOG = 30
OLD_MAIL = 600
SETTINGS = (f"export_pending {BACKLOG + OLD_MAIL}", "export_omitted nothing", "mail_days 14", "appliances esa1",
            "users former", "api_tokens soar", "watches payroll")
LISTING = ("blocklist", "add", "bad@evil.example", "--reason", "phishing", "--yes")


def topics(node: Node) -> set[str]:
    return {problem.get("topic", "") for problem in node.call("cluster.status").get("problems", [])}


def save(cluster: Cluster, gateway: Appliance) -> tuple[str, str]:
    node = cluster.leader()
    path, key = (os.path.join(cluster.world.directory, name) for name in ("snapshot", "key"))
    node.muster("cluster", "recovery-key", key)
    node.muster("watch", "add", "payroll", "subject:payroll")
    node.muster("export", "pause")
    node.muster("retention", "set", "mail", "14", "--yes")
    node.muster("user", "add", "former", "viewer", "--directory", node.directory)
    node.muster("api", "token", "create", "soar", "viewer")
    gateway.state(dictionaries={"machine": {"muster_senders": [], "muster_urls": []}})
    gateway.add_rest(node)
    now_ms = int(time.time()) * 1000
    node.call("records.submit", {"records": [
        {**record("ESA-1", mid), "subject": SUBJECT, "start_ms": now_ms, "last_ms": now_ms, "revision": now_ms}
        for mid in range(1, BACKLOG + 1)]})
    submit_mail(cluster, 1, OLD_MAIL, 30)
    node.muster("retention", "confirm", "--yes")
    cluster.cloud.fault(path="/ctia/bundle/import", action="status", status=503, count=0)
    node.muster("export", "resume")
    node.muster("snapshot", "save", path)
    node.kill()
    cluster.cloud.clear_faults()
    return path, key


def restore(cluster: Cluster, path: str, key: str) -> Node:
    node = Node(cluster.world, "n", cluster.cloud, export_interval_ms=100, appliance_look_s=1)
    node.start()
    cluster.wait_standalone(node)
    restoring = ("snapshot", "restore", path, "--recovery-key-file", key)
    told = " ".join(node.muster(*restoring).split())
    for words in ("stay paused until `muster cluster resume`", *SETTINGS):
        check(words in told, f"the dry run does not show {words}: {told}")
    node.muster(*restoring, "--yes")
    cluster.nodes = [node]
    wait_for("it leads, and is paused", lambda: "restored" in topics(node), 60, PASSING)
    return node


def check_refusals(node: Node) -> None:
    for words in (("export", "resume"), LISTING):
        check("muster cluster resume" in node.muster(*words, expect=EXIT_REFUSED), f"{words} names the way out")
    for method in "relay.ask", "pivot.act":
        try:
            node.call(method, {})
            said = "nothing"
        except RpcError as refusal:
            said = refusal.message
        check("[paused]" in said, f"{method} answers {said}")


def check_pause(cluster: Cluster, gateway: Appliance, node: Node) -> None:
    """It outlasts a restart and a confirmed plan. The plan's problem shows that the workers have had their turn."""
    seen = gateway.state()["requests"]
    cluster.cloud.post("/transcript", {})
    node.call("case.new", {"observables": [{"type": "url", "value": LINK}]})
    (verdict,) = node.call("pivot.verdicts", {"observables": [{"type": "url", "value": LINK}],
                                              "links": True})["verdicts"]
    check("disposition" not in verdict or not verdict["disposition"], f"a verdict was asked for: {verdict}")
    node.stop()
    node.start()
    wait_for("the plan is unconfirmed again", lambda: {"restored", "expired:S"} <= topics(node), 60, PASSING)
    node.muster("retention", "confirm", "--yes")
    wait_for("the plan is confirmed", lambda: "expired:S" not in topics(node))
    check_refusals(node)
    export = node.call("export.status")
    check_equal("the export", (export["paused"], export["delivered"]), (True, 0))
    check_equal("what is kept", kept(node)["mail"], BACKLOG + OLD_MAIL)
    check_equal("calls at the gateway", gateway.state()["requests"], seen)
    sent = cluster.cloud.get("/transcript")
    check("app.example" not in sent and "bundle/import" not in sent, f"the cloud got {sent[:1000]}")


def check_resuming(cluster: Cluster, node: Node) -> None:
    asked = " ".join(node.muster("cluster", "resume", expect=EXIT_USAGE).split())
    for words in (*SETTINGS, f"due {OLD_MAIL} mail records"):
        check(words in asked, f"it does not show {words}: {asked}")
    node.muster("export", "omit", "subjects")
    cluster.cloud.post("/transcript", {})
    check("resumed" in node.muster("cluster", "resume", "--yes"), "it resumes")
    wait_for("the backlog is sent", lambda: node.call("export.status")["pending"] == 0, 60)
    wait_for("the old mail goes", lambda: kept(node)["mail"] == BACKLOG, 60)
    sent = cluster.cloud.get("/transcript")
    check("@host" in sent and SUBJECT not in sent, "the cloud has the senders, and no subject")
    node.muster(*LISTING)
    check("restored" not in topics(node), "the problem ends")
    check("not paused" in node.muster("cluster", "resume"), "a second time changes nothing")
    check("resumed the cluster after a restore" in node.muster("audit", "list"), "the audit log tells")


def test_nothing_happens_until_it_is_resumed(world: World) -> None:
    gateway = Appliance(world, "esa1", "ESA-1")
    cluster = Cluster(world, 1)
    cluster.form()
    cluster.register()
    cluster.add_credentials()
    node = restore(cluster, *save(cluster, gateway))
    check_pause(cluster, gateway, node)
    check_resuming(cluster, node)


def test_the_limit_waits_after_resuming(world: World) -> None:
    """What has arrived during the pause does not push the restored mail out at once."""
    cluster = Cluster(world, 1)
    cluster.form()
    node = cluster.leader()
    path, key = (os.path.join(cluster.world.directory, name) for name in ("snapshot", "key"))
    node.muster("cluster", "recovery-key", key)
    submit_mail(cluster, 1, 900, 60)
    node.muster("snapshot", "save", path)
    node.kill()
    node = Node(cluster.world, "n", cluster.cloud, records_max=1000)
    node.start()
    cluster.wait_standalone(node)
    node.muster("snapshot", "restore", path, "--recovery-key-file", key, "--yes")
    cluster.nodes = [node]
    for batch in range(3):
        submit_mail(cluster, 20001 + 1000 * batch, 1000, 20 - batch)
    node.muster("cluster", "resume", "--yes")
    wait_for("the surplus waits", lambda: "deletion:records_max:mail" in topics(node), 60)
    check_equal("what is kept", kept(node)["mail"], 3900)


def test_a_pending_deregistration_waits(world: World) -> None:
    """It was completed after the snapshot, and the relay was registered again."""
    cluster = Cluster(world, 1)
    cluster.form()
    node, cloud = cluster.nodes[0], cluster.cloud
    path, key = (os.path.join(world.directory, name) for name in ("snapshot", "key"))
    cloud.add_client("cid", "pw-123456", scopes=f"{SCOPES} integration")
    node.muster("credentials", "add", "main", "--client-id", "cid", "--region", "AMERICAS", "--password-file", "-",
                secret="pw-123456")
    node.muster("registration", "enable", "AMERICAS", "--through", "relay", "--url",
                f"https://127.0.0.1:{world.free_port()}")
    node.muster("cluster", "recovery-key", key)
    node.muster("registration", "register", "--yes")
    cloud.fault(path="/iroh/iroh-int/module-instance", action="status", status=503, count=0)
    world.muster(node, "--timeout", "1", "registration", "deregister", "--yes")
    cluster.wait_registration("deregistering")
    node.muster("snapshot", "save", path)
    cloud.clear_faults()
    cluster.wait_registration("enabled")
    node.muster("registration", "register", "--yes")
    node.kill()

    heir = Node(world, "heir", cloud)
    heir.start()
    cluster.wait_standalone(heir)
    heir.muster("snapshot", "restore", path, "--recovery-key-file", key, "--yes")
    cluster.nodes = [heir]
    wait_for("it is paused", lambda: "restored" in topics(heir), 60, PASSING)
    check("deregistering" in heir.muster("cluster", "resume", expect=EXIT_USAGE), "the question names it")
    check("withholds" in world.muster(heir, "pivot", "menu", LINK)[2], "a link counts as withheld")
    check_equal("the state", cluster.registration()["state"], "deregistering")
    heir.muster("registration", "deregister", "--forget", "--yes")
    heir.muster("cluster", "resume", "--yes")
    check_equal("modules in the cloud", sum(one["enabled"] for one in cloud.json("/instances")["instances"].values()
                                            if "url" in one.get("settings", {})), 1)
    check("may have missed" in world.muster(heir, "registration", "register")[2], "registering warns first")


def test_a_removed_node_is_not_rebuilt(world: World) -> None:
    cluster = Cluster(world, 2)
    cluster.form(voters=1)
    leader, (other,) = cluster.leader(), cluster.followers()
    check("already_member" in other.muster("cluster", "init", "second", expect=EXIT_REFUSED), "a follower knows")
    other.stop()
    leader.muster("cluster", "remove", other.name, "--force", "--yes")
    other.settings["election_timeout_ms"] = 60000  # It asks only for the check, and so still has its data.
    other.start()
    other.muster("cluster", "reset", "--check")
    check("cluster reset" in world.muster(other, "cluster", "rebuild", "--yes")[2], "the refusal names the way out")
    check(not other.call("node.status")["suspended"], "its data can still be read")
