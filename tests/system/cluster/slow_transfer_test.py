"""A member behind a slow line joins and catches up after the log was cut, also if the line has a deep queue.

SPDX-License-Identifier: Apache-2.0
"""
import pytest

from testenv.catchup import MIB, images_in_log
from testenv.cluster import World
from testenv.ledger import check_replicas
from testenv.slow_site import DEEP_QUEUE, SHALLOW_QUEUE, SlowSite
from testenv.wait import check, check_equal


@pytest.mark.parametrize("queue_size", (SHALLOW_QUEUE, DEEP_QUEUE))
def test_after_the_log_was_cut(world: World, queue_size: int) -> None:
    site = SlowSite(world, queue_size, snapshot_after_mib=1, catchup_backlog_percent=100)
    site.join(site.fill(6 * MIB))
    check_equal("state transfers", images_in_log(site.far, "receiving the pieces"), 1)
    site.write_with_its_vote()
    site.miss_and_catch_up(3 * MIB)
    check(images_in_log(site.far, "receiving a backlog"), "no backlog was received")
    check_equal("state transfers", images_in_log(site.far, "receiving the pieces"), 1)
    check_replicas(site.cluster)
