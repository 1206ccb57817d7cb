#!/usr/bin/env python3
"""Feed an invented site to muster, and put random questions both to muster and to the site's truth.

Each difference is printed with a command that repeats it. The programs are those in $MUSTER_BUILD.

The comparison allows three things. A top list that is approximate is asked for again. Records of the same time may
come in any order. A count may be unknown if it is for a part of an address, a network or words. Beyond 50,000
records, the earlier part of whole CSV files and exports is not compared, because both answers are held in memory.

SPDX-License-Identifier: Apache-2.0
"""
import argparse
import dataclasses
import pathlib
import shlex
import sys
import time
from collections.abc import Callable, Iterator

import difference
from answers import Answers
from company import GATEWAYS, PROXIES
from expected import RELAY_ROWS_MAX, Expected, Row, open_truth
from installation import Failure, Installation, RpcError, World
from make_site import add_plan_options, names_among, plan_of, write_site
from questions import (KEYS, MAIL_TOPS, OBSERVABLES, WEB_TOPS, ZONES, Count, Criterion, Investigation, LastSeen,
                       Question, Questioner, Search, Top, Week)
from stories import PAYROLL_LINK, SUPPLIER, TERMS
from traffic import Plan

TOP_READING_S = 5  # After so long, a node answers with a list that is not proven, and says to try again.
TOP_TRIES = 10


@dataclasses.dataclass(frozen=True)
class Topic:
    """A kind of question, and a way to ask it."""
    name: str
    way: str  # A method of Answers.
    make: Callable[[Questioner], Question]
    is_random: bool = True  # Otherwise it is asked in the first round only.


def search_topics(key: str, keys: list[str]) -> Iterator[Topic]:
    for way in ("rpc", "page", "terminal", "terminal_csv"):
        yield Topic(f"search-{key}", way, lambda q: q.search(key, keys))
    yield Topic(f"count-{key}", "rpc", lambda q: Count(q.search(key, keys)))
    yield Topic(f"search-{key}", "page_csv", lambda q: q.unlimited(q.search(key, keys)))


def top_topics(kind: str, is_web: bool) -> Iterator[Topic]:
    for way in ("rpc", "page", "terminal") + (() if is_web else ("page_csv",)):
        yield Topic(f"{'web' if is_web else 'top'}-{kind}", way,
                    lambda q, way=way: q.top(kind, is_web, has_direction=way != "terminal"))


def story_topics() -> Iterator[Topic]:
    """What somebody asks after the incidents of stories.py."""
    link, file = Criterion("url", PAYROLL_LINK, PAYROLL_LINK), Criterion("sha256", TERMS.sha256, TERMS.sha256)
    supplier = Criterion("recipient", SUPPLIER, SUPPLIER)
    for way in ("page", "terminal"):
        for criterion in (link, file, supplier):
            yield Topic("stories", way, lambda q, one=criterion: Search((one,), limit=100), False)
        yield Topic("stories", way, lambda q: Top("url", "messages", *q.whole_period(), 20), False)
    yield Topic("stories", "rpc", lambda q: LastSeen(link), False)
    yield Topic("stories", "relay", lambda q: Investigation("url", link, ()), False)
    yield Topic("stories", "relay", lambda q: Investigation("sha256", file, ()), False)


def topics(keys: list[str]) -> Iterator[Topic]:
    for way in ("page", "page_csv", "terminal_csv"):
        yield Topic("everything", way, lambda q: q.unlimited(Search()), False)
    for appliance in GATEWAYS + PROXIES:
        yield Topic("export", "cloud", lambda q, serial=appliance.serial: q.export(serial), False)
    for zone in ZONES:
        yield Topic("week", "browser", lambda q, zone=zone: Week(zone, q.plan.end * 1000), False)
    yield from story_topics()
    for key in KEYS:
        yield from search_topics(key, keys)
    for kind in MAIL_TOPS:
        yield from top_topics(kind, False)
    for kind in WEB_TOPS:
        yield from top_topics(kind, True)
    for way in ("rpc", "page"):
        yield Topic("hours", way, lambda q: q.flow((1, 2, 3), has_direction=True))
        yield Topic("appliances", way, Questioner.shares)
        yield Topic("last-seen", way, Questioner.last_seen)
    yield Topic("hours", "terminal", lambda q: q.flow((1, 2), has_direction=False))
    yield from [Topic("days", "terminal", lambda q: q.flow((4, 7, 30), has_direction=False))] * 3
    for way in ("rpc", "page", "terminal") * 6:
        yield Topic("history", way, Questioner.history)
    for kind in list(OBSERVABLES) * 2:
        yield Topic(f"relay-{kind}", "relay", lambda q, kind=kind: q.investigation(kind))
    for way in ("rpc", "page", "terminal", "terminal_csv"):
        yield Topic("own-result", way, lambda q: Search(q.recipient_and_result(), limit=100))
    yield Topic("own-result", "rpc", lambda q: Count(Search(q.recipient_and_result())))


def limit_of(question: Question) -> int:
    if isinstance(question, Investigation):
        return 0 if question.type == "email" else RELAY_ROWS_MAX
    return question.limit if isinstance(question, Search) else 0


class Comparison:
    def __init__(self, world: World, plan: Plan, by_syslog: bool = False) -> None:
        self.plan = plan
        site = pathlib.Path(world.directory, "site")
        write_site(plan, site)
        self.truth = open_truth(site / "truth.sqlite")
        installation = Installation(world)
        installation.feed(site, plan.seed, by_syslog, self.truth.execute("SELECT * FROM convictions").fetchall())
        self.answers = Answers(installation)

    def question(self, number: int, topic: Topic) -> Question:
        return topic.make(Questioner(self.truth, self.plan, number))

    def ask(self, question: Question, way: str) -> list[Row]:
        """A top list is asked for again only if muster has run out of time and says so."""
        for _ in range(TOP_TRIES):
            begun = time.monotonic()
            rows = getattr(self.answers, way)(question)
            if all(row.get("exact", True) for row in rows) or time.monotonic() - begun < TOP_READING_S:
                break
        return rows

    def difference(self, question: Question, way: str) -> list[str]:
        expected = Expected(self.truth).answer(question)
        try:
            actual = self.ask(question, way)
        except (Failure, RpcError) as problem:
            return [f"the truth has {len(expected)} rows, muster refuses: {str(problem).strip()}"]
        return difference.describe(expected, actual, limit_of(question))


def numbered(rounds: int, skipped: frozenset[str]) -> Iterator[tuple[int, Topic]]:
    """A topic keeps its numbers whatever is skipped."""
    each_round = list(topics([key for key in KEYS if f"search-{key}" not in skipped]))
    for number, topic in enumerate(each_round * rounds):
        if topic.name not in skipped and (topic.is_random or number < len(each_round)):
            yield number, topic


def main(arguments: list[str]) -> int:
    names = names_among(list(dict.fromkeys(topic.name for topic in topics([]))))
    parser = argparse.ArgumentParser(description=__doc__.partition("SPDX")[0], allow_abbrev=False)
    add_plan_options(parser)
    parser.add_argument("--syslog", action="store_true", help="the mail logs come by syslog, not as files")
    parser.add_argument("--rounds", type=int, default=2, help="how often each kind of question is asked (%(default)s)")
    parser.add_argument("--skip", type=names, default=frozenset(), metavar="KIND,...", help="kinds that are not asked")
    parser.add_argument("--only", type=names, default=frozenset(), metavar="KIND,...", help="kinds that are asked")
    parser.add_argument("--question", type=int, metavar="NUMBER", help="ask only this one")
    options = parser.parse_args(arguments)
    asked = [(number, topic) for number, topic in numbered(options.rounds, options.skip)
             if options.question in (None, number) and topic.name in (options.only or {topic.name})]
    if not asked:
        parser.error("no question is left to ask")
    differing = []
    with World("site") as world:
        comparison = Comparison(world, plan_of(options), options.syslog)
        for number, topic in asked:
            question = comparison.question(number, topic)
            if lines := comparison.difference(question, topic.way):
                differing.append(topic.name)
                print(f"seed {options.seed}, question {number} ({topic.name}, by {topic.way}): {question}", *lines,
                      f"again: MUSTER_BUILD={shlex.quote(world.build)} {shlex.join([__file__, *arguments])} "
                      f"--question {number}",
                      sep="\n  ", flush=True)
    print(f"seed {options.seed}: {len(asked)} questions, {len(differing)} different answers",
          *sorted(set(differing)))
    return 1 if differing else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
