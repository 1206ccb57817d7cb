"""The shifted clocks of a node.

SPDX-License-Identifier: Apache-2.0
"""
import pathlib
import struct


class Clock:
    """The clocks of one node, from its next start on; see tests/site/shifted_clock.c."""

    def __init__(self, node):
        self.path = pathlib.Path(node.directory, "clock")
        self.path.write_bytes(bytes(16))
        library = pathlib.Path(node.world.build, "tests/site/libshifted_clock.so")
        inherited = node.world.environment()
        node.environment.update(SHIFTED_CLOCK=str(self.path), LD_PRELOAD=f"{library} {inherited.get('LD_PRELOAD', '')}",
                                ASAN_OPTIONS=f"{inherited.get('ASAN_OPTIONS', '')}:verify_asan_link_order=0")

    def shift(self, wall_s, monotonic_s=0):
        with self.path.open("r+b") as file:
            file.write(struct.pack("qq", wall_s, monotonic_s))
