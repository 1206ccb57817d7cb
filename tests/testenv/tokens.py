"""The bytes of join tokens and recovery keys.

SPDX-License-Identifier: Apache-2.0
"""
import base64


def crc32c(data: bytes) -> bytes:
    """The checksum that ends a token or a key."""
    crc = 0xFFFFFFFF
    for byte in data:
        crc ^= byte
        for _ in range(8):
            crc = crc >> 1 ^ (0x82F63B78 if crc & 1 else 0)
    return (crc ^ 0xFFFFFFFF).to_bytes(4, "big")


def token_bytes(token: str) -> bytes:
    """Of a join token: its id is the first 8, and its secret the next 32."""
    return base64.urlsafe_b64decode(token[len("muster2."):] + "==")
