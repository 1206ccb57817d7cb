"""Who is affected, held mail and tiles, while ever more of a small site is in the archive only.

SPDX-License-Identifier: Apache-2.0
"""
import json
import pathlib
import sys
import urllib.parse
from typing import Any

from archived import Archive, count_stored
from reading import ask_whole
from writing import message, submit
from testenv.cluster import Cluster, World
from testenv.wait import check, wait_for

sys.path.append(str(pathlib.Path(__file__).resolve().parent.parent / "site"))
from compare import Comparison  # noqa: E402
from true_answers import check_held, check_people, parts, true_parts, true_people, where_of  # noqa: E402
from fates import DAY  # noqa: E402
from installation import Clock, Installation  # noqa: E402
from stories import PAYROLL_LINK, TERMS  # noqa: E402
from tiles import NOW, PLAN, TILES, ask, check_tiles  # noqa: E402

LATER = NOW + 5 * DAY  # After a longer jump, nothing is deleted for a day.


def keep(cluster: Cluster, kinds: tuple[str, ...], days: int, now: int) -> None:
    for kind in kinds:
        cluster.call("retention.set", {"kind": kind, "days": days})
    old = {"key": "class", "value": "mail" if "mail" in kinds else "web", "until_ms": (now - (days + 1) * DAY) * 1000}
    wait_for(f"old records of {kinds} are deleted", lambda: count_stored(cluster, **old) == 0, 300, poll_s=0.2)


def check_affected(comparison: Comparison) -> None:
    def answered(key: str, value: str) -> dict[str, Any] | None:
        answer = ask_whole(comparison.answers.installation.cluster, "report.affected",
                           {"search": {"key": key, "value": value}})
        return answer if answer["complete"] else None
    for key, value in (("url", PAYROLL_LINK), ("sha256", TERMS.sha256), ("subject", "confirm payroll details")):
        lists = wait_for("the lists are complete", lambda: answered(key, value), 120)["lists"]
        told = {one["list"]: {row["person"] for row in one["rows"]} for one in lists if one["people"]}
        check(told, f"{value} affects nobody")
        check_people(value, told, true_people(comparison.truth, where_of((key, value)), key != "subject"))


def check_counts(comparison: Comparison) -> None:
    """Mail and web requests apart. A search for several words has to read the documents."""
    cluster = comparison.answers.installation.cluster
    link = true_parts(comparison.truth, where_of(("url", PAYROLL_LINK)))
    for text, expected in ((PAYROLL_LINK, link), (f'{PAYROLL_LINK} subject:"roll sso"', (0, link[1]))):
        wait_for(f"{text} counts {expected}", lambda: parts(
            ask_whole(cluster, "report.count", {"key": "query", "value": text}), "count") == expected, 120, poll_s=0.2)
    case = cluster.call("case.new", {"observables": [{"type": "url", "value": PAYROLL_LINK}]})["case"]["id"]
    (told,) = wait_for("the case is counted", lambda: [
        one for one in cluster.call("case.show", {"case": case})["observables"] if "days" in one], 120, poll_s=0.2)
    days = [parts(day, "messages") for day in told["days"] if day["messages"]]
    check([parts(told, "messages"), *days] == [link, link], f"{told}")


def check_away(site: Installation, archive: Archive) -> None:
    archive.front.fault = lambda _: None
    for words in (("affected", PAYROLL_LINK), ("held",)):
        said = site.node.muster("report", *words, expect=4)
        check("incomplete: the archive's records" in said, said)
    for tile in TILES:
        answer = ask(site, "/tiles/tile-data", {"tile_id": tile, "period": "last_30_days"})
        check([error["code"] for error in answer.get("errors", [])] == ["archive error"], f"{tile}: {answer}")
    check("data" in ask(site, "/tiles/tile-data", {"tile_id": TILES[0], "period": "last_24_hours"}),
          "a tile that the cluster can fill needs no archive")


def check_away_for_a_page(site: Installation, archive: Archive) -> None:
    """The archive is back for the last page of a file, which must still say what the first one lacked."""
    def fail_once(_request: object) -> tuple[int, bytes]:
        archive.front.fault = archive.front.forward
        return 500, b"{}"
    archive.front.fault = archive.front.forward
    submit(site.cluster, [message(mid, LATER * 1000, sender="many@example.org", recipient_count=100,
                                  recipients=[f"p{mid}.{n}@example.com" for n in range(100)]) for mid in range(1, 31)])
    archive.wait_complete()
    archive.front.fault = fail_once
    params = {"list": "received", "search": {"key": "sender", "value": "many@example.org"}}
    query = urllib.parse.urlencode({"params": json.dumps(params)})
    lines = site.page.ask("GET", f"/api/v1/file/report/affected.csv?{query}")[2].splitlines()
    check(len(lines) == 3002 and "incomplete: the archive" in lines[-1], f"{len(lines)} lines, the last: {lines[-1]}")


def play(world: World, ports: list[int]) -> None:
    clock = Clock(world, NOW)
    comparison = Comparison(world, PLAN)
    site = comparison.answers.installation
    archive = Archive(site.cluster, ports)
    archive.enable(site.node)
    archive.wait_complete()
    for now, kinds, days in ((NOW, ("mail",), 7), (LATER, ("mail",), 1), (LATER, ("blocked", "web"), 1)):
        clock.set(now)
        keep(site.cluster, kinds, days, now)
        check_affected(comparison)
        check_counts(comparison)
        check_held(site, comparison.truth)
        check_tiles(comparison, now, ("last_7_days", "last_90_days"))
    check_away(site, archive)
    check_away_for_a_page(site, archive)
