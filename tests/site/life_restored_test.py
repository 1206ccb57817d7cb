#!/usr/bin/env python3
"""The pause after a restore holds under a new leader, beside the previous release, and for the archive.

SPDX-License-Identifier: Apache-2.0
"""
import argparse
import contextlib
import os
import random

from installation import World, check, wait_for
from life import LARGE_STORE_MIB, start_opensearch
from life_checks import Checker
from life_operations import live, switch_archive, switch_export
from life_pause import check_pause
from life_site import Site, Snapshot
from life_test import expect_failure
from registration_operations import REFUSED, has_words, rejoin
from registration_site import Equipment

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


def old_snapshot(world: World, previous: str) -> None:
    """A snapshot of the previous release, restored with its level held."""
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
    holder = site.new_node()
    holder.environment["MUSTER_HOLD_LEVEL"] = "1"
    site.restore(snapshot, holder)
    old_node_is_refused(site, previous)
    has_words(holder.muster("cluster", "resume", "--yes", expect=REFUSED), "[level]")
    # What is due is shown under the hold, too, because the older version would delete it.
    site.pass_hours(3 * 24)
    has_words(holder.muster("retention", "set", "mail", "1", "--yes"), "older than 1 day")
    has_words(holder.muster("retention", "confirm", "--yes", expect=REFUSED), "[level]")
    holder.muster("retention", "set", "mail", "forever")
    rejoin(site, CHANCE, site.new_node())
    has_words(holder.muster("cluster", "remove", holder.name, "--yes", expect=REFUSED), "no node can go back")
    del holder.environment["MUSTER_HOLD_LEVEL"]
    site.restart([holder])
    wait_for("the level rises", site.has_gate)
    site.wait_level()
    check_turn(site)
    site.resume()
    Checker(site).check_step()


def new_leader(world: World, previous: str | None, port: int | None) -> None:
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
    if previous:
        old_node_is_refused(site, previous)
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
        site.archive_writes.clear()
        expect_failure("the cluster is resumed", lambda: check_turn(site), "written to the archive")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.partition("SPDX")[0], allow_abbrev=False)
    parser.add_argument("--previous", type=os.path.abspath, metavar="BUILD", help="a build of 0.3.0")
    parser.add_argument("--opensearch", action="store_true", help="start the OpenSearch of tests/archive/run")
    options = parser.parse_args()
    with contextlib.ExitStack() as stack:
        port = start_opensearch(stack) if options.opensearch else None
        environment = dict(os.environ)
        with World("restored") as world:
            new_leader(world, options.previous, port)
    if options.previous:
        # The clock of the first site is gone.
        os.environ.clear()
        os.environ.update(environment)
        with World("restored") as world:
            old_snapshot(world, options.previous)
    print("life_restored_test: passed")


if __name__ == "__main__":
    main()
