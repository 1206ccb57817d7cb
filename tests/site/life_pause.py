"""The pause after a restore: the export, the archive and the deleter get work and their turn, and do none of it.

1. Web requests are kept for one day, which confirms the deletion of all older ones.
2. Requests arrive that are older than that. Only a round of the deleter makes them a problem.
3. The export is enabled, if it was not, and says that it has seen its backlog and holds it.
4. The deletion of the new requests is confirmed. Only a later round ends their problem.
5. The settings are put back, which voids the confirmations. That command follows whatever the rounds have proposed.

The archiver is stepped by the same tick as the deleter. Pending records are never deleted, so the export is enabled
only after the deleter's first turn.

SPDX-License-Identifier: Apache-2.0
"""
import math

from company import PROXY1
from fates import DAY
from installation import PASSING, check, wait_for
from life_site import Site

REQUESTS = 5
EXPIRED = f"expired:{PROXY1.serial}"
# Requests that take records, cases or questions about them to the cloud.
SENDING = ("POST /ctia/", "PUT /ctia/", "PATCH /ctia/", "DELETE /ctia/", "POST /iroh/iroh-enrich/deliberate")


def count_deleted(site: Site) -> int:
    return sum(line["records"] for line in site.cluster.call("retention.log", {"limit": 1000}).get("lines", []))


def give_turns(site: Site, deleted: int) -> None:
    def wait_expired(is_problem: bool) -> None:
        wait_for("the deleter has had its turn",
                 lambda: (EXPIRED in site.estate.problems()) == is_problem or count_deleted(site) > deleted)

    def has_exporter_decided() -> bool:
        export = site.cluster.leader().call("export.status")
        return export["pending"] == 0 or export["state"] == "paused"
    model = site.model
    days = model.state.days_set.get("web", math.inf)
    site.muster("retention", "set", "web", "1", "--yes")
    site.feed_new([site.appliances.access_log(model.now - 3 * DAY, model.now - 2 * DAY, REQUESTS)])
    wait_expired(True)
    if not model.state.is_export_enabled:
        site.muster("export", "enable", "--all", "--yes")
    wait_for("the exporter has had its turn", has_exporter_decided, ignore=PASSING)
    site.muster("retention", "confirm", "web", "--yes")
    wait_expired(False)
    if not model.state.is_export_enabled:
        site.muster("export", "disable")
    site.muster("retention", "set", "web", "forever" if days == math.inf else str(days), "--yes")


def check_pause(site: Site) -> None:
    """The transcript and `archive_writes` are empty from before the restore."""
    deleted = count_deleted(site)
    give_turns(site, deleted)
    sent = [request[:100] for request in site.transcript.check(site.model.fed) if request.startswith(SENDING)]
    done = {"sent to the cloud": sent[:3], "written to the archive": site.archive_writes[:3],
            "deleted": count_deleted(site) - deleted}
    check(not any(done.values()), f"during the pause: {({what: seen for what, seen in done.items() if seen})}")
    check("paused since a restore" in site.muster("status"), "the pause is no problem")
