"""Gaps in logs while a cluster of the previous release is upgraded.

SPDX-License-Identifier: Apache-2.0
"""
import os
import time

import pytest

from testenv.cluster import PASSING, Cluster, World
from testenv.feed import Feed
from testenv.log_lines import DELIVERED, lines
from testenv.releases import release_build
from testenv.rpc import RpcError
from testenv.wait import check, check_equal, wait_for


@pytest.mark.previous_release
def test_a_gap_is_taken_from_level_7_on(world: World) -> None:
    current, world.build = world.build, release_build("0.6.0")
    cluster = Cluster(world, 1)
    cluster.form()
    node, now_ms = cluster.nodes[0], int(time.time()) * 1000
    report = {"feed": "mail_logs", "source": "a:/spool",
              "gaps": [{"serial": "S", "from_ms": now_ms - 9000, "until_ms": now_ms, "reason": "dropped"}]}

    def restart(hold: str) -> None:
        node.stop()
        node.binary = os.path.join(current, "server", "musterd")
        node.environment["MUSTER_HOLD_LEVEL"] = hold
        node.start()
        cluster.leader()

    def check_old_feed(mid: int) -> None:
        Feed(node).mail("S", lines(mid, "ann", DELIVERED))
        node.call("appliance.report", {"feed": "mail_logs", "health": {"source": "old:/spool", "messages_lost": 5}})
        codes = [one["code"] for one in node.status(stale=False)["problems"]]
        check("feed_lost" in codes, str(codes))
    with pytest.raises(RpcError, match="there is no method"):
        node.call("gaps.report", report)
    restart(hold="1")
    with pytest.raises(RpcError, match="does not support this"):
        node.call("gaps.report", report)
    check_old_feed(1)
    restart(hold="0")
    wait_for("the gap is taken", lambda: node.call("gaps.report", report), 60, (RpcError, *PASSING))
    check_equal("the gaps", [gap["serial"] for gap in node.call("gaps.list", {})["gaps"]], ["S"])
    check_old_feed(2)
