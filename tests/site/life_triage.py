"""Phishing waves in a life, and their triage (docs/guides/investigate-phishing.md), which must name exactly what is
left of them.

SPDX-License-Identifier: Apache-2.0
"""
import email.utils
import json
import random
from collections.abc import Container, Iterator
from typing import Any

from access_log import logged_user
from company import BY_ADDRESS, DOMAINS, PEOPLE
from true_answers import LISTS
from events import Action, Host, Mail
from fates import HOUR
from life_answers import NoAnswer, lacks_archive, run_tool
from life_model import Outlet
from life_site import Site
from life_traffic import GATEWAYS, SUPPLIER, SUPPLIER_LINK, Item, Log, Wave, message_of
from mail_log import message_lines
from testenv.cluster import Node
from truth import results_of

# With these, a gateway logs all links. What fails DMARC is held.
FATES = ("delivered", "dmarc-failed", "dmarc-failed", "delivered", "dmarc-failed", "delivered")
LENGTH_S = 6 * HOUR  # Retention goes by the hour, so it may take a part of a wave.
# All waves forge this From address, which a triage ignores as an own one.
FORGED = f"payroll@{DOMAINS[0]}"
VICTIMS = [person for person in PEOPLE if person.address.endswith(f"@{DOMAINS[0]}")]
NOT_FOUND, INCOMPLETE = 1, 4  # Exit codes.

Json = dict[str, Any]


def eml_of(mail: Mail) -> str:
    return "\n".join([f"Return-Path: <{mail.sender}>", f"From: {mail.from_name} <{mail.from_address}>",
                      f"To: {mail.recipients[0]}", f"Subject: {mail.subject}", f"Message-ID: <{mail.message_id}>",
                      f"Date: {email.utils.formatdate(mail.at)}", "", *mail.links, ""])


def make_wave(site: Site, chance: random.Random, end: int) -> tuple[Wave, list[Log]]:
    """Two senders share the bait. The footer is the link of the supplier, who writes before and after them.
    The last log has a click on the bait, and a colleague's visit to the footer."""
    appliances, number = site.appliances, len(site.waves)
    first, *moments, last, clicked, visited = appliances.moments(end - LENGTH_S, end, len(FATES) + 4)
    mails = [Mail(at, fate, Host("203.0.113.66"), f"desk@mailer{number}-{i % 2}.example", "Payroll", FORGED,
                  [person.address], f"Confirm payslip {number}", f"{at}@mailer.example", 18_000,
                  [SUPPLIER_LINK, f"https://login.payslip{number}.example/sso?u={i}"])
             for i, (at, fate, person) in enumerate(zip(moments, FATES, chance.sample(VICTIMS, len(FATES))))]
    honest = [appliances.supplier_mail(at) for at in (first, last)]
    items, logs = [], []
    for i, gateway in enumerate(GATEWAYS):
        own = [appliances.receive(mail, gateway, appliances.numbers[gateway])
               for mail in [honest[0], *mails, honest[1]][i::len(GATEWAYS)]]
        lines = [line for item in own for line in message_lines(message_of(item))]
        logs.append(appliances.write(gateway, "mail_logs", "whole", own, lines))
        items += (item for item in own if message_of(item).mail.sender != SUPPLIER)
    reported = max((item for item in items if message_of(item).did(Action.DELIVER)), key=lambda item: item.at)
    mail = message_of(reported).mail
    victim = BY_ADDRESS[mail.recipients[0]]
    click = appliances.browse(clicked, victim, mail.links[-1])
    visit = appliances.browse(visited, next(one for one in VICTIMS if one != victim), SUPPLIER_LINK)
    logs.append(appliances.write_requests([click, visit]))
    wave = Wave(items, reported, click, appliances.folder / f"wave{number}.eml")
    wave.file.write_text(eml_of(mail))
    site.waves.append(wave)
    return wave, logs


def send_wave(site: Site, chance: random.Random) -> str:
    wave, logs = make_wave(site, chance, site.model.now)
    site.appliances.held += (item for item in wave.items if message_of(item).did(Action.HOLD))
    site.feed_new(logs)
    return wave.file.stem


def people_of(items: list[Item], name: str) -> list[str]:
    """In a list of docs/guides/investigate-phishing.md."""
    return sorted(address for item in items for address, result in results_of(message_of(item)).items()
                  if LISTS[result] == name)


def clicker_of(wave: Wave) -> str:
    return logged_user(wave.click.event)


def mismatches(what: str, expected: Json, told: Json) -> Iterator[str]:
    for name in sorted(expected.keys() | told.keys()):
        if (expected.get(name) or None) != (told.get(name) or None):
            yield f"{what}, {name}: {told.get(name)}, and not {expected.get(name)}"


def check_incomplete_triage(wave: Wave, told: Json) -> Iterator[str]:
    """Copies may be missing, but the supplier's footer must not look new."""
    members = {(one["serial"], one["mid"]) for one in told.get("members", [])}
    if honest := members - {item.key[:2] for item in wave.items}:
        yield f"without the archive, the triage of {wave.file.name} takes in {sorted(honest)}"


def check_triage(site: Site, node: Node, wave: Wave, kept: Container[Item]) -> Iterator[str]:
    items = [item for item in wave.items if item in kept and wave.reported in kept]
    code, out, err = run_tool(node, "triage", str(wave.file), "-o", "json")
    if not out:
        yield f"the triage of {wave.file.name} has no answer: {err}"
        return
    told = json.loads(out)
    if code == INCOMPLETE and site.model.archive is Outlet.FAILING:
        yield from check_incomplete_triage(wave, told)
        return
    if code == INCOMPLETE and (told.get("limited") or (site.model.archive is Outlet.ON and lacks_archive(told))):
        raise NoAnswer(f"the triage of {wave.file.name} is incomplete: {err}")
    yield from mismatches(f"the triage of {wave.file.name}", {
        "exit code": 0 if items else NOT_FOUND, "found": bool(items), "count": len(items),
        "messages": sorted(item.key[:2] for item in items),
        **{name: people_of(items, name) for name in LISTS.values()},
        "clicked": [clicker_of(wave)] if items and wave.click in kept else [],
    }, {
        "exit code": code, "found": told.get("found"), "count": told.get("messages"),
        "messages": sorted((one["serial"], one["mid"]) for one in told.get("members", [])),
        **{one["list"]: sorted(row["person"] for row in one.get("rows", [])) for one in told.get("lists", [])},
    })
