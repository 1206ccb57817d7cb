"""The leader, which is also the collector, dies between each two steps of a report. Every report counts once.

SPDX-License-Identifier: Apache-2.0
"""
import subprocess

import pytest

from testenv.cluster import Cluster, World
from testenv.dovecot import NEXT_ATTACHED, PASSWORD, USER, Dovecot, collect, logged, original, report
from testenv.fault import Mortal
from testenv.ledger import check_replicas
from testenv.stored import alerts
from testenv.wait import check_equal, wait_for


@pytest.mark.parametrize("capabilities, steps, copies", [
    ("", ("fetched", "propose", "move", "moved"), 0),
    ("IMAP4rev1 UIDPLUS", ("copied", "flagged"), 1),
])
def test_kills(world: World, capabilities: str, steps: tuple[str, ...], copies: int) -> None:
    """Each report holds two emails, of which its sender got one. The folder gets a new UIDVALIDITY at each death.
    Without MOVE, one step leaves a second copy."""
    cluster, box, deaths = Cluster(world, 3, kind=Mortal), Dovecot(world, capabilities=capabilities), []

    def on_death(_: Mortal, point: str) -> None:
        for node in cluster.nodes:
            node.disarm()
        deaths.append(point)
        subprocess.run(["doveadm", "-c", box.folder / "conf", "mailbox", "update", "-u", USER,
                        "--uid-validity", str(len(deaths)), "INBOX"], check=True)

    cluster.form()
    cluster.call("records.submit", {"records": [logged(campaign, mid + offset) for mid in range(1, 5)
                                                for campaign, offset in (("pay", 0), ("bank", 10))]})
    cluster.followers()[0].muster("mailbox", "enable", *box.options, secret=PASSWORD)
    for count, step in enumerate(steps, 1):
        for node in cluster.nodes:
            node.on_death = on_death
            node.arm(f"mailbox.{step}")
        box.deliver(report(f"u{count}", original("pay", count) + NEXT_ATTACHED + original("bank", 10 + count)))
        collect(cluster)
        wait_for(f"a death at {step}", lambda: cluster.check_alive() or f"mailbox.{step}" in deaths)
        check_equal(step, sorted((one["detail"], one["reports"]["count"], one["reports"].get("reporters", 0))
                                 for one in alerts(cluster)), [("About bank", count, 0), ("About pay", count, count)])
        for node in cluster.nodes:
            node.wait_ready()
    check_equal("folders", box.counts(), [0, len(steps) + copies * deaths.count("mailbox.copied"), 0])
    check_replicas(cluster)
