"""The archive against a real OpenSearch. tests/archive/run installs that and calls this.

SPDX-License-Identifier: Apache-2.0
"""
import argparse
import contextlib
import pathlib
import signal
import sys
import time

from opensearch import OpenSearch
import writing

PARTS = {"writing": writing.test}


def main() -> None:
    parser = argparse.ArgumentParser(prog="tests/archive/run", allow_abbrev=False)
    parser.add_argument("--home", type=pathlib.Path, required=True, help=argparse.SUPPRESS)
    parser.add_argument("--only", choices=PARTS, help="run this part alone")
    where = parser.add_mutually_exclusive_group()
    where.add_argument("--three", action="store_true", help="instead, start three nodes of OpenSearch and kill one")
    where.add_argument("--port", type=int, help="use the OpenSearch that listens on this port of 127.0.0.1")
    options = parser.parse_args()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    began = time.monotonic()
    with contextlib.ExitStack() as stack:
        if options.three:
            nodes = stack.enter_context(OpenSearch(options.home, 3))
            writing.test_killed_node(nodes.ports, lambda: nodes.kill(0))
            print("three nodes, one killed: passed")
            return
        ports = [options.port] if options.port else stack.enter_context(OpenSearch(options.home, 1)).ports
        for name in [options.only] if options.only else PARTS:
            PARTS[name](ports)
            print(f"{name}: passed after {time.monotonic() - began:.0f} s", flush=True)


if __name__ == "__main__":
    main()
