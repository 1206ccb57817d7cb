"""All rows of a search, by the RPC. Few change from one check to the next, so each is decoded only once.

SPDX-License-Identifier: Apache-2.0
"""
from collections.abc import Iterator
from typing import Any

from answers import PAGE_ROWS, record_row, without_empty
from expected import Row
from muster_cluster import Node
from muster_rpc import Lost, RpcClient, RpcError, Unpacker, pack
from muster_wait import PATIENCE

HEAD_SIZE = 32  # Of a record's bytes. They have its sequence number.
ANSWER_S = 15 * PATIENCE

Known = dict[bytes, tuple[bytes, Row]]  # The bytes and the row of each record, by its head.


class PageUnpacker(Unpacker):
    """No value of MessagePack is the beginning of another, so known bytes are a whole record."""

    def __init__(self, client: RpcClient, known: Known) -> None:
        super().__init__(client.take)
        self.client, self.known = client, known

    def row(self) -> Row:
        received, parts = self.client.received, []
        data, row = self.known.get(bytes(received[:HEAD_SIZE]), (b"", {}))
        if data and received.startswith(data):
            del received[:len(data)]
            return row
        row = record_row(Unpacker(lambda size: parts.append(self.take(size)) or parts[-1]).value())
        data = b"".join(parts)
        self.known[data[:HEAD_SIZE]] = data, row
        return row

    def map(self, count: int) -> dict[str, Any]:
        """The page."""
        plain, rows = Unpacker(self.take), Unpacker(self.take)
        rows.list = lambda size: [self.row() for _ in range(size)]
        return {(name := plain.value()): (rows if name == "records" else plain).value() for _ in range(count)}


def pages(node: Node, params: dict[str, Any], known: Known) -> Iterator[dict[str, Any]]:
    """Their `records` are rows, which nobody may change."""
    page: dict[str, Any] = {"more": True}
    with RpcClient(node.socket, ANSWER_S) as client:
        while page["more"]:
            place = without_empty({"before_sequence": page.get("next"), "before_time_ms": page.get("next_time_ms")})
            client.stream.sendall(pack([0, 1, "records.search", [
                {**params, **place, "limit": PAGE_ROWS, "deadline_ms": ANSWER_S * 1000}]]))
            try:
                _, _, error, page = PageUnpacker(client, known).value()
            except EOFError as problem:
                raise Lost(str(problem)) from problem
            if error:
                raise RpcError(*error)
            yield page
