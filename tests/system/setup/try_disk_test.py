"""`muster try` refuses a small disk before it starts its node.

A node notices a small disk at some moment after its start. If the trial's user was added before that, every feed waits
a minute for space. So the test asks whether the node was started at all: beside a copy of `muster` stands a `musterd`
that leaves a mark and ends.

Needs root, to mount a small file system; otherwise it is skipped.

SPDX-License-Identifier: Apache-2.0
"""
import pathlib
import shutil
import subprocess

import pytest

from testenv.cluster import World
from testenv.log_lines import START, bare_lines, stamped
from testenv.wait import check, check_equal

# Which folder is small, its size in MiB, whether it holds an earlier trial's data, and whether the node starts.
ROWS = (
    ("TMPDIR", 70, False, False),
    ("TMPDIR", 127, False, False),
    ("TMPDIR", 129, False, True),
    ("--keep", 70, False, False),
    ("--keep", 70, True, True),
)


@pytest.mark.usefixtures("own_mounts")
@pytest.mark.parametrize("place, size_mib, has_data, starts", ROWS)
def test_the_node_starts_only_with_room(world: World, place: str, size_mib: int, has_data: bool, starts: bool) -> None:
    folder = pathlib.Path(world.directory)
    small, mark, log = folder / "small", folder / "started", folder / "mail"
    small.mkdir()
    log.write_text(stamped(START, bare_lines(1)))
    muster = shutil.copy(world.program("muster"), folder)
    for name in ("musterd", "muster-feed", "muster-web"):
        (folder / name).write_text(f"#!/bin/sh\ntouch '{mark}'\nexit 1\n")
        (folder / name).chmod(0o755)
    script = f'mount -t tmpfs -o size={size_mib}m tmpfs "$0" && mkdir -p "$0/{"data" * has_data}" && "$@"'
    keep = ["--keep", small] if place == "--keep" else []
    done = subprocess.run(["unshare", "--mount", "sh", "-c", script, small, muster, "try", *keep, log],
                          env={**world.environment(), "TMPDIR": str(folder if keep else small)},
                          stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False)
    check_equal(f"whether the node was started ({done.stderr})", mark.exists(), starts)
    said = "musterd did not start" if starts else "it needs at least 128 MiB"
    check(done.returncode == 1 and said in done.stderr, f"exit {done.returncode}: {done.stderr}")
