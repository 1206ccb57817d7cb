"""A watched wave (docs/guides/alerts.md) has exactly one alert for the rest of the life, open until it is done.

Each has a watch of its own, on its senders. Its held copies are never released.

SPDX-License-Identifier: Apache-2.0
"""
import dataclasses
import random
from collections.abc import Iterator

from fates import DAY, HOUR
from installation import PASSING, wait_for
from life_model import Alert
from life_site import Site
from life_traffic import message_of
from life_triage import Json, make_wave, people_of
from testenv.cluster import Node

DONE_KEPT_S = 30 * DAY


def wait_alerter(site: Site) -> None:
    """Before the clocks jump, which makes the records too old for an alert."""
    wait_for("the leader has looked at all records",
             lambda: not site.cluster.leader().call("alert.list").get("waiting"), ignore=PASSING)


def watch_wave(site: Site, chance: random.Random) -> str:
    """An old log matches the watch, too. The leader is replaced between the logs of the two gateways."""
    old, old_logs = make_wave(site, chance, site.model.now - DAY - HOUR)
    wave, (first, *later) = make_wave(site, chance, site.model.now)
    name, senders = wave.file.stem, {message_of(item).mail.sender for item in old.items + wave.items}
    site.muster("watch", "add", name, " or ".join(f"sender:{sender}" for sender in sorted(senders)))
    site.model.state.alerts[name] = Alert(len(wave.items), people_of(wave.items, "received"))
    site.feed_new([*old_logs, first])
    if is_raised := chance.random() < 0.5:
        wait_alerter(site)
    if len(site.nodes) > 1:
        site.lead(chance.choice(site.cluster.followers()).name)
    else:
        site.cluster.kill_together(site.nodes)
        site.cluster.restart_dead()
    site.feed_new(later)
    wait_alerter(site)
    return f"{name}, with a new leader {'after the alert' if is_raised else 'at once'}"


def open_alerts(site: Site) -> list[str]:
    """By the names of their watches."""
    return [name for name, alert in site.model.state.alerts.items() if not alert.done_at]


def listed_alerts(node: Node) -> list[Json]:
    """Of added watches, the oldest first. The ordinary traffic has phishing, which the built-in watch finds."""
    return sorted((one for done in (False, True) for one in node.call("alert.list", {"done": done}).get("alerts", [])
                   if one.get("watch") not in (None, "delivered-phishing")), key=lambda one: one["number"])


def close_alert(site: Site, chance: random.Random) -> str:
    name, alerts = chance.choice(open_alerts(site)), site.model.state.alerts
    number = next(one["number"] for one in listed_alerts(site.cluster.leader()) if one["watch"] == name)
    alerts[name] = dataclasses.replace(alerts[name], done_at=min(site.model.clocks()))
    site.muster("alert", "done", str(number))
    return name


def check_alerts(site: Site, node: Node) -> Iterator[str]:
    model, listed = site.model, listed_alerts(node)
    if unknown := {one["watch"] for one in listed} - model.state.alerts.keys():
        yield f"there are alerts of the unknown watches {sorted(unknown)}"
    # To a slow clock, mail that was deleted and is stored again is new.
    if model.had_slow_clock and site.has_read_again:
        return
    for name, alert in model.state.alerts.items():
        expected = [(alert.count, alert.people, "done" if alert.done_at else "open")]
        told = [(one["count"], sorted(map(str.lower, one["people"])), "done" if one.get("done_ms") else "open")
                for one in listed if one["watch"] == name]
        may_be_gone = alert.done_at and alert.done_at + DONE_KEPT_S <= model.clock_max
        if told != expected and (told or not may_be_gone):
            yield f"the alerts of {name} are {told}, and not {expected}"
