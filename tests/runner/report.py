"""What tests/run prints: each result as it comes, and at the end the times, the skipped tests and the failures.

SPDX-License-Identifier: Apache-2.0
"""
import contextlib
import dataclasses
import json
import os
import pathlib
import time
from collections.abc import Iterator

from runner.job import Outcome, Result

SHOWN_LINES = 60  # From the beginning of a failed job's output, which has the cause, and as many from its end.
REPEATED_LINES = 30  # From its end again in the list of failures, since some CI services show only a log's last lines.


def processor_seconds() -> float:
    times = os.times()
    return times.user + times.system + times.children_user + times.children_system


def output_of(result: Result) -> list[str]:
    """Empty if the job has passed, or its folder was deleted."""
    file = pathlib.Path(result.folder, "output.txt")
    return file.read_text(errors="replace").splitlines() if result.folder and file.exists() else []


def print_result(result: Result, progress: str = "") -> None:
    print(f"{progress:>7} {result.outcome:7} {result.name:48} {result.wall_s:4.0f} s, "
          f"processor {result.processor_s:5.1f} s")
    if result.folder:
        lines = output_of(result)
        if len(lines) > 2 * SHOWN_LINES:
            lines[SHOWN_LINES:-SHOWN_LINES] = [f"[... the rest is in {result.folder}/output.txt ...]"]
        for line in lines + result.reasons:
            print(f"        | {line}")


class Report:
    def __init__(self, path: str | None) -> None:
        """The file at `path`, if there is one, has the results of earlier runs and gets those of this run."""
        self.file = pathlib.Path(path) if path else None
        earlier = json.loads(self.file.read_text() or "{}") if self.file and self.file.exists() else {}
        self.results = [Result(**fields) for fields in earlier.get("results", [])]
        self.phases: list[tuple[str, float, float]] = earlier.get("phases", [])

    @contextlib.contextmanager
    def phase(self, name: str) -> Iterator[None]:
        print(f"== {name}")
        wall_s, processor_s = time.monotonic(), processor_seconds()
        try:
            yield
        finally:
            self.phases.append((name, time.monotonic() - wall_s, processor_seconds() - processor_s))

    def having(self, outcome: Outcome) -> list[Result]:
        return [result for result in self.results if result.outcome == outcome]

    def finish(self) -> None:
        if self.file:
            results = list(map(dataclasses.asdict, self.results))
            self.file.write_text(json.dumps({"phases": self.phases, "results": results}))
        print("== seconds\n   wall  processor")
        total = ("in all", sum(phase[1] for phase in self.phases), sum(phase[2] for phase in self.phases))
        for name, wall_s, processor_s in (*self.phases, total):
            print(f"{wall_s:7.0f} {processor_s:10.0f}  {name}")
        skipped, failed = self.having(Outcome.SKIPPED), self.having(Outcome.FAILED)
        if skipped:
            print(f"== {len(skipped)} skipped, wholly or in part")
        for result in skipped:
            print(result.name, *result.reasons, sep="\n    ")
        if failed:
            print("== failures")
        for result in failed:
            last_lines = [f"| {line}" for line in output_of(result)[-REPEATED_LINES:]]
            print(result.name, *last_lines, *result.reasons, f"repeat: {result.repeat}", sep="\n    ")
            print(f"    output and files: {result.folder}")
        print(f"{len(self.having(Outcome.PASSED))} passed, {len(failed)} failed")
