"""An ordinary year: the clocks are right, and nobody confirms anything.

The site imports its whole retention, sends a newsletter, is switched off for a week and has two holidays. Each day,
nothing within its retention is gone, nothing waits, and nobody is warned. What is overdue goes two days a day once its
grace has ended, so it is never more than nine days late. The checks of a life run every four months.
A step is one day while a backlog shrinks, and otherwise two, which the brake just keeps up with.

SPDX-License-Identifier: Apache-2.0
"""
from fates import DAY, HOUR
from installation import PASSING, World, check, wait_for
from life import LARGE_STORE_MIB
from life_checks import Checker
from life_model import BRAKE_S, KINDS, WEEK
from life_site import START, Site
from life_traffic import GATEWAYS
from registration_site import Equipment

DAYS = {"mail": 30, "web": 5}
MAILS_A_DAY, REQUESTS_A_DAY = 16, 8
NEWSLETTER_DAY, NEWSLETTER_MAILS = 18, 600
OFF = range(57, 64)
HOLIDAYS = (*range(84, 98), *range(326, 338))
HOLIDAY_SHARE = 0.04
LATE_S_MAX = 9 * DAY
WARNINGS = ("deletion", "expired", "retention")  # The topics of problems begin with these.
STEPS = sorted({*range(1, 16), *range(OFF.stop, OFF.stop + 14), *range(2, 367, 2)} - set(OFF))


class Year:
    def __init__(self, site: Site) -> None:
        self.site, self.model = site, site.model
        site.logged_until = START - DAYS["mail"] * DAY
        self.fed_at: list[int] = []
        self.gone_before = {kind: self.model.cutoff(kind, START) for kind in KINDS}  # At least.

    def feed(self, share: float = 1, extra_mails: int = 0) -> None:
        """All that was logged since the last time. The proxy's first log has no more than its retention."""
        site, appliances, now = self.site, self.site.appliances, self.model.now
        begin, site.logged_until = site.logged_until, now
        days = share * (now - begin) / DAY
        gateway = GATEWAYS[now // DAY % len(GATEWAYS)]
        site.feed_new([
            appliances.mail_log(gateway, begin, now, appliances.numbers[gateway], days * MAILS_A_DAY + extra_mails),
            appliances.access_log(max(begin, START - DAYS["web"] * DAY), now, days * REQUESTS_A_DAY)])
        self.fed_at.append(now)

    def expect_deleting(self, kind: str) -> None:
        now, before = self.model.now, self.gone_before[kind]
        grace_s, cutoff = min(WEEK, self.model.days(kind) * DAY), self.model.cutoff(kind, now)
        past_grace = max((at for at in self.fed_at if at + grace_s < now), default=before)
        self.gone_before[kind] = min(cutoff, past_grace, before + BRAKE_S)
        check(self.gone_before[kind] >= cutoff - LATE_S_MAX - HOUR, f"the rules let {kind} fall far behind")

    def has_deleted(self) -> bool:
        """Repeating a setting confirms nothing, and spares the deleter's rest of a second."""
        node = self.site.nodes[0]
        status = node.call("retention.set", {"kind": "mail", "days": DAYS["mail"]})
        check(not any(plan.get("waits") for plan in status.get("plans", [])), f"a plan waits: {status}")
        for told in status["kinds"]:
            check(told.get("complete_from_ms", 0) <= self.model.cutoff(told["kind"], self.model.now) * 1000,
                  f"records within their retention are gone: {told}")
        return all(told["oldest_ms"] >= self.gone_before[told["kind"]] * 1000
                   for told in status["kinds"] if told["records"])

    def live(self, day: int) -> None:
        self.feed(HOLIDAY_SHARE if day in HOLIDAYS else 1, NEWSLETTER_MAILS if day == NEWSLETTER_DAY else 0)
        for kind in KINDS:
            self.expect_deleting(kind)
        wait_for(f"day {day}: all before {self.gone_before} is gone", self.has_deleted, ignore=PASSING)
        warnings = [topic for topic in self.site.estate.problems() if topic.startswith(WARNINGS)]
        check(not warnings, f"day {day}: somebody is warned of {warnings}")


def test_nobody_confirms_anything(world: World) -> None:
    site = Site(world, 1, LARGE_STORE_MIB, Equipment.NONE)
    site.form(1)
    for kind, days in DAYS.items():
        site.model.set_days(kind, days)
        site.muster("retention", "set", kind, str(days))
    year, checker = Year(site), Checker(site)
    year.feed()
    for day in STEPS:
        if day == OFF.stop:
            site.cluster.kill_together(site.nodes)
        site.set_time(START + day * DAY)
        site.cluster.restart_dead()
        year.live(day)
        if day % 122 == 0:
            checker.check()
    lines = site.cluster.call("retention.log", {"limit": 1000})["lines"]
    check({(line["reason"], line.get("confirmed_by", "")) for line in lines} == {("age", "")}, "all went by itself")
