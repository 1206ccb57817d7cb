"""Mail put into a cluster without a log, and what the cluster makes of its records: counts, alerts, hourly reports.

SPDX-License-Identifier: Apache-2.0
"""
import random
import time

from testenv.cluster import PASSING, Cluster, Node
from testenv.wait import wait_for

DAY_S = 86400


def submit_mail(cluster: Cluster, first: int, count: int, days_ago: float) -> None:
    """So many delivered messages of one time, with MIDs from `first` on."""
    at_ms = int((time.time() - days_ago * DAY_S) * 1000)
    cluster.call("records.submit", {"records": [
        {"serial": "S", "mid": mid, "revision": at_ms, "complete": True, "start_ms": at_ms, "last_ms": at_ms,
         "direction": "incoming", "disposition": "delivered", "sender": "ann@a.example"}
        for mid in range(first, first + count)]})


def submit_noise(node: Node, first: int, count: int, days_ago: float = 0) -> None:
    """So many messages with random links, which fill a store by about 2 KiB each."""
    at_ms, chance = int((time.time() - days_ago * DAY_S) * 1000), random.Random(first)
    for begin in range(first, first + count, 200):
        node.call("records.submit", {"records": [
            {"serial": "S", "mid": mid, "revision": at_ms, "complete": True, "start_ms": at_ms, "last_ms": at_ms,
             "direction": "incoming", "disposition": "delivered", "sender": "ann@a.example",
             "observables": [{"type": "url", "value": f"https://a.example/?{chance.randbytes(800).hex()}"}]}
            for mid in range(begin, min(begin + 200, first + count))]})


def kept(node: Node) -> dict[str, int]:
    """How many records of each kind this node has."""
    return {kind["kind"]: kind["records"] for kind in node.call("retention.status", {"stale": True})["kinds"]}


def alerts(cluster: Cluster) -> list[dict]:
    """The open ones, once all that is stored has been looked at."""
    def settled() -> list[dict] | None:
        answer = cluster.call("alert.list")
        return None if answer.get("waiting") else [answer]
    return wait_for("all records are looked at", settled, 60, PASSING)[0].get("alerts", [])


def close_all(cluster: Cluster) -> None:
    """Marks every alert as done."""
    while found := alerts(cluster):
        cluster.leader().muster("alert", "done", *(str(alert["number"]) for alert in found))


def reports(cluster: Cluster) -> dict[int, dict]:
    """Those that the cloud was sent, by their number of messages."""
    sightings = cluster.cloud.json("/sightings/last?count=100")
    return {one["count"]: one for one in sightings if "data" in one}
