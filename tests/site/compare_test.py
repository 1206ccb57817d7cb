"""The comparison can fail: on a small site, each way out notices a truth that was falsified in one detail.

SPDX-License-Identifier: Apache-2.0
"""
import dataclasses
import datetime

import difference
from company import MX1
from compare import Comparison
from fates import DAY
from installation import World, check
from make_site import UNTIL, moment
from questions import (Count, Criterion, Flow, History, Investigation, LastSeen, Question, Search, Shares, Top, Week,
                       export_of)
from stories import PAYROLL_LINK
from traffic import Plan

PLAN = Plan(seed=1, start=moment(UNTIL) - 2 * DAY, days=2, mails=50, requests=50)
PERIOD = (PLAN.start * 1000, PLAN.end * 1000)
LINK = Criterion("url", PAYROLL_LINK, PAYROLL_LINK)
LAST_MAIL = "(SELECT max(id) FROM records WHERE ip = '203.0.113.66' AND result = 'quarantined' AND serial LIKE '%MX1')"


def test_rows_in_order() -> None:
    def rows(*numbers: int) -> list[dict]:
        """Tens share a time."""
        return [{"_rank": number // 10, "number": number} for number in numbers]
    for name, expected, actual, limit, words in (
            ("the same", (10, 20), (10, 20), 0, ""),
            ("a tie", (10, 11, 20), (11, 10, 20), 0, ""),
            ("a limit within a tie", (10, 20, 21), (10, 21), 2, ""),
            ("turned", (10, 20), (20, 10), 0, "in another order"),
            ("cut", (10, 20), (10,), 0, "1 missing"),
            ("cut before its limit", (10, 20, 21), (10,), 2, "1 missing"),
            ("skipped", (10, 20, 30), (10, 30), 2, "1 missing"),
            ("repeated", (10, 20), (10, 10, 20), 0, "1 not expected"),
            ("invented", (), (10,), 0, "1 not expected")):
        lines = difference.describe(rows(*expected), [{"number": number} for number in actual], limit)
        check(words in " ".join(lines) if words else not lines, f"{name}: {lines}")


def test_rows_of_one_name() -> None:
    """Mail of one campaign can agree in all that names a row of CSV."""
    def rows(*pairs: str) -> list[dict]:
        return [{"second": 1, "size": 2, "result": "dropped", "recipients": to, "message_id": id_} for to, id_ in pairs]
    expected = [{**row, "_rank": 1} for row in rows("a1", "b2")]
    for name, actual, words in (("turned", ("b2", "a1"), ""),
                                ("mixed up", ("a2", "b1"), "2 with wrong message_id"),
                                ("one twice", ("b2", "b2"), "1 with wrong recipients")):
        lines = difference.describe(expected, rows(*actual))
        check(words in " ".join(lines) if words else not lines, f"{name}: {lines}")


def falsifications(mid: int) -> list[tuple[str, list[tuple[Question, tuple[str, ...]]]]]:
    """A change to one message of the payroll wave, and the questions and ways that must notice it."""
    search, calls = Search((LINK,), limit=100), ("rpc", "page", "terminal")
    records = [(search, (*calls, "terminal_csv")), (dataclasses.replace(search, limit=0), ("page_csv",)),
               (History(MX1.serial, mid), calls), (Investigation("url", LINK, ()), ("relay",)),
               (export_of(PLAN.seed, MX1.serial), ("cloud",))]
    reports = [(Flow("Europe/Berlin", datetime.date(2025, 4, 3), 1), calls),
               (Top("url", "threats", *PERIOD, 10), (*calls, "page_csv")),
               (Week("Asia/Kolkata", PERIOD[1]), ("browser",))]
    totals = [(Count(search), ("rpc",)), (Shares(*PERIOD, "incoming"), ("rpc", "page"))]
    return [(f"UPDATE records SET result = 'dropped' WHERE id = {LAST_MAIL}", records),
            (f"UPDATE records SET class = 'spam' WHERE id = {LAST_MAIL}", reports),
            (f"DELETE FROM records WHERE id = {LAST_MAIL}", totals),
            (f"UPDATE records SET at_ms = {PERIOD[1]} WHERE id = {LAST_MAIL}", [(LastSeen(LINK), ("rpc", "page"))])]


def test_a_false_truth_is_noticed(world: World) -> None:
    comparison = Comparison(world, PLAN)
    (mid,) = comparison.truth.execute(f"SELECT number FROM records WHERE id = {LAST_MAIL}").fetchone()
    for change, questions in falsifications(mid):
        for question, way in ((question, way) for question, ways in questions for way in ways):
            lines = comparison.difference(question, way)
            check(not lines, f"{question} by {way} differs from the real truth: {lines}")
            comparison.truth.execute(change)
            check(comparison.difference(question, way), f"{question} by {way} does not notice {change}")
            comparison.truth.rollback()
