"""The processor time of another process, and waiting until it needs no more.

SPDX-License-Identifier: Apache-2.0
"""
import time

from testenv.wait import wait_for

HOURS_S = 4 * 3600
IDLE_SHARE = 0.02  # Of a processor.


def processor_s(pid: int) -> float:
    return time.clock_gettime(~pid << 3 | 2)  # As clock_getcpuclockid(3).


def wait_idle(pid: int) -> None:
    """Until the work in the background is done: compression, filters, merges, summaries for reports."""
    used = [(time.monotonic(), processor_s(pid))]

    def is_idle() -> bool:
        used.append((time.monotonic(), processor_s(pid)))
        (then, before), (now, after) = used[max(0, len(used) - 10)], used[-1]
        return len(used) > 10 and after - before < IDLE_SHARE * (now - then)
    wait_for("it is idle", is_idle, HOURS_S, poll_s=1)
