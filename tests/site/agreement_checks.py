"""Checks that searches, reports and cases agree with the site's truth, with or without an archive.

SPDX-License-Identifier: Apache-2.0
"""
import sqlite3
from typing import Any

from agreement import OWN_GROUPS, Round, count
from answers import csv_cells
from compare import Comparison
from installation import Installation, check, wait_for
from questions import Questioner, Term
from stories import PAYROLL_LINK, TERMS
from true_answers import UNKNOWN, where_of


def check_own_results(comparison: Comparison, rounds: int) -> None:
    """A recipient and a result: together, and each alone, where the rows of a top list name the other."""
    for number in range(rounds):
        questioner = Questioner(comparison.truth, comparison.plan, number)
        who, what = questioner.recipient_and_result()
        person, result, no_result = Term((who,)), Term((what,)), Term((what,), excludes=True)
        terms = ([person, no_result], [result], [person, result], [no_result], [person])[number % 5]
        one = Round(comparison.answers.installation, questioner, has_short_period=False, terms=terms)
        one.list_and_count()
        one.flow()
        for key in sorted(set(OWN_GROUPS) & set(one.group_keys())):
            one.top(key)
        one.affected()


def check_rounds(comparison: Comparison, rounds: int) -> None:
    found, ranked = 0, set()
    for number in range(rounds):
        one = Round(comparison.answers.installation, Questioner(comparison.truth, comparison.plan, number),
                    has_short_period=number % 2 == 1)
        found += one.list_and_count() > 0
        one.flow()
        keys = one.group_keys()
        ranked.update(key for key in (keys[(3 * number + at) % len(keys)] for at in range(3)) if one.top(key))
        one.affected()
    print(f"{rounds} searches, {found} find something; lists by {len(ranked)} keys")
    check(found > rounds / 3 and len(ranked) > min(rounds / 3, 10), "too few of the searches find anything")
    check_own_results(comparison, max(5, rounds // 4))


def check_cases(site: Installation, truth: sqlite3.Connection) -> None:
    """A domain is what a search takes it for, in a case and in its file."""
    (sender,) = truth.execute("SELECT min(sender) FROM records WHERE sender != ''").fetchone()
    asked = (("domain", "parent_domain", "pay-roll.example"), ("domain", "parent_domain", "larkfield.example"),
             ("url", "url", PAYROLL_LINK), ("file_name", "file", TERMS.name), ("email", "sender", sender))
    observables = [{"type": kind, "value": value} for kind, _, value in asked]
    case = site.node.call("case.new", {"observables": observables})["case"]["id"]
    expected = {value: truth.execute(f"SELECT count(*) FROM records WHERE {where_of((key, value))}").fetchone()[0]
                for _, key, value in asked}
    check(all(expected.values()), f"the site lacks some: {expected}")
    told = wait_for("the case is counted", lambda: case_counts(site, case), 60)
    check(told == expected, f"the case has {told}, the truth {expected}")

    def in_file() -> dict[str, int] | None:
        rows = csv_cells(site.run("muster", "case", "export", case, "--csv"))
        return all(row["messages"] for row in rows) and {
            row["value"]: int(row["messages"]) + int(row["requests"]) for row in rows}
    told = wait_for("the file has the counts", in_file, 60)
    check(told == expected, f"the file has {told}, the truth {expected}")


def case_counts(site: Installation, case: str) -> dict[str, int] | None:
    told = {one["value"]: one["messages"] for one in site.node.call("case.show", {"case": case})["observables"]}
    return None if UNKNOWN in told.values() else told


def submit(site: Installation, mid: int, at_ms: int, **fields: Any) -> None:
    site.node.call("records.submit", {"records": [
        {"serial": "EXTRA", "mid": mid, "revision": at_ms, "start_ms": at_ms, "last_ms": at_ms, "complete": True,
         "direction": "incoming", "disposition": "delivered", **fields}]})


def check_overflow(site: Installation, at_ms: int) -> None:
    """The names of 25 files are more than the keys of a record hold."""
    names = [f"{number:02}-{'quarterly-figures-' * 2}final.pdf" for number in range(25)]
    submit(site, 1, at_ms, sender="a@many.example", attachments=[{"name": name} for name in names])
    submit(site, 2, at_ms, sender="b@many.example", attachments=[{"name": names[-1]}])
    submit(site, 3, at_ms, sender="c@many.example", attachments=[{"name": name} for name in names[:-1]])
    last = names[-1]
    for text, senders in ((f"file:{last}", "ab"), (f"sender_domain:many.example -file:{last}", "c")):
        params = {"from_ms": at_ms, "until_ms": at_ms + 1, "search": {"key": "query", "value": text}}
        top = site.node.call("report.top", {**params, "kind": "sender"})["values"]
        told = ("".join(row["value"][0] for row in top), count(site, text),
                site.node.call("report.flow", params)["steps"][0]["clean"])
        check(told == (senders, len(senders), len(senders)), f"{text}: {told}")
    case = site.node.call("case.new", {"observables": [{"type": "file_name", "value": last}]})["case"]["id"]
    told = wait_for("the case is counted", lambda: case_counts(site, case), 60)
    check(told == {last: 2}, f"{told}")


def submit_rejections(site: Installation, at_ms: int) -> None:
    """Two rewritten messages have a rejected recipient. The copy of the second is not stored."""
    rejected = {"recipient": "gone@once.example", "disposition": "rejected", "response": "Rejected by RAT"}
    for mid, whole, own, relation, other in ((31, "split", "split", "rewritten_as", 32),
                                             (32, "partial", "delivered", "rewritten_from", 31),
                                             (33, "split", "split", "rewritten_as", 34)):
        outcomes = [{"recipient": "ann@once.example", "disposition": own}, rejected]
        submit(site, mid, at_ms, disposition=whole, recipients=["ann@once.example"], recipient_count=1,
               outcomes=[{**one, "at_ms": at_ms} for one in outcomes], relations=[{"relation": relation, "mid": other}])


def check_rejections(site: Installation) -> None:
    for text, mids in (("to:gone@once.example result:rejected", [32, 33]), ("serial:EXTRA reason:recipient", [32, 33]),
                       ("to:ann@once.example not result:delivered", [])):
        rows = csv_cells(site.run("muster", "records", "search", "--limit=all", "-o", "csv", text))
        told = sorted(int(row["mid"]) for row in rows), count(site, text)
        check(told == (mids, len(mids)), f"{text}: {told}")
