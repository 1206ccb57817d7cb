#!/usr/bin/env python3
"""The first top list after a start, by every key, with and without a search, beside a DuckDB that has just started.

Run it with MUSTER_BUILD=build/release and `duckdb` in PATH. The data goes to TMPDIR; allow 8 KB for each message.
Times are processor time. It fails if a list is slower than DuckDB's or unproven, or if the summaries are too large.
Every list is timed after each of three starts, and the median ratio counts.
DuckDB counts records and muster messages, so the counts are not compared; tests/site does that.

SPDX-License-Identifier: Apache-2.0
"""
import argparse
import pathlib
import re
import resource
import subprocess
import sys
from typing import NamedTuple

TESTS = pathlib.Path(__file__).resolve().parent.parent
sys.path.insert(0, str(TESTS))
from bench_common import table  # noqa: E402
from engines import DAY_MS, DuckDB, load_muster  # noqa: E402
from testenv.cluster import Cluster, Node, World  # noqa: E402
from testenv.wait import check  # noqa: E402
from processor_time import processor_s, wait_idle  # noqa: E402

KEY_TABLE = TESTS.parent / "protocol/include/protocol/key_table.h"
SUMMARIES_SHARE_MAX = 0.1
STARTS = 3
SENDER_DOMAIN = "split_part(sender, '@', 2)"

# What DuckDB groups by. For any other key it gets its cheapest list, that of the results.
EXPRESSIONS = {
    **{key: f'"{key}"' for key in ("sender", "from", "reply_to", "class", "policy", "mid", "message_id", "serial")},
    "recipient": "unnest(recipients)",
    "word": "unnest(list_distinct(string_split(lower(subject), ' ')))",
    "file": "unnest([one.name FOR one IN attachments])",
    "sha256": "unnest([one.sha256 FOR one IN attachments])",
    "parent_domain": "unnest(domains)",  # Without their parents, which spares it work.
    "domain": "unnest(domains)",
    "sender_domain": SENDER_DOMAIN,
    "from_domain": """rtrim(split_part("from", '@', 2), '>')""",
    "recipient_domain": "unnest(list_distinct([split_part(one, '@', 2) FOR one IN recipients]))",
    "url": "unnest(urls)",
    "ip": "sender_ip",
    "network": "rtrim(sender_ip, '0123456789')",
    "origin": "unnest([one.mid FOR one IN relations IF ends_with(one.relation, '_from')])",
    "verdict": "unnest(verdicts)",
}


class Timing(NamedTuple):
    muster_s: float
    duckdb_s: float
    is_exact: bool

    def ratio(self) -> float:
        return self.muster_s / self.duckdb_s


def ranked_keys() -> list[str]:
    rows = [row for row in KEY_TABLE.read_text().split("\n    ROW(")[1:] if ".is_unranked" not in row]
    return [re.findall(r'"(\w+)"', row)[0] for row in rows]


def ranking(expression: str, condition: str) -> str:
    return (f"SELECT value, count(*) AS n FROM (SELECT {expression} AS value FROM records "
            f"WHERE direction <> 'web' AND {condition}) GROUP BY value ORDER BY n DESC, value")


def choose_searches(duckdb: DuckDB) -> dict[str, str]:
    """Each text with its condition in SQL: none, a broad one and a narrow one."""
    domain = duckdb.value(ranking(SENDER_DOMAIN, "sender <> ''") + " LIMIT 1 OFFSET 3")
    return {"": "true", "class:spam": "class = 'spam'", f"sender_domain:{domain}": f"sender LIKE '%@{domain}'"}


def time_duckdb(duckdb: DuckDB, key: str, condition: str) -> float:
    before = resource.getrusage(resource.RUSAGE_CHILDREN)
    duckdb.run("-csv", "-c", ranking(EXPRESSIONS.get(key, "disposition"), condition) + " LIMIT 20")
    after = resource.getrusage(resource.RUSAGE_CHILDREN)
    return after.ru_utime + after.ru_stime - before.ru_utime - before.ru_stime


def time_after_start(node: Node, duckdb: DuckDB, text: str, condition: str, keys: list[str]) -> dict[str, Timing]:
    """One start, after which each key is asked for once."""
    node.stop()
    node.start()
    wait_idle(node.process.pid)
    until_ms = node.call("records.search", {"limit": 1})["records"][0]["record"]["start_ms"] + 1
    question = {"limit": 20, "from_ms": until_ms - 31 * DAY_MS, "until_ms": until_ms}
    if text:
        question["search"] = {"key": "query", "value": text}
    timings = {}
    for key in keys:
        before = processor_s(node.process.pid)
        is_exact = node.call_once("report.top", {**question, "kind": key}).get("exact")
        muster_s = processor_s(node.process.pid) - before
        timings[key] = Timing(muster_s, time_duckdb(duckdb, key, condition), bool(is_exact))
    return timings


def cell_of(timings: list[Timing]) -> str:
    """A cell that ends in "!" misses the aim."""
    median = sorted(timings, key=Timing.ratio)[len(timings) // 2]
    ratios = ", ".join(f"{one.ratio():.2f}" for one in timings)
    return (f"{1000 * median.muster_s:,.0f} / {1000 * median.duckdb_s:,.0f}" +
            f" (ratios {ratios})" + (" slower!" if median.ratio() > 1 else "") +
            ("" if all(one.is_exact for one in timings) else " unproven!"))


def compare(node: Node, duckdb: DuckDB, text: str, condition: str) -> list[str]:
    starts = [time_after_start(node, duckdb, text, condition, ranked_keys()) for _ in range(STARTS)]
    return [cell_of([start[key] for start in starts]) for key in ranked_keys()]


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.split("SPDX")[0])
    parser.add_argument("messages", type=int, help="with a fifth as many web requests")
    messages = parser.parse_args().messages
    with World("top-lists") as world:
        folder = pathlib.Path(world.directory)
        subprocess.run([TESTS / "site/make_site.py", folder / "site", f"--mails={messages}",
                        f"--requests={messages // 5}"], check=True)
        cluster = Cluster(world, 1, log_level="notice", scrub_mib_per_s=0, records_max=100_000_000,
                          store_size_max_mib=262_144)
        cluster.form()
        node, duckdb = cluster.nodes[0], DuckDB(folder)
        load_muster(node, folder / "site", 0)
        duckdb.fetch(node)
        duckdb.load(0)
        wait_idle(node.process.pid)
        columns = {text or "no search": compare(node, duckdb, text, condition)
                   for text, condition in choose_searches(duckdb).items()}
        size = sum(file.stat().st_size for file in pathlib.Path(node.data).rglob("summaries/*"))
        share = size / node.status()["store_used"]
        print(f"{cluster.export()['produced']:,} records; their summaries take {share:.1%} more bytes")
    print(table(["muster / DuckDB, ms", *columns],
                [list(row) for row in zip(ranked_keys(), *columns.values(), strict=True)]))
    check(not any(cell.endswith("!") for cells in columns.values() for cell in cells), "a list misses the aim")
    check(share <= SUMMARIES_SHARE_MAX, "the summaries are too large")


if __name__ == "__main__":
    main()
