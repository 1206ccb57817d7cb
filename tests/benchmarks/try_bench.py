"""How long `muster try` takes until it prints its link, on the invented site of tests/site.

The site's text mail logs alone hold 100,000 messages. The second row adds its CEF and access logs. Processor time is
user and system time of all programs, until they have ended.

SPDX-License-Identifier: Apache-2.0
"""
import argparse
import contextlib
import json
import pathlib
import resource
import sqlite3
import subprocess
import sys
import tempfile
import time

from bench_common import BUILD, OUT, ROOT, build_programs, spread, table
from clusters import BenchError

MAILS = 126_000  # One of the three gateways writes no text mail log.
MESSAGES = "SELECT count(*) FROM records WHERE kind = 'message'"
IN_MAIL_LOGS = " AND serial NOT LIKE '%-MX3'"


def processor_s() -> float:
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


def one_round(logs: list[pathlib.Path]) -> tuple[float, float]:
    """Seconds until the link, and of processor time."""
    before_s, start_s = processor_s(), time.monotonic()
    with subprocess.Popen([BUILD / "client/muster", "try", "--timezone", "America/New_York", *logs], text=True,
                          stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.PIPE) as trial:
        link = trial.stdout.readline()
        took_s = time.monotonic() - start_s
        trial.terminate()
        said = trial.communicate()[1]
    if not link.startswith("https://") or "Warning" in said:
        raise BenchError(f"muster try: {said}")
    return took_s, processor_s() - before_s


def measure(site: pathlib.Path, rounds: int) -> None:
    everything = [site / line.split()[0] for line in (site / "feeds").read_text().splitlines()]
    rows, results = [], {}
    for name, logs, query in ("mail logs", [site / "mail"], MESSAGES + IN_MAIL_LOGS), ("all", everything, MESSAGES):
        with contextlib.closing(sqlite3.connect(site / "truth.sqlite")) as truth:
            messages = truth.execute(query).fetchone()[0]
        link_s, used_s = zip(*(one_round(logs) for _ in range(rounds)))
        results[name] = {"messages": messages, "link_s": link_s, "processor_s": used_s}
        rows.append([name, f"{messages:,}", spread(link_s, "{:.1f}"), spread(used_s, "{:.1f}")])
    print(table(["logs", "messages", "seconds until the link", "seconds of processor time"], rows))
    OUT.mkdir(parents=True, exist_ok=True)
    (OUT / "try.json").write_text(json.dumps(results, indent=1))


def main(argv: list[str]) -> None:
    parser = argparse.ArgumentParser(prog="tests/bench try", description=__doc__)
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--site", type=pathlib.Path, help="a folder that keeps the site for the next run")
    options = parser.parse_args(argv)
    build_programs("musterd", "muster", "muster-feed", "muster-web")
    with tempfile.TemporaryDirectory(prefix="muster-bench-") as folder:
        site = options.site or pathlib.Path(folder, "site")
        if not site.exists():
            subprocess.run([sys.executable, "-B", ROOT / "tests/site/make_site.py", site, "--mails", str(MAILS),
                            "--requests", "2000"], check=True)
        measure(site, options.rounds)
