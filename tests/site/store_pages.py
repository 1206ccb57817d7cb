"""Where the rows of a store lie in its file, so that a test can damage what is in use.

The layout is that of LMDB 0.9 on a little-endian machine with 64 bits; mdb.c has the structures named below.

SPDX-License-Identifier: Apache-2.0
"""
import mmap
import struct
from collections.abc import Iterator
from typing import NamedTuple

PAGE_HEAD = struct.Struct("<10xHH2x")  # MDB_page: its flags, and where its array of entries ends.
COUNT_AT = 12  # The second of these fields, which gives the number of entries.
ENTRY_HEAD = struct.Struct("<IHH")  # MDB_node: the value's size or a page's number, flags, and the key's size.
TABLE = struct.Struct("<40xQ")  # MDB_db: its root page.
META = struct.Struct("<128xQ8xQ")  # The first two pages: the main table's root page, and the transaction.
P_BRANCH, F_BIGDATA, NO_PAGE = 0x01, 0x01, (1 << 64) - 1


class Row(NamedTuple):
    """Offsets in the file."""
    key: range
    value: range


class StoreFile:
    def __init__(self, data: bytes) -> None:
        self.data = data

    def entries(self, page: int) -> list[int]:
        begin = page * mmap.PAGESIZE
        count = (PAGE_HEAD.unpack_from(self.data, begin)[1] - PAGE_HEAD.size) // 2
        return [begin + at for at in struct.unpack_from(f"<{count}H", self.data, begin + PAGE_HEAD.size)]

    def leaves(self, page: int) -> Iterator[int]:
        if not PAGE_HEAD.unpack_from(self.data, page * mmap.PAGESIZE)[0] & P_BRANCH:
            yield page
            return
        for at in self.entries(page):
            yield from self.leaves(ENTRY_HEAD.unpack_from(self.data, at)[0])

    def rows(self, leaf: int) -> Iterator[Row]:
        for at in self.entries(leaf):
            size, flags, key_size = ENTRY_HEAD.unpack_from(self.data, at)
            key = range(at + ENTRY_HEAD.size, at + ENTRY_HEAD.size + key_size)
            begin = key.stop
            if flags & F_BIGDATA:
                begin = struct.unpack_from("<Q", self.data, begin)[0] * mmap.PAGESIZE + PAGE_HEAD.size
            yield Row(key, range(begin, begin + size))

    def tables(self) -> dict[str, list[int]]:
        """The leaf pages of each table that has rows, as of the last transaction."""
        main, _ = max((META.unpack_from(self.data, page * mmap.PAGESIZE) for page in (0, 1)), key=lambda meta: meta[1])
        roots = {self.data[row.key.start:row.key.stop].decode(): TABLE.unpack_from(self.data, row.value.start)[0]
                 for leaf in self.leaves(main) for row in self.rows(leaf)}
        return {name: list(self.leaves(root)) for name, root in roots.items() if root != NO_PAGE}
