"""Reading files so that a search for secrets also sees into compressed entries of the Raft log.

SPDX-License-Identifier: Apache-2.0
"""
import ctypes
import pathlib
import re
import struct

ZSTD = ctypes.CDLL("libzstd.so.1")
# As in consensus/batch_compression.h; zstd's magic number follows.
HEADER = re.compile(rb"\x01\0\0\0\x01\0\0\0(...\0)(?=\x28\xb5\x2f\xfd)", re.DOTALL)


def read_expanded(path: str) -> bytes:
    """The file's bytes, followed by the content of each compressed entry in it."""
    data = pathlib.Path(path).read_bytes()
    parts = [data]
    plain = ctypes.create_string_buffer(4 << 20)
    for header in HEADER.finditer(data):
        (frame_size,) = struct.unpack("<I", header[1])
        frame = data[header.end():header.end() + frame_size]
        size = ZSTD.ZSTD_decompress(plain, ctypes.c_size_t(len(plain)), frame, ctypes.c_size_t(len(frame)))
        parts.append(ctypes.string_at(plain, max(size, 0)))
    return b"".join(parts)


def compressed_entry(content: bytes) -> bytes:
    """Each byte is a block of its own (RFC 8878), so `content` is nowhere in one piece. Up to 255 bytes."""
    blocks = b"".join(bytes([8 + (at == len(content)), 0, 0, byte]) for at, byte in enumerate(content, 1))
    frame = b"\x28\xb5\x2f\xfd\x20" + bytes([len(content)]) + blocks
    return struct.pack("<III", 1, 1, len(frame)) + frame
