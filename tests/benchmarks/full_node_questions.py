"""What full_node.py asks: everyday questions, each also in SQL, the Overview's calls, and a triage.

SPDX-License-Identifier: Apache-2.0
"""
import calendar
import json
import re
from collections.abc import Iterator
from typing import NamedTuple

from full_node_site import MESSAGES_A_DAY, WEEK_DAYS, Site, date_of

PERSON = "nanana.nanana@corp.example"  # The busiest mailbox.
ROWS = 100
HOURLY_DAYS_MAX = 3  # The flow of a longer period is by the day.
SHOWN_MAX = 64  # Related messages. `records show` says if there are more.
EMAILS = "count(*) - count(origin) + count(DISTINCT origin)"  # A spam and its released copies count once.


def any_recipient(pattern: str) -> str:
    return f"len([one FOR one IN recipients IF one LIKE '{pattern}']) > 0"


CONDITIONS = {
    f"to:{PERSON}": f"list_contains(recipients, '{PERSON}')",
    "to:@corp.example": any_recipient("%@corp.example"),
    "to:re": any_recipient("re%"),
    "to:resi": any_recipient("resi%"),
    "from:nobody@nowhere.test": "sender = 'nobody@nowhere.test'",
    "from:@corp.example": "sender_domain = 'corp.example'",
    "from:bounce": "sender LIKE 'bounce%'",
    "from:Klein": "sender LIKE 'klein%'",
    "ip:198.18.0.0/17": "ip LIKE '198.18.%' AND split_part(ip, '.', 3)::INT < 128",
    "size:>100KB": "size > 102400",
    "size:>10MB": "size > 10485760",
    "file:*.docm": "file LIKE '%.docm'",
    "tls_in:none": "NOT has_tls",
    "class:incoming": "NOT is_outgoing",
}
VALUES = {
    "recipient": "unnest(recipients)",
    "recipient_domain": "split_part(recipients[1], '@', 2)",
    "url": "unnest(list_distinct(urls))",
    "extension": "split_part(file, '.', 2)",
    "word": "unnest(list_distinct(string_split(lower(subject), ' ')))",
}


class Question(NamedTuple):
    """DuckDB prints the numbers that the answer has in each of its `rows`, under one of the `columns`."""
    command: str
    select: str
    rows: str
    columns: tuple[str, ...]


def source(search: str) -> str:
    terms = [f"{no}({CONDITIONS.get(f'{field}:{value}', f'{field} = {value!r}')})"
             for no, field, value in re.findall(r"(not |)(\w+):(\S+)", search)]
    return "FROM mail WHERE " + " AND ".join(["PERIOD", *terms])


def listed(search: str) -> Question:
    return Question(f"records search {search} --limit {ROWS}",
                    f"SELECT mid, start, sender, recipients, subject, result {source(search)} "
                    f"ORDER BY start DESC, mid DESC LIMIT {ROWS}", "records", ("mid",))


def flow(search: str) -> Question:
    return Question(f"report flow {search}",
                    f"SELECT {EMAILS} {source(search)} GROUP BY STEP, class ORDER BY STEP, class",
                    "steps", ("clean", "spam", "stopped", "threat"))


def top(field: str, search: str = "") -> Question:
    return Question(f"report top {field} {search}",
                    f"SELECT {EMAILS} AS n, v FROM (SELECT origin, {VALUES.get(field, field)} AS v {source(search)}) "
                    "WHERE v IS NOT NULL GROUP BY v ORDER BY n DESC LIMIT 10", "values", ("messages",))


QUESTIONS = [
    *map(listed, (f"to:{PERSON}", f"to:{PERSON} not result:delivered", "from:nobody@nowhere.test",
                  "to:@corp.example result:bounced", "size:>10MB not class:clean", "file:*.docm result:delivered",
                  "class:spam not to:@corp.example", "not result:delivered not class:spam not class:threat")),
    listed("from:Klein class:threat"),  # Its note has to look for logged From headers.
    *map(flow, ("", "from:bounce", "to:re", "ip:198.18.0.0/17", "class:threat result:delivered",
                "to:@corp.example result:delivered", "not result:delivered", "size:>100KB")),
    top("sender"), top("sender", "not from:@corp.example"), top("sender", "to:resi"), top("sender", "class:threat"),
    top("sender_domain", "tls_in:none"), top("sender_domain", "class:incoming"), top("recipient"),
    top("recipient", "class:spam"), top("recipient_domain", "result:bounced"), top("url"), top("extension"),
    top("word"),
    Question("report held", f"SELECT count(*), sum(len(recipients)), min(start) {source('result:quarantined')} "
             "GROUP BY class = 'spam' ORDER BY 1 DESC", "places", ("messages",)),
]


def judge(question: Question, answer: dict, lines: list[str]) -> str:
    """What is wrong, if anything. Messages of one second may come in any order."""
    if not answer.get("exact", True) or not answer.get("complete", True):
        return "not whole"
    given = [number for row in answer[question.rows] for column in question.columns
             if (number := row.get("record", row)[column])]
    right = [int(line.split("|")[0]) for line in lines]
    order = sorted if question.rows == "records" else list
    return "" if order(given) == order(right) else f"{given} differs from {right}"


def ask(site: Site, question: Question, days: int) -> str:
    since, until = date_of(site.days - days), date_of(site.days)
    with site.timed(site.node) as figures:
        _, out, err = site.world.muster(site.node, *question.command.split(), "-o", "json",
                                        f"--since={since}T00:00:00Z", f"--until={until}T00:00:00Z")
    select = question.select.replace("PERIOD", f"start >= '{since}' AND start < '{until}'")
    select = select.replace("STEP", "date_trunc('hour', start)" if days <= HOURLY_DAYS_MAX else "start::DATE")
    *lines, timer = site.duckdb(f".timer on\n{select};").splitlines()
    elapsed_s, user_s, system_s = map(float, re.findall(r"\d+\.\d+", timer))
    answer = json.loads(out or "{}")
    fault = judge(question, answer, lines) if question.rows in answer else f"refused: {err}"
    site.note(question.command, {"period": days, **figures, "duckdb_s": round(user_s + system_s, 3),
                                 "duckdb_elapsed_s": elapsed_s, "fault": fault})
    return fault


def questions(site: Site) -> Iterator[str]:
    for days in sorted({min(30, site.days), site.days}):
        for question in QUESTIONS:
            if fault := ask(site, question, days):
                yield f"{question.command}, {days} days: {fault}"
    yield from mailings(site)


def mailings(site: Site) -> Iterator[str]:
    """The newest large mailings, and the help desk's search at the end of their day."""
    days = (site.days - 1) // WEEK_DAYS * WEEK_DAYS + 1
    newsletter, spam = days * MESSAGES_A_DAY, days * MESSAGES_A_DAY - 301
    for what, words, rows, condition in (
            ("records show NEWSLETTER", f"records show {newsletter}", "records", f"mid = {newsletter}"),
            ("records show SPAM", f"records show {spam}", "records", f"origin = {spam}"),
            ("delivery search PERSON", f"delivery search --to {PERSON} --until {date_of(days)}T00:00:00Z", "messages",
             f"mid <= {newsletter} AND {CONDITIONS[f'to:{PERSON}']}")):
        with site.timed(site.node) as figures:
            _, out, err = site.world.muster(site.node, *words.split(), "-o", "json")
        answer = json.loads(out or "{}")
        given = sorted(row.get("record", row)["mid"] for row in answer.get(rows, []))
        limit = f"LIMIT {max(len(given), 2)}" if answer.get("more") and rows == "messages" else ""  # It gives one page.
        mids = site.duckdb(f"SELECT mid FROM mail WHERE {condition} ORDER BY mid DESC {limit};")
        right = sorted(map(int, mids.split()))
        is_first_part = answer.get("more") and len(set(given) & set(right)) == len(given) == SHOWN_MAX
        fault = "" if given == right or is_first_part else f"{given} differs from {right} {err}"
        site.note(what, {**figures, "rows": len(given), "more": answer.get("more"), "fault": fault})
        if fault:
            yield f"{what}: {fault}"


def overview(site: Site) -> None:
    """The calls of overview.tsx at the end of the last day, one after another."""
    def period(back: int, days: int) -> dict[str, int]:
        from_ms = 1000 * calendar.timegm(date_of(site.days - back).timetuple())
        return {"from_ms": from_ms, "until_ms": from_ms + days * 86_400_000}

    threats = {"key": "query", "value": "class:threat result:delivered not delivery:disarmed"}
    with site.timed(site.node) as figures:
        for method in ("cluster.status", "alert.list", "case.list"):
            site.node.call(method)
        for back in (1, 2):
            for asked in (back, back, back + 7, back + 7):
                site.node.call("report.flow", {**period(asked, 1), "step": "hour"})
            site.node.call("report.flow", {**period(back + 14, 7), "step": "day"})
        site.node.call("report.top", {**period(2, 2), "kind": "sender_domain", "search": threats})
        site.node.call("report.count", {**period(3, 3), "key": "query", "value": "result:pending class:mail"})
    site.note("overview", figures)


def triage(site: Site) -> Iterator[str]:
    """A message of the last day's campaign is reported."""
    date = date_of(site.days - 1)
    campaign = f"FROM mail WHERE mid > {(site.days - 1) * MESSAGES_A_DAY} AND sender_domain = 'bait-{date}.test'"
    mail = site.duckdb("SELECT printf('From: %s\nTo: %s\nSubject: %s\nMessage-ID: %s\nDate: %s +0000\n\n%s', sender, "
                       "recipients[1], subject, message_id, strftime(start, '%a, %d %b %Y %H:%M:%S'), urls[1]) "
                       f"{campaign} LIMIT 1;")
    people = site.duckdb(f"SELECT len(list_distinct(flatten(list(recipients)))) {campaign} AND result = 'delivered';")
    path = site.folder / "reported.eml"
    path.write_text(mail)
    with site.timed(site.node) as figures:
        code, out, err = site.world.muster(site.node, "triage", str(path))
    is_right = code == 0 and f"Received it: {people}" in out and "incomplete" not in err
    fault = "" if is_right else f"{re.findall('Received it: .*', out)}, of {people}{err}"
    site.note("triage", {**figures, "fault": fault})
    if fault:
        yield f"triage: {fault}"
