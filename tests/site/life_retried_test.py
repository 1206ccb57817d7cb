"""A watched wave whose records become dead letters: their retries neither add to its alert nor raise another.

SPDX-License-Identifier: Apache-2.0
"""
import random

from installation import World, check
from life_alerts import listed_alerts, wait_alerter
from life_dead_letters import drain
from life_site import Site
from life_traffic import message_of
from life_triage import make_wave
from muster_wait import check_equal
from registration_site import Equipment


def counts_of_alerts(site: Site) -> list[int]:
    drain(site)
    wait_alerter(site)
    return [alert["count"] for alert in listed_alerts(site.nodes[0])]


def retry_all(site: Site) -> None:
    check(site.cluster.call("export.status")["dead_lettered"], "there are no dead letters")
    site.muster("export", "dead-letters", "retry", "all")


def main() -> None:
    with World("retried") as world:
        site = Site(world, 1, 1024, Equipment.NONE)
        site.form(1)
        site.cloud.fault(family="private-intel", action="entity_error", external_id_prefix="muster-", count=0)
        site.muster("export", "enable", "--yes")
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


if __name__ == "__main__":
    main()
