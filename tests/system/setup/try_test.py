"""`muster try`: from logs of every kind to the page, with a link that signs in once, and nothing left behind.

SPDX-License-Identifier: Apache-2.0
"""
import gzip
import os
import pathlib
import shutil
import signal
import subprocess
import zipfile

import pytest

from testenv.cluster import World
from testenv.log_lines import DELIVERED, lines, request, stamped
from testenv.page import Browser
from testenv.trial import Trial
from testenv.wait import check, check_equal, wait_for

MAIL_S = 1788167400  # 2026-08-31 09:10 UTC
ACCESS = request("http://example.net/", at_s=1788352200)  # 2026-09-02 12:30 UTC. It does not name its proxy.


def mail(mid: int) -> str:
    return (stamped(MAIL_S - 600, ["Version: 14.2.0-620 SN: 564D0A1B2C3D-MX1", "Time offset from UTC: 0 seconds"])
            + stamped(MAIL_S, lines(mid, "bob", DELIVERED)))


@pytest.fixture
def logs(world: World) -> pathlib.Path:
    folder = pathlib.Path(world.directory) / "logs"
    (folder / "old").mkdir(parents=True)
    (folder / "mail.current").write_text(mail(2))
    (folder / "old" / "first").write_bytes(gzip.compress(mail(1).encode()))
    (folder / "aclog").write_text(ACCESS)
    (folder / "NOTES.txt").write_text("These are the logs of Monday.\n")
    for path in folder.rglob("*"):
        os.utime(path, (0, 0))  # Not being written any more.
    return folder


def sign_in(address: str, query: dict[str, str]) -> Browser | None:
    browser = Browser(address)
    browser.sign_in(query["user"], query["invitation"])
    return browser if browser.call("records.search")[0] == 200 else None


def found(browser: Browser) -> list[tuple[str, int]]:
    records = [row["record"] for row in browser.call("records.search")[1]["records"]]
    return sorted((record["serial"], record["mid"] if "MX" in record["serial"] else 0) for record in records)


def test_folder(world: World, logs: pathlib.Path) -> None:
    with Trial(world, logs) as trial:
        address, query = trial.link()
        check_equal("the period", (query["from"], query["until"]),
                    ("2026-08-31T09:00:00.000Z", "2026-09-02T13:00:00.000Z"))
        browser = sign_in(address, query)
        check(browser, "the link does not sign in")
        check_equal("what is found", found(browser),
                    [("564D0A1B2C3D-MX1", 1), ("564D0A1B2C3D-MX1", 2), ("UNKNOWN-logs", 0)])
        print(file=trial.process.stdin, flush=True)
        second = trial.link()
        check(sign_in(*second), "the second link does not sign in")
        check(not sign_in(*second), "a link signs in twice")
        trial.process.send_signal(signal.SIGINT)
        trial.check_end(0)


def test_summary(world: World, logs: pathlib.Path) -> None:
    """Two folders of one name are two proxies. A report could not show both years."""
    (logs / "notes.json").write_text('{"message": "Call the vendor", "on": [["ip", "192.0.2.1"]]}')
    with zipfile.ZipFile(logs / "more.zip", "w") as packed:
        packed.writestr("logs/aclog", request("http://example.net/", at_s=1600000000))
        packed.writestr("pictures/a.png", b"\x89PNG\0")
    for path in logs.iterdir():
        os.utime(path, (0, 0))
    with Trial(world, logs) as trial:
        link, said = trial.process.stdout.readline(), trial.said.read_text()
        check("#/messages?from=2020-09-13T12:00:00.000Z&until=2026-09-02T13:00:00.000Z&" in link, link + said)
        check("\nRead 4 logs: 2 messages, 2 web requests. Ignored 3 other files.\n" in said, said)
        check("UNKNOWN-logs-2" in said and "muster-feed" not in said and "Warning" not in said, said)
        trial.process.terminate()
        trial.check_end(0)


def test_a_damaged_log_is_not_ignored(world: World, logs: pathlib.Path) -> None:
    (logs / "cut.gz").write_bytes(gzip.compress(mail(3).encode())[:12])
    with Trial(world, logs / "mail.current", logs / "cut.gz", logs / "NOTES.txt") as trial:
        trial.link()
        said = trial.said.read_text()
        check("cut.gz: a compressed file was not read to its end" in said and "and truncated" in said
              and "not everything could be read" in said, said)
        check("1 message, 0 web requests. Ignored 1 other file." in said, said)
        trial.process.terminate()
        trial.check_end(0)


def test_only_web(world: World) -> None:
    log = pathlib.Path(world.directory) / "two-days"
    log.write_text(ACCESS + ACCESS.replace("1788352200", "1788438600"))
    with Trial(world, log) as trial:
        link = trial.process.stdout.readline()
        check("#/reports/web?from=2026-09-02T12:00:00.000Z&until=2026-09-03T13:00:00.000Z&" in link, link)
        trial.process.terminate()
        trial.check_end(0)


def test_keep(world: World, logs: pathlib.Path) -> None:
    kept = pathlib.Path(world.directory) / "kept"
    for count, log in enumerate([logs / "mail.current", logs / "old" / "first"], 1):
        with Trial(world, "--keep", kept, log) as trial:
            check_equal("messages", len(found(sign_in(*trial.link()))), count)
            trial.process.terminate()
            trial.check_end(0)


def test_utf16(world: World) -> None:
    """As Windows PowerShell saves them."""
    saved = pathlib.Path(world.directory) / "saved"
    saved.mkdir()
    (saved / "mail.txt").write_text(mail(3), encoding="utf-16", newline="\r\n")
    (saved / "proxy.txt").write_text(ACCESS, encoding="utf-16", newline="\r\n")
    with Trial(world, saved) as trial:
        check_equal("what is found", found(sign_in(*trial.link())), [("564D0A1B2C3D-MX1", 3), ("UNKNOWN-saved", 0)])
        trial.process.terminate()
        trial.check_end(0)


def test_wrapped(world: World) -> None:
    """Each folder of an archive, and each host of an export, is an appliance."""
    archive = pathlib.Path(world.directory) / "bundle.zip"
    export = "_raw,host\n" + "".join(f"{line},{host}\n" for host in ("MXa", "MXb")
                                     for line in mail(5).splitlines()[2:])
    with zipfile.ZipFile(archive, "w") as packed:
        for name, text in (("mx1/mail", mail(4)), ("web1/aclog", ACCESS), ("web2/aclog", ACCESS),
                           ("export.csv", export)):
            packed.writestr(name, text)
    with Trial(world, archive) as trial:
        check_equal("what is found", found(sign_in(*trial.link())),
                    [("564D0A1B2C3D-MX1", 4), ("MXa", 5), ("MXb", 5), ("UNKNOWN-web1", 0), ("UNKNOWN-web2", 0)])
        trial.process.terminate()
        trial.check_end(0)


def test_no_log(world: World, logs: pathlib.Path) -> None:
    (logs / "empty").mkdir()
    (logs / "packed").write_text("These are no logs.\n")
    archives = [pathlib.Path(shutil.make_archive(f"{world.directory}/all", form, logs, "packed"))
                for form in ("zip", "gztar")]
    (logs / "packed").unlink()
    for path, code, cause in ((logs / "NOTES.txt", 7, "NOTES.txt"), (logs / "empty", 2, "has no log"),
                              (logs / "missing", 3, "No such file"), *((one, 7, "/packed: it") for one in archives)):
        with Trial(world, path) as trial:
            trial.check_end(code)
            check(cause in trial.said.read_text(), f"{path.name}: {trial.said.read_text()}")


def test_killed(world: World, logs: pathlib.Path) -> None:
    with Trial(world, logs / "aclog") as trial:
        trial.link()
        pid = trial.process.pid
        children = pathlib.Path(f"/proc/{pid}/task/{pid}/children").read_text().split()
        check_equal("its two programs and the cleaner", len(children), 3)

    def is_gone(child: str) -> bool:
        try:
            return not pathlib.Path(f"/proc/{child}/cmdline").read_bytes()
        except OSError:
            return True
    wait_for("its programs have ended", lambda: all(map(is_gone, children)))
    check_equal("what is left", list(trial.scratch.iterdir()), [])


@pytest.mark.usefixtures("own_mounts")
def test_a_small_disk_is_refused(world: World, logs: pathlib.Path) -> None:
    """Too small for the node's log, and for its reserve."""
    scratch = pathlib.Path(world.directory) / "t"
    scratch.mkdir()
    for mib in 1, 70:
        script = f'mount -t tmpfs -o size={mib}m tmpfs "$TMPDIR" && "$@"; echo "exit $?, left: $(ls -A "$TMPDIR")."'
        done = subprocess.run(["unshare", "--mount", "sh", "-c", script, "sh", world.program("muster"), "try", logs],
                              env={**world.environment(), "TMPDIR": str(scratch)}, stdin=subprocess.DEVNULL,
                              capture_output=True, text=True, check=False)
        check("exit 1, left: ." in done.stdout and "at least 128 MiB" in done.stderr, done.stdout + done.stderr)
