"""All rows of a search, by the RPC. Few change from one check to the next, so each is made a row only once.

SPDX-License-Identifier: Apache-2.0
"""
from collections.abc import Iterator
from typing import Any

from answers import PAGE_ROWS, record_row, without_empty
from expected import Row
from testenv.cluster import Node
from testenv.rpc import RpcClient
from testenv.wait import PATIENCE

ANSWER_S = 15 * PATIENCE

Known = dict[int, tuple[dict[str, Any], Row]]  # Each record and its row, by its sequence.


def row_of(record: dict[str, Any], known: Known) -> Row:
    sequence = record.get("sequence", 0)
    if sequence not in known or known[sequence][0] != record:
        known[sequence] = record, record_row(record)
    return known[sequence][1]


def pages(node: Node, params: dict[str, Any], known: Known) -> Iterator[dict[str, Any]]:
    """Their `records` are rows, which nobody may change."""
    page: dict[str, Any] = {"more": True}
    with RpcClient(node.socket, ANSWER_S) as client:
        while page["more"]:
            place = without_empty({"before_sequence": page.get("next"), "before_time_ms": page.get("next_time_ms")})
            page = client.call("records.search", {**params, **place, "limit": PAGE_ROWS,
                                                  "deadline_ms": ANSWER_S * 1000}, ANSWER_S)
            page["records"] = [row_of(record, known) for record in page.get("records", [])]
            yield page
