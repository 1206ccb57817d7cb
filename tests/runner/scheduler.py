"""The queue: the longest job starts first, and as many run at once as there are slots.

SPDX-License-Identifier: Apache-2.0
"""
import concurrent.futures
import shutil
import threading
from collections.abc import Iterator

from runner.job import Job, Result, run_job

SLOTS_PER_PROCESSOR = 4  # Most tests wait most of the time.
SLOTS_MAX = 16  # A test may hold two of the 34 shares of ports in testenv/cluster.py.
SILENCE_S_MAX = 30


def slots_for(processors: int) -> int:
    return min(SLOTS_PER_PROCESSOR * processors, SLOTS_MAX)


def run_jobs(jobs: list[Job], slots: int, stop: threading.Event) -> Iterator[Result]:
    """Yields each result as it comes. Once `stop` is set, the running jobs are ended and have no result."""
    waiting = sorted(jobs, key=lambda job: -job.cost)
    running: dict[concurrent.futures.Future[Result], Job] = {}
    with concurrent.futures.ThreadPoolExecutor(slots) as pool:
        while running or (waiting and not stop.is_set()):
            free = slots - sum(job.slots for job in running.values())
            fitting = next((job for job in waiting if min(job.slots, slots) <= free), None)
            if fitting and not stop.is_set():
                waiting.remove(fitting)
                running[pool.submit(run_job, fitting, stop)] = fitting
                continue
            done, _ = concurrent.futures.wait(running, SILENCE_S_MAX, concurrent.futures.FIRST_COMPLETED)
            if not done:
                print("        running:", ", ".join(job.name for job in running.values()))
            for future in done:
                del running[future]
                if not stop.is_set():
                    yield future.result()
                elif future.result().folder:
                    shutil.rmtree(future.result().folder, ignore_errors=True)
