"""All commands of the tutorial, pasted at once into a shell on a terminal. They must print what the page shows.

The shell has a network and processes of its own, so the page's ports are free, and nothing outlives the test.

SPDX-License-Identifier: Apache-2.0
"""
import os
import pathlib
import pty
import re
import subprocess
import termios
import threading
import time

from fixed_demo import BUILD, ROOT
from testenv.cluster import World
from testenv.privileges import require
from testenv.terminal import answer_questions
from testenv.wait import PATIENCE
from transcript import GAP, is_shown

PAGE = (ROOT / "docs/developers/tutorial.md").read_text()
SHELL = "ip link set lo up; exec setsid --ctty --wait bash --norc --noediting -i"
REFUSED = "3"


def blocks(language: str) -> list[str]:
    return re.findall(rf"^```{language}\n(.*?)^```$", PAGE, re.M | re.S)


def paste(commands: str, tree: pathlib.Path) -> str:
    """What the terminal shows. It has no echo and no prompt, but names the exit code of each command that fails."""
    screen, terminal = pty.openpty()
    modes = termios.tcgetattr(terminal)
    modes[3] &= ~termios.ECHO
    termios.tcsetattr(terminal, termios.TCSANOW, modes)
    environment = {"PATH": "/usr/sbin:/usr/bin", "HOME": str(tree), "TMPDIR": str(tree), "TERM": "dumb",
                   "LC_ALL": "C.UTF-8", "MUSTER_ELECTION_TIMEOUT_MS": "4000"}  # A busy machine must cause no election.
    shell = subprocess.Popen(["unshare", "--net", "--pid", "--mount-proc", "--kill-child", "sh", "-ec", SHELL],
                             stdin=terminal, stdout=terminal, stderr=terminal, cwd=tree, env=environment)
    os.close(terminal)
    typed = f"PS1= PS2=; trap 'echo \"failed with $?\"' ERR\n{commands}echo the end; exit\n"
    threading.Thread(target=os.write, args=(screen, typed.encode()), daemon=True).start()
    try:
        return answer_questions(screen, time.monotonic() + 60 * PATIENCE, {})
    finally:
        shell.kill()
        shell.wait()
        os.close(screen)


def test_the_tutorial_works_when_pasted_whole(world: World) -> None:
    require("network namespaces")
    tree = pathlib.Path(world.directory)
    (tree / "build").mkdir()
    (tree / "build/release").symlink_to(BUILD)
    (tree / "tests").symlink_to(ROOT / "tests")

    text = paste("".join(blocks("sh")), tree)
    print(text)
    assert re.findall(r"failed with (\d+)", text) == [REFUSED]
    shown = [line for block in (*blocks("text"), "the end") for line in (GAP, *block.splitlines())]
    assert is_shown([*shown, GAP], text.splitlines())
    assert not list(tree.glob("tmp.*")), "the tutorial has left its folder"
