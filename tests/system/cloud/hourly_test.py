"""The cloud gets one report for each finished hour with mail, whoever leads, and only with the export's permission.

SPDX-License-Identifier: Apache-2.0
"""
import json
import pathlib
import time

from testenv.cluster import Cluster, World
from testenv.stored import reports
from testenv.wait import check, check_equal, wait_for

HOUR_MS = 3_600_000
RECORDS_MAX = 1000
IMPORT = "/ctia/bundle/import"
BEGUN_MS = round(1000 * time.time()) // HOUR_MS * HOUR_MS  # No record is so near that the end of an hour matters.


def record(mid: int, hours_ago: int, **fields: object) -> dict:
    at_ms = BEGUN_MS - hours_ago * HOUR_MS
    return {"serial": "0A1B-2C3D", "mid": mid, "revision": 1, "start_ms": at_ms, "last_ms": at_ms,
            "direction": "incoming", "disposition": "delivered", "subject": "private words",
            "sender": "private@host.internal", "recipients": ["private@example.org"], "recipient_count": 1, **fields}


RECORDS = [record(1, 3), record(2, 3, verdicts=["antivirus positive"]), record(3, 3, direction=""),
           record(4, 3, direction="outgoing", verdicts=["CASE spam positive"]), record(5, 2),
           record(0, 3, icid=1, direction="web"), record(0, 5, icid=2, direction="web"), record(6, -5), record(7, 200)]


def times_logged(cluster: Cluster, words: str) -> int:
    return sum(pathlib.Path(node.log).read_text(errors="replace").count(words) for node in cluster.nodes)


def first_reports(cluster: Cluster) -> None:
    cluster.call("records.submit", {"records": RECORDS})
    cluster.add_credentials()
    waits = times_logged(cluster, "hourly reports wait")
    wait_for("some rounds pass", lambda: times_logged(cluster, "hourly reports wait") >= waits + 3)
    check_equal("imports without permission", cluster.cloud.requests(IMPORT), [])
    cluster.call("export.enable", {"all": True})
    wait_for("two hours are reported", lambda: sorted(reports(cluster)) == [1, 4])
    report = reports(cluster)[4]
    check_equal("the table", report["data"]["rows"],
                [["incoming", 1, 0, 0, 0, 1, 1], ["outgoing", 0, 0, 1, 0, 0, 0], ["all", 2, 0, 1, 0, 1, 1]])
    hour = time.strftime("%Y-%m-%dT%H:00:00", time.gmtime(BEGUN_MS / 1000 - 3 * 3600))
    check(report["observed_time"]["start_time"].startswith(hour), report)
    check_equal("who", {one["value"] for one in report["observables"]}, {node.serial for node in cluster.nodes})
    check("private" not in json.dumps(report), f"it holds something that can be omitted: {report}")


def after_failures(cluster: Cluster) -> None:
    """A late log's hour meets a cloud that stores nothing, and then the leader dies."""
    cluster.cloud.fault(action="entity_error", external_id_prefix="muster-", error_type="cluster_block_exception",
                        count=0)
    cluster.call("records.submit", {"records": [record(8, 30), record(9, 30)]})
    wait_for("a report fails twice", lambda: times_logged(cluster, "Cisco XDR confirmed") >= 2)
    cluster.leader().kill()
    cluster.cloud.clear_faults()
    wait_for("all is delivered", lambda: cluster.export()["delivered"] == len(RECORDS) + 2)
    expected = len(RECORDS) + 2 + 3
    wait_for("three hours are reported", lambda: cluster.cloud.summary()["created"] >= expected)
    summary = cluster.cloud.summary()
    check_equal("sightings, and how many differ when sent again",
                (summary["created"], summary["same_id_different_body"]), (expected, 0))
    check(2 in reports(cluster), "the late hour is reported")


def test_each_hour_is_reported_once(world: World) -> None:
    cluster = Cluster(world, 3, export_reports_s=1)
    cluster.form()
    first_reports(cluster)
    after_failures(cluster)


def test_a_part_of_an_hour_is_not_reported(world: World) -> None:
    """The limit deletes a part of an hour."""
    cluster = Cluster(world, 1, export_reports_s=0, records_max=RECORDS_MAX)
    cluster.form()
    cluster.add_credentials()
    node = cluster.nodes[0]
    records = [record(mid, 3) for mid in range(1, RECORDS_MAX + 51)]
    for at in range(0, len(records), 100):
        cluster.call("records.submit", {"records": records[at:at + 100]})
    cluster.call("export.enable", {"all": True})
    wait_for("the first record is deleted",
             lambda: not cluster.call("records.search", {"key": "mid", "value": "1"}).get("records"), 60)
    node.stop()
    node.settings["export_reports_s"] = 1
    node.start()
    wait_for("the hour is decided", lambda: times_logged(cluster, "hourly report skipped") or reports(cluster), 60)
    check_equal("reports of a part of an hour", list(reports(cluster)), [])
