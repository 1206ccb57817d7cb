"""Holding a program at a chosen point of its work, so that the test can kill it, or another program, right there.

SPDX-License-Identifier: Apache-2.0
"""
import contextlib
import os
import pathlib
import signal
from collections.abc import Callable

from backup_host import Machine
from backup_rules import Outcome
from testenv.privileges import require
from testenv.wait import wait_for

# What happens while the program is held. The argument is the number of its first process.
Action = Callable[[int], None]


def run_until(machine: Machine, argv: list[str], is_held: Callable[[], bool], action: Action) -> Outcome:
    """The outcome may be a failure only if the program has come to that point."""
    output = pathlib.Path(machine.world.directory, "interrupted.out")
    output.write_bytes(b"")
    process = machine.world.spawn(argv, output, machine.environment(), start_new_session=True)
    wait_for(f"{argv} is held or has ended", lambda: is_held() or process.poll() is not None)
    was_held = is_held()
    if was_held:
        action(process.pid)
        with contextlib.suppress(ProcessLookupError):
            os.killpg(process.pid, signal.SIGCONT)
    wait_for(f"{argv} ends", lambda: process.poll() is not None)
    return Outcome(process.returncode, output.read_text(errors="replace"), was_held)


def run_until_call(machine: Machine, argv: list[str], call: str, nth: int, action: Action) -> Outcome:
    """Holds a process of the program after its nth system call of those whose names begin so."""
    require("tracing")
    trace = pathlib.Path(machine.world.directory, "interrupted.trace")
    trace.write_bytes(b"")
    tracer = ["strace", "-f", "-o", str(trace),
              "-e", f"trace=/^{call}", "-e", f"inject=/^{call}:signal=STOP:when={nth}"]
    return run_until(machine, tracer + argv, lambda: b"stopped by SIGSTOP" in trace.read_bytes(), action)


def kill_group(pid: int) -> None:
    with contextlib.suppress(ProcessLookupError):
        os.killpg(pid, signal.SIGKILL)
