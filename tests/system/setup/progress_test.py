"""deploy/progress, with a real build by Ninja and the status lines of apt-get, and the start of deploy/demo.

SPDX-License-Identifier: Apache-2.0
"""
import os
import pathlib
import pty
import re
import subprocess

from testenv.cluster import World

PROGRESS = pathlib.Path(__file__).resolve().parents[3] / "deploy/progress"


def build(world: World, last_command: str, stdout: int = subprocess.PIPE) -> subprocess.CompletedProcess:
    """Twenty steps, one after the other."""
    folder = pathlib.Path(world.directory)
    commands = ["true"] * 19 + [last_command]
    (folder / "build.ninja").write_text("rule step\n  command = $does\nbuild 0: phony build.ninja\n" + "".join(
        f"build {number + 1}: step {number}\n  does = {command}\n" for number, command in enumerate(commands)))
    return subprocess.run([PROGRESS, "ninja", "-C", folder], stdout=stdout, stderr=subprocess.PIPE, check=False)


def shown(output: bytes) -> list[tuple[str, int]]:
    return [(activity.decode(), int(percent)) for activity, percent in re.findall(rb"(\w+) +(\d+) %", output)]


def test_a_log_gets_a_line_for_every_tenth(world: World) -> None:
    done = build(world, "echo a remark")
    assert (done.returncode, done.stderr) == (0, b"")
    assert shown(done.stdout) == [("building", percent) for percent in range(10, 101, 10)]
    assert done.stdout.count(b"\n") == 10 and b"\r" not in done.stdout


def test_a_terminal_gets_one_line(world: World) -> None:
    screen, terminal = pty.openpty()
    build(world, "true", terminal)
    with open(screen, "rb") as reader:
        line = reader.readline()
    os.close(terminal)
    assert shown(line) == [("building", percent) for percent in range(5, 101, 5)]


def test_a_failure_shows_its_cause(world: World) -> None:
    done = build(world, "cat missing.h")
    assert done.returncode == 1 and b"cat: missing.h: " in done.stderr


def test_the_status_of_apt() -> None:
    status = "dlstatus:1:55.5000:Retrieving file 1 of 2\npmstatus:libuv1:amd64:20.0000:Unpacking libuv1 (amd64)\n"
    done = subprocess.run([PROGRESS, "sh", "-c", "cat >&3; printf 'E: no space' >&2; exit 100"], input=status.encode(),
                          capture_output=True, check=False)
    assert shown(done.stdout) == [("downloading", 50), ("installing", 20)]
    assert (done.returncode, done.stderr) == (100, b"E: no space\n")


def test_the_demo_deletes_no_foreign_folder(world: World) -> None:
    kept = pathlib.Path(world.directory, "mail.log")
    kept.touch()
    done = subprocess.run([PROGRESS.with_name("demo"), "--once"], capture_output=True, text=True, check=False,
                          env={**os.environ, "MUSTER_DEMO_DIR": world.directory})
    assert (done.returncode, kept.exists()) == (1, True)
    assert "holds other files" in done.stderr
