"""Dead letters (docs/guides/export.md): the cloud refuses some records for a while,
and they are retried in random order.

A retry puts a record behind the later ones of its message. The model's items stay as they are, and so must all answers.

SPDX-License-Identifier: Apache-2.0
"""
import json
import random

from answers import parse_ms
from installation import PASSING, check, wait_for
from life_site import Site
from life_withheld import IMPORT

SINGLE_RETRIES = 20  # The others are retried at once.


def wait_sent(site: Site) -> None:
    wait_for("nothing is pending", lambda: not site.cluster.call("export.status")["pending"], ignore=PASSING)


def drain(site: Site) -> dict[str, int]:
    """Gives the start in ms, by external id, of the sightings that were sent since the transcript was last read."""
    wait_sent(site)
    return {sighting["external_ids"][0]: parse_ms(sighting["observed_time"]["start_time"])
            for request in site.transcript.check(site.model.fed)
            if request.startswith(IMPORT) for sighting in json.loads(request.split(" ", 2)[2]).get("sightings", [])}


def refused_prefix(site: Site) -> str:
    """Of one external id in 16. muster takes the refusal of all records for an outage."""
    return f"muster-{site.cluster.call('cluster.status')['cluster_id'][:8]}-sighting-0"


def begin_refusal(site: Site) -> None:
    site.transcript.begin()
    site.transcript.check(site.model.fed)
    site.cloud.fault(family="private-intel", action="entity_error", external_id_prefix=refused_prefix(site), count=0)


def end_refusal(site: Site) -> set[str]:
    """The leader may add a file's verdict to messages at any time, so only the cloud knows what it has refused."""
    wait_sent(site)
    held_before = set(site.cloud.external_ids())
    site.cloud.clear_faults()
    prefix, sent = refused_prefix(site), drain(site)
    wait_sent(site)
    accepted = set(site.cloud.external_ids()) - held_before
    refused = {one for one in sent if one.startswith(prefix)} - accepted
    site.model.dead_letters_ms = {sent[one] for one in refused}
    return refused


def retry(site: Site, chance: random.Random, refused: set[str]) -> None:
    letters = site.cluster.call("export.dead_letters", {"limit": 1000}).get("dead_letters", [])
    check(len(letters) == len(refused), f"the cloud has refused {len(refused)}, and {len(letters)} are dead letters")
    leader = site.cluster.leader()
    for letter in chance.sample(letters, min(len(letters) // 2, SINGLE_RETRIES)):
        leader.call("export.retry", {"sequence": letter["sequence"]})
    site.muster("export", "dead-letters", "retry", "all")
    unsent, left = refused - drain(site).keys(), site.cluster.call("export.status")["dead_lettered"]
    check(not unsent and not left, f"{len(unsent)} were not sent again, and {left} are still dead letters")
