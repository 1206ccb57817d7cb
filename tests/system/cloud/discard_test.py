"""A full export queue is emptied as its refusal advises, and the discarded records never reach the cloud.
Without an export the queue is never full.

SPDX-License-Identifier: Apache-2.0
"""
import pathlib
import time

from testenv.cluster import Cluster, World
from testenv.feed import Feed, write
from testenv.log_lines import DELIVERED, HELD, START_S, bare_lines, lines, stamped
from testenv.rpc import RpcError
from testenv.wait import Failure, check, check_equal, wait_for

OUTBOX_MAX = 4500  # More than one step discards.
BATCH = 500
AT_MS = START_S * 1000  # Retention distrusts a date that is over ten years old.
DISCARD = ("export", "discard-pending")


def records(first: int, count: int) -> dict[str, object]:
    return {"deadline_ms": 60_000,
            "records": [{"serial": "S", "mid": mid, "revision": 1, "start_ms": AT_MS, "last_ms": AT_MS,
                         "disposition": "delivered", "sender": "ann@a.example"} for mid in range(first, first + count)]}


def balance(cluster: Cluster) -> list[int]:
    export = cluster.call("export.status")
    return [export["delivered"], export["pending"], export["discarded"]]


def stall_feed(cluster: Cluster) -> None:
    """A feed that has to wait says why."""
    mail = write(pathlib.Path(cluster.world.directory, "mail"), stamped(AT_MS / 1000, bare_lines(5)))
    feed = Feed(cluster.nodes[0]).start("stalled", "--serial", "F", "--give-up-after", "0", mail)
    feed.says("discard-pending")
    feed.process.terminate()  # It ends after the answer to a request under way.
    feed.wait()


def full_queue(cluster: Cluster) -> None:
    node = cluster.nodes[0]
    cluster.call("export.enable", {"all": True})
    for first in range(1, OUTBOX_MAX, BATCH):
        cluster.call("records.submit", records(first, BATCH))
    check("new mail is not being stored" in node.muster("status"), "status says that the queue is full")
    try:
        node.call("records.submit", records(5000, 1), timeout_s=90)
        raise Failure("a full queue took a record")
    except RpcError as refusal:
        check("muster export discard-pending" in str(refusal), f"the remedy is missing: {refusal}")
    stall_feed(cluster)

    check("4,500" in node.muster(*DISCARD, expect=2), "the question says how many records wait")
    check_equal("without a yes", balance(cluster), [0, OUTBOX_MAX, 0])
    check(node.muster(*DISCARD, "--yes").startswith("4500 discarded"), "the answer counts all steps")
    check_equal("with a yes", balance(cluster), [0, 0, OUTBOX_MAX])
    check("no records are pending" in node.muster(*DISCARD, "--yes"), "a repeat finds nothing")
    check_equal("lines of the audit", node.muster("audit", "list").count("up to 4500"), 2)
    check('"discarded"' in node.muster("records", "search", "mid", "7", "-o", "json"), "search finds the record")


def failing_export(cluster: Cluster) -> None:
    """The exporter holds a bundle that it would send again."""
    cluster.call("records.submit", records(5000, 3))
    cluster.cloud.fault(path="/ctia/bundle/import", count=1000, action="status", status=503)
    cluster.add_credentials()
    cluster.call("export.enable", {"all": True})
    wait_for("the cloud fails", cluster.cloud.fired, 120)
    cluster.nodes[0].muster(*DISCARD, "--yes")
    cluster.cloud.clear_faults()
    cluster.call("records.submit", records(6000, 2))
    wait_for("new records are exported", lambda: balance(cluster) == [2, 0, OUTBOX_MAX + 3], 120)
    # The three of a bundle that was on its way may still arrive.
    check(2 <= len(cluster.cloud.external_ids()) <= 5, "the cloud has none of the first records")


def test_a_full_queue_is_discarded(world: World) -> None:
    cluster = Cluster(world, 1, outbox_max=OUTBOX_MAX)
    cluster.form()
    full_queue(cluster)
    failing_export(cluster)


def test_a_discarded_message_is_not_sent_when_it_changes(world: World) -> None:
    def part(mid: int, subject: str, after_ms: int, **more: object) -> dict[str, object]:
        return {"serial": "S", "mid": mid, "revision": AT_MS + after_ms, "start_ms": AT_MS, "last_ms": AT_MS + after_ms,
                "started": True, "complete": True, "disposition": "delivered", "sender": "eve@evil.example",
                "subject": subject, **more}
    cluster = Cluster(world, 1)
    cluster.form()
    cluster.add_credentials()
    cluster.call("records.submit", {"records": [part(1, "Old secret", 0), part(2, "Old secret", 0)]})
    cluster.nodes[0].muster(*DISCARD, "--yes")
    cluster.cloud.post("/transcript", {})
    cluster.call("export.enable")
    virus, week_ms = ["antivirus positive 'EICAR'"], 7 * 86_400_000
    cluster.call("records.submit", {"records": [
        part(1, "Old secret", 1000, verdicts=virus),
        part(2, "Reused MID", week_ms, start_ms=AT_MS + week_ms, verdicts=virus)]})
    wait_for("nothing is pending", lambda: balance(cluster)[1] == 0, 60)
    check_equal("exported, pending, discarded", balance(cluster), [1, 0, 3])
    sent = cluster.cloud.json("/transcript")["transcript"]
    check_equal("in the cloud", ["Old secret" in sent, "Reused MID" in sent], [False, True])
    check_equal("its state", cluster.call("records.search", {"key": "mid", "value": "1"})["records"][0]["fate"],
                "discarded")


def test_nor_is_a_copy_of_a_discarded_message_sent(world: World) -> None:
    cluster, began_s = Cluster(world, 1), int(time.time()) - 3600
    cluster.form()
    cluster.add_credentials()
    node = cluster.leader()
    Feed(node).mail("MX", lines(1, "ann", HELD, subject="Old secret"), began_s)
    node.muster(*DISCARD, "--yes")
    cluster.cloud.post("/transcript", {})
    cluster.call("export.enable")
    Feed(node).mail("MX", ["MID 1 released from all quarantines", "MID 1 antivirus positive 'Troj/A'",
                           "MID 1 rewritten to MID 2 by antivirus", "Message finished MID 1 done",
                           *DELIVERED.format(mid=2).splitlines(), "Message finished MID 2 done"], began_s + 600)
    wait_for("nothing is pending", lambda: balance(cluster)[1] == 0, 60)
    check("Old secret" not in cluster.cloud.json("/transcript")["transcript"], "the copy was sent")
    check_equal("the copy's state", cluster.call("records.search", {"key": "mid", "value": "2"})["records"][0]["fate"],
                "discarded")


def test_without_an_export_the_queue_is_never_full(world: World) -> None:
    """Nothing is refused and the oldest records go. Those that are left can be exported later."""
    cluster = Cluster(world, 1, outbox_max=1000, records_max=1000)
    cluster.form()
    wait_for("the leader has set the limit", lambda: cluster.call("export.status")["outbox_max"] > OUTBOX_MAX)
    for first in range(1, 3000, BATCH):
        cluster.call("records.submit", records(first, BATCH))
    wait_for("the oldest records are deleted", lambda: balance(cluster) == [0, 1000, 2000], 60)
    check_equal("problems of the export", [one for one in cluster.call("cluster.status").get("problems", [])
                                           if one["about"] == "export"], [])
    cluster.add_credentials()
    cluster.call("export.enable", {"all": True})
    wait_for("the rest is exported", lambda: balance(cluster) == [1000, 0, 2000], 120)
    check_equal("sightings in the cloud", len(cluster.cloud.external_ids()), 1000)
