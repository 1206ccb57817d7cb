"""The periods of reports and the shares of top lists, against the truth of a small site.

SPDX-License-Identifier: Apache-2.0
"""
import json
import urllib.parse

import pytest

from answers import csv_cells, iso, parse_ms
from chromium import new_tab, shown_at
from compare import Comparison
from fates import DAY
from expected import emails
from installation import Clock, World, check
from testenv.wait import check_equal
from tiles import NOW, PLAN

MAIL = "counts AND kind IN ('message', 'connection')"
CLASSES = ("clean", "graymail", "spam", "threat", "refused")
INCOMING = "direction = 'incoming'"


def has(kind: str, *values: str) -> str:
    return f"id IN (SELECT record FROM facts WHERE kind = '{kind}' AND value IN ({', '.join(map(repr, values))}))"


@pytest.fixture(scope="module")
def comparison(module_world: World) -> Comparison:
    Clock(module_world, NOW)
    return Comparison(module_world, PLAN)


@pytest.mark.parametrize("days", (1, 4))
def test_a_relative_period_is_counted_exactly(comparison: Comparison, days: int) -> None:
    """The period begins just after a message, which a whole hour would include."""
    (at_ms,) = comparison.truth.execute(f"""SELECT max(at_ms) FROM records
        WHERE {MAIL} AND at_ms < {(NOW - days * DAY) * 1000} AND at_ms % 3600000 < 1800000""").fetchone()
    minutes = int(NOW - at_ms / 1000) // 60 - 1
    for words in (["flow"], ["top", "class"]):
        told = json.loads(comparison.answers.installation.run(
            "muster", "report", *words, f"since:{minutes}m", "until:7m", "-o", "json"))
        from_ms, until_ms = parse_ms(told["from"]), parse_ms(told["until"])
        check(from_ms > at_ms and round((until_ms - from_ms) / 60000) == minutes - 7, f"{minutes} min: {told}")
        # An email is in the row of each class that a copy has.
        true = sum(count for (count,) in comparison.truth.execute(
            f"SELECT {emails()} FROM records WHERE {MAIL} AND at_ms >= {from_ms} AND at_ms < {until_ms}"
            + " GROUP BY class" * ("class" in words)))
        counts = [step[name] for step in told.get("steps", []) for name in CLASSES]
        check_equal(f"{words}", sum(counts + [row["messages"] for row in told.get("values", [])]), true)


@pytest.mark.parametrize("search, base, matching", (
    ("verdict:dmarc class:incoming", INCOMING, has("verdict", "dmarc")),
    ("tls_in:1.2 class:incoming", f"{INCOMING} AND {has('tls_in', 'none', '1.2')}", has("tls_in", "1.2")),
    ("tls_out:none", has("tls_out", "none", "1.2"), has("tls_out", "none")),
    ('class:"incoming clean"', INCOMING, "class = 'clean'"),
    ("not class:clean serial:SERIAL", "serial = 'SERIAL'", "class != 'clean'"),
    ("class:clean not serial:SERIAL", "serial != 'SERIAL'", "class = 'clean'"),
), ids=("dmarc", "tls_in", "tls_out", "direction", "appliance", "other_appliances"))
def test_shares(comparison: Comparison, search: str, base: str, matching: str) -> None:
    site = comparison.answers.installation
    (serial,) = comparison.truth.execute(f"SELECT min(serial) FROM records WHERE {MAIL}").fetchone()
    search, base = search.replace("SERIAL", serial), base.replace("SERIAL", serial)
    true = list(map(tuple, comparison.truth.execute(f"""
        SELECT value, {emails(matching)} AS messages, {emails()}
        FROM records JOIN (SELECT record, value FROM facts WHERE kind = 'sender_domain') ON record = id
        WHERE {MAIL} AND {base} GROUP BY value HAVING messages > 0 ORDER BY messages DESC, value""")))
    check(true, "the site has such mail")
    words = ("muster", "report", "top", "sender_domain", search, "--since=60d")
    top = json.loads(site.run(*words, "-o", "json"))
    params = {"kind": "sender_domain", "from": top["from"], "until": top["until"],
              "search": {"key": "query", "value": search}}
    download = site.page.ask("GET", "/api/v1/file/report/top.csv?params=" + urllib.parse.quote(json.dumps(params)))[2]
    for rows, count in ((top["values"], 10), (csv_cells(site.run(*words, "-o", "csv")), len(true)),
                        (csv_cells(download.partition('"NOTE')[0]), 10)):
        check_equal(search, [(row["value"], int(row["messages"]), int(row["total"])) for row in rows], true[:count])
    _, messages, total = true[0]
    check(f"{messages} of {total}, {100 * messages / total:.0f} %" in site.run(*words), site.run(*words))


def test_the_page_shows_shares(comparison: Comparison) -> None:
    site = comparison.answers.installation
    messages, total = comparison.truth.execute(
        f"""SELECT {emails("class = 'spam'")} AS spam, {emails()} FROM records WHERE {MAIL}
            GROUP BY serial ORDER BY spam DESC"""
    ).fetchone()
    address = f"https://{site.page.address}/"
    period = f"from={iso((NOW - 60 * DAY) * 1000)}&until={iso((NOW + DAY) * 1000)}"
    with new_tab(site.world.directory) as command:
        command("Network.setCookie", name="__Host-muster", value=site.page.cookie, url=address, secure=True)
        shown_at(command, f"{address}#/reports/groups?key=serial&q=class:spam&{period}",
                 f"{messages} of {total}, {100 * messages / total:.0f} %")
