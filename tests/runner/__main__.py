"""The phases of tests/run: configure, lint, build, test.

A failure ends nothing but what depends on it. Nothing is compiled while real nodes run, because a node that waits for a
processor starts an election.

SPDX-License-Identifier: Apache-2.0
"""
import argparse
import os
import re
import signal
import sys
import threading
from typing import NoReturn

from runner import plan
from runner.job import ROOT, Job, Outcome
from runner.report import Report, print_result
from runner.scheduler import run_jobs, slots_for

USAGE = "tests/run [--list] [--ci | --all [PART...] | --quick | -R PATTERN | NAME...]"


def refuse(reason: str) -> NoReturn:
    print(f"tests/run: {reason}", file=sys.stderr)
    sys.exit(2)


def parse(arguments: list[str]) -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="tests/run", usage=USAGE, allow_abbrev=False)
    parser.add_argument("--list", action="store_true")
    parser.add_argument("--quick", action="store_true")
    group = parser.add_mutually_exclusive_group()
    group.add_argument("--ci", action="store_true")
    group.add_argument("--all", nargs="*", choices=plan.PARTS)
    group.add_argument("-R", dest="pattern", type=re.compile)
    group.add_argument("names", nargs="*", default=[])
    try:
        options = parser.parse_args(arguments)
    except re.error as problem:
        refuse(f"-R needs a regular expression: {problem}")
    if options.quick and options.ci:
        refuse("give either --quick or --ci")
    return options


class Run:
    def __init__(self, processors: int, report: Report) -> None:
        self.slots = slots_for(processors)
        self.report = report
        self.stop = threading.Event()

    def prepare(self, name: str, command: str, dependants: int = 0) -> bool:
        """A preparation is no test, so it is counted only if it does not succeed."""
        for result in run_jobs([plan.shell_job(name, command)], 1, self.stop):
            if result.outcome is Outcome.PASSED:
                return True
            if dependants:
                result.reasons.append(f"tests that need this and have not run: {dependants}")
            print_result(result)
            self.report.results.append(result)
        return False

    def test(self, phase: str, tests: list[Job]) -> None:
        if not tests or self.stop.is_set():
            return
        with self.report.phase(phase):
            for number, result in enumerate(run_jobs(tests, self.slots, self.stop), 1):
                print_result(result, f"{number}/{len(tests)}")
                self.report.results.append(result)

    def provide(self, tests: list[Job]) -> set[str]:
        """Builds and fetches what the tests require. Returns the names of what is now there."""
        ready = set()
        for name, command in plan.PREPARATIONS.items():
            dependants = sum(name in test.requires for test in tests)
            if dependants and not self.stop.is_set():
                with self.report.phase(f"prepare: {name}"):
                    if self.prepare(f"prepare: {name}", command, dependants):
                        ready.add(name)
        return ready

    def configure(self, builds: list[str]) -> bool:
        if "fuzz" in builds and not self.prepare("packages", "deploy/packages ci"):  # That preset needs clang.
            return False
        return all(self.prepare(f"configure: {build}", f"cmake --preset {build}") for build in builds)

    def play(self, options: argparse.Namespace) -> None:
        choice = plan.choose(options)
        with self.report.phase("configure and install"):
            if not self.configure(choice.builds):
                return
            tests = chosen(choice)
            if any(test.depth != "run" for test in tests) and not self.prepare("packages", "deploy/packages ci"):
                return
        self.test("linters", [test for test in tests if not test.requires] + [plan.LINT_CHANGED] * options.quick)
        ready = self.provide(tests)
        self.test("tests", [test for test in chosen(choice) if test.requires and ready.issuperset(test.requires)])


def chosen(choice: plan.Choice) -> list[Job]:
    tests = [test for build in choice.builds for test in plan.tests_of(build) if choice.wants(test)]
    for name in choice.patterns:
        if not any(plan.matches(test, name) for test in tests):
            refuse(f"no test is named {name}. A test with fault points is asan/NAME; tests/run --list --all names all.")
    if unknown := {name for test in tests for name in test.requires} - plan.PREPARATIONS.keys():
        refuse(f"a test requires {', '.join(unknown)}, which tests/runner/plan.py cannot prepare")
    if not tests:
        refuse("no test matches; tests/run --list --all names all.")
    return tests


def main() -> int:
    os.chdir(ROOT)
    options = parse(sys.argv[1:])
    processors = os.environ.get("JOBS") or str(len(os.sched_getaffinity(0)))
    if not re.fullmatch("[1-9][0-9]*", processors):
        refuse(f"JOBS must be a number of processors, not {processors}")
    os.environ.update(JOBS=processors, CMAKE_BUILD_PARALLEL_LEVEL=processors)
    if options.quick:
        os.environ.setdefault("MUSTER_ROUNDS", "3")
    run = Run(int(processors), Report(os.environ.pop("MUSTER_RESULTS", None)))
    if options.list:
        signal.signal(signal.SIGPIPE, signal.SIG_DFL)
        choice = plan.choose(options)
        if not run.configure(choice.builds):
            return 1
        print("\n".join(f"{test.depth:3} {test.name}" for test in chosen(choice)))
        return 0

    received: list[int] = []

    def on_signal(number: int, _frame: object) -> None:
        received.append(number)
        run.stop.set()
    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        if signal.getsignal(number) is not signal.SIG_IGN:
            signal.signal(number, on_signal)
    run.play(options)
    if received:
        print("== interrupted: not all tests have run")
    run.report.finish()
    if received:  # Ending by the signal itself also stops the script that has started this one.
        signal.signal(received[0], signal.SIG_DFL)
        signal.raise_signal(received[0])
    return 1 if run.report.having(Outcome.FAILED) else 0


if __name__ == "__main__":
    sys.exit(main())
