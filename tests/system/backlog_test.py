"""While a member of the previous release fetches an image, more is written than the leader's log holds. It gets the
rest from the backlog, and no second image.

During the writes the member cannot open its part of the image, which stands for an image that takes long. Stopping it
would not do: the leader gives up a member that is silent for 30 s, and the writes may take longer.

SPDX-License-Identifier: Apache-2.0
"""
import pathlib

import pytest

from testenv.catchup import MIB, Filler, caught_up, images_in_log, leave_behind, wait_image
from testenv.cluster import PASSING, STEADY, Cluster, World
from testenv.ledger import check_replicas
from testenv.releases import PREVIOUS, release_build
from testenv.wait import check, check_equal, wait_for

LOG_MAX_MIB = 16
IMAGE_MIB = 12  # And about as many seconds in which the test can interrupt it.


@pytest.mark.previous_release
def test_the_backlog_spares_a_second_image(world: World) -> None:
    current, world.build = world.build, release_build(PREVIOUS)
    cluster = Cluster(world, 3, snapshot_after_mib=1, catchup_rate_max_mib=1, catchup_log_max_mib=LOG_MAX_MIB,
                      **STEADY)
    cluster.form()
    *others, late = cluster.nodes
    world.build = current
    for node in others:
        node.binary = world.program("musterd")
    filler = Filler()
    leader = leave_behind(cluster, late, filler, IMAGE_MIB * MIB)
    late.start()
    wait_image(leader, late, 0)
    late.kill()
    [part] = pathlib.Path(late.data).rglob("image.part")
    aside = part.rename(part.with_name("aside"))
    part.symlink_to(aside)  # musterd follows no link.
    late.start()
    wait_for(f"{late.name} is offered the image again", lambda: images_in_log(late, "fetch an image: make"))
    filler.until(leader, lambda: True, (LOG_MAX_MIB + 4) * MIB)
    backlogs = [path.stat().st_size for path in pathlib.Path(leader.data).rglob("backlog")]
    check(backlogs and backlogs[0] > LOG_MAX_MIB * MIB, f"the sizes of backlogs: {backlogs}")
    aside.replace(part)
    wait_for(f"{late.name} has caught up", lambda: caught_up(leader, late), 60, PASSING)
    check_replicas(cluster)
    check_equal("images that were installed", images_in_log(late, "an image is installed"), 1)
    check(images_in_log(leader, "catchup_rate_max_mib is lifted"), "the lifted rate limit is not logged")
    check(images_in_log(late, "receiving a backlog"), "no backlog was received")
    wait_for("the backlog is removed", lambda: not list(pathlib.Path(leader.data).rglob("backlog*")))
