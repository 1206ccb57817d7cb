"""A random search after each step of a life, asked in all the ways of agreement.py.

SPDX-License-Identifier: Apache-2.0
"""
import dataclasses
import random
import sqlite3
from collections.abc import Callable, Iterator

from agreement import DAY_MS, Round
from company import PROXY1
from installation import Failure
from life_traffic import BULK, GATEWAYS
from testenv.cluster import Node
from questions import Questioner
from traffic import Plan

MARGINS_MS = (DAY_MS, 10 * DAY_MS, 150 * DAY_MS)
TOP_LISTS = 3


@dataclasses.dataclass
class AskedNode:
    node: Node
    run_tool: Callable[..., str]
    page: None = None

    def run(self, _program: str, *arguments: str) -> str:
        return self.run_tool(self.node, *arguments)


class PeriodQuestioner(Questioner):
    """Takes its values from the records of one period."""

    def __init__(self, truth: sqlite3.Connection, seed: int, period: tuple[int, int]) -> None:
        super().__init__(truth, Plan(seed, 0, 0, 0, 0), 0)
        self.edges_ms = period

    def period(self) -> tuple[int, int]:
        return self.edges_ms

    def record(self) -> sqlite3.Row:
        records, values = "records WHERE serial != ? AND at_ms >= ? AND at_ms < ?", (BULK.serial, *self.edges_ms)
        fate = self.chance.choice(self.column(f"SELECT DISTINCT fate FROM {records} ORDER BY 1", *values))
        return self.chance.choice(self.truth.execute(
            f"SELECT * FROM {records} AND fate = ? ORDER BY at_ms", (*values, fate)).fetchall())


def period_around(at_ms: int, remnants_ms: set[int], chance: random.Random) -> tuple[int, int]:
    """It has no late part without its message, for the truth has none."""
    return (max([at_ms - chance.choice(MARGINS_MS), 1000, *(one + 1000 for one in remnants_ms if one < at_ms)]),
            min([at_ms + chance.choice(MARGINS_MS), *(one for one in remnants_ms if one > at_ms)]))


def check_random_search(asked: AskedNode, truth: sqlite3.Connection, remnants_ms: set[int],
                        unread_keys: set[str], chance: random.Random) -> Iterator[str]:
    """The search leaves out bulky mail, whose links the truth lacks."""
    records = truth.execute("SELECT at_ms, serial FROM records ORDER BY 1").fetchall()
    times_ms = [at_ms for at_ms, serial in records if serial != BULK.serial and at_ms not in remnants_ms]
    if not times_ms:
        return
    has_bulk = any(serial == BULK.serial for _, serial in records)
    period = period_around(chance.choice(times_ms), remnants_ms, chance)
    search = Round(asked, PeriodQuestioner(truth, chance.getrandbits(32), period), has_short_period=True,
                   serials=tuple(one.serial for one in (*GATEWAYS, PROXY1)) if has_bulk else ())
    try:
        search.list_and_count()
        search.flow()
        for key in chance.sample([key for key in search.group_keys() if key not in unread_keys], TOP_LISTS):
            search.top(key)
        search.affected(bool(remnants_ms))
    except Failure as difference:
        yield str(difference)
