"""The invented site gives the same records from exports of Splunk and Graylog, and from a zip file, as from its logs.

The period has the hour that comes twice in autumn. The plain logs are checked against the site's truth in tests/site.

SPDX-License-Identifier: Apache-2.0
"""
import csv
import datetime
import gzip
import json
import pathlib
import re
import subprocess
import sys
import zipfile
from collections.abc import Iterator

from testenv.cluster import World
from testenv.feed import run
from testenv.wait import check, check_equal

MAKE_SITE = pathlib.Path(__file__).parents[2] / "site" / "make_site.py"
Row = tuple[float, str, str]  # When, which host, and the line.


def rows_of(path: pathlib.Path) -> Iterator[Row]:
    """A collector knows the zone of a mail log. Other lines are a millisecond apart."""
    text = (gzip.decompress(path.read_bytes()) if path.suffix == ".gz" else path.read_bytes()).decode()
    offset = re.search(r"Time offset from UTC: (-?\d+)", text)
    at, clock = path.stat().st_mtime, ""
    for line in text.split("\n")[:-1]:
        if offset and line[:24] != clock:
            clock = line[:24]
            shown = datetime.datetime.strptime(clock, "%a %b %d %H:%M:%S %Y").replace(tzinfo=datetime.timezone.utc)
            at = shown.timestamp() - int(offset[1])
        elif not offset:
            at += 0.001
        yield at, path.name.split(".")[0], line


def iso(at: float) -> str:
    return datetime.datetime.fromtimestamp(at, datetime.timezone.utc).isoformat(timespec="milliseconds")


def write_exports(logs: pathlib.Path, out: pathlib.Path) -> list[pathlib.Path]:
    rows = sorted((row for path in sorted(logs.iterdir(), key=lambda path: (path.stat().st_mtime, path.name))
                   for row in rows_of(path)), key=lambda row: row[0])
    with (out / "splunk.json").open("w", encoding="utf-8") as file:
        file.writelines(json.dumps({"result": {"_raw": line, "_time": iso(at), "host": host}}) + "\n"
                        for at, host, line in reversed(rows))
    with (out / "graylog.csv").open("w", encoding="utf-8", newline="") as file:
        csv.writer(file).writerows([("timestamp", "source", "message"), *(
            (iso(at), host, f"{host} mail_logs: {line[25:]}" if line[25:31] == "Info: " else line)
            for at, host, line in sorted(rows, key=lambda row: -row[0]))])
    return [out / "splunk.json", out / "graylog.csv"]


def records(world: World, *arguments: object) -> list[str]:
    done = run(world, "muster-feed", "--print", "-q", *arguments)
    check_equal(f"{arguments}", (done.returncode, done.stderr), (0, ""))
    return sorted(done.stdout.split("\n"))


def test_exports_give_the_records_of_the_logs(world: World) -> None:
    folder = pathlib.Path(world.directory)
    site = folder / "site"
    subprocess.run([sys.executable, "-B", MAKE_SITE, "--until", "2025-11-10", site], check=True)
    with zipfile.ZipFile(folder / "site.zip", "w", zipfile.ZIP_DEFLATED, compresslevel=1) as archive:
        for path in sorted(site.glob("*/*"), reverse=True):
            archive.write(path, path.relative_to(site))
    for name, *options in map(str.split, (site / "feeds").read_text().splitlines()):
        plain = records(world, *options, site / name)
        check(len(plain) > 100, f"{name} has only {len(plain)} records")
        for source in [("--subfolder", name, folder / "site.zip"), *zip(write_exports(site / name, folder))]:
            wrapped = records(world, *options, *source)
            check(wrapped == plain, f"{name} from {source[-1].name}: {len(wrapped)} records for {len(plain)}; "
                                    f"{sorted(set(wrapped) ^ set(plain))[:2]}")
