"""Importing logs that are too old for a limit or for the retention, and logs of appliances in different time zones.

SPDX-License-Identifier: Apache-2.0
"""
import datetime
import json
import os
import pathlib
import time
import zoneinfo

import pytest

from testenv import log_lines
from testenv.cluster import Cluster, Node, World
from testenv.feed import Feed, connect, run, write, zipped
from testenv.log_lines import bare_lines, stamped
from testenv.stored import kept
from testenv.wait import check, check_equal, wait_for

DAY_S = 86400
NOON_S = int(time.time()) // DAY_S * DAY_S - DAY_S // 2
ZONES = {"esa1": "Europe/Berlin", "esa2": "Asia/Tokyo", "esa3": "America/St_Johns"}
DIGEST = "ab" * 32


def iso(at_s: int) -> str:
    return time.strftime("%Y-%m-%dT%H:%M:%S.000Z", time.gmtime(at_s))


def messages(first: int, count: int, days_ago: int, ends: bool = True) -> bytes:
    """One a second, from noon on."""
    return "".join(stamped(NOON_S - days_ago * DAY_S + i, bare_lines(first + i)[:1 + ends])
                   for i in range(count)).encode()


def request(days_ago: int, result: str = "TCP_MISS/200", decision: str = "DEFAULT_CASE_12") -> str:
    return log_lines.request("http://a.example/", at_s=NOON_S - days_ago * DAY_S, result=result, decision=decision)


@pytest.fixture
def cluster(world: World) -> Cluster:
    """One node that keeps 1000 records."""
    made = Cluster(world, 1, records_max=1000)
    made.form()
    return made


def read(node: Node, *arguments: object) -> tuple[int, dict, str]:
    done = Feed(node).run("--serial=S", "--timezone=UTC", "-o", "json", *arguments)
    return done.returncode, json.loads(done.stdout), done.stderr


def test_limit(world: World, cluster: Cluster) -> None:
    folder = pathlib.Path(world.directory, "old")
    check_equal("recent mail", read(cluster.nodes[0], write(folder.with_name("new"), messages(5000, 1100, 0)))[0], 0)
    wait_for("the limit holds", lambda: cluster.call("retention.status")["kinds"][0]["records"] == 1000)
    files = {"1": messages(1, 20, 30), "2.zip": zipped({"mail": messages(21, 5, 20)}), "3": messages(26, 1, 10, False),
             "4": messages(7000, 3, -1), "5": messages(7003, 3, -2)}
    for age, (name, data) in enumerate(files.items(), 1):
        write(folder / name, data, age)
    code, summary, said = read(cluster.nodes[0], "--remove", "--state", f"{folder}.state", folder)
    check_equal(f"the counts ({said})", (code, summary["too_old"], summary["rejected"], summary["accepted"]),
                (3, 26, 0, 6))
    for part in (f"26 records from {iso(NOON_S - 30 * DAY_S)} to {iso(NOON_S - 10 * DAY_S)}", "records_max",
                 "muster records import", "/1 is not removed: records that may come from it are too old"):
        check(part in said, f"no '{part}' in:\n{said}")
    check("invalid" not in said, said)
    said = read(cluster.nodes[0], "--remove", "--state", f"{folder}.state", folder)[2]
    check({"1", "2.zip", "3"} <= set(os.listdir(folder)) and "--dry-run" not in said, f"a second run:\n{said}")


def stored_and_refused(cluster: Cluster, lines: str | bytes) -> tuple[int, int]:
    summary = read(cluster.nodes[0], write(pathlib.Path(cluster.world.directory, "log"), lines))[1]
    return summary["accepted"], summary["too_old"]


def fill(cluster: Cluster, *logs: str | bytes) -> None:
    """Exactly to the limit. The inventory takes in 256 records at a time, so it lacks the last ones."""
    wait_for("the limit is in force", lambda: cluster.call("retention.status").get("records_max") == 1000)
    check_equal("the records", sum(stored_and_refused(cluster, lines)[0] for lines in logs), 1000)


def test_old_mail_stored_last(cluster: Cluster) -> None:
    fill(cluster, messages(1, 999, 0), messages(2000, 1, 30))
    check_equal("mail older than all", stored_and_refused(cluster, messages(2001, 1, 40)), (0, 1))
    check_equal("mail newer than the last record", stored_and_refused(cluster, messages(2002, 1, 20)), (1, 0))


@pytest.mark.parametrize("are_requests_last", [False, True])
def test_mail_displaces_allowed_requests(cluster: Cluster, are_requests_last: bool) -> None:
    logs = ["".join(map(request, range(12))), messages(1, 988, 0)]
    fill(cluster, *logs[::-1 if are_requests_last else 1])
    check_equal("mail that is older than all", stored_and_refused(cluster, messages(2001, 9, 50)), (9, 0))
    wait_for("requests make room", lambda: kept(cluster.nodes[0]) == {"mail": 997, "blocked": 0, "web": 3})


def test_expired_mail_displaces_nothing(cluster: Cluster) -> None:
    cluster.nodes[0].muster("retention", "set", "mail", "30")
    fill(cluster, "".join(map(request, range(12))), messages(1, 988, 0))
    # The leader's next round shows that it goes by the setting.
    stored_and_refused(cluster, messages(2000, 1, 20))
    wait_for("a request makes room", lambda: kept(cluster.nodes[0])["web"] == 11)
    check_equal("mail beyond its retention", stored_and_refused(cluster, messages(2001, 9, 40)), (0, 9))


def test_old_blocked_request_stored_last(cluster: Cluster) -> None:
    blocked = "TCP_DENIED/403", "BLOCK_WEBCAT_12"
    fill(cluster, request(0), request(1, *blocked), messages(1, 997, 0), request(5, *blocked))
    check_equal("one before all requests", stored_and_refused(cluster, request(6, *blocked)), (0, 1))
    check_equal("one within their period", stored_and_refused(cluster, request(4, *blocked)), (1, 0))


def test_only_request_stored_last(cluster: Cluster) -> None:
    fill(cluster, messages(1, 999, 30), request(0))
    check_equal("the request of a proxy that lags", stored_and_refused(cluster, request(1)), (1, 0))


def test_outgrowing(world: World, cluster: Cluster) -> None:
    """An import begins below the limit, meets it with the logs of this week, and pushes out its own oldest records."""
    folder = pathlib.Path(world.directory, "large")
    wait_for("the limit is in force", lambda: cluster.call("retention.status").get("records_max") == 1000)
    state = f"{folder}.state"
    for day in range(3):
        write(folder / f"fits-{day}", messages(1 + 10 * day, 10, 60 - day), 1 + day)
    check_equal("an import that fits",
                (read(cluster.nodes[0], "--remove", "--state", state, folder)[0], sorted(os.listdir(folder))),
                (0, ["fits-2", "kept"]))
    names = {f"large-{day}" for day in range(10)}
    for day, name in enumerate(sorted(names)):
        write(folder / name, messages(1000 * (day + 1), 200, 12 - day), 10 + day)
    for run_name, code in ("the import", 3), ("the next run", 0):
        ended, _, said = read(cluster.nodes[0], "--remove", "--state", state, folder)
        removed = names - {path.name for path in folder.rglob("*")}
        check_equal(f"exit code and removed files of {run_name} ({said})", (ended, removed), (code, set()))


def test_outgrowing_within_a_week(world: World, cluster: Cluster) -> None:
    """The backlog keeps its files. Live mail at the same limit does not."""
    wait_for("the limit is in force", lambda: cluster.call("retention.status").get("records_max") == 1000)
    backlog = [messages(1000 * (day + 1), 500, 4 - day) for day in range(3)]
    live = [stamped(NOON_S + 7200 * part, bare_lines(9000 + part)).encode() for part in range(3)]
    for name, logs, expected in ("backlog", backlog, (3, {"0", "1", "2"})), ("live", live, (0, {"2"})):
        folder = pathlib.Path(world.directory, name)
        for number, log in enumerate(logs):
            write(folder / str(number), log, 1 + number)
        code, _, said = read(cluster.nodes[0], "--remove", "--state", f"{folder}.state", folder)
        check_equal(f"{name} ({said})", (code, {path.name for path in folder.rglob("[0-9]")}), expected)


def test_retention(world: World, node: Node) -> None:
    log = write(pathlib.Path(world.directory, "mail"), messages(1, 700, 40) + messages(701, 9, 10))
    check_equal("without a retention", read(node, log)[2], "")
    node.muster("retention", "set", "mail", "30", "--yes")
    node.muster("retention", "set", "web", "3", "--yes")
    done = run(world, "muster", "--socket", node.socket, "records", "import", "--serial=T", log)
    check(done.returncode == 0 and done.stderr.count("warning") == 1 and
          "700 records arrived older than the retention of 30 days. Such records may be deleted 7 days" in done.stderr,
          f"{done}")
    requests = write(log.with_name("access"), request(10) + request(10, "TCP_DENIED/403", "BLOCK_WEBCAT_12"))
    _, summary, said = read(node, requests)
    check_equal("a blocked request is kept like mail", (summary["accepted"], summary["expired"]), (2, 1))
    check("1 record arrived older than the retention of 3 days. Such records may be deleted 3 days" in said, said)


def relayed(host: str, text: str, at_s: int = NOON_S) -> str:
    """A relay in UTC has added its own zone to the appliance's time."""
    return f"{datetime.datetime.fromtimestamp(at_s, zoneinfo.ZoneInfo(ZONES[host])):%FT%T}+00:00 {host} {text}\n"


def mail_lines(mid: int) -> str:
    return "".join(relayed(host, f"mail_logs: Info: {text}")
                   for text in bare_lines(mid) for host in ZONES)


def printed(world: World, text: str, *options: str) -> tuple[list[str], str]:
    done = run(world, "muster-feed", "--print", "-q", *options, write(pathlib.Path(world.directory, "zones"), text))
    check_equal(f"the exit code ({done.stderr})", done.returncode, 0)
    return [json.loads(line)["start"] for line in done.stdout.splitlines()], done.stderr


def test_a_folder_with_one_message_a_file(world: World, node: Node) -> None:
    """A checkpoint reaches back 1024 files, and two batches of these reach further."""
    folder = pathlib.Path(world.directory, "small")
    for mid in range(1, 1501):
        write(folder / f"mail.{mid}", stamped(NOON_S + mid, bare_lines(mid)), mid)
    code, told, said = read(node, "--batch=1000", folder)
    check_equal(f"stored ({said})", (code, told["accepted"]), (0, 1500))


def test_zones_of_files(world: World) -> None:
    by_name = ["--serial=esa2=B", "--force-timezone=esa1.example.com=Europe/Berlin,B=Asia/Tokyo"]
    cef = "CEF:0|Cisco|C1|15|ESA_CONSOLIDATED_LOG_EVENT|Event|5|ESAMID=5 act=DELIVERED"
    amp = ("amp: Info: Response received for file reputation query from Cloud. File Name = 'a.doc', MID = 5, "
           f"Disposition = MALICIOUS, Malware = W32.X, Reputation Score = 1, sha256 = {DIGEST}")
    for form, text in {"mail_logs": mail_lines(5), "scanner": "".join(relayed(host, amp) for host in ZONES),
                       "cef": "".join(relayed(host, f"{cef} deviceExternalId={serial}")
                                      for host, serial in zip(ZONES, "ABC"))}.items():
        check_equal(form, printed(world, text, f"--format={form}", *by_name, "--force-timezone=America/St_Johns"),
                    ([iso(NOON_S)] * 3, ""))
        check("but none for esa3" in printed(world, text, f"--format={form}", *by_name)[1], f"{form}: no warning")
    log = "".join(f"Tue Jun  3 12:00:00 2025 Info: {text}\n" for text in (
        "Version: 15.0.0-104 SN: A", "Time offset from UTC: 3600 seconds", "Start MID 5 ICID 0"))
    for option, hour in ("--default-timezone=A=+09:00", 11), ("--timezone=A=+09:00", 3), ("--timezone=a=+09:00", 3):
        check_equal(option, printed(world, log, option), ([f"2025-06-03T{hour:02}:00:00.000Z"], ""))
    starts, said = printed(world, log, "--timezone=UTC,B=+09:00")
    check(starts == ["2025-06-03T12:00:00.000Z"] and "for B was not used" in said, f"{starts}: {said}")
    check_equal("a zone for another file's appliance", printed(world, log, "--timezone=A=UTC,B=UTC")[1], "")
    for zones, word in ("a=Asia/Tokio", "Asia/Tokio"), ("=UTC", "HOST=NAME"), ("a=UTC,a=+01:00", "two time zones"):
        done = run(world, "muster-feed", "--print", "--timezone", zones, "-")
        check(done.returncode == 2 and word in done.stderr, f"{done}")


def test_a_zone_that_agrees_with_the_header_knows_the_clock_change(world: World) -> None:
    """Berlin's clocks went back from 03:00 to 02:00 on 26 October 2025."""
    def file(header: str, offset: int, mid: int, start: str) -> str:
        return "".join(f"Sun Oct 26 {at}:00 2025 Info: {text}\n" for at, text in (
            (header, "Version: 15.0.0-104 SN: A"), (header, f"Time offset from UTC: {offset} seconds"),
            (start, f"Start MID {mid} ICID 0")))
    for log, zone, wanted in (
            (file("01:00", 7200, 1, "09:00") + file("09:01", 3600, 2, "09:02"), "Europe/Berlin", ["08:00", "08:02"]),
            (file("02:10", 7200, 1, "02:50"), "A=Europe/Berlin", ["00:50"]),
            (file("02:10", 3600, 1, "02:50"), "A=Europe/Berlin", ["01:50"]),
            (file("01:00", 7200, 1, "09:00"), "Europe/London", ["07:00"])):
        starts, said = printed(world, log, f"--default-timezone={zone}")
        check_equal(log, (sorted(start[11:16] for start in starts), said), (wanted, ""))


def test_an_import_knows_the_gateways_of_setup(world: World, node: Node) -> None:
    node.call("setup.set", {"gateways": "esa1=A,esa2=B", "timezone": "+01:00,esa2=Asia/Tokyo"})
    syslog = "<22>%b %d %H:%M:%S {} mail_logs:"
    for mid, (form, options, serial, hours) in enumerate((
            (syslog.format("esa1"), [], "A", 1), (syslog.format("esa2.example.com"), [], "B", 9),
            ("%a %b %d %H:%M:%S %Y", ["--serial=B"], "B", 9), (syslog.format("esa2"), ["--timezone=+03:00"], "B", 3),
            (syslog.format("esa2"), ["--serial=OLD", "--timezone=esa2=+04:00"], "OLD", 4)), 1):
        head = time.strftime(form, time.gmtime(NOON_S + hours * 3600))
        log = write(pathlib.Path(world.directory, "old"), "".join(f"{head} Info: {text}\n" for text in bare_lines(mid)))
        done = run(world, "muster", "--socket", node.socket, "records", "import", *options, log)
        check(done.returncode == 0 and "warning" not in done.stderr and "assumed" not in done.stdout, f"{done}")
        (row,) = node.call("records.search", {"key": "mid", "value": str(mid)})["records"]
        check_equal(f"{head} {options}", (row["record"]["serial"], row["record"]["start_ms"]), (serial, NOON_S * 1000))


def test_a_feed_role_is_asked_only_for_a_missing_zone(world: World, node: Node) -> None:
    folder = pathlib.Path(world.directory)
    node.muster("user", "add", "feeder", "feed", "--directory", str(folder))
    login = ["--address", node.settings["rpc_listen"],
             "--certificate", str(folder / "feeder.crt"), "--key", str(folder / "feeder.key")]
    log = write(folder / "log", "".join(f"{time.ctime(NOON_S)} Info: {text}\n" for text in bare_lines(9006)))
    for zone in [], ["--timezone=UTC"], ["--force-timezone=UTC"]:
        done = run(world, "muster", *login, "records", "import", "--serial=F", *zone, log)
        check_equal(f"the exit code and the note with {zone} ({done.stderr})",
                    (done.returncode, "may not read the gateways' time zones" in done.stderr), (0, not zone))


def test_zones_of_a_cluster(world: World, node: Node) -> None:
    def starts(mid: int) -> list[int]:
        rows = node.call("records.search", {"key": "mid", "value": str(mid)}).get("records", [])
        return [row["record"]["start_ms"] // 1000 for row in rows]
    port = world.free_port()
    zones = "--force-timezone=" + ",".join(f"{host}={zone}" for host, zone in ZONES.items())
    serials = [f"{host}={host.upper()}" for host in ZONES]
    done = run(world, "muster", "--socket", node.socket, "records", "import", "--serial", ",".join(serials), zones,
               write(pathlib.Path(world.directory, "relay"), mail_lines(9001)))
    check_equal(f"an import ({done.stderr})", starts(9001), [NOON_S] * 3)
    for mid, option in (9003, "--timezone"), (9004, "--force-timezone"):
        shown = datetime.datetime.fromtimestamp(NOON_S, zoneinfo.ZoneInfo(ZONES["esa2"]))
        lines = "".join(f"{shown:%a %b %d %H:%M:%S %Y} Info: {text}\n" for text in bare_lines(mid))
        done = run(world, "muster", "--socket", node.socket, "records", "import", "--serial=B",
                   f"{option}=b={ZONES['esa2']}", f"{option}=UTC", write(pathlib.Path(world.directory, "own"), lines))
        check_equal(f"a repeated {option} ({done.stderr})", starts(mid), [NOON_S])
    done = run(world, "muster", "--socket", node.socket, "records", "import", *(f"--serial={one}" for one in serials),
               zones, write(pathlib.Path(world.directory, "relay"), mail_lines(9005)))
    check_equal(f"a repeated --serial ({done.stderr})", starts(9005), [NOON_S] * 3)
    Feed(node).start("receiver", f"--listen=tcp:127.0.0.1:{port}", zones, *(f"--serial={one}" for one in serials),
                     f"{world.directory}/spool")
    with connect(port) as link:
        link.sendall("".join(f"<22>{line}\n" for line in mail_lines(9002).splitlines()).encode())
    wait_for("three messages", lambda: len(starts(9002)) == 3)
    check_equal("one receiver", starts(9002), [NOON_S] * 3)


@pytest.mark.parametrize("days_ago, days_left", [(10, 19), (40, 7), (5000, 30)])
def test_an_import_says_when_the_retention_deletes_it(world: World, node: Node, days_ago: int, days_left: int) -> None:
    """Mail is kept for 30 days, and at least for 7 after its import. A date before 2020 counts from the import."""
    def imported(first: int) -> str:
        log = write(pathlib.Path(world.directory, "old"), messages(first, 3, days_ago).decode())
        return run(world, "muster", "--socket", node.socket, "records", "import", "--serial=A", "--timezone=UTC",
                   log).stderr

    check("Retention" not in imported(1), "nothing is deleted yet")
    node.muster("retention", "set", "web", "7", "--yes")
    node.muster("retention", "set", "mail", "30", "--yes")
    said = imported(10)
    # The date may have changed since NOON_S, which is yesterday's noon, was set.
    dates = {iso(today_s + days_left * DAY_S)[:10] for today_s in (NOON_S + DAY_S, int(time.time()))}
    check("mail is kept for 30 days" in said and "web" not in said, said)
    check(any(f"begins on {date}" in said for date in dates), said)


def test_an_unused_export_stays_out_of_sight(world: World, node: Node) -> None:
    log = write(pathlib.Path(world.directory, "old"), messages(1, 1, 1).decode())
    run(world, "muster", "--socket", node.socket, "records", "import", "--serial=A", "--timezone=UTC", log)
    for words in (("search", "mid:1"), ("show", "1")):
        text = node.muster("records", *words)
        check("export" not in text.lower() and "pending" not in text, text)
    check(",EXPORT," in node.muster("records", "search", "mid:1", "-o", "csv"), "a spreadsheet keeps its columns")
    check_equal("the field", node.call("records.search", {"key": "mid", "value": "1"})["records"][0]["fate"], "pending")
