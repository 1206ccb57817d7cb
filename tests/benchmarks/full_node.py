#!/usr/bin/python3
"""Fill one node in a folder that is kept, and measure it there.

  full_node.py FOLDER --gib 1.6 fill start questions overview triage backup restore member

Run it with MUSTER_BUILD=build/release and `duckdb` in PATH. Steps run in the given order, and each can run alone,
but `restore` uses up the file of `backup`. A later `fill` continues. Allow six times the store's size on the disk.
Figures are added to FOLDER/figures.jsonl: `nodes_s`, `tools_s` and `duckdb_s` are processor time.
The exit code is 1 if an answer is refused, is not whole, or differs from DuckDB's.

SPDX-License-Identifier: Apache-2.0
"""
import argparse
import pathlib
import shutil
import signal
import subprocess
import sys
import tempfile

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent.parent))
import full_node_questions as asking  # noqa: E402
from full_node_site import Site, wait_searchable  # noqa: E402
from processor_time import HOURS_S, wait_idle  # noqa: E402
from testenv.cluster import PASSING, Node, World  # noqa: E402
from testenv.wait import check, wait_for  # noqa: E402


def run_tool(node: Node, *words: object, secret: str = "") -> None:
    """With the tool's own time limits, which must suffice for a full store."""
    subprocess.run([node.world.program("muster"), "--socket", node.socket, *map(str, words)], input=secret, text=True,
                   stdout=subprocess.DEVNULL, check=True)


def settle(site: Site) -> None:
    with site.timed(site.node) as figures:
        wait_idle(site.node.process.pid)
    summaries = sum(file.stat().st_size for file in (site.folder / "data").rglob("summaries/*"))
    site.note("settle", {**figures, "store_used": site.node.status()["store_used"], "summaries": summaries})


def start(site: Site) -> None:
    site.node.stop()
    with site.timed(site.node) as figures:
        site.node.spawn()
        wait_searchable(site.node)
    site.note("start", figures)


def backup(site: Site) -> None:
    with site.timed(site.node) as figures:
        run_tool(site.node, "snapshot", "save", site.backup)
    site.note("backup", {**figures, "bytes": site.backup.stat().st_size})


def discard(node: Node) -> None:
    node.stop()
    shutil.rmtree(node.data)


def restore(site: Site) -> None:
    spare = site.new_node("spare")
    spare.start_alone()
    with site.timed(spare) as figures:
        run_tool(spare, "snapshot", "restore", site.backup, "--recovery-key-file", site.key, "--yes")
        wait_searchable(spare)
    site.note("restore", figures)
    discard(spare)
    site.backup.unlink()


def member(site: Site) -> None:
    new = site.new_node("b")
    new.start_alone()
    token = site.node.muster("cluster", "token", "create").strip()
    index = site.node.status()["commit_index"]
    with site.timed(site.node, new) as figures:
        run_tool(new, "cluster", "join", "--token-file", "-", "--yes", secret=token)
        wait_for("it has caught up", lambda: new.status()["applied_index"] >= index, HOURS_S, PASSING, poll_s=0.5)
    site.note("member", figures)
    site.node.muster("cluster", "remove", "b", "--yes")
    discard(new)


def main() -> None:
    steps = {step.__name__: step for step in (settle, start, asking.questions, asking.overview, asking.triage,
                                              backup, restore, member)}
    steps["fill"] = lambda site: site.fill(arguments.gib * 2 ** 30)
    parser = argparse.ArgumentParser(description=__doc__.split("SPDX")[0],
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("folder", type=pathlib.Path)
    parser.add_argument("steps", nargs="+", choices=steps)
    parser.add_argument("--gib", type=float, default=14.2, help="where `fill` ends; deleting would begin at 14.4")
    arguments = parser.parse_intermixed_args()
    folder = arguments.folder.resolve()
    folder.mkdir(exist_ok=True)
    tempfile.tempdir = str(folder)
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    with World("run") as world:
        site = Site(world, folder)
        faults = [fault for name in arguments.steps for fault in steps[name](site) or []]
        check(not faults, "\n".join(faults))


if __name__ == "__main__":
    main()
