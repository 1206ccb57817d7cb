"""The `muster` tool against a node that answers by a script: what it prints, where, and its exit
codes.

SPDX-License-Identifier: Apache-2.0
"""
import base64
import csv
import io
import json
import os
import pty
import select
import signal
import subprocess
import time
from datetime import datetime
from types import SimpleNamespace

import pytest

from testenv.clock import Clock
from testenv.cluster import World
from testenv.fake_node import DONE, EXPORT, FRESH, REGISTRATION, STATUS, Checker, FakeNode, member, shown
from testenv.wait import check, Failure, check_equal

CREDENTIAL = {"name": "main", "client_id": "client-1", "region": "AMERICAS", "selected": True,
              "verified": True, "verified_at_ms": 1700000000000, "scopes": "casebook", "error": "",
              "put_at_ms": 1700000000000,
              "features": [{"feature": "pivot_menu", "available": False, "missing": "enrich"}]}


@pytest.fixture
def c(world: World) -> Checker:
    return Checker(world)


@pytest.fixture
def folder(world: World) -> str:
    return world.directory


@pytest.mark.parametrize("arguments", [
    [], ["frob"], ["cluster"], ["cluster", "frob"], ["cluster", "init"],
    ["cluster", "init", "a", "b"], ["status", "-o", "xml"],
    ["status", "--timeout", "0"], ["status", "--timeout", "x"],
    ["status", "--certificate", "c", "--key", "k"], ["--ca", "ca", "status"],
    ["status", "--nonsense"], ["records", "search", "ip"],
    ["records", "search", "sender", "ann@x.test", "colour", "red"],
    ["records", "show", "mx1:1", "--serial", "mx2"], ["delivery", "ask", "mx1", "ann@x.test"],
    ["quarantine", "headers", "mx1:x"], ["quarantine", "headers", "Policy", "mx1"],
    ["records", "search", "--since", "lately"],
    ["records", "search", "--since", "2026-02-31"], ["records", "search", "--limit", "0"],
    ["records", "show"], ["records", "show", "x"], ["records", "show", "1", "2"],
    ["audit", "list", "--limit", "many"], ["credentials", "add", "x"],
    ["cluster", "token", "create", "--ttl", "1 week"], ["cluster", "token", "create", "--ttl", "0"],
    ["export", "dead-letters", "retry", "0"],
    ["export", "dead-letters", "retry", "-1"],
    ["user", "add", "../x", "viewer"], ["completion", "tcsh"]], ids=" ".join)
def test_wrong_usage_sends_nothing(c: Checker, arguments: list[str]) -> None:
    c.run("usage", arguments, code=2, err=["muster"])
    check_equal("nothing was sent", c.node.seen, [])


def test_help(c: Checker) -> None:
    for arguments in (["--help"], ["cluster", "--help"], ["cluster", "join", "--help"],
                      ["--version"]):
        c.run("help: " + " ".join(arguments), arguments, out=["muster"])
    c.run("--force for a node", ["cluster", "remove", "--help"], out=["lost"], not_out=["cloud"])
    c.run("--force for an API client", ["credentials", "add", "--help"], out=["--force"], not_out=["lost"])


def test_completion(c: Checker) -> None:
    """Through bash, as a person gets it."""
    script = c.run("the script", ["completion", "bash"]).stdout
    script += 'COMP_LINE="muster $0"; COMP_POINT=${#COMP_LINE}; _muster; echo "${COMPREPLY[*]}"'
    c.node.answers = {"cluster.members": {"members": STATUS["members"], "freshness": FRESH},
                      "credentials.list": {"credentials": [CREDENTIAL], "freshness": FRESH}}
    environment = {**os.environ, "PATH": f"{os.path.dirname(c.muster)}:{os.environ['PATH']}",
                   "MUSTER_SOCKET": c.node.path + ".none"}
    node = f"--timeout 60 --socket {c.node.path}"
    for line, expected in (("clu", "cluster"), ("-o json cluster token ", "create list revoke"),
                           ("status -o ", "csv json table wide"), ("doctor --region=E", "EUROPE"),
                           ("cluster remove b --f", "--force"), ("user add --days 3 eve v", "viewer"),
                           ("records search ip ::1 su", "subject"), ("backup save ", ""), ("cluster remove ", ""),
                           ("bac", "backup"), ("snap", ""), ("snapshot ver", "verify"),
                           ("sso enable --op", "--operators"), ("help blocklist ", "add remove show"),
                           (f"{node} cluster remove ", "esa1 esa2"), (f"{node} credentials select m", "main")):
        ran = subprocess.run(["bash", "-c", script, line], env=environment, text=True, capture_output=True, check=True)
        check_equal(f"completion of {line!r}", ran.stdout + ran.stderr, expected + "\n")
    c.run("a verb without its noun", ["join"], code=2, err=["did you mean: muster cluster join"])


def test_secrets_stay_out_of_arguments_and_output(c: Checker) -> None:
    token = "muster2.c2VjcmV0"
    for arguments in (["cluster", "join", token], [token], ["cluster", "join", "--token", token],
                      ["cluster", "join", "--token=" + token],
                      ["registration", "register", "0123456789abcdef0123456789abcdef"],
                      ["cloudserviceconfig", "register", "0123456789abcdef0123456789abcdef"],
                      ["credentials", "add", "main", "hunter2", "--client-id", "x"],
                      ["credentials", "add", "main", "--client-id", "x", "--password=hunter2"]):
        c.run("secret in argv: " + " ".join(arguments), arguments, code=2,
              err=["not taken from the command line", "list of processes"],
              not_out=["hunter2", "c2VjcmV0", "0123456789abcdef"])
        check_equal("nothing was sent", c.node.seen, [])
    c.run("no terminal, no file", ["registration", "register"], code=2, err=["--token-file"])
    c.run("empty secret", ["registration", "register", "--token-file", "-"], stdin=" \n", code=2,
          err=["it is empty"])
    c.run("bad join token", ["cluster", "join", "--yes", "--token-file", "-"], code=2,
          stdin="muster2.AAAA\n", err=["the end is missing"])
    c.run("password from stdin", ["credentials", "add", "main", "--client-id", "client-1",
                                  "--password-file", "-"], stdin="  hunter2\n",
          answers={"credentials.add": CREDENTIAL}, out=["client-1", "missing scopes: enrich"],
          not_out=["hunter2"])
    check_equal("it was sent", c.node.seen[0][1]["password"], "hunter2")
    c.run("as an editor saved it", ["credentials", "add", "main", "--client-id", "client-1", "--password-file", "-"],
          stdin="\ufeffhunter2 \r\n", answers={"credentials.add": CREDENTIAL})
    check_equal("without the mark", c.node.seen[0][1]["password"], "hunter2")
    c.run("in UTF-16", ["credentials", "add", "main", "--client-id", "client-1", "--password-file", "-"], code=2,
          stdin="h\0u\0n\0", err=["UTF-16"])


def test_a_certificate_in_utf16_is_named(c: Checker, folder: str) -> None:
    """An encoding that OpenSSL cannot read is named."""
    path = os.path.join(folder, "anna.crt")
    with open(path, "w", encoding="utf-16") as file:
        file.write("-----BEGIN CERTIFICATE-----\n")
    c.run("a certificate in UTF-16", ["status", "--address", c.node.path, "--certificate", path, "--key", path],
          code=2, err=["UTF-16", "anna.crt"])


def test_errors_and_their_exit_codes(c: Checker) -> None:
    rows = [([1, "bad"], 2, "invalid: bad"), ([3, "no x"], 3, "not found: no x"),
            ([4, "no"], 5, "not authorised"), ([5, "1 of 3"], 4, "no quorum: 1 of 3"),
            ([6, "away"], 4, "not reachable"), ([7, "lost"], 6, "outcome unknown"),
            ([8, "full"], 1, "busy"), ([9, "late"], 4, "timed out"), ([10, "disk"], 1, ""),
            ([11, "bug"], 1, ""), ([999, "new"], 1, "new"),
            ([1005, "[registered] node b is registered\nDeregister it first"], 3,
             "muster: refused: [registered] node b is registered\n  how to fix: Deregister it first\n")]
    for answer, code, words in rows:
        c.run(f"error {answer[0]}", ["registration", "status"], code=code,
              answers={"registration.status": answer}, err=[words])
    ran = c.run("error as JSON", ["registration", "status", "-o", "json"], code=3,
                answers={"registration.status": rows[-1][0]})
    error = json.loads(ran.stderr)
    check_equal("its fields", (error["code"], error["name"], error["message"], error["remedy"]),
                (1005, "registered", "node b is registered", "Deregister it first"))
    c.node.answers = {"registration.status": REGISTRATION}
    with open("/dev/full", "w") as full:
        ran = subprocess.run([c.muster, "--socket", c.node.path, "registration", "status", "-o", "json"], stdout=full,
                             stderr=subprocess.PIPE, text=True, check=False)
    check_equal("a full disk under the output", (ran.returncode, "the output is incomplete" in ran.stderr), (1, True))
    reader, writer = os.pipe()
    os.close(reader)
    with open(writer, "w") as left:
        ran = subprocess.run([c.muster, "--socket", c.node.path, "registration", "status"], stdout=left,
                             stderr=subprocess.PIPE, text=True, check=False)
    check_equal("a reader that has left, as head does", (ran.returncode, ran.stderr), (0, ""))
    c.run("no node", ["status", "--socket", "/nonexistent/s"], code=4, err=["systemctl"])
    c.run("answer lost", ["export", "resume"], code=6, answers={"export.resume": FakeNode.CLOSE},
          err=["before you repeat"])
    c.run("control characters in an error", ["status"], code=1,
          answers={"cluster.status": [11, "a\x1b[2Jb\u009bc"]}, not_out=["\x1b", "\u009b"])


def test_views_of_the_status(c: Checker) -> None:
    answers = {"cluster.status": STATUS, "registration.status": REGISTRATION,
               "export.status": EXPORT, "credentials.list": {"credentials": [CREDENTIAL],
                                                             "freshness": FRESH}}
    c.run("status", ["status"], answers=answers, not_out=["\x1b"],
          out=["mail-eu", "esa2, term 7", "no redundancy", "registered, region AMERICAS",
               "1,234,567 produced = 1,234,500 exported + 60 pending + 5 dead letters + 2 "
               "discarded", "Problems", "Check its power", "UNREACHABLE", "none since election"])
    ran = c.run("status as JSON", ["-o", "json", "cluster", "status"], answers=answers)
    status = json.loads(ran.stdout)
    check_equal("node id", status["members"][0]["node_id"], str(2**62 + 4))
    check_equal("time", status["registration"]["since"], "2023-11-14T22:13:20.000Z")
    check_equal("unknown", status["export"]["quota_remaining"], None)
    check_equal("unknown fields are left out", "a_field_of_tomorrow" in status, False)
    c.run("stale", ["cluster", "status", "--stale", "--comment", "looking", "--timeout", "3"],
          answers=answers)
    check_equal("options", {k: c.node.seen[0][1].get(k) for k in ("stale", "comment", "deadline_ms")},
                {"stale": True, "comment": "looking", "deadline_ms": 3000})
    for command in ("registration status", "cloudserviceconfig status"):
        c.run(command, command.split(), answers=answers, out=["2023-11-14 22:13:20", "AMERICAS"])
    c.run("export", ["export", "status"], answers=answers, out=["calls left", "hourly call limit           unknown"])
    c.run("credentials", ["credentials", "list"], answers=answers,
          out=["client-1", "yes", "main\n  pivot menu: not available; missing scopes: enrich"])
    c.run("empty list", ["export", "dead-letters", "list"], out=["no dead letters"],
          answers={"export.dead_letters": {}})
    c.run("incomplete answer", ["registration", "status"], code=1,
          answers={"registration.status": {"state": "registered"}}, err=["registration"])


def stored(sequence, mid=1, **record):
    return {"sequence": sequence, "fate": "pending", "external_id": "x", "stored_at_ms": 1700000000000,
            "record": {"serial": "S", "mid": mid, "revision": 1, "start_ms": 1700000000000, "last_ms": 1700000000000,
                       "disposition": "delivered", **record}}


def test_a_csv_file_has_all_rows_or_fails(c: Checker) -> None:
    def rows(command: str, method: str, pages: list[dict], code: int = 0) -> list[list[str]]:
        text = c.run(command, [*command.split(), "-o", "csv"], code=code,
                     answers={method: tuple({**page, "freshness": FRESH} for page in pages)}).stdout
        return list(csv.reader(io.StringIO(text.lstrip("\ufeff"))))

    def case(number: int) -> dict:
        return {"id": str(number), "title": "t", "count": 0, "changed_ms": 1}

    def action(number: int) -> dict:
        return {"id": str(number), "at_ms": 1, **dict.fromkeys("state by module action type value reason".split(), "x")}

    def letter(number: int) -> dict:
        return {"sequence": number, "serial": "S", "id": "1", "reason": "r", "at_ms": 1}

    def deletion(number: int) -> dict:
        return {"number": number, "kind": "web", "reason": "age",
                **dict.fromkeys("began_ms ended_ms messages records unexported oldest_ms newest_ms".split(), 1)}

    for command, method, field, row, cursor in (
            ("records search", "records.search", "records", stored, "before_sequence"),
            ("case list", "case.list", "cases", case, "after"),
            ("pivot actions", "pivot.actions", "actions", action, "after"),
            ("export dead-letters list", "export.dead_letters", "dead_letters", letter, "after"),
            ("retention log", "retention.log", "lines", deletion, "before")):
        pages = [{field: [row(number) for number in numbers], "more": last != 0, "next": last}
                 for numbers, last in ((range(150, 50, -1), 51), (range(50, 0, -1), 0), ([], 0))]
        check_equal(command, [one[0] for one in rows(command, method, pages)[1:]], list(map(str, range(150, 0, -1))))
        second = [asked for name, asked in c.node.seen if name == method][1]
        check_equal(f"{command} goes on", str(second[cursor]), "51")

    request = stored(8, mid=0, icid=5, direction="web")
    titles = rows("records search", "records.search", [{"records": [request], "more": False}])[0]
    check("URL" in titles and "SUBJECT" not in titles, f"requests have their own columns: {titles}")
    last = rows("records imports", "records.imports", [{"imports": [], "more": True}], code=7)[-1]
    check_equal("a list that cannot be continued", last, ["ERROR: this file is incomplete"])


def test_records_are_searched_and_shown(c: Checker) -> None:
    """What is asked for, page after page; tables, files for spreadsheets, and one message whole."""
    def found(*rows, next=0):
        return {"records": list(rows), "more": next != 0, "next": next, "freshness": FRESH}

    c.run("several keys", ["records", "search", "sender", "ann", "subject", "invoice July", "--serial", "S"],
          answers={"records.search": found(stored(7, subject="caf\u00e9"))}, out=["caf\u00e9"])
    asked = c.node.seen[0][1]
    check_equal("what was asked", (asked["key"], asked["value"], asked["also"], asked["serial"]),
                ("sender", "ann", [{"key": "subject", "value": "invoice July"}], "S"))
    for zone, since, until in (("Asia/Tokyo", 1767193200000, 1767279599999), ("UTC", 1767225600000, 1767311999999)):
        c.run(f"a day in {zone}", ["records", "search", "--since", "2026-01-01", "--until", "2026-01-01"],
              answers={"records.search": found()}, out=["No matching records"], environment={"TZ": zone})
        check_equal(f"its ends in {zone}", (c.node.seen[0][1]["since_ms"], c.node.seen[0][1]["until_ms"]),
                    (since, until))
    c.run("a time of day", ["records", "search", "--since", "2026-01-01 08:00"], answers={"records.search": found()})
    check_equal("of that day", c.node.seen[0][1]["since_ms"], 1767254400000)
    pages = (found(stored(9), stored(8), next=8), found(next=5), found(stored(3), next=3))
    c.run("pages", ["records", "search", "--limit", "3"], answers={"records.search": pages}, err=["--before 3"])
    check_equal("where each begins", [p.get("before_sequence") for _, p in c.node.seen], [None, 8, 5])

    row = stored(7, subject='=1+1 "x", y', recipients=["bob@x.test", "eve@x.test"], recipient_count=2)
    text = c.run("csv", ["records", "search", "-o", "csv"], answers={"records.search": found(row)}).stdout
    lines = list(csv.reader(io.StringIO(text.lstrip("\ufeff"))))
    check_equal("a mark for Excel", text[0], "\ufeff")
    check_equal("a row", dict(zip(*lines))["SUBJECT"], "'=1+1 \"x\", y")
    check_equal("its recipients", dict(zip(*lines))["TO"], "bob@x.test, eve@x.test")
    mail = {**stored(7, disposition="dropped"), "fate": "delivered"}
    allowed, blocked = (stored(8, mid=0, icid=5, direction="web", disposition=one) for one in ("delivered", "dropped"))
    for name, rows, screen, not_screen in (("exported mail", [mail], ["dropped", "exported"], ["delivered"]),
                                           ("requests", [allowed, blocked], ["allowed", "blocked"], ["delivered"]),
                                           ("both", [mail, allowed], ["dropped", "allowed"], ["delivered"])):
        answers = {"records.search": found(*rows)}
        c.run(name, ["records", "search"], answers=answers, out=screen, not_out=not_screen)
        text = c.run(f"{name} as CSV", ["records", "search", "-o", "csv"], answers=answers).stdout
        cells = list(csv.DictReader(io.StringIO(text)))
        check_equal("the words of the screen", {row[title] for row in cells for title in ("RESULT", "EXPORT")
                                                if title in row} & {*screen, *not_screen},
                    {*screen})
        check_equal("the stored words", [row["DISPOSITION"] for row in cells],
                    [row["record"]["disposition"] for row in rows])
    many = [f"recipient-{n}@x.test" for n in range(100)]
    c.run("more than a record names", ["records", "search", "-o", "csv"], out=[", ".join(many) + " +20"],
          answers={"records.search": found(stored(7, recipients=many, recipient_count=120))})
    for key, typed, meant in (("domain", "example[.]org", "example.org"), ("sender", "a[@]x[.]test", "a@x.test"),
                              ("url", "hxxps://x.test/a", "https://x.test/a"), ("subject", "a[.]b", "a[.]b"),
                              ("url", "http://x[.]test/", "http://x.test/"),
                              ("url", "http://x.test/(at)", "http://x.test/(at)")):
        c.run(typed, ["records", "search", key, typed], answers={"records.search": found()})
        check_equal(f"what {typed} means", c.node.seen[0][1]["value"], meant)
    c.run("a range as ip", ["records", "search", "ip", "192.0.2.0/24"], code=2, err=["network 192.0.2.0/24"])

    def step(second: int, what: str, **more: object) -> dict:
        return {"at_ms": 1700000000000 + 1000 * second, "what": what, **more}
    story = found({**stored(7, sender="ann@x.test"),
                   "steps": [step(0, "began"), step(60, "delivered", response="250 ok")]},
                  {**stored(8, mid=2, relations=[{"relation": "generated_from", "mid": 1}]),
                   "steps": [step(1, "generated_from", mid=1), step(30, "bounced", response="5.1.1 unknown")]})
    text = c.run("a message", ["records", "show", "1"], answers={"records.show": story},
                 out=["generated from 1"]).stdout
    steps = ["began", "bounced 5.1.1 unknown", "delivered 250 ok"]
    check_equal("in order of time", sorted(steps, key=" ".join(text.split()).index), steps)
    rewritten = stored(7, serial="S", disposition="split", relations=[{"relation": "rewritten_as", "mid": 2}])
    answer = found({**rewritten, "fate": "delivered"})
    text = " ".join(c.run("terms", ["records", "show", "1"], answers={"records.show": answer}).stdout.split())
    check_equal("what is missing", [part for part in ("S: rewritten", "export exported") if part not in text], [])
    c.run("a connection", ["records", "show", "icid", "7", "--serial", "S"], answers={"records.show": story})
    check_equal("by its ICID", (c.node.seen[0][1].get("icid"), c.node.seen[0][1]["serial"]), (7, "S"))


def a_message_a_minute(asked: dict) -> dict:
    """The answer to report.flow."""
    begin, end, span = asked["from_ms"], asked["until_ms"], {"hour": 3600000, "day": 86400000}[asked["step"]]
    classes = ("clean", "graymail", "spam", "threat", "refused", "threat_delivered", "threat_disarmed", "unclear",
               "stopped", "generated")
    steps = [{"at_ms": at, **dict.fromkeys(classes, min(span, end - at) // 60000)} for at in range(begin, end, span)]
    return {"steps": steps, "appliances": [{"serial": "S", "name": "esa1", "messages": (end - begin) // 60000}],
            "begins_ms": 1, "freshness": FRESH}


def test_reports_follow_the_local_clock(c: Checker) -> None:
    """Hours and days are those of the local clock."""
    berlin, india, chile = "CET-1CEST,M3.5.0,M10.5.0/3", "IST-5:30", "CLT4CLST,M9.1.6/24,M4.1.6/24"
    cuba = "CST5CDT,M3.2.0/0,M11.1.0/1"
    answers = {"report.flow": a_message_a_minute}
    for zone, since, until, hours in ((berlin, "2026-10-23", "2026-10-28", [24, 24, 25, 24, 24, 24]),
                                      (berlin, "2026-03-28", "2026-03-31", [24, 23, 24, 24]),
                                      (berlin, "2026-10-25 01:00", "2026-10-28 06:00", [24, 24, 24, 6]),
                                      (chile, "2026-09-05", "2026-09-08", [24, 23, 24, 24]),
                                      (india, "2026-10-23 18:15", "2026-10-26", [5.75, 24, 24, 24]),
                                      (india, "2026-10-23", "2026-10-23", [1] * 24)):
        name, arguments = f"{since} to {until} in {zone}", ["report", "flow", "--since", since, "--until", until, "-o"]
        text = c.run(name, [*arguments, "json"], answers=answers, environment={"TZ": zone}).stdout
        flow = json.loads(text)
        check_equal(name, [{count for key, count in step.items() if key != "at"} for step in flow["steps"]],
                    [{60 * length} for length in hours])
        check_equal(f"the appliance's share, {name}", flow["appliances"][0]["messages"], 60 * sum(hours))
        c.run(name, [*arguments, "wide"], answers=answers, environment={"TZ": zone}, out=[since, until[:10] + " 00:00"])
    for zone, day, first, after in ((chile, "2026-09-06", "09-06T01:00-03:00", "09-07T00:00-03:00"),
                                    (chile, "2026-09-05", "09-05T00:00-04:00", "09-06T01:00-03:00"),
                                    (cuba, "2026-11-01", "11-01T00:00-04:00", "11-02T00:00-05:00"),
                                    (cuba, "2026-10-31", "10-31T00:00-04:00", "11-01T00:00-04:00")):
        c.run(f"{day} in {zone}", ["records", "search", "--since", day, "--until", day], environment={"TZ": zone},
              answers={"records.search": {"records": [], "more": False, "next": 0, "freshness": FRESH}})
        check_equal(f"the ends of {day}", [c.node.seen[0][1]["since_ms"], c.node.seen[0][1]["until_ms"] + 1],
                    [1000 * datetime.fromisoformat(f"2026-{one}").timestamp() for one in (first, after)])
    c.run("a top list", ["report", "top", "ip", "--since", "2026-10-23"], environment={"TZ": india},
          answers={"report.top": {"values": [], "freshness": FRESH}})
    check_equal("its start", c.node.seen[0][1]["from_ms"] / 1000,
                datetime.fromisoformat("2026-10-23T00:00+05:30").timestamp())
    rows = [{"value": f"192.0.2.{host}", "label": "", "messages": 1, "threats": 0, "delivered": 0, "blocked": 0,
             "last_seen_ms": 1} for host in range(10)]
    c.run("a full list in a pipe", ["report", "top", "ip"], err=["There may be more: --limit all"],
          answers={"report.top": {"values": rows, "exact": True, "freshness": FRESH}})
    c.run("too many rows", ["report", "top", "ip", "--limit", "5001"], code=2, err=["--limit must be at most 5000"])
    c.run("a search that finds no mail", ["report", "flow", "class:generated"],
          err=["no mail matches in this period", "add class:generated"],
          answers={"report.flow": {"steps": [], "appliances": [], "begins_ms": 0, "searched": True,
                                   "freshness": FRESH}})
    c.run("only an end", ["report", "flow", "--until", "2026-10-23"], answers=answers,
          err=["This covers the 24 hours from 2026-10-23"])
    before_ms = int(time.time() * 1000)
    flow = json.loads(c.run("a span", ["report", "flow", "--since", "150m", "--until", "20m", "-o", "json"],
                            answers=answers, environment={"TZ": india}).stdout)
    for asked_ms, minutes in ((c.node.seen[0][1]["from_ms"], 150), (c.node.seen[-1][1]["until_ms"], 20)):
        check(before_ms <= asked_ms + minutes * 60000 <= time.time() * 1000 + 1, f"{minutes} min ago: {c.node.seen}")
    check_equal("the first step is cut", flow["steps"][0]["at"], flow["from"])
    check_equal("then whole local hours", {step["at"][14:19] for step in flow["steps"][1:]}, {"30:00"})
    c.run("too many days", ["report", "flow", "--since", "402d"], code=2, answers=answers, err=["400 days"])


def test_notes_of_parts_and_of_newer_nodes(c: Checker) -> None:
    """The notes of a report's parts are merged, and a later node may send a code that this tool does not know."""
    def part(asked: dict) -> dict:
        missing = {"since_ms": asked["from_ms"], "until_ms": asked["until_ms"], "reason": "down"}
        period = [{"name": "since", "at_ms": asked["from_ms"]}, {"name": "until", "at_ms": asked["until_ms"]}]
        notes = [{"code": "records_reindexing", "text": "reindexing", "incomplete": False},
                 {"code": "archive_missing", "values": period, "text": "missing", "incomplete": True}]
        return {**a_message_a_minute(asked),
                "freshness": {**FRESH, "missing": missing, "reindexing": True, "notes": notes}}

    text = c.run("two parts", ["report", "flow", "--since", "2026-10-01 12:00", "--until", "2026-10-08", "-o", "json"],
                 code=4, answers={"report.flow": part}, environment={"TZ": "UTC"},
                 err=["has not indexed", "from 2026-10-01 12:00:00 until 2026-10-09 00:00:00 are missing"]).stdout
    check_equal("one list", [(note["code"], note["incomplete"]) for note in json.loads(text)["freshness"]["notes"]],
                [("records_reindexing", False), ("archive_missing", True)])
    later = {"code": "of_a_later_release", "text": 'a "new" gap\nWait.', "incomplete": True}
    c.run("an unknown code", ["report", "top", "ip", "-o", "csv"], code=7, err=['incomplete: a "new" gap. Wait.'],
          out=['is incomplete: a ""new"" gap. Wait."'],
          answers={"report.top": {"values": [], "exact": True, "freshness": {**FRESH, "notes": [later]}}})


def test_the_doctor_judges_the_status(c: Checker) -> None:
    """What the tool itself makes of the cluster: quota, feed, versions, problems; and the exit code by the worst."""
    now_ms = int(time.time() * 1000)
    hour_ms = 3600000

    def run(name, code, words, export=None, stored_ago_ms=1000, lag_ms=1000, own="ok", **status):
        record = {"sequence": 1, "fate": "delivered", "external_id": "x", "stored_at_ms": now_ms - stored_ago_ms,
                  "record": {"serial": "S", "mid": 1, "revision": 1, "start_ms": 1, "disposition": "delivered",
                             "last_ms": now_ms - stored_ago_ms - (lag_ms or 0)}}
        finding = {"group": "disk", "subject": "space", "verdict": own, "code": "x", "what": "w",
                   "remedy": "" if own == "ok" else "r"}
        answers = {"node.check": {"name": "esa1", "findings": [finding], "took_ms": 5},
                   "cluster.status": {**STATUS, "problems": [], "export": {**EXPORT, **(export or {})}, **status},
                   "records.search": {"records": [record] if lag_ms is not None else [], "more": False,
                                      "freshness": FRESH}}
        found = json.loads(c.run(name, ["-o", "json", "doctor"], code=code, answers=answers).stdout)["findings"]
        for subject, verdict, kind, text in words:
            seen = [f for f in found
                    if (f["subject"], f["verdict"], f["code"]) == (subject, verdict, kind) and text in f["what"]]
            check_equal(f"{name}: {subject} in {found}", len(seen), 1)
        check_equal(f"{name}: remedies",
                    [f for f in found if (f["verdict"] in ("ok", "unknown")) != (f["remedy"] == "")], [])
        return found

    run("all is well", 0, [("quorum", "ok", "ok", "leader esa2"), ("members", "ok", "ok", "the same version"),
                           ("feed", "ok", "ok", "after its message"),
                           ("quota", "unknown", "ok", "Cisco XDR does not say how many are left")])
    run("calls left", 0, [("quota", "ok", "ok", "has 800 calls left")], {"quota_remaining": 800})
    run("few calls left", 7, [("quota", "warning", "quota-low", "has 799 calls left")], {"quota_remaining": 799})
    run("calls made", 0, [("quota", "ok", "ok", "7199 calls in the last hour by this cluster, of 8,000")],
        {"calls_last_hour": 7199, "quota_limit": 8000})
    run("many calls made", 7, [("quota", "warning", "quota-low", "7200 calls")],
        {"calls_last_hour": 7200, "quota_limit": 8000})
    run("a pause", 7, [("quota", "warning", "paused", "calls to Cisco XDR are paused until")],
        {"cloud_pause_until_ms": now_ms + hour_ms})
    run("a pause that is over", 0, [("quota", "unknown", "ok", "")], {"cloud_pause_until_ms": now_ms - hour_ms})
    run("no record", 7, [("feed", "warning", "no-records", "")], lag_ms=None)
    late = run("late records", 7, [("feed", "warning", "feed-lag", "11 min after its message")], lag_ms=660000)
    check_equal("a wrong zone is a cause", [f["subject"] for f in late if "--timezone" in f["remedy"]], ["feed"])
    run("no records any more", 7, [("feed", "warning", "feed-silent", "")], stored_ago_ms=25 * hour_ms)
    run("another version", 7, [("tool", "warning", "version", "the node that answers is 0.0.9")], version="0.0.9")
    problem = {"what": "esa3 is not reached", "remedy": "Check it", "about": "members"}
    run("a problem", 7, [("members", "warning", "problem", "esa3 is not reached")], problems=[problem])
    run("a severe problem", 1, [("members", "failure", "problem", "")], problems=[{**problem, "severe": True}])
    for sent_at_ms, verdict in ((0, "unknown"), (now_ms, "ok")):
        host = {"channels": [{"name": "mail", "sent_at_ms": sent_at_ms}]}
        run(f"a channel that is {verdict}", 0, [("notices", verdict, "ok", "by mail")],
            members=[{**STATUS["members"][0], "host": host}])
    run("the node's own", 7, [("space", "warning", "x", "w")], own="warning")
    run("the worst of both", 1, [("space", "failure", "x", "w"), ("quota", "warning", "quota-low", "")],
        {"quota_remaining": 0}, own="failure")


def test_changes_need_a_yes(c: Checker) -> None:
    answers = {m: DONE for m in ("cluster.leave", "cluster.remove", "registration.disable",
                                 "credentials.remove", "operator.remove", "export.discard",
                                 "cluster.token.revoke", "registration.enable")}
    for command in ("cluster leave", "cluster remove esa3", "registration disable",
                    "registration deregister", "credentials remove main", "user remove eve",
                    "export dead-letters discard all", "cluster token revoke 0011"):
        c.run("needs a yes: " + command, command.split(), code=2, answers=answers, err=["--yes"])
        check_equal("nothing was changed: " + command,
                    [call for call in c.node.seen if not call[0].endswith((".status", ".grants", ".list"))], [])
        if command == "cluster leave":
            alone = {**STATUS, "standing": "standalone"}
            c.run("leaves", command.split() + ["--yes"], out=["It is done."], err=["Waiting for the node to restart"],
                  answers={**answers, "cluster.status": (STATUS, FakeNode.CLOSE, alone)})
        elif command != "registration deregister":
            c.run("with --yes: " + command, command.split() + ["--yes"], answers=answers,
                  out=["It is done."])
    c.run("settrs", ["cloudserviceconfig", "settrs", "EUROPE"], answers=answers)
    check_equal("is enable", c.node.seen, [("registration.enable", {"region": "EUROPE"})])
    c.run("discard all", ["export", "dead-letters", "discard", "all", "--yes"], answers=answers)
    check_equal("is 0", c.node.seen[0][1].get("sequence", 0), 0)


def test_waiting_for_registrations_and_joins(c: Checker, folder: str) -> None:
    moving = {**REGISTRATION, "state": "registering", "attempt": 2, "error": "try again",
              "next_try_ms": 1700000005000}
    failed = {**REGISTRATION, "state": "failed", "error": "the token expired"}
    token = "0123456789abcdef0123456789abcdef"
    arguments = ["registration", "register", "--token-file", "-"]
    c.run("register and wait", arguments, stdin=token, out=["registered"],
          err=["registering since", "attempt 2", "try again"], not_out=[token],
          answers={"registration.register": moving,
                   "registration.status": (moving, [6, "no leader"], REGISTRATION)})
    c.run("register fails", arguments, stdin=token, code=1, out=["the token expired"],
          answers={"registration.register": moving, "registration.status": failed})
    c.run("register and go", arguments + ["--no-wait"], stdin=token, out=["registering"],
          answers={"registration.register": moving})
    c.run("patience ends", arguments + ["--timeout", "1"], stdin=token, code=6,
          err=["still in progress"],
          answers={"registration.register": moving, "registration.status": moving})

    join_token = os.path.join(folder, "token")
    with open(join_token, "w", encoding="ascii") as file:
        file.write(make_join_token())
    os.chmod(join_token, 0o600)
    arguments = ["cluster", "join", "--token-file", join_token, "--yes"]
    problem = {"what": "This node is registered", "remedy": "muster registration deregister"}
    joined = {"check": False, "cluster": "mail-eu", "message": ""}
    c.run("check finds", arguments + ["--check"], code=3, out=["This node is registered",
                                                               "registration deregister"],
          answers={"cluster.join": {**joined, "check": True, "problems": [problem]}})
    c.run("check finds nothing", arguments + ["--check"], out=["would join mail-eu"],
          answers={"cluster.join": {**joined, "check": True}})
    c.run("join", arguments, out=["is a member of mail-eu"], err=["is joining"],
          answers={"cluster.join": joined,
                   "cluster.status": ({**STATUS, "standing": "joining"}, STATUS)})
    c.run("join over a restart", arguments, out=["is a member of mail-eu"],
          err=["Waiting for the node", "is joining"],
          answers={"cluster.join": FakeNode.CLOSE,
                   "cluster.status": (FakeNode.CLOSE, {**STATUS, "standing": "joining"}, STATUS)})
    failing = {"what": "the transfer has failed 3 times", "remedy": "Check the disks.", "code": "transfer_fails"}
    c.run("join with a failing transfer", arguments, out=["is a member of mail-eu"],
          err=["warning: the transfer has failed 3 times", "how to fix: Check the disks."],
          answers={"cluster.join": joined,
                   "cluster.status": ({**STATUS, "standing": "joining", "problems": [failing]}, STATUS)})
    c.run("join while the store cannot be read", arguments, out=["is a member of mail-eu"],
          answers={"cluster.join": joined, "cluster.status": ({**STATUS, "standing": ""}, STATUS)})
    life = {"lineage": "lineage-1", "folder": "/var/lib/muster/lineage-1", "state": "looking", "saved_at_ms": 1,
            "undelivered": 30, "given": 0}
    c.run("own records kept aside", arguments, out=["is a member of mail-eu"],
          err=["30 of its own records", "/var/lib/muster/lineage-1", "muster node saved submit"],
          answers={"cluster.join": joined, "cluster.status": STATUS,
                   "node.saved.list": ({"lives": [life]}, {"lives": [{**life, "state": "kept"}]})})
    c.run("own records submitted", arguments + ["--keep-records"], out=["is a member of mail-eu"],
          err=["10 of 30 submitted", "All 30"],
          answers={"cluster.join": joined, "cluster.status": STATUS,
                   "node.saved.list": ({"lives": [{**life, "state": "submitting", "given": 10}]},
                                       {"lives": [{**life, "state": "submitted", "given": 30}]})})
    discarded = {"cluster": "mail-eu", "reason": "removed", "items": ["its copy of 5 records"], "message": "reset"}
    c.run("reset says first", ["cluster", "reset", "--yes"], out=["reset"], err=["removed", "its copy of 5 records"],
          answers={"cluster.reset": discarded, "cluster.status": {**STATUS, "standing": "standalone"}})
    c.run("reset asks", ["cluster", "reset"], code=2, err=["its copy of 5 records", "--yes"],
          answers={"cluster.reset": discarded})
    c.run("join undone", arguments, code=3, err=["was undone"],
          answers={"cluster.join": FakeNode.CLOSE,
                   "cluster.status": ({**STATUS, "standing": "joining"},
                                      {**STATUS, "standing": "standalone"})})


@pytest.mark.parametrize("leader, options, is_awaited",
                         [("esa2", [], True), ("", [], False), ("esa2", ["--timeout=120"], False)])
def test_a_join_waits_for_a_large_store(world: World, c: Checker, leader: str, options: list[str],
                                        is_awaited: bool) -> None:
    tool = SimpleNamespace(world=world, directory=world.directory, environment={})
    clock, passed_s = Clock(tool), iter((70, 140))

    def joining(_: dict) -> dict:
        clock.shift(0, next(passed_s))
        return {**STATUS, "standing": "joining", "leader": leader}
    c.run("a slow join", ["cluster", "join", "--yes", "--token-file", "-", *options], code=0 if is_awaited else 6,
          stdin=make_join_token(), err=[] if is_awaited else ["not confirmed"], environment=tool.environment,
          answers={"cluster.join": {"check": False, "cluster": "mail-eu", "message": ""},
                   "cluster.status": (joining, joining, STATUS)})


def test_help_slips_and_widths(c: Checker) -> None:
    """For who types: groups first, the nearest word, the error last, and tables that fit."""
    for arguments in (["help"], ["-h"], ["help", "cluster"], ["help", "all"]):
        ran = c.run("help: " + " ".join(arguments), arguments, out=[" cluster "])
        check_equal("lines that are too long", [line for line in ran.stdout.splitlines() if len(line) > 80], [])
    c.run("help for one command", ["help", "cluster", "join"], out=["--token-file"])
    c.run("-h after a command", ["cluster", "join", "-h"], out=["--token-file"])
    for typed, meant in (("recrods search", "records"), ("cluster jion", "cluster join"),
                         ("block", "blocklist add"), ("restore", "backup restore"),
                         ("cluster token crate", "cluster token create")):
        c.run("a slip: " + typed, typed.split(), code=2, err=[f"did you mean: muster {meant}\n"])
    ran = c.run("no such command", ["cluster", "nonsense"], code=2)
    check_equal("no list of commands", ran.stderr.splitlines(),
                ['muster: there is no command "cluster nonsense"', "  how to fix: muster help cluster"])
    text = c.run("the example", ["cluster", "join", "--help"], not_out=["UNIX socket"]).stdout
    check_equal("it precedes the options", text.index("$ muster cluster join") < text.index("  --yes"), True)
    c.run("a double is hidden", ["help", "cluster"], out=["muster cluster join"], not_out=["muster cluster status"])
    c.run("but has its help", ["help", "cloudserviceconfig"], out=["muster cloudserviceconfig status"])

    line = {"sequence": 7, "at_ms": 1700000000000, "actor": "operator anna", "origin": "192.0.2.1:50000",
            "command": "member_admit",
            "target": "caf\u00e9 " + "x" * 60, "outcome": "done", "comment": "y" * 50, "hash": "00"}
    c.node.answers = {"audit.list": {"lines": [line], "next": 0, "freshness": FRESH}}
    c.node.seen = []
    text = shown(c, 80, "audit", "list")
    check_equal(f"fits, in UTF-8: {text}", (max(map(len, text.splitlines())) <= 80, "caf\u00e9" in text), (True, True))
    check_equal(f"action and reason are whole: {text}", (text.count("x"), text.count("y")), (60, 50))
    check_equal("newest first", c.node.seen[0][1].get("newest_first"), True)
    long_name = {"audit.list": {"lines": [{**line, "actor": "operator " + "z" * 40}], "next": 0, "freshness": FRESH}}
    usual, c.node.answers = c.node.answers, long_name
    check("z\u2026" in shown(c, 80, "audit", "list"), "what is cut says so")
    c.node.answers = usual
    text = shown(c, 80, "-o", "wide", "audit", "list")
    check_equal(f"all of it: {text}", ("x" * 60 in text, "y" * 50 in text, "192.0.2.1" in text), (True, True, True))
    ran = c.run("piped, all of it", ["audit", "list"], answers=c.node.answers, out=["x" * 60, "192.0.2.1", "caf\u00e9"])
    c.run("a program reads on", ["-o", "json", "audit", "list", "--after", "5"], answers=c.node.answers)
    check_equal("oldest first", c.node.seen[0][1].get("newest_first", False), False)

    gone = {**member("esa9", "none"), "standing": "removed"}
    answers = {"cluster.status": {**STATUS, "members": STATUS["members"] + [gone]},
               "cluster.members": {"members": [gone], "freshness": FRESH}}
    c.run("who was removed is no member", ["status"], answers=answers, out=["mail-eu, 3 members"], not_out=["esa9"])
    c.run("nor listed", ["cluster", "members"], answers=answers, not_out=["esa9"])
    c.run("but for --all", ["cluster", "members", "--all"], answers=answers, out=["esa9"])


def test_a_narrow_table_keeps_what_tells_rows_apart(c: Checker) -> None:
    rows = [stored(7, mid=109, serial="S", sender="billing-department@invoice-portal-1.example", disposition="partial",
                   recipients=["ida.jansen@larkfield.example"], subject="請求書の支払い期限が過ぎています\x1b[2J" * 9),
            stored(8, mid=110, serial="S", sender="経理部経理部経理部経理部経理部経理部@例え.example", subject="short")]
    c.node.answers = {"records.search": {"records": rows, "more": False, "next": 0, "freshness": FRESH}}
    for columns in (80, 81, 120):
        lines = shown(c, columns, "records", "search").splitlines()
        assert max(len(line) + sum(ord(one) > 0x3000 for one in line) for line in lines) <= columns, lines
        assert lines[0].split() == ["TIME", "MESSAGE", "FROM", "TO", "SUBJECT", "RESULT"]
        assert all(part in lines[1] for part in (" ago ", " S:109 ", "portal-1.example ", " partly delivered")), lines
        assert "@例え.example " in lines[2]
    piped = c.run("a huge cell", ["records", "search"], answers=c.node.answers, not_out=["\x1b"]).stdout.splitlines()
    assert (piped[1].count("請求書"), len(piped[2]) < 200) == (9, True)
    step = {"at_ms": 1700000000000, "what": "quarantined", "who": "billing@invoice-portal-1.example",
            "response": "a reason " * 9}
    c.node.answers = {"records.show": {**c.node.answers["records.search"], "records": [{**rows[1], "steps": [step]}]}}
    steps = shown(c, 80, "records", "show", "S:110").split("\nTIME")[1].splitlines()
    assert " ago 110 billing@invoice-portal-1.example " in steps[1] and max(map(len, steps)) <= 80, steps


def test_words_are_a_search_unless_they_are_pairs(c: Checker) -> None:
    answers = {"records.search": {"records": [], "more": False, "next": 0, "freshness": FRESH}}
    for typed, asked in (("invoice overdue", ("query", "invoice overdue")), ("policy update", ("policy", "update")),
                         ("policy update required", ("query", "policy update required")),
                         ("mx1:109 to:ann", ("query", "serial:mx1 mid:109 to:ann")), ("PO:4711", ("query", "PO:4711"))):
        c.run(typed, ["records", "search", *typed.split()], answers=answers)
        check_equal(typed, (c.node.seen[0][1]["key"], c.node.seen[0][1]["value"]), asked)
    c.run("a mistyped key", ["records", "search", "sender", "ann", "sbject", "x"], code=2, err=["subject"])
    for typed in ("delivery failed", "size matters"):
        c.run(typed, ["records", "search", *typed.split()], answers=answers)
        check_equal(typed, c.node.seen[0][1]["value"], typed)
    for words, field in (("recipent u@corp.example", "recipient:u@"), ("to ceo@corp.example", "to:ceo@")):
        for command in (["watch", "add", "w"], ["case", "contain"]):
            c.run(words, [*command, *words.split()], code=2, err=[field, f"'{words}'"])
    for typed in ("mx1:109 or from:ann", "not mx1:109"):
        c.run(typed, ["records", "search", *typed.split()], code=2)


def make_join_token():
    body = b"\1" * 8 + b"\2" * 32 + b"\3" * 32 + b"\4" * 16 + bytes([11]) + b"10.0.0.1:99" + b"\5" * 32
    crc = 0xFFFFFFFF
    for byte in body:  # CRC-32C, bit by bit.
        crc ^= byte
        for _ in range(8):
            crc = crc >> 1 ^ (0x82F63B78 if crc & 1 else 0)
    body += (crc ^ 0xFFFFFFFF).to_bytes(4, "big")
    return "muster2." + base64.urlsafe_b64encode(body).decode().rstrip("=") + "\n"


def test_a_new_user_gets_files(c: Checker, folder: str) -> None:
    added = {"certificate": "CERT\n", "key": "KEY\n", "not_after_ms": 1800000000000}
    arguments = ["user", "add", "eve", "viewer", "--directory", folder]
    c.run("user add", arguments, answers={"operator.add": added}, out=["eve.crt"],
          not_out=["KEY\n"])
    check_equal("key file", oct(os.stat(os.path.join(folder, "eve.key")).st_mode & 0o777), "0o600")
    c.run("never over a file", arguments, code=2, answers={"operator.add": added})
    check_equal("nothing was sent", c.node.seen, [])


def test_a_certificate_is_not_lost(c: Checker, world: World) -> None:
    """A certificate is not replaced unless the new one can be saved."""
    folder = os.path.join(world.directory, "files")
    added = {"certificate": "CERT\n", "key": "KEY\n", "not_after_ms": 1800000000000, "replaced": True}

    def add(name: str, answer: object, **expected: object) -> None:
        c.run(f"operator {name}", ["user", "add", name, "admin", "--directory", folder],
              answers={"operator.add": answer}, **expected)

    def take_the_name(asked: dict) -> dict:
        os.mkdir(os.path.join(folder, asked["name"] + ".crt"))
        return added

    add("no-folder", added, code=2, err=["No such file", "--directory"])
    check_equal("nothing was sent without a folder", c.node.seen, [])
    os.mkdir(folder)
    os.symlink("nowhere", os.path.join(folder, "link.crt"))
    add("link", added, code=2, err=["link.crt", "--directory"])
    check_equal("nothing was sent for a dangling link", c.node.seen, [])
    add("late", take_the_name, code=1, err=["previous certificate is now refused", "on a member"])
    check_equal("no file is left", sorted(os.listdir(folder)), ["late.crt", "link.crt"])
    add("unlisted", added, err=["unlisted.crt lists no nodes"])
    add("listed", {**added, "certificate": f"CERT\nmuster-node 192.0.2.1:7670 {'0' * 64}\n"}, not_out=["no nodes"])


def test_colours_and_prompts_on_a_terminal(c: Checker) -> None:
    """On a terminal: colours, and a secret that is asked for without echo."""
    c.node.answers = {"cluster.status": STATUS, "registration.register": REGISTRATION}

    def run(arguments, typed, environment):
        pid, terminal = pty.fork()
        if pid == 0:
            os.environ.update({"MUSTER_SOCKET": c.node.path, "TERM": "xterm", **environment})
            os.execv(c.muster, [c.muster, *arguments])
        out = b""
        while select.select([terminal], [], [], 20)[0]:
            try:
                data = os.read(terminal, 65536)
            except OSError:
                data = b""
            if not data:
                break
            out += data
            if typed and typed[0][0] in out:
                os.write(terminal, typed.pop(0)[1])
        else:
            os.kill(pid, signal.SIGKILL)  # It waits for something that nobody types.
        os.close(terminal)
        return os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1]), out

    code, out = run(["status"], [], {"NO_COLOR": ""})
    check_equal("colours", (code, b"\x1b[" in out, b"esa3\x1b" in out), (0, True, False))
    code, out = run(["status"], [], {"NO_COLOR": "1"})
    check_equal("NO_COLOR", (code, b"\x1b[" in out), (0, False))
    token = b"fedcba9876543210fedcba9876543210"
    code, out = run(["registration", "register"], [(b"token: ", token + b"\n")], {})
    check_equal("prompt", (code, token in out, b"AMERICAS" in out), (0, False, True))
    check_equal("token", c.node.seen[-1][1]["token"], token.decode())
    code, out = run(["cluster", "leave"], [(b"[yes/no] ", b"no\n")], {})
    check_equal("no", (code, b"nothing was changed" in out), (1, True))


def test_only_a_terminal_is_pointed_to_the_manual(c: Checker) -> None:
    problems = [{"about": "export", "what": "w", "remedy": "r", "code": code}
                for code in ("export_paused", "of_a_newer_node", "")]
    answers = {"registration.status": [1005, "[registered] node b is registered"],
               "cluster.status": {**STATUS, "problems": problems}, "node.check": {"name": "a", "took_ms": 1}}
    for words, code, entry in ((["registration", "status"], 3, "refusals.html#registered"),
                               (["status"], 0, "problems.html#export_paused"),
                               (["doctor"], 7, "problems.html#export_paused")):
        c.run("piped", words, code=code, answers=answers, not_out=["/manual/"])
        assert [word for word in shown(c, 80, *words).split() if "/manual/" in word] == [f"/manual/reference/{entry}"]
        assert "/manual/" not in shown(c, 80, *words, "-o", "json")


@pytest.mark.parametrize("wrong", [{"code": 1}, {"out": ["nonsense"]}, {"err": ["muster"]}, {"not_out": ["muster"]}],
                         ids=str)
def test_the_checker_can_fail(c: Checker, wrong: dict) -> None:
    with pytest.raises(Failure):
        c.run("must fail", ["--version"], **wrong)
