"""Whether two answers have the same rows in the same order, and how to show it if not.

SPDX-License-Identifier: Apache-2.0
"""
import collections
from collections.abc import Iterator

from expected import Row

FATES_MAX = 8
IDENTITY = ("at_ms", "second", "serial", "number", "value", "day")


def name_of(row: Row, columns: list[str]) -> tuple:
    return tuple(row[column] for column in columns)


def naming_columns(rows: list[Row]) -> list[str]:
    columns = [column for column in IDENTITY if rows and all(column in row for row in rows)]
    return columns + ["size", "result"] if "second" in columns and "at_ms" not in columns else columns


def wrong_columns(expected: Row, actual: Row) -> list[str]:
    """Only the columns that a way out has are compared."""
    return [column for column in actual if actual[column] != expected[column]]


def partners(expected: list[Row], actual: list[Row]) -> dict[int, int]:
    """For the place of a true row, that of muster's. Rows can share a name, as in CSV: equal ones are paired first."""
    columns = naming_columns(expected + actual)
    left = collections.defaultdict(list)
    for place, row in enumerate(actual):
        left[name_of(row, columns)].append(place)
    pairs: dict[int, int] = {}
    for must_be_equal in (True, False):
        for place, row in enumerate(expected):
            same = [] if place in pairs else left[name_of(row, columns)]
            other = next((one for one in same if not (must_be_equal and wrong_columns(row, actual[one]))), None)
            if other is not None:
                pairs[place] = other
                same.remove(other)
    return pairs


def settle_ties(expected: list[Row], actual: list[Row], limit: int) -> list[Row]:
    """Rows of one rank may come in any order, and a limit may take any of them: here they follow `actual`."""
    if expected and "_rank" in expected[0]:
        pairs = partners(expected, actual)
        order = sorted(range(len(expected)), key=lambda i: (expected[i]["_rank"], pairs.get(i, len(actual))))
        expected = [expected[i] for i in order]
    return expected[:limit or None]


def faults(expected: list[Row], actual: list[Row]) -> Iterator[tuple[str, Row, Row]]:
    """What is wrong, the true row and muster's."""
    columns, pairs = naming_columns(expected + actual), partners(expected, actual)
    for place, row in enumerate(expected):
        if place not in pairs:
            yield "missing", row, {}
        else:
            other = actual[pairs[place]]
            for column in wrong_columns(row, other):
                yield f"with wrong {column}", row, {name: other[name] for name in (*columns, column)}
    paired = set(pairs.values())
    yield from (("not expected", {}, row) for place, row in enumerate(actual) if place not in paired)


def shown(row: Row, columns: Row) -> str:
    return str({name: value for name, value in row.items()
                if (name in columns if columns else value and not name.startswith("_"))}) if row else "-"


def describe(expected: list[Row], actual: list[Row], limit: int = 0) -> list[str]:
    """Lines for a reader; none if the answers are the same."""
    expected = settle_ties(expected, actual, limit)
    unequal = [place for place, pair in enumerate(zip(expected, actual)) if wrong_columns(*pair)]
    if len(expected) == len(actual) and not unequal:
        return []
    kinds = collections.defaultdict(list)
    for what, true, given in faults(expected, actual):
        kinds[what].append((true, given))
    if not kinds:
        kinds[f"in another order, from row {unequal[0] + 1}"] = [(expected[i], actual[i]) for i in unequal]
    lines = [f"the truth has {len(expected)} rows, muster {len(actual)}"]
    for what, pairs in kinds.items():
        fates = collections.Counter(true["_fate"] for true, _ in pairs if "_fate" in true).most_common(FATES_MAX)
        lines.append(f"{len(pairs)} {what}" + "".join(f"; {fate} {count}" for fate, count in fates))
        for true, given in pairs[:1] + pairs[1:][-1:]:
            lines += [f"    truth:  {shown(true, given)}", f"    muster: {shown(given, given if true else {})}"]
    return lines
