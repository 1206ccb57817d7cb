"""Wrong time zones in an import and at a receiver, and feeds that meet a node whose certificate seems out of date.

SPDX-License-Identifier: Apache-2.0
"""
import json
import pathlib
import time

import pytest

from fates import DAY
from installation import Clock, World, check, wait_for
from life import LARGE_STORE_MIB, Life, begin
from life_dead_letters import drain
from life_site import Site
from life_traffic import GATEWAYS
from registration_site import Equipment
from testenv.cluster import Cluster
from testenv.feed import Feed, Service, connect, write
from testenv.log_lines import DELIVERED, HELD, SENDER, bare_lines, lines, stamped
from testenv.wait import check_equal


def check_deliveries(site: Site) -> None:
    """One leader stores and contains held mail, and the next joins its copy. The model does not know this mail."""
    Feed(site.nodes[0]).mail("ALIAS", lines(1, "sales", (
        "Alias match: MID 1 RID 0 recipient sales@corp.example mapped to ['ida@corp.example']\n"
        "MID 1 antivirus repaired 'Worm'\n" + HELD)), site.model.now - 60)
    search = {"search": {"key": "query", "value": f"sender:{SENDER}"}}
    (group,) = site.cluster.call("case.plan", search)["groups"]
    case = site.cluster.call("case.contain", {**search, "groups": [group["id"]], "has_left": True})["case"]["id"]
    wait_for("the contained mail is a threat",
             lambda: site.cluster.call("records.search", search["search"])["records"][0]["record"].get("judgements"))
    site.pass_hours(48)
    site.lead(site.cluster.followers()[0].name)
    Feed(site.nodes[0]).mail("ALIAS", [
        'MID 1 released from quarantine "Policy" (manual) t=9', "MID 1 released from all quarantines",
        "MID 1 rewritten to MID 2 by add-heading filter 'f'", "Message finished MID 1 done",
        *DELIVERED.format(mid=2).splitlines(), "Message finished MID 2 done"], site.model.now)
    for node in site.nodes:
        (row,) = node.call("records.search", {
            "key": "query", "value": "serial:ALIAS to:sales@corp.example result:delivered"})["records"]
        (result,) = row["results"]
        # Repairing its virus does not disarm contained mail.
        check_equal(f"the copy at {node.name}",
                    (row.get("case"), result["recipients"], result["aliases"], result.get("disarmed")),
                    (case, ["ida@corp.example"], ["sales@corp.example"], None))
        check("antivirus repaired 'Worm'" in row["record"]["verdicts"], f"the copy inherits the verdict: {row}")


def test_wrong_zone_is_undone(world: World) -> None:
    """The model never hears of the wrong import, so every answer must be as if there had been none."""
    site, checker = begin(world, Life(1, 3, LARGE_STORE_MIB, []))
    end = site.imported_from - DAY
    site.imported_from = end - 10 * DAY
    log = site.appliances.mail_log(GATEWAYS[0], site.imported_from, end, site.appliances.old_numbers, 300)
    site.pass_hours(2)
    wrong = Feed(site.nodes[0]).run(*log.options, "--timezone=-11:00", log.folder)
    check(wrong.returncode == 0, wrong.stderr)
    listed = json.loads(site.muster("records", "imports", "-o", "json"))["imports"][0]
    site.pass_hours(24)
    site.feed_new(site.live_logs())
    site.lead(site.cluster.followers()[0].name)
    site.cluster.followers()[0].muster("records", "undo", listed["id"], "--yes")
    checker.logged = None  # The deletion log has a line that the model cannot know.
    checker.check_step()
    site.pass_hours(2)
    site.feed_new([log])
    checker.check_step()
    check_deliveries(site)


def test_receiver_reports_a_wrong_zone(world: World) -> None:
    """Only the receiver's clock skips minutes. A new leader learns of the problem, too."""
    cluster = Cluster(world, 3)
    cluster.form()
    port, clock = world.free_port(), Clock(world, time.time())
    Service(world, "syslog", "--socket", cluster.nodes[0].socket, f"--listen=tcp:127.0.0.1:{port}", "--timezone=UTC",
            "--serial=esa1=A", f"{world.directory}/spool")

    def problems() -> list[str]:
        return [one["what"] for one in cluster.call("cluster.status").get("problems", []) if one["code"] == "feed_zone"]

    def send_line() -> None:
        clock.set(clock.now() + 100)
        link.sendall(time.strftime("<22>%b %d %H:%M:%S esa1 mail_logs: Info: ICID 1 close\n",
                                   time.gmtime(clock.now() + 3600)).encode())
    with connect(port) as link:
        (said,) = wait_for("the problem", lambda: problems() or send_line(), 60, poll_s=0.5)
    check("of A are steadily off by +01:00" in said, said)
    cluster.leader().muster("cluster", "transfer", cluster.followers()[0].name)
    wait_for("the new leader has it", problems, 60)


def test_pending_records_are_not_exported(world: World) -> None:
    site = Site(world, 1, LARGE_STORE_MIB, Equipment.NONE)
    site.form(1)
    site.muster("export", "enable", "--all", "--yes")
    site.muster("export", "pause")
    for serial in "BEFORE", "WRONG", "AFTER":
        Feed(site.nodes[0]).mail(serial, bare_lines(1), site.model.now - 9 * DAY)
    site.muster("records", "undo", "--serial=WRONG", "--stored-since=1h", "--yes")
    site.muster("export", "resume")
    drain(site)
    told = site.cluster.call("export.status")
    check_equal("exported and discarded", (told["delivered"], told["discarded"]), (2, 1))
    said = site.muster("records", "undo", "--serial=AFTER", "--stored-since=1h", "--check")
    check("Records already exported: 1" in said, said)


@pytest.mark.parametrize(("days", "words"), [(200, "has expired"), (-30, "is not valid yet")])
def test_feed_outlasts_a_certificate(world: World, days: int, words: str) -> None:
    """Only the feed's clock is shifted, so the node does not renew its certificate before the feed has seen it."""
    cluster = Cluster(world, 1)
    cluster.form()
    node, folder = cluster.nodes[0], pathlib.Path(world.directory)
    node.muster("user", "add", "feed1", "feed", "--directory", str(folder))
    log = write(folder / "mail", stamped(time.time() - 40 * DAY, bare_lines(1)))
    clock = Clock(world, time.time() + days * DAY)
    feed = Service(world, "remote", "--follow", "--serial=S", "--address", node.settings["rpc_listen"],
                   "--certificate", folder / "feed1.crt", "--key", folder / "feed1.key", log)
    feed.says(f"the node's certificate {words}")
    clock.set(time.time())
    wait_for("the message is stored", lambda: node.call("records.search", {}).get("records"))
    feed.says("accepts records again")
    check_equal("what the feed has stored", feed.stop()["accepted"], 1)
