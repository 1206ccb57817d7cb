"""One test or build, run with a scratch folder of its own.

Every process of the job has that folder as TMPDIR, so a process or a file that is left at the end is traced to the job.

SPDX-License-Identifier: Apache-2.0
"""
import contextlib
import dataclasses
import enum
import os
import pathlib
import re
import signal
import subprocess
import tempfile
import threading
import time

ROOT = pathlib.Path(__file__).resolve().parents[2]
POLL_S = 0.05
LINGER_S = 20.0  # A process that was told to end may take so long on a busy machine.
EXIT_SKIPPED = 77
SKIP_LINE = re.compile(r"^(?:SKIPPED|\[  SKIPPED \]) (\D.*)$", re.M)  # The second form is cmocka's.


@dataclasses.dataclass
class Job:
    """cmake/Depths.cmake explains the fields."""
    name: str
    command: list[str]
    repeat: str  # The command that a person types to run the job again.
    depth: str = ""
    directory: str = str(ROOT)
    environment: dict[str, str] = dataclasses.field(default_factory=dict)
    requires: tuple[str, ...] = ()
    finds: str = ""
    cost: float = 0
    slots: int = 1
    timeout_s: float = 7200


class Outcome(enum.StrEnum):
    PASSED = "passed"
    SKIPPED = "skipped"
    FAILED = "FAILED"


@dataclasses.dataclass
class Result:
    name: str
    repeat: str
    outcome: Outcome
    reasons: list[str]
    folder: str = ""  # The kept folder of a failed job. Its file output.txt has all that the job printed.
    wall_s: float = 0
    processor_s: float = 0


def processes_in(folder: pathlib.Path) -> dict[int, str]:
    """The command line of each living process whose TMPDIR is in the folder."""
    found = {}
    for process in pathlib.Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(OSError):
            if f"TMPDIR={folder}".encode() in (process / "environ").read_bytes():
                found[int(process.name)] = (process / "cmdline").read_text(errors="replace").replace("\0", " ")
    return found


def send(pid: int, number: signal.Signals) -> None:
    with contextlib.suppress(ProcessLookupError):
        os.kill(pid, number)


def wait(process: subprocess.Popen[bytes], timeout_s: float, stop: threading.Event) -> float:
    """Returns the processor time. A late or stopped job is interrupted, so that it can clean up, then killed."""
    deadline = time.monotonic() + timeout_s
    number = signal.SIGINT
    while True:
        pid, status, usage = os.wait4(process.pid, os.WNOHANG)
        if pid:
            process.returncode = os.waitstatus_to_exitcode(status)
            return usage.ru_utime + usage.ru_stime
        if time.monotonic() > deadline or (stop.is_set() and number is signal.SIGINT):
            send(-process.pid, number)
            deadline, number = time.monotonic() + LINGER_S, signal.SIGKILL
        time.sleep(POLL_S)


def end_leftovers(folder: pathlib.Path, group: int) -> list[str]:
    deadline = time.monotonic() + LINGER_S
    while (left := processes_in(folder)) and time.monotonic() < deadline:
        time.sleep(4 * POLL_S)
    for pid in (*left, -group):
        send(pid, signal.SIGKILL)
    return [f"left running: {command}" for command in left.values()]


def faults_of(job: Job, code: int, output: str, wall_s: float) -> list[str]:
    if wall_s > job.timeout_s:
        return [f"not finished after {job.timeout_s:.0f} s"]
    if job.finds:
        return [] if re.search(job.finds, output, re.S) else [f"the output lacks: {job.finds}"]
    if code == 0 or (code == EXIT_SKIPPED and SKIP_LINE.search(output)):
        return []
    return [f"exit code {code}" if code > 0 else f"ended by a signal: {signal.strsignal(-code)}"]


def run_job(job: Job, stop: threading.Event) -> Result:
    folder = pathlib.Path(tempfile.mkdtemp(prefix="mt-"))  # The name is short, because the paths of sockets must be.
    folder.chmod(0o711)  # Tests that become another user pass through the folder, and may not list it.
    log = folder / "output.txt"
    begun = time.monotonic()
    with log.open("ab") as file:
        # env reports a missing program as any other failure, and undoes a shell's ignoring of interrupts.
        process = subprocess.Popen(["env", "--default-signal=INT,QUIT,HUP", *job.command], cwd=job.directory,
                                   stdin=subprocess.DEVNULL, stdout=file, stderr=file, process_group=0,
                                   env={**os.environ, **job.environment, "TMPDIR": str(folder)})
    processor_s = wait(process, job.timeout_s, stop)
    wall_s = time.monotonic() - begun
    output = log.read_text(errors="replace")
    faults = faults_of(job, process.returncode, output, wall_s) + end_leftovers(folder, process.pid)
    faults = faults or [f"left behind: {path.name}" for path in folder.iterdir() if path != log]
    skips = list(dict.fromkeys(SKIP_LINE.findall(output)))
    if os.environ.get("CI"):
        faults += [f"in CI, every test must run: {skip}" for skip in skips]
    if faults:
        return Result(job.name, job.repeat, Outcome.FAILED, faults, str(folder), wall_s, processor_s)
    log.unlink()
    folder.rmdir()
    return Result(job.name, job.repeat, Outcome.SKIPPED if skips else Outcome.PASSED, skips, "", wall_s, processor_s)
