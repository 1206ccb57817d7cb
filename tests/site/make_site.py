#!/usr/bin/env python3
"""Write an invented site to a new folder: the logs of its appliances, and what happened as tables in SQLite.

    FOLDER/mail/           the mail logs of the gateways mx1 and mx2
    FOLDER/mx2-cef/, ...   the consolidated event logs of mx2 and mx3, and the access logs of two proxies
    FOLDER/feeds           for each of these folders a line: its name, then the options of muster-feed
    FOLDER/truth.sqlite    see truth.py

To store all of it in a cluster:

    while read -r logs options; do muster-feed $options FOLDER/$logs; done <FOLDER/feeds

The same options give the same site.

SPDX-License-Identifier: Apache-2.0
"""
import argparse
import datetime
import math
import pathlib
import random
import time
from collections.abc import Callable

import access_log
import cef_log
import mail_log
from company import GATEWAYS, PROXIES
from events import Appliance, Conviction, Event, Message, Refusal, Request
from fates import DAY
from log_files import LogFiles
from traffic import PARTS, Plan, Traffic
from truth import Truth

# The 28 days before it have the changes to daylight saving time of both America and Europe.
UNTIL = "2025-04-03T16:00:00Z"

Logs = dict[tuple[Appliance, str], LogFiles]


def source_of(appliance: Appliance, form: str) -> tuple[str, str]:
    """The folder of a log, and what muster-feed must be told about it."""
    if form == "mail_logs":
        return "mail", "--format mail_logs"
    if form == "cef":
        return f"{appliance.name}-cef", f"--format cef --timezone {appliance.zone}"
    return appliance.name, f"--format access --serial {appliance.serial}"


def log_event(logs: Logs, event: Event) -> None:
    match event:
        case Message():
            if "mail_logs" in event.gateway.logs:
                logs[event.gateway, "mail_logs"].add(mail_log.message_lines(event))
            if cef_log.is_in_cef(event):
                logs[event.gateway, "cef"].add(cef_log.message_lines(event))
        case Refusal():
            logs[event.gateway, "mail_logs"].add(mail_log.refusal_lines(event))
        case Conviction():
            logs[event.gateway, "mail_logs"].add(mail_log.conviction_lines(event))
        case Request():
            logs[event.proxy, "access"].add(access_log.request_lines(event))


def write_site(plan: Plan, folder: pathlib.Path) -> None:
    folder.mkdir(parents=True)
    chance = random.Random(f"files {plan.seed}")
    lines_a_file = {"mail_logs": plan.mails // 2, "cef": plan.mails // 20, "access": plan.requests // 10}
    logs = {(appliance, form): LogFiles(folder / source_of(appliance, form)[0], appliance, form, chance,
                                        max(100, lines_a_file[form]))
            for appliance in GATEWAYS + PROXIES for form in appliance.logs}
    truth = Truth(folder / "truth.sqlite")
    for count, event in enumerate(Traffic(plan).events()):
        truth.add(event)
        log_event(logs, event)
        for log in logs.values() if count % 1000 == 0 else ():
            log.write_before(event.at)
    for log in logs.values():
        log.write_before(math.inf)
        log.close()
    truth.close()
    sources = dict(source_of(appliance, form) for appliance, form in logs)
    (folder / "feeds").write_text("".join(f"{name} {options}\n" for name, options in sources.items()))


def moment(text: str) -> int:
    if text == "now":
        return int(time.time())
    parsed = datetime.datetime.fromisoformat(text)
    return int(parsed.replace(tzinfo=parsed.tzinfo or datetime.timezone.utc).timestamp())


def names_among(known: list[str]) -> Callable[[str], frozenset[str]]:
    def parse(text: str) -> frozenset[str]:
        names = frozenset(filter(None, text.split(",")))
        if not names <= set(known):
            raise argparse.ArgumentTypeError(f"{', '.join(sorted(names - set(known)))} is none of: {', '.join(known)}")
        return names
    return parse


def add_plan_options(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--mails", type=int, default=6000, help="about so many mails (%(default)s)")
    parser.add_argument("--requests", type=int, help="about so many web requests (twice the mails)")
    parser.add_argument("--days", type=int, default=28, choices=range(2, 367), metavar="DAYS",
                        help="the length of the period, at least 2 (%(default)s)")
    parser.add_argument("--until", type=moment, default=UNTIL, help="its end: now, or a time such as %(default)s")
    parser.add_argument("--without", type=names_among(PARTS), default=frozenset(), metavar="NAME,...",
                        help="fates and stories that do not happen")


def plan_of(options: argparse.Namespace) -> Plan:
    requests = 2 * options.mails if options.requests is None else options.requests
    return Plan(options.seed, options.until - options.days * DAY, options.days, options.mails, requests,
                options.without)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.partition("SPDX")[0],
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("folder", type=pathlib.Path, metavar="FOLDER")
    add_plan_options(parser)
    options = parser.parse_args()
    if options.folder.exists():
        parser.error(f"{options.folder} exists already")
    write_site(plan_of(options), options.folder)


if __name__ == "__main__":
    main()
