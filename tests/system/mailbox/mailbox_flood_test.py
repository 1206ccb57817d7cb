"""Many reports: a flood displaces nothing, and a backlog is worked off in bounded memory. `pytest -s` shows the rate.

SPDX-License-Identifier: Apache-2.0
"""
import json
import os
import pathlib
import re
import time

from testenv.cluster import STEADY, Cluster, Node, World
from testenv.dovecot import PASSWORD, Dovecot, collect, logged, original, report
from testenv.stored import alerts
from testenv.wait import check, check_equal, contains, wait_for

BACKLOG = int(os.environ.get("MUSTER_BACKLOG", "15000"))


def heap_mib(node: Node) -> float:
    return int(re.findall(r"RssAnon:\s*(\d+)", pathlib.Path(f"/proc/{node.process.pid}/status").read_text())[0]) / 1024


def test_a_flood_displaces_nothing(world: World) -> None:
    cluster, box = Cluster(world, 1, **STEADY), Dovecot(world)
    cluster.form()
    node, mids = cluster.nodes[0], range(1, 211)
    node.muster("watch", "add", "partner", "sender:it@partner.example")
    cluster.call("records.submit", {"records": [logged("partner", 999, 60), *(logged(f"c{mid}", mid) for mid in mids)]})
    check_equal("the watch's alert", len(alerts(cluster)), 1)
    for mid in mids:
        box.deliver(report("ann", original(f"c{mid}", mid)))
    node.muster("mailbox", "enable", *box.options, secret=PASSWORD)
    collect(cluster, 600)
    found = json.loads(node.muster("alert", "list", "-o", "json"))["alerts"]
    check_equal("kinds", [one["kind"] for one in found], ["mail"] + 100 * ["reported"] + 100 * ["set_aside"])
    check_equal("reports", (sum(one["reports"]["count"] for one in found[1:]), box.counts()), (210, [0, 100, 110]))
    told = node.muster("notify", "once", "--alone", "--delay=0", f"--state-file={node.directory}/told")
    contains(told, 'the watch "partner"', "More reported mail")
    check_equal("notices of reports", told.count("was reported"), 1)

    box.deliver(report("u1", original("c1", 1)))
    collect(cluster)
    listed = json.loads(node.muster("alert", "list", "-o", "json"))
    check_equal("a recipient's report still has room", (
        [one["detail"] for one in listed["alerts"] if one["kind"] == "reported" and one["reports"]["reporters"]],
        len(listed["alerts"]), listed["dropped"], box.counts()), (["About c1"], 202, 0, [0, 101, 110]))


def test_a_backlog(world: World) -> None:
    cluster, box, heaps = Cluster(world, 1, log_level="info", **STEADY), Dovecot(world), []
    cluster.form()
    node = cluster.nodes[0]
    cluster.call("records.submit", {"records": [logged(f"c{mid % 20}", mid) for mid in range(1, 201)]})
    for number in range(BACKLOG):
        mid = number % 200 + 1
        box.deliver(report(f"u{mid}", original(f"c{mid % 20}", mid) + "Some words to fill a line.\n" * 400,
                           f"Report {number}"))
    check_equal("folders", box.counts(), [BACKLOG, 0, 0])
    began = time.monotonic()
    node.muster("mailbox", "enable", *box.options, secret=PASSWORD)

    def is_done() -> bool:
        heaps.append(heap_mib(node))
        return bool(node.call("mailbox.status").get("checked_ms"))
    wait_for("the backlog is gone", is_done, 7200, poll_s=1)
    print(f"{BACKLOG / (time.monotonic() - began):.1f} reports a second; heap {heaps[0]:.0f} MiB at first, "
          f"{heaps[len(heaps) // 2]:.0f} halfway, at most {max(heaps):.0f}")
    check_equal("reports", [one["reports"]["count"] for one in alerts(cluster)], [BACKLOG // 20] * 20)
    check_equal("folders", box.counts(), [0, BACKLOG, 0])
    check(max(heaps) < heaps[0] + 64, f"the heap has grown to {max(heaps)} MiB")
