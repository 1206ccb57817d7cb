"""What a retry of dead letters must not change: alerts, and the day on which a message is deleted.

SPDX-License-Identifier: Apache-2.0
"""
import random

from fates import DAY
from installation import World, check, wait_for
from life_alerts import listed_alerts, wait_alerter
from life_dead_letters import drain
from life_site import Site
from life_traffic import GATEWAYS, message_of
from life_triage import make_wave
from registration_site import Equipment
from testenv.wait import check_equal


def counts_of_alerts(site: Site) -> list[int]:
    drain(site)
    wait_alerter(site)
    return [alert["count"] for alert in listed_alerts(site.nodes[0])]


def retry_all(site: Site) -> None:
    check(site.cluster.call("export.status")["dead_lettered"], "there are no dead letters")
    site.muster("export", "dead-letters", "retry", "all")


def test_deleted_in_time(world: World) -> None:
    """The retry puts old records behind the scans that came a week later. Their grace does not begin anew."""
    site = Site(world, 1, 1024, Equipment.NONE)
    site.form(1)
    site.cloud.fault(family="private-intel", action="entity_error", external_id_prefix="muster-", count=0)
    site.muster("export", "enable", "--all", "--yes")
    site.muster("retention", "set", "mail", "10", "--yes")
    numbers, now = site.appliances.old_numbers, site.model.now
    site.appliances.has_amp_log = True
    while len(site.appliances.unscanned) < 3:  # A large bundle that is refused as a whole counts as an outage.
        site.feed_new([site.appliances.mail_log(GATEWAYS[0], now - DAY, now, numbers, 3)])
        drain(site)
    site.cloud.clear_faults()
    site.pass_hours(8 * 24)
    site.feed_new(site.appliances.amp_logs(site.model.now))
    retry_all(site)
    drain(site)
    site.pass_hours(3 * 24)
    search = {"key": "query", "value": "class:mail not class:refused"}
    wait_for("the mail is deleted", lambda: not site.cluster.call("records.search", search).get("records"), 60)


def test_watched_wave(world: World) -> None:
    site = Site(world, 1, 1024, Equipment.NONE)
    site.form(1)
    site.cloud.fault(family="private-intel", action="entity_error", external_id_prefix="muster-", count=0)
    site.muster("export", "enable", "--all", "--yes")
    wave, logs = make_wave(site, random.Random(1), site.model.now)
    site.muster("watch", "add", "wave", " or ".join(f"sender:{message_of(one).mail.sender}" for one in wave.items))
    site.feed_new(logs)
    check_equal("at first", counts_of_alerts(site), [len(wave.items)])
    retry_all(site)
    check_equal("after a retry", counts_of_alerts(site), [len(wave.items)])
    site.muster("alert", "done", "1")
    site.cloud.clear_faults()
    retry_all(site)
    check_equal("done, and retried again", counts_of_alerts(site), [len(wave.items)])
