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


def settle_ties(expected: list[Row], actual: list[Row], limit: int) -> list[Row]:
    """Rows of one rank may come in any order, and a limit may take any of them: here they follow `actual`."""
    columns = naming_columns(expected + actual)
    places = {name_of(row, columns): place for place, row in enumerate(actual)}
    if expected and "_rank" in expected[0]:
        expected = sorted(expected, key=lambda row: (row["_rank"], places.get(name_of(row, columns), len(actual))))
    return expected[:limit or None]


def wrong_columns(expected: Row, actual: Row) -> list[str]:
    """Only the columns that a way out has are compared."""
    return [column for column in actual if actual[column] != expected[column]]


def faults(expected: list[Row], actual: list[Row]) -> Iterator[tuple[str, Row, Row]]:
    """What is wrong, the true row and muster's."""
    columns = naming_columns(expected + actual)
    left = collections.defaultdict(list)
    for row in actual:
        left[name_of(row, columns)].append(row)
    for row in expected:
        same = left[name_of(row, columns)]
        if not same:
            yield "missing", row, {}
        else:
            other = same.pop(0)
            for column in wrong_columns(row, other):
                yield f"with wrong {column}", row, {name: other[name] for name in (*columns, column)}
    yield from (("not expected", {}, row) for rows in left.values() for row in rows)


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
