"""How fast logs are read on one core: muster-feed beside lognormalizer and grep -c, on the same files, in turns.

muster-feed --dry-run parses, joins lines into records, finds observables and encodes the records. lognormalizer, the
parser of rsyslog, takes each line apart by logs.rulebase, joins nothing, and prints only lines that fit no rule.
Times are processor time, user and system.

SPDX-License-Identifier: Apache-2.0
"""
import argparse
import json
import os
import pathlib
import resource
import shutil
import statistics
import subprocess
import sys
import tempfile

from bench_common import BUILD, OUT, ROOT, spread, table
from clusters import BenchError

sys.path.insert(0, str(ROOT / "tests"))
from testenv.log_lines import access_line, cef_line  # noqa: E402

MESSAGES = 20_000
TOOLS = ("muster-feed", "lognormalizer", "grep -c")


def write_logs(folder: pathlib.Path) -> dict[str, int]:
    """A file named after each format; how many records it holds."""
    subprocess.run([sys.executable, ROOT / "tests/system/make_mail_log.py", "--messages", str(MESSAGES),
                    "--output", folder / "mail_logs", "--expect", folder / "expect"], check=True)
    (folder / "cef").write_text("".join(cef_line("S", mid + 1) for mid in range(2 * MESSAGES)))
    (folder / "access").write_text("".join(access_line(number) for number in range(6 * MESSAGES)))
    return {"mail_logs": json.loads((folder / "expect").read_text())["records"], "cef": 2 * MESSAGES,
            "access": 6 * MESSAGES}


def feed(path: pathlib.Path) -> list[str]:
    return [str(BUILD / "client/muster-feed"), "--dry-run", "--serial", "S", "-o", "json", "--format", path.name, "-"]


def timed(argv: list[str], path: pathlib.Path) -> tuple[float, bytes]:
    before = resource.getrusage(resource.RUSAGE_CHILDREN)
    with path.open("rb") as file:
        out = subprocess.run(argv, stdin=file, capture_output=True, check=True).stdout
    after = resource.getrusage(resource.RUSAGE_CHILDREN)
    return after.ru_utime + after.ru_stime - before.ru_utime - before.ru_stime, out


def one_round(path: pathlib.Path, records: int) -> list[float]:
    """Seconds of each of TOOLS."""
    ours, summary = timed(feed(path), path)
    theirs, unparsed = timed(["lognormalizer", "-P", "-r", str(ROOT / "tests/benchmarks/logs.rulebase")], path)
    if json.loads(summary)["records"] != records or unparsed:
        raise BenchError(f"{path.name} was not understood: {summary!r} {unparsed[:300]!r}")
    return [ours, theirs, timed(["grep", "-c", "-F", ".test"], path)[0]]


def peak_mb(path: pathlib.Path, copies: int) -> float:
    """Memory for a log of so many times the length: each copy is a year later, with other MIDs and ICIDs."""
    data = path.read_bytes()
    with subprocess.Popen(["time", "-f", "%M", *feed(path)], stdin=subprocess.PIPE, stdout=subprocess.DEVNULL,
                          stderr=subprocess.PIPE) as process:
        for i in range(copies):
            copy = data.replace(b" 2026 ", b" %d " % (2026 + i))
            for label in (b"MID ", b"MID = ", b"CID "):
                digit = b"6" if label == b"CID " else b"2"
                copy = copy.replace(label + digit, label + b"%d" % (10 + i) + digit)
            process.stdin.write(copy)
        return int(process.communicate()[1]) / 1000


def main(argv: list[str]) -> None:
    parser = argparse.ArgumentParser(prog="tests/bench logs", description=__doc__)
    parser.add_argument("--rounds", type=int, default=3)
    rounds = parser.parse_args(argv).rounds
    if not (shutil.which("lognormalizer") and shutil.which("time")):
        subprocess.run([ROOT / "deploy/packages", "bench"], check=True)
    if "MUSTER_BUILD" not in os.environ:
        for step in (["--preset", "release"], ["--build", "build/release", "--target", "muster-feed"]):
            subprocess.run(["cmake", *step], cwd=ROOT, check=True, stdout=subprocess.DEVNULL)
    rows, results = [], {}
    with tempfile.TemporaryDirectory(prefix="muster-bench-") as folder:
        for name, records in write_logs(pathlib.Path(folder)).items():
            path = pathlib.Path(folder, name)
            size_mb, lines = path.stat().st_size / 1e6, path.read_bytes().count(b"\n")
            seconds = list(zip(*(one_round(path, records) for _ in range(rounds))))
            memory = [peak_mb(path, copies) for copies in (1, 8)]
            results[name] = {"mb": size_mb, "lines": lines, "peak_mb": memory, "seconds": dict(zip(TOOLS, seconds))}
            rows.append([f"{name}, {size_mb:.0f} MB", f"{round(lines / statistics.median(seconds[0]), -3):,.0f}",
                         *(spread([size_mb / one for one in tool]) for tool in seconds),
                         "{:.0f}, {:.0f}".format(*memory)])
    print(table(["log", "lines/s", *(f"{tool}, MB/s" for tool in TOOLS), "MB of memory at 1 and 8 times the length"],
                rows))
    OUT.mkdir(parents=True, exist_ok=True)
    (OUT / "logs.json").write_text(json.dumps(results, indent=1))
