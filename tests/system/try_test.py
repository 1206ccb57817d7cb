#!/usr/bin/env python3
"""`muster try`: from logs of every kind to the page, with a link that signs in once, and nothing left behind.

SPDX-License-Identifier: Apache-2.0
"""
import gzip
import os
import pathlib
import shutil
import signal
import subprocess
import urllib.parse
import zipfile

from testenv.cluster import World
from testenv.page import Browser
from testenv.wait import PATIENCE, check, check_equal, wait_for

MAIL = """\
Mon Aug 31 09:00:00 2026 Info: Version: 14.2.0-620 SN: 564D0A1B2C3D-MX1
Mon Aug 31 09:00:00 2026 Info: Time offset from UTC: 0 seconds
Mon Aug 31 09:10:00 2026 Info: Start MID {mid} ICID 77
Mon Aug 31 09:10:00 2026 Info: MID {mid} ICID 77 From: <ann@example.org>
Mon Aug 31 09:10:00 2026 Info: MID {mid} ICID 77 RID 0 To: <bob@example.com>
Mon Aug 31 09:10:04 2026 Info: Message finished MID {mid} done
"""
# 2026-09-02 12:30 UTC. It does not name its proxy.
ACCESS = ('1788352200.000 97 192.0.2.7 TCP_MISS/200 8187 GET http://example.net/ - DIRECT/example.net text/plain '
          'DEFAULT_CASE_11-PolicyGroup-Identity-NONE-NONE-NONE-DefaultRouting <IW_comp,6.9,-,"-"> -\n')


class Trial:
    def __init__(self, world: World, *arguments: str | pathlib.Path) -> None:
        self.scratch = pathlib.Path(world.directory) / "t"
        self.scratch.mkdir(exist_ok=True)
        self.said = pathlib.Path(world.directory) / "try.log"
        environment = {**world.environment(), "TMPDIR": str(self.scratch), "MUSTER_SERIAL": "not one!"}
        with open(self.said, "wb") as said:
            self.process = subprocess.Popen([world.program("muster"), "try", *arguments], env=environment, text=True,
                                            stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=said)

    def __enter__(self) -> "Trial":
        return self

    def __exit__(self, *problem: object) -> None:
        self.process.kill()
        self.process.communicate()

    def link(self) -> tuple[str, dict[str, str]]:
        """The page's address, and what stands behind the #."""
        link = urllib.parse.urlsplit(self.process.stdout.readline().strip())
        check(link.netloc, f"no link: {self.said.read_text()}")
        return f"127.0.0.1:{link.port}", dict(urllib.parse.parse_qsl(link.fragment.partition("?")[2]))

    def check_end(self, code: int) -> None:
        check_equal("the exit code", self.process.wait(30 * PATIENCE), code)
        check_equal("what is left", list(self.scratch.iterdir()), [])


def write_logs(folder: pathlib.Path) -> None:
    (folder / "old").mkdir(parents=True)
    (folder / "mail.current").write_text(MAIL.format(mid=2))
    (folder / "old" / "first").write_bytes(gzip.compress(MAIL.format(mid=1).encode()))
    (folder / "aclog").write_text(ACCESS)
    (folder / "NOTES.txt").write_text("These are the logs of Monday.\n")
    for path in folder.rglob("*"):
        os.utime(path, (0, 0))  # Not being written any more.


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


def test_only_web(world: World, _logs: pathlib.Path) -> None:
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


def test_utf16(world: World, _logs: pathlib.Path) -> None:
    """As Windows PowerShell saves them."""
    saved = pathlib.Path(world.directory) / "saved"
    saved.mkdir()
    (saved / "mail.txt").write_text(MAIL.format(mid=3), encoding="utf-16", newline="\r\n")
    (saved / "proxy.txt").write_text(ACCESS, encoding="utf-16", newline="\r\n")
    with Trial(world, saved) as trial:
        check_equal("what is found", found(sign_in(*trial.link())), [("564D0A1B2C3D-MX1", 3), ("UNKNOWN-saved", 0)])
        trial.process.terminate()
        trial.check_end(0)


def test_wrapped(world: World, _logs: pathlib.Path) -> None:
    """Each folder of an archive, and each host of an export, is an appliance."""
    archive = pathlib.Path(world.directory) / "bundle.zip"
    export = "_raw,host\n" + "".join(f"{line},{host}\n" for host in ("MXa", "MXb")
                                     for line in MAIL.format(mid=5).splitlines()[2:])
    with zipfile.ZipFile(archive, "w") as packed:
        for name, text in (("mx1/mail", MAIL.format(mid=4)), ("web1/aclog", ACCESS), ("web2/aclog", ACCESS),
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


def test_small_disk(world: World, logs: pathlib.Path) -> None:
    """Too small for the node's log, and for its reserve."""
    if os.geteuid() != 0:
        return
    scratch = pathlib.Path(world.directory) / "t"
    for mib in 1, 70:
        script = f'mount -t tmpfs -o size={mib}m tmpfs "$TMPDIR" && "$@"; echo "exit $?, left: $(ls -A "$TMPDIR")."'
        done = subprocess.run(["unshare", "--mount", "sh", "-c", script, "sh", world.program("muster"), "try", logs],
                              env={**world.environment(), "TMPDIR": str(scratch)}, stdin=subprocess.DEVNULL,
                              capture_output=True, text=True, check=False)
        check("exit 1, left: ." in done.stdout and "at least 128 MiB" in done.stderr, done.stdout + done.stderr)


def main() -> None:
    with World("try") as world:
        logs = pathlib.Path(world.directory) / "logs"
        write_logs(logs)
        for test in (test_folder, test_only_web, test_keep, test_utf16, test_wrapped, test_no_log, test_killed,
                     test_small_disk):
            test(world, logs)


if __name__ == "__main__":
    main()
