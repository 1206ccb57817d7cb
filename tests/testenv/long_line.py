"""Passes every frame between two TAP devices after a delay: long_line.py DEVICE DEVICE MILLISECONDS

It does what netem would, which not every kernel has.

SPDX-License-Identifier: Apache-2.0
"""
import collections
import fcntl
import os
import select
import struct
import sys
import time

# From linux/if_tun.h.
TUNSETIFF, IFF_TAP, IFF_NO_PI = 0x400454ca, 0x0002, 0x1000


def attach(name: str) -> int:
    device = os.open("/dev/net/tun", os.O_RDWR)
    fcntl.ioctl(device, TUNSETIFF, struct.pack("16sH22x", name.encode(), IFF_TAP | IFF_NO_PI))
    return device


def carry(one: int, other: int, delay_s: float) -> None:
    under_way: collections.deque[tuple[float, int, bytes]] = collections.deque()  # When it arrives, and where.
    while True:
        wait_s = max(0, under_way[0][0] - time.monotonic()) if under_way else None
        for source in select.select([one, other], [], [], wait_s)[0]:
            under_way.append((time.monotonic() + delay_s, other if source == one else one, os.read(source, 65536)))
        while under_way and under_way[0][0] <= time.monotonic():
            _, destination, frame = under_way.popleft()
            os.write(destination, frame)


if __name__ == "__main__":
    carry(attach(sys.argv[1]), attach(sys.argv[2]), float(sys.argv[3]) / 1000)
