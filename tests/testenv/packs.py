"""The layout of backups of format 4, as protocol/include/protocol/snapshot_pieces.h describes it.

SPDX-License-Identifier: Apache-2.0
"""
import pathlib
import struct

from testenv.tokens import crc32c

FRONT_SIZE, HEAD_SIZE, NAME_SIZE, KEY_SIZE = 4120, 24, 16, 32
LIST_OVERHEAD = 32


def pack_end(data: bytes) -> int:
    return FRONT_SIZE + struct.unpack_from("<Q", data, FRONT_SIZE - 12)[0]


def listed(path) -> list[bytes]:
    """The names of a backup's pieces."""
    data = pathlib.Path(path).read_bytes()
    rest = data[pack_end(data):]
    count = (len(rest) - LIST_OVERHEAD) // (NAME_SIZE + KEY_SIZE)
    return [rest[at:at + NAME_SIZE] for at in range(0, count * NAME_SIZE, NAME_SIZE)]


def stored(data: bytes, begin: int, end: int) -> dict[bytes, tuple[int, int]]:
    """The offset and size of each piece of the pack between these offsets, by name."""
    count, found = struct.unpack_from("<I", data, end - 8)[0], {}
    for at in range(end - 8 - count * HEAD_SIZE, end - 8, HEAD_SIZE):
        size, name = struct.unpack_from("<I16s", data, at + 4)
        found.setdefault(name, (begin, size))
        begin += size
    return found


def spoil(path, is_forged: bool = False) -> bytes:
    """A single file with a flipped bit in its first piece. A forger makes the piece's checksum fit."""
    data = bytearray(pathlib.Path(path).read_bytes())
    at, size = stored(data, FRONT_SIZE, pack_end(data))[listed(path)[0]]
    data[at + HEAD_SIZE + 12] ^= 0x10
    if is_forged:
        data[at:at + 4] = crc32c(data[at + 4:at + size])[::-1]
    return bytes(data)
