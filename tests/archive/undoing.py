"""An import that is undone leaves the archive, too, and the ledger misses nothing.

SPDX-License-Identifier: Apache-2.0
"""
from typing import Any

from archived import Archive, count_stored
from checking import NOW, Clock, keep, results, start, wait_stored
from front import Answer, Request
from reading import DAY, search
from testenv.cluster import Cluster, World
from testenv.wait import check, check_equal
from writing import head, message, submit, tail

EARLY, RIGHT, WRONG = NOW - 40 * DAY, NOW - 10 * DAY, NOW - 10 * DAY + 9 * 3600000
# More than one step of the undoing.
MIDS = range(100, 2200)
BEFORE = [(1, EARLY), (2, EARLY)]


def logs(at_ms: int) -> list[dict[str, Any]]:
    """Message 3 has an emptied document beside its own."""
    return [tail(3, at_ms + 60000), *(message(mid, at_ms) for mid in MIDS), head(3, at_ms)]


def places(at_ms: int) -> list[tuple[int, int]]:
    return BEFORE + [(mid, at_ms) for mid in (3, *MIDS)]


def read(archive: Archive, run: str, records: list[dict[str, Any]]) -> None:
    for first in range(0, len(records), 500):
        archive.cluster.call("records.submit", {"records": records[first:first + 500], "run": run, "is_import": True})
    archive.wait_complete()


def undo(cluster: Cluster, run: str, expect: int = 0) -> str:
    return cluster.leader().muster("records", "undo", run, "--yes", expect=expect)


def check_archive(archive: Archive, expected: list[tuple[int, int]], repaired: int = 0) -> None:
    """`verify` takes a census, and fails for a loss."""
    said = archive.cluster.leader().muster("archive", "verify")
    check(f"sent again: {repaired}" in said, said)
    found = sorted((int(hit["_source"]["email"]["local_id"]), hit["sort"][0]) for hit in archive.search())
    check_equal("the documents", found, expected)


def check_interrupted(cluster: Cluster, archive: Archive) -> None:
    front = archive.front

    def lose_answer(asked: Request) -> Answer:
        answer = front.forward(asked)
        return None if "_bulk" in asked.path else answer

    read(archive, "cut", [message(4, WRONG)])
    for fault, documents in ((lambda _: None, 3), (lose_answer, 2)):
        front.fault = fault
        check("from the archive" in undo(cluster, "cut", expect=3), "it says why")
        check_equal("records and documents", (count_stored(cluster), len(archive.search())), (1, documents))
    front.fault = front.forward
    cluster.nodes[0].stop()
    cluster.nodes[0].start()
    check_archive(archive, [*BEFORE, (4, WRONG)], repaired=1)
    undo(cluster, "cut")
    check_archive(archive, BEFORE)


def play(world: World, ports: list[int]) -> None:
    Clock(world, NOW // 1000)
    cluster, archive = start(world, ports)
    archive.enable(cluster.leader())
    submit(cluster, [message(1, EARLY), head(2, EARLY)])
    keep(cluster, 30)
    wait_stored(cluster, 0)

    read(archive, "wrong", [message(1, EARLY), tail(2, EARLY + DAY), *logs(WRONG)])
    check_archive(archive, places(WRONG))
    undo(cluster, "wrong")
    check_archive(archive, BEFORE)
    check_equal("what the archive had before", results(cluster, 1) + results(cluster, 2), ["delivered"] * 2)

    read(archive, "same", logs(WRONG))
    check_archive(archive, places(WRONG))
    undo(cluster, "same")
    check_interrupted(cluster, archive)

    read(archive, "right", logs(RIGHT))
    stored = count_stored(cluster)
    keep(cluster, 5)
    wait_stored(cluster, 0)
    check_archive(archive, places(RIGHT))
    rows = search(cluster, key="mid", value="100")
    check_equal("it counts once", [row["record"]["start_ms"] for row in rows], [RIGHT])
    undo(cluster, "right")
    check(f"no longer has: {stored:,}" in world.cli_outputs[-1][2], "it says what it cannot reach")
