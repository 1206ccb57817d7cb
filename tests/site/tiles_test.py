"""The numbers of the relay's tiles, in each of their periods, against the truth of a small site. Then what the
relay and the page's files say once retention has shortened a period.

SPDX-License-Identifier: Apache-2.0
"""
import json
import sqlite3
import urllib.parse
from datetime import datetime, timezone
from typing import Any

from answers import parse_ms
from chromium import new_tab, shown_at
from compare import Comparison
from expected import CLASSES, REACHED, Expected, is_private, report_condition
from fates import DAY, HOUR
from installation import Clock, Installation, World, check, wait_for
from make_site import UNTIL, moment
from questions import Top
from stories import PAYROLL_LINK
from traffic import Plan

PLAN = Plan(seed=1, start=moment(UNTIL) - 35 * DAY, days=35, mails=300, requests=300)
NOW = PLAN.end + 60  # No test lasts until the next hour.
PERIODS = {"last_24_hours": 1, "last_7_days": 7, "last_30_days": 30, "last_60_days": 60, "last_90_days": 90}
LISTS = {"top-threats": ("threat", "messages", ""), "top-senders": ("sender", "messages", ""),
         "top-threat-domains": ("sender_domain", "threats", ""), "web-hosts": ("domain", "messages", "web"),
         "web-categories": ("category", "blocked", "web")}
TILES = ("mail-flow", "mail-threats", *LISTS)
Rows = list[tuple[Any, ...]]


def edges_ms(days: int, now: int) -> list[int]:
    """As docs/relay.md says: 24 hours or calendar days in UTC, up to the end of the present hour."""
    step, count = (HOUR, 24) if days == 1 else (DAY, days)
    return [*((now // step - before) * step * 1000 for before in range(count - 1, -1, -1)),
            (now // HOUR + 1) * HOUR * 1000]


def true_rows(truth: sqlite3.Connection, tile: str, edges: list[int]) -> Rows:
    def count(where: str, begin: int = edges[0], end: int = edges[-1]) -> int:
        return truth.execute(f"SELECT count(*) FROM records WHERE {where} AND {report_condition(begin, end, '')}"
                             ).fetchone()[0]
    if tile == "mail-flow":
        return [(begin, count("1", begin, end), {name: count(f"class = '{name}'", begin, end) for name in CLASSES})
                for begin, end in zip(edges, edges[1:])]
    if tile == "mail-threats":
        return [("Messages", count("1")), ("Spam", count("class = 'spam'")), ("Threats", count("class = 'threat'")),
                ("Threats delivered", count(f"class = 'threat' AND {REACHED}"))]
    kind, by, direction = LISTS[tile]
    columns = ("messages", "blocked") if direction else ("messages", "threats", "delivered")
    return [("(withheld)" if is_private(row["value"]) else row["label"] or row["value"], *map(row.get, columns))
            for row in Expected(truth).top(Top(kind, by, edges[0], edges[-1], 10, direction))]


def shown_rows(tile: str, data: list[Any]) -> Rows:
    if tile == "mail-flow":
        return [(parse_ms(bar["key"]), bar["value"], {part["key"]: part["value"] for part in bar["values"]})
                for bar in data]
    if tile == "mail-threats":
        return [(metric["label"], metric["value"]) for metric in data]
    cells = [line.strip("| ").split(" | ") for line in data[2:]]
    return [(value.strip("`"), *map(int, numbers)) for value, *numbers in cells]


def ask(site: Installation, route: str, body: object) -> dict[str, Any]:
    headers = {"Authorization": site.relay_secret, "Origin": None, "Sec-Fetch-Site": None}
    return site.relay.ask("POST", route, body, headers)[2]


def differs(comparison: Comparison, tile: str, period: str, now: int) -> str:
    def answered() -> dict[str, Any] | None:
        """A busy machine may miss the relay's time limit, and the tile then says so."""
        content = ask(comparison.answers.installation, "/tiles/tile-data", {"tile_id": tile, "period": period})
        return None if "data" not in content or "not proven" in str(content) else content["data"]
    content, edges = wait_for(f"the relay serves {tile}", answered, 120), edges_ms(PERIODS[period], now)
    observed = [parse_ms(content["observed_time"][name]) for name in ("start_time", "end_time")]
    check(observed == [edges[0], edges[-1]], f"{tile}, {period}: the period is {content['observed_time']}")
    shown, true = shown_rows(tile, content["data"]), true_rows(comparison.truth, tile, edges)
    return "" if shown == true else f"{tile}, {period}:\n  truth:  {true}\n  muster: {shown}"


def check_tiles(comparison: Comparison, now: int, periods: tuple[str, ...] = tuple(PERIODS)) -> None:
    comparison.answers.installation.omit(())
    lines = [line for tile in TILES for period in periods if (line := differs(comparison, tile, period, now))]
    check(not lines, "\n".join(lines))


def text_of(at_ms: int) -> str:
    return datetime.fromtimestamp(at_ms // 1000, timezone.utc).strftime("%Y-%m-%dT%H:%M:%S") + f".{at_ms % 1000:03}Z"


def shorten(comparison: Comparison, days: int) -> list[str]:
    """Keep so many days. From when on mail and web requests are then complete."""
    cluster, cutoff_ms = comparison.answers.installation.cluster, (NOW - days * DAY) // HOUR * HOUR * 1000
    for kind in ("mail", "web"):
        cluster.call("retention.set", {"kind": kind, "days": days})
    wait_for("the older records are deleted", lambda: all(
        kind["oldest_ms"] >= cutoff_ms for kind in cluster.call("retention.status")["kinds"] if kind["records"]), 120)
    return [text_of(comparison.truth.execute(
        f"SELECT max(at_ms) + 1 FROM records WHERE kind {test} 'request' AND at_ms < {cutoff_ms}").fetchone()[0])
        for test in ("!=", "=")]


def check_shortened(comparison: Comparison) -> None:
    site = comparison.answers.installation
    mail, web = shorten(comparison, 20)
    of_mail, of_web = f"mail from before {mail}", f"web requests from before {web}"
    check_tiles(comparison, NOW, ("last_7_days",))
    tiles = {tile: wait_for(f"the relay serves {tile}", lambda tile=tile: ask(
        site, "/tiles/tile-data", {"tile_id": tile, "period": "last_30_days"}).get("data"), 120) for tile in TILES}
    for tile, content in tiles.items():
        begin, what = (web, of_web) if tile.startswith("web") else (mail, of_mail)
        check(content["observed_time"]["start_time"] == begin, f"{tile} begins at {begin}: {content}")
        check(tile not in LISTS or content["data"][0] == f"**muster has deleted {what}.**", f"{tile}: {content}")
    bars, metrics = tiles["mail-flow"]["data"], tiles["mail-threats"]["data"]
    labels = [one["label"] for one in (bars[0], bars[-1], metrics[0])]
    true = [f"{mail[5:10]} (part)", text_of(NOW * 1000)[5:10], f"Messages since {mail[:10]} {mail[11:16]} UTC"]
    check(labels == true, f"{labels} are not {true}")

    both = f"muster has deleted {of_mail} and {of_web}."
    for urls, expected in (([PAYROLL_LINK], []), (["https://a.example/", "https://b.example/"], [both])):
        answer = wait_for("the relay answers", lambda urls=urls: "data" in (found := ask(
            site, "/observe/observables", [{"type": "url", "value": url} for url in urls])) and found, 120)
        told = [one["message"] for one in answer.get("errors", []) if one["code"] == "retention-warning"]
        check(told == expected, f"{urls}: {told}")

    for days, expected in ((30, True), (7, False)):
        since = text_of((NOW - days * DAY) * 1000)
        search = {"key": "url", "value": PAYROLL_LINK, "since": since}
        for path, params, note in (
                ("messages/messages", search, both), ("report/affected", {"list": "clicked", "search": search}, both),
                ("report/top", {"kind": "sender", "from": since, "until": text_of(NOW * 1000)},
                 f"muster has deleted {of_mail}.")):
            query = urllib.parse.urlencode({"params": json.dumps(params)})
            last = site.page.ask("GET", f"/api/v1/file/{path}.csv?{query}")[2].splitlines()[-1]
            check(last == f'"NOTE: {note[:-1]}"' if expected else "NOTE" not in last, f"{path}, {days} days: {last}")
    check_case(site, {"type": "url", "value": PAYROLL_LINK}, both[:-1])
    check_case(site, {"type": "email", "value": "ann@a.example"}, f"muster has deleted {of_mail}")
    check_long_list(site, text_of((NOW - 30 * DAY) * 1000))


def check_case(site: Installation, observable: dict[str, str], note: str) -> None:
    """A case counts over all times."""
    case = site.node.call("case.new", {"observables": [observable]})["case"]["id"]
    query = urllib.parse.urlencode({"params": json.dumps({"case": case})})
    last = site.page.ask("GET", f"/api/v1/file/case/case.csv?{query}")[2].splitlines()[-1]
    check(last == f'"NOTE: {note}"', f"the file of the case: {last}")
    for command in (["show", case], ["export", case, "--csv"]):
        code, _, said = site.world.muster(site.node, "case", *command)
        check(code == 0 and "note: muster has deleted mail from before" in said, f"case {command}: {code}, {said}")


def check_long_list(site: Installation, since: str) -> None:
    """The first page of a list does not reach what was deleted, and must name it all the same."""
    first = site.node.call("records.search", {"since_ms": parse_ms(since), "limit": 1})
    check(first["more"] and first["freshness"]["deleted"]["mail_before_ms"], f"the first page: {first['freshness']}")
    address = f"https://{site.page.address}/"
    with new_tab(site.world.directory) as command:
        command("Network.setCookie", name="__Host-muster", value=site.page.cookie, url=address, secure=True)
        shown_at(command, f"{address}#/messages?from={since}&until={text_of(NOW * 1000)}", "Show more",
                 "Mail from before")
        shown_at(command, f"{address}#/cases/1", "Observables", "Mail from before")


def main() -> None:
    with World("tiles") as world:
        Clock(world, NOW)
        comparison = Comparison(world, PLAN)
        listed = {one["id"]: one["periods"] for one in ask(comparison.answers.installation, "/tiles", {})["data"]}
        check(listed == dict.fromkeys(TILES, list(PERIODS)), f"not every tile is compared: {listed}")
        check_tiles(comparison, NOW)
        check_shortened(comparison)
        comparison.truth.execute("DELETE FROM records WHERE id % 2 = 0")
        for tile in TILES:
            check(differs(comparison, tile, "last_7_days", NOW), f"{tile} does not notice a false truth")


if __name__ == "__main__":
    main()
