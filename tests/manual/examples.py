#!/usr/bin/env python3
"""Run the commands of the manual's console blocks against the demo, and print where their output has changed.

SPDX-License-Identifier: Apache-2.0
"""
import argparse
import difflib
import pathlib
import sys

from fixed_demo import ROOT, Demo, running_demo
from transcript import replay

# All pages share one demo. These change what the others show, so they run last, in this order.
LAST = ("guides/investigate-phishing", "guides/helpdesk", "guides/alerts", "guides/contain-campaign",
        "guides/cases", "guides/indicators", "guides/block-sender", "guides/quarantines", "guides/export",
        "guides/import-logs", "guides/backup", "guides/retention", "guides/replace-host")


def all_pages() -> list[pathlib.Path]:
    last = [ROOT / f"docs/{name}.md" for name in LAST]
    return [page for page in sorted(ROOT.glob("docs/**/*.md"), reverse=True) if page not in last] + last


def has_drifted(page: pathlib.Path, demo: Demo, update: bool) -> bool:
    old = page.read_text()
    new = replay(old, demo.type)
    sys.stdout.writelines(difflib.unified_diff(old.splitlines(True), new.splitlines(True), str(page), "the demo"))
    if update and new != old:
        page.write_text(new)
    return new != old


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__.partition("SPDX")[0])
    parser.add_argument("pages", nargs="*", type=pathlib.Path, metavar="PAGE", help="default: the whole manual")
    parser.add_argument("--update", action="store_true", help="write the new output into the pages")
    options = parser.parse_args()
    with running_demo() as demo:
        drifted = [page for page in options.pages or all_pages() if has_drifted(page, demo, options.update)]
    return 1 if drifted and not options.update else 0


if __name__ == "__main__":
    sys.exit(main())
