"""The leader, which is also the collector, dies between each two steps of a report. Every report counts once.

SPDX-License-Identifier: Apache-2.0
"""
import subprocess

import pytest

from testenv.cluster import Cluster, World
from testenv.dovecot import PASSWORD, USER, Dovecot, collect, logged, original, report
from testenv.fault import Mortal
from testenv.ledger import check_replicas
from testenv.stored import alerts
from testenv.wait import check_equal, wait_for


@pytest.mark.parametrize("capabilities, steps, copies", [
    ("", ("fetched", "propose", "move", "moved"), 0),
    ("IMAP4rev1 UIDPLUS", ("copied", "flagged"), 1),
])
def test_kills(world: World, capabilities: str, steps: tuple[str, ...], copies: int) -> None:
    """The folder also gets a new UIDVALIDITY at each death. Without MOVE, one step leaves a second copy."""
    cluster, box, deaths = Cluster(world, 3, kind=Mortal), Dovecot(world, capabilities=capabilities), []

    def on_death(_: Mortal, point: str) -> None:
        for node in cluster.nodes:
            node.disarm()
        deaths.append(point)
        subprocess.run(["doveadm", "-c", box.folder / "conf", "mailbox", "update", "-u", USER,
                        "--uid-validity", str(len(deaths)), "INBOX"], check=True)

    cluster.form()
    cluster.call("records.submit", {"records": [logged("pay", 1)]})
    cluster.followers()[0].muster("mailbox", "enable", *box.options, secret=PASSWORD)
    for count, step in enumerate(steps, 1):
        for node in cluster.nodes:
            node.on_death = on_death
            node.arm(f"mailbox.{step}")
        box.deliver(report(step, original("pay", 1)))
        collect(cluster)
        wait_for(f"a death at {step}", lambda: cluster.check_alive() or f"mailbox.{step}" in deaths)
        check_equal(step, [(one["reports"]["count"], one["reports"]["reporters"]) for one in alerts(cluster)],
                    [(count, count)])
        for node in cluster.nodes:
            node.wait_ready()
    check_equal("folders", box.counts(), [0, len(steps) + copies * deaths.count("mailbox.copied"), 0])
    check_replicas(cluster)
