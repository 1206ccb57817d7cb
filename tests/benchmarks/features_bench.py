"""Each feature through the tool, the RPC and the web interface, on one node at one size and at ten times it.

Figures are milliseconds of processor time of musterd, muster-web and the tool. A question is asked three times in each
way, and the median counts. A change is made once, and counts until its work is done. The exit code is 1 if an answer is
wrong or not whole.

SPDX-License-Identifier: Apache-2.0
"""
import argparse
import contextlib
import json
import os
import sqlite3
import statistics
import sys
import time
from collections.abc import Callable, Iterator
from typing import NamedTuple

from bench_common import BUILD, OUT, ROOT, build_programs, say, table
from clusters import BenchError

sys.path += [str(ROOT / "tests"), str(ROOT / "tests/archive")]
from archived import Archive  # noqa: E402
from features_site import BAIT, DAY_MS, FORM, Site  # noqa: E402
from opensearch import OpenSearch, installed_home  # noqa: E402
from processor_time import wait_idle  # noqa: E402
from standins.graphsim.graphsim import RECOVERABLE  # noqa: E402
from testenv.cluster import World  # noqa: E402
from testenv.log_lines import LINK, SENDER, START_S  # noqa: E402
from testenv.rpc import RpcError  # noqa: E402
from testenv.wait import Failure, wait_for  # noqa: E402

WAYS = ("tool", "rpc", "web")
ACT = "--reason bench --yes"
Way = Callable[[], object] | None


class Row(NamedTuple):
    """Each way must return `expected`."""
    feature: str
    expected: object
    tool: Way = None
    rpc: Way = None
    web: Way = None
    tries: int = 3


def query(text: str) -> dict:
    return {"key": "query", "value": text}


def is_whole(answer: dict) -> bool:
    return (answer.get("exact", True) and answer.get("complete", True) and not answer.get("limited")
            and not answer.get("freshness", {}).get("missing", {}).get("reason"))


def length(name: str) -> Callable[[dict], int]:
    return lambda answer: len(answer.get(name, []))


def people(answer: dict) -> list[int]:
    counts = {one["list"]: one["people"] for one in answer["lists"]}
    return [counts["received"], counts["clicked"]]


def until(what: str, is_done: Callable[[], object]) -> None:
    """It asks seldom, since the node's answers count too."""
    wait_for(what, is_done, 300, poll_s=0.5)


def questions(site: Site, is_archived: bool = False) -> Iterator[Row]:
    """Of the archive, only the first are asked, and one gateway has been undone by then."""
    def search(feature: str, text: str, count: int) -> Row:
        return asked(site, feature, min(count, 100), length("records"), f"records search {text} --limit 100",
                     "records.search", {**query(text), "limit": 100})

    def top(feature: str, command: str, params: dict) -> Row:
        return asked(site, feature, 10, length("values"), f"report {command} --since 30d", "report.top",
                     {**month, "limit": 10, **params})
    now_ms, count = int(time.time() * 1000), site.victim_count + site.held_count
    month, campaign = {"from_ms": now_ms - 30 * DAY_MS, "until_ms": now_ms}, query(f"from:{SENDER}")
    with contextlib.closing(sqlite3.connect(site.folder / "truth.sqlite")) as truth:
        spam_count, = truth.execute("SELECT count(DISTINCT coalesce(email, id)) FROM records "
                                    "WHERE kind = 'message' AND class = 'spam' AND counts "
                                    "AND NOT (? AND serial LIKE '%-MX3')", [is_archived]).fetchone()
    indicators = "\n".join([SENDER, *(f"{site.invent_word()}.example" for _ in range(site.victim_count))])
    yield search("search by sender", f"from:{SENDER}", count)
    yield asked(site, "mail flow", spam_count, lambda flow: sum(step["spam"] for step in flow["steps"]),
                "report flow --since 30d", "report.flow", {**month, "step": "day"})
    yield top("top recipients of spam", "top recipient class:spam",
              {"kind": "recipient", "search": query("class:spam")})
    yield asked(site, "who is affected", [site.victim_count, site.few_count], people, f"report affected from:{SENDER}",
                "report.affected", {"search": campaign})
    yield asked(site, "indicators, one of them seen", [count],
                lambda hits: [row["messages"] for row in hits.get("rows") or hits["indicators"] if row["messages"]],
                "report indicators -", "report.indicators", {"text": indicators}, indicators)
    if is_archived:
        return
    yield search("search by `delay:`", "delay:1h to:r7@corp.example", site.few_count)
    yield search("search by `recipients:`", "recipients:60 from:@weekly.example", site.few_count)
    yield search("search for look-alikes", "verdict:lookalike to:buyer@corp.example", site.few_count)
    for name, kind in ("users", "user"), ("URLs", "url"):
        yield top(f"top web {name} by bytes", f"web {kind} --by bytes",
                  {"kind": kind, "by": "bytes", "direction": "web"})
    yield Row("a search as CSV", count, lambda: site.tool(f"records search from:{SENDER} -o csv").count(SENDER),
              web=lambda: site.download("messages/messages.csv", campaign).count(SENDER))


def rotated_files(site: Site) -> Iterator[Row]:
    def read() -> int:
        site.tool(f"records import --serial MX8 --timezone UTC {folder}")
        return site.rpc("report.count", query("to:rota@corp.example"))["count"]
    folder = site.write_rotated()
    yield Row("reading a folder of rotated files", site.file_count, read, tries=1)


def lists(site: Site) -> Iterator[Row]:
    def indicators(feature: str, values: list[str], seen_count: int) -> Row:
        def count(found: list[dict]) -> object:
            return "not whole" if any(row.get("at_least") for row in found) else sum(
                row.get("messages", 0) + row.get("requests", 0) for row in found)

        def ask(call: Callable[[str, dict], dict]) -> object:
            found, params = [], {"text": text}
            while params["text"]:
                hits = call("report.indicators", params)
                found += hits.get("rows", [])
                params = {"text": hits.get("rest"), "layout": hits.get("layout", 0)}
            return count(found)
        text = "\n".join(values)
        return Row(feature, seen_count, lambda: count(site.tool_json("report indicators -", text)["indicators"]),
                   lambda: ask(site.rpc), lambda: ask(site.web))
    now_ms, seen = int(time.time() * 1000), range(1, site.victim_count + 1)
    month = {"from_ms": now_ms - 30 * DAY_MS, "until_ms": now_ms}
    yield indicators("indicators, all of them seen", [f"rota{mid}.example" for mid in seen], len(seen))
    yield indicators("indicators: links on a busy host, half of them seen",
                     [f"{FORM}{number + more}" for number in seen for more in (0, site.form_count)], len(seen))
    yield asked(site, "search for a link on a busy host", 1, length("records"), f"records search url:{FORM}7",
                "records.search", query(f"url:{FORM}7"))
    yield asked(site, "top web users with `result:allowed`", site.form_count,
                lambda top: next(row["messages"] for row in top["values"] if "filler" in row["value"]),
                "report web user result:allowed --since 30d", "report.top",
                {**month, "kind": "user", "direction": "web", "search": query("result:allowed")})
    senders = {**month, "kind": "sender", "search": query("to:rota@corp.example"), "limit": 5000}
    yield Row("a top list as CSV", site.file_count,
              lambda: site.tool("report top sender to:rota@corp.example --since 30d -o csv").count("s@rota"),
              web=lambda: site.download("report/top.csv", senders).count("s@rota"))


def asked(site: Site, feature: str, expected: object, read: Callable[[dict], object], command: str, method: str,
          params: dict, text: str = "") -> Row:
    """A question whose answer has one form in all three ways. `text` is the tool's input."""
    def judge(answer: dict) -> object:
        return read(answer) if is_whole(answer) else "not whole"
    return Row(feature, expected, lambda: judge(site.tool_json(command, text)), lambda: judge(site.rpc(method, params)),
               lambda: judge(site.web(method, params)))


def investigation(site: Site) -> Iterator[Row]:
    mail = (f"From: {SENDER}\nTo: u1@corp.example\nSubject: {BAIT}\nMessage-ID: <1@evil.example>\n"
            f"Date: {time.strftime('%a, %d %b %Y %H:%M:%S +0000', time.gmtime(START_S))}\n\n{LINK}\n")
    read = {"mails": [{"message_id": "<1@evil.example>", "from": SENDER, "subject": BAIT, "links": [LINK]}]}
    yield asked(site, "one message", 1, length("records"), "records show 1 --serial MX2", "records.show",
                {"mid": 1, "serial": "MX2"})
    yield asked(site, "the help desk's search", site.few_count, length("messages"),
                "delivery search --to r7@corp.example", "delivery.search", {"to": "r7@corp.example"})
    yield Row("`records follow`, a campaign", site.victim_count + site.held_count,
              lambda: site.tool(f"records follow --no-wait from:{SENDER}").count("\n"))
    yield asked(site, "look-alike domains", site.few_count,
                lambda found: sum(f"{name}.net" in json.dumps(found["domains"]) for name in site.partners),
                "domain lookalikes", "domain.lookalikes", {})
    yield asked(site, "triage", [site.victim_count, site.few_count], people, "triage -", "report.triage", read, mail)
    yield asked(site, "a gateway's quarantine", site.held_count, length("messages"),
                "quarantine search Policy --since 7d", "quarantine.search",
                {"quarantine": "Policy", "since_ms": START_S * 1000 - DAY_MS})
    yield asked(site, "plan of a containment", site.held_count, lambda plan: len(plan.get("plan", plan)["copies"]),
                f"case contain from:{SENDER} --check", "case.plan", {"search": query(f"from:{SENDER}")})
    first, second = site.enrol("vera"), site.enrol("oscar")
    yield Row("sign-in with a second factor", True, tries=1,
              rpc=lambda: "session" in site.rpc("session.open", {**first, "origin": "192.0.2.1"}),
              web=lambda: site.browser.ask("POST", "/api/v1/session", second)[0] == 200)


def containment(site: Site) -> Iterator[Row]:
    def contain() -> int:
        site.tool(f"case contain from:{SENDER} --block none {ACT}")
        until("the copies are deleted", lambda: not site.rpc("remedy.progress", case)["waiting"])
        return len(site.gateway.state()["quarantined"])

    def move(command: str) -> set[str]:
        site.tool(f"{command} {ACT}")
        site.tool("removal show 1 --wait")
        return {one.folder for one in site.delivered}
    case = {"case": "1"}
    yield Row("containment, until the held copies are deleted", 0, contain, tries=1)
    yield asked(site, "what is left of a case", True, lambda left: left["open"] >= site.few_count, "case left 1",
                "case.left", case)
    yield asked(site, "report of a case", True, lambda report: f"u{site.few_count}" in report["markdown"],
                "case report 1", "case.report", case)
    yield Row("removal from Microsoft 365", {RECOVERABLE}, tries=1,
              tool=lambda: move(f"case contain from:{SENDER} --case 1 --block none --remove-delivered"))
    yield asked(site, "progress of a removal", site.victim_count, lambda removal: removal["total"], "removal show 1",
                "removal.progress", case)
    yield Row("putting the mail back", {"inbox"}, lambda: move("removal undo 1"), tries=1)


def upkeep(site: Site, ports: list[int]) -> Iterator[Row]:
    def count_stored(**params: object) -> int:
        return len(site.rpc("records.search", {"each_revision": True, "limit": 1, **params}).get("records", []))

    def undo() -> int:
        site.tool(f"records undo {cef['id']} --yes")
        return count_stored(serial=cef["serial"])

    def fill_archive() -> bool:
        archive.enable(site.node)
        until("the archive has all", lambda: not archive.status()["waiting"])
        return "error" not in archive.status()

    def is_expired() -> bool:
        with contextlib.suppress(Failure):  # Nothing may wait for a confirmation.
            site.tool("retention confirm --yes")
        return not count_stored(until_ms=START_S * 1000 + DAY_MS)

    def expire() -> None:
        for kind in ("mail", "web", "blocked"):
            site.tool(f"retention set {kind} 1 --yes")
        until("the records are deleted", is_expired)
    cef = next(one for one in site.rpc("records.imports")["imports"] if one["serial"].endswith("-MX3"))
    yield Row("`records undo` of one gateway", 0, undo, tries=1)
    if ports:
        archive = Archive(site.cluster, ports)
        yield Row("archive: sending everything", True, fill_archive, tries=1)
        yield Row("archive: `archive verify`", 0, lambda: site.tool_json("archive verify")["repaired"], tries=1)
    yield Row("retention of all but the last day", None, expire, tries=1)


def rows(site: Site, ports: list[int]) -> Iterator[Row]:
    """Each row is measured before the next is made."""
    yield Row("reading the logs", None, site.import_site, tries=1)
    yield from rotated_files(site)
    site.plant_forms()
    site.plant_campaign()
    site.plant_mailings()
    site.plant_lookalikes()
    yield Row("background work after that", None, lambda: wait_idle(site.node.process.pid), tries=1)
    yield from questions(site)
    yield from lists(site)
    yield from investigation(site)
    yield from containment(site)
    yield from upkeep(site, ports)
    if ports:
        yield from (row._replace(feature=f"archive: {row.feature}") for row in questions(site, True))


def measure(site: Site, row: Row, faults: list[str]) -> dict[str, float]:
    """Only a way whose answers are all right has a figure."""
    figures = {}
    for name in filter(lambda name: getattr(row, name), WAYS):
        try:
            times, results = zip(*(site.measure(getattr(row, name)) for _ in range(row.tries)))
        except (Failure, KeyError, RpcError) as problem:
            results = (repr(problem),)
        if wrong := [result for result in results if result != row.expected]:
            faults.append(f"{row.feature}, {name}: {wrong[0]}, not {row.expected}")
            say(faults[-1])
        else:
            figures[name] = statistics.median(times)
    say(f"{row.feature}: {', '.join(f'{name} {ms:,.1f}' for name, ms in figures.items())}")
    return figures


def cells(small: dict[str, float], large: dict[str, float]) -> list[str]:
    """The growth is that of the way which grows most."""
    growths = {name: large[name] / small[name] for name in small.keys() & large.keys()}
    return [*(f"{small[name]:,.0f} / {large[name]:,.0f}" if name in growths else "" for name in WAYS),
            f"{max(growths.values()):.1f}" if growths else "failed"]


def main(argv: list[str]) -> None:
    parser = argparse.ArgumentParser(prog="tests/bench features", description=__doc__.split("SPDX")[0])
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--mails", type=int, default=2000, help="of the smaller site: 400 to 2,000")
    parser.add_argument("--archive", action="store_true", help="also with OpenSearch: tests/archive/run --prepare")
    options = parser.parse_args(argv)
    build_programs("musterd", "muster", "muster-feed", "muster-web", "muster-mime", "muster-cloudsim")
    os.environ["MUSTER_BUILD"] = str(BUILD)
    sizes, faults = [], []
    with OpenSearch(installed_home(), 1) if options.archive else contextlib.nullcontext() as opensearch:
        for mail_count in options.mails, 10 * options.mails:
            say(f"{mail_count:,} mails")
            with World("features") as world:
                site = Site(world, mail_count, options.seed)
                sizes.append({row.feature: measure(site, row, faults)
                              for row in rows(site, opensearch.ports if opensearch else [])})
    small, large = sizes
    print(table(["Feature", "Tool", "RPC", "Web", "Growth"],
                [[name, *cells(small[name], large[name])] for name in small]))
    OUT.mkdir(parents=True, exist_ok=True)
    (OUT / "features.json").write_text(json.dumps(sizes, indent=1))
    if faults:
        raise BenchError("\n".join(faults))
