"""What the site's truth says to a search and about affected people, and checks of muster's answers against it.

SPDX-License-Identifier: Apache-2.0
"""
import csv
import io
import sqlite3
from typing import Any

from expected import condition, terms_condition
from installation import Installation, check
from questions import KEYS, Criterion, Questioner, Term
from stories import SUPPLIER

TEXT_KEYS = {"from": "header_from", "domain": "exact_domain", "parent_domain": "domain", "recipient": "to"}
LISTS = {"delivered": "received", "quarantined": "held", "pending": "waiting", "dropped": "stopped",
         "bounced": "stopped", "rejected": "stopped", "aborted": "stopped"}
CLOCK_SLACK_MS = 900_000
UNKNOWN = 2 ** 64 - 1
People = dict[str, set[str]]


def written(criterion: Criterion) -> str:
    return TEXT_KEYS.get(criterion.key, criterion.key) + ':"' + criterion.typed.replace('"', '""') + '"'


def random_terms(questioner: Questioner, terms_min: int) -> list[Term]:
    """They come from few records, so that they overlap."""
    chance = questioner.chance
    records = [questioner.record() for _ in range(3)]
    terms: list[Term] = []
    while len(terms) < terms_min or (len(terms) < 4 and chance.random() < 0.4):
        excludes = chance.random() < (0.5 if terms else 0.1)
        key = chance.choice(KEYS)
        criteria = [questioner.criterion(record, key if chance.random() < 0.7 else chance.choice(KEYS))
                    for record in (records[1:2] if excludes else records)]
        if chosen := tuple(one for one in criteria if one):
            terms.append(Term(chosen, excludes))
    return terms


def text_and_condition(terms: list[Term]) -> tuple[str, str]:
    return (" ".join("-" * term.excludes + " or ".join(map(written, term.criteria)) for term in terms),
            terms_condition(terms))


def random_search(questioner: Questioner) -> tuple[str, str]:
    return text_and_condition(random_terms(questioner, 2))


def found(site: Installation, text: str, page_size: int) -> list[tuple[int, str]]:
    rows, page = [], {"more": True}
    while page["more"]:
        page = site.node.call("records.search", {"key": "query", "value": text, "limit": page_size,
                                                 "before_sequence": page.get("next", 0),
                                                 "before_time_ms": page.get("next_time_ms", 0)})
        rows += [(one["record"]["start_ms"], one["record"]["serial"]) for one in page.get("records", [])]
    return rows


def true_parts(truth: sqlite3.Connection, where: str) -> tuple[int, int]:
    """Mail, and web requests."""
    kinds = [kind for (kind,) in truth.execute(f"SELECT kind FROM records WHERE {where}")]
    return len(kinds) - kinds.count("request"), kinds.count("request")


def parts(answer: dict[str, Any], total: str) -> tuple[int, int]:
    return answer[total] - answer.get("requests", 0), answer.get("requests", 0)


def check_search(site: Installation, truth: sqlite3.Connection, text: str, where: str) -> int:
    expected = sorted(map(tuple, truth.execute(f"SELECT at_ms, serial FROM records WHERE {where}")))
    rows = found(site, text, len(expected) // 3 + 1)
    check(sorted(rows) == expected, f"{text}: {len(rows)} found, the truth has {len(expected)}")
    check([at for at, _ in rows] == sorted((at for at, _ in rows), reverse=True), f"{text}: not the newest first")
    count = site.node.call("report.count", {"key": "query", "value": text})
    check(count["count"] == UNKNOWN or parts(count, "count") == true_parts(truth, where),
          f"{text}: {count} counted, the truth has {true_parts(truth, where)}")
    return len(expected)


def where_of(*pairs: tuple[str, str]) -> str:
    return " OR ".join(f"({condition(Criterion(key, value, value))})" for key, value in pairs)


def true_people(truth: sqlite3.Connection, where: str, takes_requests: bool) -> People:
    people: People = {}
    truth.executescript(f"""
        DROP TABLE IF EXISTS temp.mail;
        CREATE TEMP TABLE mail AS WITH RECURSIVE family (id, serial, number, at_ms) AS (
            SELECT id, serial, number, at_ms FROM records WHERE kind = 'message' AND ({where}) UNION
            SELECT copy.id, copy.serial, copy.number, copy.at_ms FROM records AS copy
                JOIN family ON copy.serial = family.serial AND copy.origin = family.number
                    AND copy.at_ms = family.at_ms
                WHERE (SELECT count(*) FROM recipients WHERE record = family.id AND result = 'split'))
        SELECT * FROM family;
        DROP TABLE IF EXISTS temp.clicks;
        CREATE TEMP TABLE clicks AS SELECT record, kind FROM (
            SELECT kind, value, min(at_ms) AS first_ms FROM mail CROSS JOIN facts ON record = id
            WHERE +kind IN ('url', 'link_host') GROUP BY kind, value) CROSS JOIN facts USING (kind, value)
        WHERE (SELECT at_ms FROM records WHERE id = record) >= first_ms - {CLOCK_SLACK_MS}""")
    for address, result in truth.execute("SELECT address, result FROM recipients JOIN mail ON record = id"):
        if result in LISTS:
            people.setdefault(LISTS[result], set()).add(address)

    def shares(kind: str) -> str:
        return f"id IN (SELECT record FROM clicks WHERE clicks.kind = '{kind}')"
    for person, result, has_url in truth.execute(f"""
            SELECT iif(user != '', user, ip), result,
                id IN (SELECT record FROM facts WHERE kind = 'url') AS has_url FROM records
            WHERE kind = 'request' AND fate != 'web-login' AND
                ({takes_requests} AND ({where}) OR {shares('url')} OR NOT has_url AND {shares('link_host')})"""):
        people.setdefault("blocked" if result != "delivered" else "clicked" if has_url else "same_host",
                          set()).add(person)
    return people


def people_in_csv(text: str) -> People:
    people: People = {}
    for row in csv.DictReader(io.StringIO(text.removeprefix("\ufeff"), newline="")):
        people.setdefault(row["list"], set()).add(row["person"])
    return people


def with_familiar(told: People, expected: People) -> People:
    """The truth has every request for a link. Put the users of familiar links back into its lists."""
    familiar, web = told.get("familiar", set()), ("clicked", "blocked", "same_host")
    whole = {name: told.get(name, set()) | (familiar & expected.get(name, set())) for name in web}
    whole["familiar"] = familiar.difference(*whole.values())
    return {name: people for name, people in {**told, **whole}.items() if people}


def check_people(what: str, told: People, expected: People) -> None:
    wrong = {name: (sorted(told.get(name, set()) - expected.get(name, set()))[:5],
                    sorted(expected.get(name, set()) - told.get(name, set()))[:5])
             for name in told.keys() | expected.keys() if told.get(name) != expected.get(name)}
    check(not wrong, f"{what}: (not expected, missing) by list: {wrong}")


def check_held(site: Installation, truth: sqlite3.Connection) -> None:
    expected = {tuple(row) for row in truth.execute("""
        SELECT 'quarantined', lower(value), count(DISTINCT record), count(*), min(at_ms)
            FROM recipients JOIN facts USING (record) JOIN records ON id = record
            WHERE recipients.result = 'quarantined' AND facts.kind = 'quarantine' GROUP BY 2
        UNION SELECT 'pending', substr(address, instr(address, '@') + 1), count(DISTINCT record), count(*), min(at_ms)
            FROM recipients JOIN records ON id = record WHERE recipients.result = 'pending' GROUP BY 2""")}
    places: list[dict[str, Any]] = site.node.call("report.held", {})["places"]
    told = {(one["disposition"], one["place"].lower(), one["messages"], one["recipients"], one["oldest_ms"])
            for one in places}
    check(told == expected, f"held mail: not expected {told - expected}, missing {expected - told}")
    by_name = {one["place"]: one for one in places}
    check("Greylisted" in by_name[SUPPLIER.partition("@")[2]]["answer"], "waiting mail lacks its last answer")
    check(len(found(site, by_name["Phishing"]["query"], 100)) == by_name["Phishing"]["messages"],
          "a quarantine's search finds other messages than it counts")
