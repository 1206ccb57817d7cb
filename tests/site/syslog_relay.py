"""The gateways' mail logs as a syslog relay would pass them on: the lines of all hosts in one stream.

SPDX-License-Identifier: Apache-2.0
"""
import datetime
import gzip
import heapq
import pathlib
from collections.abc import Iterator

from company import GATEWAYS
from events import Appliance

OFFSET = "Time offset from UTC: "


def messages_of(gateway: Appliance, folder: pathlib.Path) -> Iterator[tuple[float, str]]:
    """In the form of RFC 5424, each with the true time at which it is sent. The headers of the files are not."""
    for path in sorted(folder.glob(f"{gateway.name}.*"), key=lambda path: (path.stat().st_mtime, path.name)):
        with (gzip.open if path.suffix == ".gz" else open)(path, "rt", encoding="utf-8") as lines:
            offset_s = next(int(line.partition(OFFSET)[2].split()[0]) for line in lines if OFFSET in line)
            zone, last_stamp = datetime.timezone(datetime.timedelta(seconds=offset_s)), ""
            for line in lines:
                stamp, _, text = line.partition(" Info: ")
                if stamp != last_stamp:
                    at = datetime.datetime.strptime(stamp, "%a %b %d %H:%M:%S %Y").replace(tzinfo=zone)
                    last_stamp = stamp
                yield (at.timestamp() - gateway.clock_error_s,
                       f"<22>1 {at.isoformat()} {gateway.name} mail_logs - - - Info: {text}")


def stream(folder: pathlib.Path) -> Iterator[str]:
    sources = (messages_of(gateway, folder) for gateway in GATEWAYS)
    return (text for _, text in heapq.merge(*sources, key=lambda message: message[0]))
