"""The archive against a real OpenSearch. tests/archive/run installs that and calls this.

SPDX-License-Identifier: Apache-2.0
"""
import argparse
import contextlib
import multiprocessing
import pathlib
import signal
import sys
from collections.abc import Callable

from opensearch import OpenSearch
import checking
import daily
import familiar
import holding
import invented
import overlapping
import reading
import writing

PARTS = ("writing", "reading", "site", "daily", "familiar", "losing", "adopting", "filling", "keeping", "replacing",
         "mishaps", "overlapping", "displacing", "holding", "deleting")


def run_together(tests: dict[str, Callable[[], None]]) -> None:
    """Each waits much of its time, and has indices of its own."""
    forked = multiprocessing.get_context("fork")
    processes = [forked.Process(target=test, name=name, daemon=True) for name, test in tests.items()]
    for process in processes:
        process.start()
    for process in processes:
        process.join()
        print(f"{process.name}: {'passed' if process.exitcode == 0 else 'FAILED'}", flush=True)
    sys.exit(any(process.exitcode != 0 for process in processes))


def main() -> None:
    parser = argparse.ArgumentParser(prog="tests/archive/run", allow_abbrev=False)
    parser.add_argument("--home", type=pathlib.Path, required=True, help=argparse.SUPPRESS)
    parser.add_argument("--only", choices=PARTS, help="run this part alone")
    parser.add_argument("--seed", type=int, default=1, help="of the invented site")
    parser.add_argument("--mails", type=int, default=1000, help="of the invented site, and as many web requests")
    parser.add_argument("--every", type=int, default=1, metavar="N", help="ask every Nth random question")
    where = parser.add_mutually_exclusive_group()
    where.add_argument("--three", action="store_true", help="instead, start three nodes of OpenSearch and kill one")
    where.add_argument("--port", type=int, help="use the OpenSearch that listens on this port of 127.0.0.1")
    options = parser.parse_args()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    with contextlib.ExitStack() as stack:
        if options.three:
            nodes = stack.enter_context(OpenSearch(options.home, 3))
            writing.test_killed_node(nodes.ports, lambda: nodes.kill(0))
            print("three nodes, one killed: passed")
            return
        ports = [options.port] if options.port else stack.enter_context(OpenSearch(options.home, 1)).ports
        tests = {"writing": lambda: writing.test(ports), "reading": lambda: reading.test(ports),
                 "daily": lambda: daily.test(ports), "familiar": lambda: familiar.test(ports),
                 "losing": lambda: checking.test_losing(ports),
                 "adopting": lambda: checking.test_adopting(ports), "filling": lambda: checking.test_filling(ports),
                 "keeping": lambda: checking.test_keeping(ports), "replacing": lambda: checking.test_replacing(ports),
                 "mishaps": lambda: checking.test_mishaps(ports),
                 "overlapping": lambda: overlapping.test_overlapping(ports),
                 "displacing": lambda: overlapping.test_displacing(ports),
                 "holding": lambda: holding.test(ports), "deleting": lambda: holding.test_deleting(ports),
                 "site": lambda: invented.test(ports, options.seed, options.mails, options.every)}
        run_together({name: tests[name] for name in ([options.only] if options.only else PARTS)})


if __name__ == "__main__":
    main()
