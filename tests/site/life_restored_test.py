"""The pause after a restore holds under a new leader, beside a release that knows no pause, and for the archive.

SPDX-License-Identifier: Apache-2.0
"""
import os
import random

from installation import World, check
from life import LARGE_STORE_MIB
from life_checks import Checker
from life_failure import expect_failure
from life_operations import live, switch_archive, switch_export
from life_pause import check_pause
from life_site import Site, Snapshot
from registration_operations import REFUSED, has_words, rejoin
from registration_site import Equipment
from testenv.releases import release_build

CHANCE = random.Random(1)


def check_turn(site: Site) -> None:
    """Days later, so that its requests are the newest."""
    site.pass_hours(3 * 24)
    check_pause(site)


def old_node_is_refused(site: Site, previous: str) -> None:
    """It would know nothing of the pause."""
    node = site.new_node()
    node.binary = os.path.join(previous, "server", "musterd")
    node.start()
    site.cluster.wait_standalone(node)
    token = site.cluster.call("cluster.token.create")["token"]
    has_words(node.muster("cluster", "join", "--yes", "--token-file", "-", secret=token, expect=REFUSED), "version")
    node.stop()


def test_old_snapshot(world: World) -> None:
    """A snapshot of 0.3.0 is restored."""
    previous = release_build("0.3.0")
    site = Site(world, 1, LARGE_STORE_MIB, Equipment.NONE, previous)
    site.form(1)
    live(site, CHANCE)
    site.cloud.fault(path="/ctia/bundle/import", action="status", status=503, count=0)
    switch_export(site, CHANCE)
    site.key_path = f"{world.directory}/old.key"
    snapshot = Snapshot(f"{world.directory}/old.snapshot", site.model.state.clone(), 0, site.estate.organisation)
    site.muster("cluster", "recovery-key", site.key_path)
    site.muster("snapshot", "save", snapshot.path)
    site.lose_all()
    site.cloud.clear_faults()
    world.build = site.current_build
    site.restore(snapshot, site.new_node())
    old_node_is_refused(site, previous)
    rejoin(site, CHANCE, site.new_node())
    site.wait_level()
    check_turn(site)
    site.resume()
    Checker(site).check_step()


def test_new_leader(world: World) -> None:
    """With an archive, too, if MUSTER_OPENSEARCH_PORT names one: tests/archive/run does."""
    port = int(os.environ.get("MUSTER_OPENSEARCH_PORT", 0)) or None
    site = Site(world, 1, LARGE_STORE_MIB, Equipment.NONE, archive_port=port)
    site.form(1)
    live(site, CHANCE)
    if port:
        switch_archive(site, CHANCE)
    checker = Checker(site)
    checker.check_step()
    site.save_snapshot()
    site.lose_all()
    site.restore(site.snapshot, first := site.new_node())
    old_node_is_refused(site, release_build("0.3.0"))
    for _ in range(2):
        rejoin(site, CHANCE, site.new_node())
    site.lead(site.nodes[1].name)
    first.kill()
    site.nodes.remove(first)
    check_turn(site)
    if port:
        check(site.cluster.call("archive.status")["waiting"] > 0, "the archive has no work")
    site.resume()
    checker.check_step()
    if port:
        # An archiver rests after a round, which can outlast the whole check. A new leader's has had no round, as in
        # the pause.
        site.lead(next(node.name for node in site.nodes if node is not site.cluster.leader()))
        site.archive_writes.clear()
        expect_failure("the cluster is resumed", lambda: check_turn(site), "written to the archive")
