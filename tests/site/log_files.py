"""One log of one appliance, as the files that it pushes: in the order of time, rolled at any line, some compressed.

SPDX-License-Identifier: Apache-2.0
"""
import datetime
import functools
import gzip
import heapq
import itertools
import os
import pathlib
import random
import zoneinfo
from collections.abc import Iterable
from typing import TextIO

from events import Appliance

Line = tuple[float, str]  # When it is written, and its text. Several lines in one text count as one.
STEMS = {"mail_logs": "mail", "cef": "cef", "access": "aclog"}


@functools.lru_cache(maxsize=256)
def clock(appliance: Appliance, at: int) -> datetime.datetime:
    """What the appliance believes the time to be."""
    return datetime.datetime.fromtimestamp(at + appliance.clock_error_s, zoneinfo.ZoneInfo(appliance.zone))


def clock_text(appliance: Appliance, at: int) -> str:
    return clock(appliance, at).ctime()


class LogFiles:
    def __init__(self, folder: pathlib.Path, appliance: Appliance, form: str, chance: random.Random,
                 lines_a_file: int) -> None:
        self.folder, self.appliance, self.form = folder, appliance, form
        self.chance, self.lines_a_file = chance, lines_a_file
        self.waiting: list[tuple[float, int, str]] = []
        self.order = itertools.count()
        self.file: TextIO | None = None
        self.path = folder
        self.lines_left = self.opened_at = self.written_at = 0
        self.offset: datetime.timedelta | None = None
        folder.mkdir(parents=True, exist_ok=True)

    def add(self, lines: Iterable[Line]) -> None:
        for at, text in lines:
            heapq.heappush(self.waiting, (at, next(self.order), text))

    def write_before(self, end: float) -> None:
        while self.waiting and self.waiting[0][0] < end:
            moment, _, text = heapq.heappop(self.waiting)
            at = int(moment)
            # A header states the offset from UTC, so a new one follows each change of daylight saving time.
            is_new_offset = self.form == "mail_logs" and clock(self.appliance, at).utcoffset() != self.offset
            if is_new_offset or (self.lines_left <= 0 and at > self.opened_at):
                self.roll(at)
            self.write(at, text)

    def write(self, at: int, text: str) -> None:
        assert self.file is not None
        stamp = f"{clock_text(self.appliance, at)} Info: " if self.form == "mail_logs" else ""
        self.file.writelines(f"{stamp}{line}\n" for line in text.split("\n"))
        self.lines_left -= 1
        self.written_at = at

    def roll(self, at: int) -> None:
        self.close()
        now = clock(self.appliance, at)
        is_packed = self.chance.random() < 0.3
        name = f"{self.appliance.name}.{STEMS[self.form]}.@{now:%Y%m%dT%H%M%S}.s{'.gz' if is_packed else ''}"
        self.path = self.folder / name
        self.file = (gzip.open(self.path, "xt", 1, encoding="utf-8") if is_packed else
                     self.path.open("x", encoding="utf-8"))
        self.lines_left = self.chance.randrange(self.lines_a_file // 2, self.lines_a_file * 3 // 2)
        self.opened_at, self.offset = at, now.utcoffset()
        if self.form == "mail_logs":
            for text in ("Begin Logfile", f"Version: 15.5.1-055 SN: {self.appliance.serial}",
                         f"Time offset from UTC: {self.offset.total_seconds():.0f} seconds"):
                self.write(at, text)

    def close(self) -> None:
        if self.file is not None:
            self.file.close()
            os.utime(self.path, (self.written_at, self.written_at))
            self.file = None
