"""The model of a life: for each item, whether the cluster must keep it, may have deleted it, or must have.

The rules are those of docs/guides/retention.md and server/retention/deletion_rules.h. They leave muster some freedom:
when it deletes, how many records a message takes, and whose clock leads. So the model keeps bounds, and is told after
each step which items are left. That only chooses among the outcomes that the rules allow; judge() refuses all others.
What an item looks like never comes from muster.

Deleting happens in the background, so a deletion may rest on any state since the last check. Hence allow() is called
after every change, and what it allows stays allowed until the next check.

SPDX-License-Identifier: Apache-2.0
"""
import bisect
import copy
import dataclasses
import enum
import math
import time
from collections.abc import Iterable, Iterator

from events import Action
from fates import DAY, HOUR
from life_traffic import BULK, Item, Key, Log, message_of
from truth import time_ms

KINDS = ("web", "blocked", "mail")  # In the order in which a limit takes them.
WEEK = 7 * DAY
BRAKE_S = 2 * DAY  # Of logs: what one day deletes by itself.
PAUSE_S = 10 * DAY  # If the logs are further behind a clock, what is overdue by more than this waits.
WITNESSES = 20  # The logs have reached a time once so many records are that new.
LOWERED_SLACK_RECORDS = 500
AHEAD_S_MAX, BEHIND_S_MAX = DAY, 3653 * DAY  # Beyond these, a date is in the future, or of an unset clock.
YEAR_2020 = 1577836800
STEP_S = 50 * 60  # The clocks run on during a step, but never into the next hour.

# A limit may delete a little more than it must: this share of what it allows.
LIMIT_SLACK = 0.1
# What an item takes in the store, at least and at most, and what an empty store may take.
BULK_SIZE_MIN, BULK_SIZE_MAX, ITEM_SIZE_MAX, EMPTY_SIZE_MAX = 9_000, 13_000, 1_500, 2 << 20
FULL_SHARE = 0.8  # Below this share of store_size_max_mib, space is no reason to delete.


class Outlet(enum.Enum):
    """The state of the export, or of the archive."""
    OFF = enum.auto()
    ON = enum.auto()
    FAILING = enum.auto()


@dataclasses.dataclass
class Stored:
    """What is known of an item in the cluster."""
    stored_at: tuple[int, ...] = ()  # What the leader's clock may have shown at its first storing.
    ages_from: tuple[float, ...] = ()  # The times from which its age may count.
    is_new: bool = True  # No check has seen it yet.
    was_fed: bool = True  # Something of it was fed since the last check.
    may_be_refused: bool = False
    may_be_planned: bool = False  # Since the last check, in a plan that did not wait. That outlasts a clock's jump.
    was_due: bool = False  # It may have been, at some time since the last check.
    may_expire: bool = False
    is_confirmed: bool = False  # An administrator may have agreed to its deletion.
    is_surely_confirmed: bool = False
    is_called_misdated: bool = False  # An administrator may have agreed that its date in the future is wrong.
    is_surely_called_misdated: bool = False
    is_unexported: bool = True  # Surely.
    is_unarchived: bool = True  # Surely.
    may_be_pinned: bool = False  # By the export or the archive, at some time since the last check.
    was_free: bool = False  # At some time since the last check, neither of them may have kept it from a limit.
    may_lack_archive: bool = False  # At some time since the last check, there was no archive.
    has_digests: tuple[bool, ...] = (True,)  # The possible values; one after a check.
    is_convicted: bool = False
    is_judged: bool = False  # Surely, by a containment.


@dataclasses.dataclass(frozen=True)
class Alert:
    count: int
    people: list[str]
    done_at: int = 0  # By the slowest clock. 0 while it is open.


@dataclasses.dataclass(frozen=True)
class DeletedDay:
    """What the deletion log says went for its age on one day, without a confirmation."""
    kind: str
    at: int  # When the last of it went, by the leader's clock.
    records: int
    oldest: float
    newest: float


@dataclasses.dataclass
class Replicated:
    """All that a snapshot takes along."""
    stored: dict[Item, Stored] = dataclasses.field(default_factory=dict)
    # Late parts whose message may have been gone when they came. Each may be listed as a row of its own.
    remnants: dict[Key, Item] = dataclasses.field(default_factory=dict)
    deleted: set[Item] = dataclasses.field(default_factory=set)  # Stored once, and no longer.
    days_set: dict[str, float] = dataclasses.field(default_factory=dict)
    is_export_enabled: bool = False
    archive_prefix: str = ""  # Empty without an archive.
    reports: dict[str, dict[str, object]] = dataclasses.field(default_factory=dict)  # Of contained waves, by case.
    alerts: dict[str, Alert] = dataclasses.field(default_factory=dict)  # By watch.

    def clone(self) -> "Replicated":
        return dataclasses.replace(self, stored={item: copy.copy(one) for item, one in self.stored.items()},
                                   remnants=dict(self.remnants), deleted=set(self.deleted),
                                   days_set=dict(self.days_set), reports=dict(self.reports), alerts=dict(self.alerts))


def some(items: Iterable[Item]) -> str:
    ordered = sorted(items, key=lambda item: item.at)
    return f"{len(ordered)}, from {ordered[0]} to {ordered[-1]}"


def index_of(item: Item) -> str:
    """In the archive, without the prefix."""
    return ("mail" if item.kind == "mail" else "web") + time.strftime("-%Y.%m", time.gmtime(item.at))


def end_key(item: Item) -> Key:
    """Of the row that a release or an expiry makes without its message."""
    message = message_of(item)
    return *item.key[:2], time_ms(message.gateway, message.steps[-1].at)


def scan_key(item: Item) -> Key:
    """Of the row that a scan makes without its message."""
    return *item.key[:2], item.key[2] + 1000 * item.scan_shift_s


def has_expired_in_quarantine(key: Key, item: Item) -> bool:
    return key != scan_key(item) and bool(message_of(item).did(Action.EXPIRE))


def logged_from(key: Key, item: Item) -> str:
    """The From address of a remnant. A gateway logs it with the delivery."""
    is_delivery = key != scan_key(item) and message_of(item).did(Action.DELIVER)
    return message_of(item).mail.from_address if is_delivery else ""


class Model:
    def __init__(self, now: int, store_size_max: int) -> None:
        self.state = Replicated()
        self.now = now  # By a right clock.
        self.clock_errors_s = {0}  # Of the nodes that may lead.
        self.clock_max = now  # The latest time that any of them has shown.
        self.had_slow_clock = False
        self.records_max = math.inf
        self.store_size_max = store_size_max
        self.is_cloud_down = self.is_archive_down = False
        self.archived: dict[Item, Stored] = {}  # What only the archive has, as the cluster last had it.
        self.fed: dict[Item, int] = {}  # When each item was first fed, by a right clock.
        self.counted_at: dict[Item, set[int]] = {}  # A misdated item counts as an arrival of the day of its storing.
        self.lowered: set[str] = set()  # Limits that were set far below what is stored, and not confirmed since.
        self.may_gain_facts: set[Item] = set()  # A feed before 0.6.0 has read these, and knew fewer facts.
        self.contained: set[Item] = set()  # At any time, also before a restore: the archive may have the judgement.
        self.exceeded_max = math.inf  # A records_max that the last check saw exceeded: its deletion is still to come.
        self.begin_step()

    def begin_step(self) -> None:
        self.limits_met: set[str] = set()  # "records_max" and "space", if they may have been reached.
        self.first_log: Log | None = None
        self.arrived = 0  # At most so many records.
        self.was_disturbed = False  # By a restore.
        self.dead_letters_ms: set[int] = set()  # When the items began that the cloud refused. No limit deletes them.
        for one in self.state.stored.values():
            one.is_new = one.was_fed = one.may_be_refused = one.may_expire = one.was_due = False
            one.may_be_pinned = one.was_free = one.may_lack_archive = one.may_be_planned = False
        self.allow()

    # ---- The settings ----

    @property
    def are_clocks_right(self) -> bool:
        return self.clock_errors_s == {0}

    @property
    def export(self) -> Outlet:
        return Outlet.OFF if not self.state.is_export_enabled else Outlet.FAILING if self.is_cloud_down else Outlet.ON

    @property
    def archive(self) -> Outlet:
        return Outlet.OFF if not self.state.archive_prefix else Outlet.FAILING if self.is_archive_down else Outlet.ON

    @property
    def is_draining(self) -> bool:
        """The export and the archive get everything, so at a check they keep nothing from being deleted."""
        return self.are_clocks_right and Outlet.FAILING not in (self.export, self.archive)

    def days(self, kind: str) -> float:
        days_set = self.state.days_set
        if kind == "blocked":
            return max(days_set.get("blocked", self.days("mail")), self.days("web"))
        return days_set.get(kind, math.inf)

    def clocks(self) -> list[int]:
        return [self.now + error_s for error_s in self.clock_errors_s]

    def cutoff(self, kind: str, clock: int) -> float:
        days = self.days(kind)
        return -math.inf if days == math.inf else (clock - days * DAY) // HOUR * HOUR

    def of_kind(self, kind: str) -> Iterator[tuple[Item, Stored]]:
        return ((item, one) for item, one in self.state.stored.items() if item.kind == kind)

    def old_ones(self, kind: str, clock: int) -> list[tuple[Item, Stored]]:
        """No other item of the kind may be due."""
        cutoff = self.cutoff(kind, clock)
        return [] if cutoff == -math.inf else [
            (item, one) for item, one in self.state.stored.items() if item.kind == kind and min(one.ages_from) < cutoff]

    # ---- One item ----

    def has(self, item: Item) -> bool:
        return item in self.state.stored or item in self.archived

    def is_pinned(self, one: Stored, for_space: bool = False) -> bool:
        return ((self.export is Outlet.FAILING and one.is_unexported and not for_space)
                or (self.archive is Outlet.FAILING and one.is_unarchived))

    def youngest(self, one: Stored) -> float:
        """The latest time from which its age may count."""
        return max(one.ages_from)

    def may_be_due(self, item: Item, one: Stored, clock: int) -> bool:
        cutoff = self.cutoff(item.kind, clock)
        return min(one.ages_from) < cutoff and not cutoff <= item.at <= clock

    def is_due(self, item: Item, one: Stored, clock: int) -> bool:
        cutoff = self.cutoff(item.kind, clock)
        return max(item.at, self.youngest(one)) < cutoff

    def has_outlasted_retention(self, item: Item, one: Stored) -> bool:
        """Surely, by its date in the future."""
        return (item.at > self.now + AHEAD_S_MAX + 2 * HOUR
                and max(one.stored_at) + STEP_S < self.cutoff(item.kind, self.now))

    def grace_s(self, item: Item) -> float:
        return min(WEEK, self.days(item.kind) * DAY)

    def may_be_past_grace(self, item: Item, one: Stored, clock: int) -> bool:
        """A time of storing in the future is that of a wrong clock, and protects nothing."""
        return clock - min(one.stored_at) >= self.grace_s(item) or max(one.stored_at) + STEP_S > clock + AHEAD_S_MAX

    def is_ripe(self, item: Item, one: Stored, clock: int) -> bool:
        """Surely nothing but the brake keeps it."""
        return (self.is_due(item, one, clock) and not one.may_be_pinned and not one.was_fed
                and (one.is_surely_confirmed or clock - max(one.stored_at) > self.grace_s(item) + HOUR))

    # ---- The brake ----

    def busiest_day(self, kind: str, clock: int) -> int:
        """At most so many records."""
        times = sorted(at for item in self.fed if item.kind == kind
                       for at in {item.at, *self.counted_at.get(item, ())}
                       if clock - WEEK - DAY <= at <= clock + DAY for _ in range(item.records_max))
        return max((bisect.bisect(times, at + DAY) - place for place, at in enumerate(times)), default=0)

    def agreed_time(self, items: Iterable[Item]) -> float:
        """With these stored, the logs and a right clock have surely reached it."""
        times = sorted(item.at for item in items if item.at <= self.now)
        return times[-WITNESSES] if len(times) >= WITNESSES else 0

    def must_wait(self, kind: str, clock: int) -> bool:
        recent = (item for item in self.state.stored if clock - PAUSE_S <= item.at <= clock + DAY + STEP_S)
        return (not self.limits_met
                and any(self.is_ripe(item, one, clock) and not (one.may_expire or one.is_confirmed)
                        and self.is_due(item, one, clock - PAUSE_S) for item, one in self.old_ones(kind, clock))
                and self.records_at_most(recent) < WITNESSES)

    def due_times(self, kind: str) -> list[float]:
        """Of all that may be due by a right clock."""
        times = [at for _, one in self.old_ones(kind, self.now) for at in one.ages_from]
        times += [key[2] / 1000 for key in self.state.remnants if kind == "mail"]
        return [at for at in times if at < self.cutoff(kind, self.now)]

    def may_wait(self, kind: str) -> bool:
        return any(at < self.cutoff(kind, self.now) - PAUSE_S + HOUR for at in self.due_times(kind))

    def may_be_braked(self, kind: str, days: list[DeletedDay]) -> bool:
        """Something went today, and the rest may not fit into the same two days of logs."""
        today = [at for day in days if day.kind == kind and day.at // DAY == self.now // DAY
                 for at in (day.oldest, day.newest)]
        times = today + self.due_times(kind)
        return bool(today) and max(times) - min(times) >= BRAKE_S

    def judge_rate(self, days: list[DeletedDay]) -> Iterator[str]:
        """Under any clock. Only deletions that have just ended are judged, since the model forgets remnants."""
        for day in days:
            if (day.newest - day.oldest >= BRAKE_S and any(0 <= day.at - clock <= STEP_S for clock in self.clocks())
                    and day.records > 2 * (self.busiest_day(day.kind, day.at) + self.records_at_most(()))):
                yield f"more than two days' worth went on one day: {day}"

    # ---- The limits ----

    def records_at_most(self, items: Iterable[Item]) -> int:
        return sum(item.records_max for item in items) + 2 * len(self.state.remnants)

    def size_at_most(self, items: Iterable[Item]) -> int:
        return EMPTY_SIZE_MAX + sum(BULK_SIZE_MAX if item.key[0] == BULK.serial else ITEM_SIZE_MAX for item in items)

    def far_limits(self, records_max: float, store_size_max: int) -> set[str]:
        """Those that are surely exceeded by more than the brake lets go."""
        stored = [item for item, one in self.state.stored.items() if not one.may_expire]
        excess = {"records_max": len(stored) - records_max,
                  "space": sum(item.key[0] == BULK.serial for item in stored)
                  - 0.9 * store_size_max / BULK_SIZE_MIN}
        busiest = sum(self.busiest_day(kind, clock) for kind in KINDS for clock in self.clocks())
        return {limit for limit, count in excess.items() if count > LOWERED_SLACK_RECORDS + 2 * busiest}

    def set_limits(self, records_max: float, store_size_max: int) -> None:
        is_lower = {"records_max": records_max < self.records_max, "space": store_size_max < self.store_size_max}
        self.lowered = {limit for limit in self.far_limits(records_max, store_size_max)
                        if is_lower[limit] or limit in self.lowered}
        self.records_max, self.store_size_max = records_max, store_size_max
        self.allow()

    # ---- What happens ----

    def allow_recall(self) -> None:
        """A late verdict brings archived mail back, and it may be deleted again at once."""
        for item, one in self.archived.items() if self.archive is Outlet.ON else ():
            if item.verdict and any(one.has_digests) and not one.is_convicted and item not in self.state.stored:
                back = Stored(has_digests=one.has_digests, may_expire=True, may_be_refused=True)
                self.note_storing(item, back)
                self.state.stored[item] = back
                self.arrived += item.records_max

    def allow(self) -> None:
        """Note what the present state allows to be deleted."""
        stored = self.state.stored
        self.allow_recall()
        is_draining = self.is_draining
        has_outlet = (self.export, self.archive) != (Outlet.OFF, Outlet.OFF)
        for one in stored.values():
            one.may_be_pinned |= has_outlet and (one.was_fed or not is_draining or
                                                 (one.is_unexported and self.export is Outlet.ON) or
                                                 (one.is_unarchived and self.archive is Outlet.ON))
            one.is_unexported &= self.export is not Outlet.ON
            one.is_unarchived &= self.archive is not Outlet.ON
            # Searches do not ask the archive about the future.
            one.may_lack_archive |= self.archive is Outlet.OFF or one.is_called_misdated
        if self.records_at_most(stored) >= self.records_max:
            self.limits_met.add("records_max")
        if self.size_at_most(stored) >= FULL_SHARE * self.store_size_max:
            self.limits_met.add("space")
        for one in stored.values():
            one.was_free |= not self.is_pinned(one, for_space="space" in self.limits_met)
            one.may_expire |= one.is_called_misdated and not self.is_pinned(one)
        for kind, clock in [(kind, clock) for kind in KINDS for clock in self.clocks()]:
            runs = not self.must_wait(kind, clock)
            for item, one in self.old_ones(kind, clock):
                if self.may_be_due(item, one, clock) and not self.is_pinned(one):
                    one.was_due = True
                    one.may_be_planned |= runs
                    one.may_expire |= one.is_confirmed or (
                        one.may_be_planned and self.may_be_past_grace(item, one, clock))

    def note_storing(self, item: Item, one: Stored) -> None:
        for clock in self.clocks():
            one.stored_at += (clock,)
            if not -BEHIND_S_MAX <= item.at - clock <= AHEAD_S_MAX:
                self.counted_at.setdefault(item, set()).add(clock)
            is_unset = item.at < min(YEAR_2020, clock - BEHIND_S_MAX)
            one.ages_from += (clock, clock + STEP_S) if is_unset else (item.at,)

    def feed_whole(self, item: Item) -> None:
        one = self.state.stored.get(item)
        if one is None or one.may_expire or self.limits_met:
            # It may be stored anew.
            one = self.state.stored.setdefault(item, Stored(has_digests=()))
            one.has_digests += (not item.is_scanned_apart,) + (True,) * (scan_key(item) in self.state.remnants)
            one.is_surely_confirmed = one.is_surely_called_misdated = one.is_judged = False
            self.note_storing(item, one)
        if item in self.fed and item.records_max > 1:
            item.records_max += 2
        item.records_max += item in self.may_gain_facts
        self.may_gain_facts.discard(item)
        one.was_fed = True

    def feed_late_part(self, item: Item, role: str) -> None:
        item.records_max += 2
        one = self.state.stored.get(item)
        self.state.remnants[scan_key(item) if role == "scan" else end_key(item)] = item
        if role == "scan" and item in self.archived:
            self.archived[item].has_digests = (False, True)
        if one is not None:
            one.was_fed = True
            one.has_digests = (True,) if role == "scan" else one.has_digests
            if not self.are_clocks_right or item.at not in one.ages_from:
                self.note_storing(item, one)

    def feed(self, log: Log) -> None:
        """Before muster-feed reads it."""
        self.first_log = self.first_log or log
        for item in log.items:
            if log.role == "whole":
                self.feed_whole(item)
            else:
                self.feed_late_part(item, log.role)
            self.fed.setdefault(item, self.now)
            self.arrived += item.records_max
        for item in [item for item in self.fed if item.verdict in log.items] if len(log.items) == 1 else ():
            item.records_max += 1
            self.arrived += 1
            self.state.stored.get(item, Stored()).was_fed = True
        self.allow()

    def contain(self, items: Iterable[Item]) -> None:
        """Each message gets one more record, which says that it is phishing."""
        for item in items:
            self.contained.add(item)
            item.records_max += 1
            self.arrived += 1
            if one := self.state.stored.get(item):
                one.is_judged = one.was_fed = True
        self.allow()

    def note_refusal(self, log: Log) -> None:
        """muster-feed has said that some of its records were refused."""
        for one in filter(None, map(self.state.stored.get, log.items)):
            one.may_be_refused |= log.role == "whole"
            one.has_digests += (False,) if log.role == "scan" else ()

    def confirm(self, kinds: Iterable[str], sure_kinds: Iterable[str]) -> None:
        for kind in kinds:
            for item, one in self.of_kind(kind):
                one.is_confirmed |= any(self.may_be_due(item, one, clock) for clock in self.clocks())
                one.is_surely_confirmed |= (kind in sure_kinds and self.are_clocks_right and not one.may_be_pinned
                                            and self.is_due(item, one, self.now))
        self.allow()

    def confirm_all(self) -> None:
        self.lowered.clear()
        thinned = {item.kind for item in self.fed if item not in self.state.stored}
        for item, one in self.state.stored.items():
            one.is_called_misdated |= item.at > self.now + AHEAD_S_MAX and (
                item.kind in thinned or min(one.stored_at) < self.cutoff(item.kind, self.now))
            one.is_surely_called_misdated |= self.has_outlasted_retention(item, one) and not one.may_be_pinned
        self.confirm(KINDS, KINDS)

    def set_days(self, kind: str, days: float) -> None:
        """A shortening confirms what it causes, unless a plan was waiting."""
        before = {one: self.days(one) for one in KINDS}
        waited = [one for one in KINDS if all(self.must_wait(one, clock) for clock in self.clocks())]
        did_not_wait = [one for one in KINDS if not self.may_wait(one)]
        self.state.days_set[kind] = days
        for one in self.state.stored.values():
            one.is_surely_confirmed = False
        self.confirm([one for one in KINDS if self.days(one) < before[one] and one not in waited], did_not_wait)

    def set_time(self, now: int, clock_errors_s: set[int]) -> None:
        self.now, self.clock_errors_s = now, clock_errors_s
        self.clock_max = max(self.clock_max, *self.clocks())
        self.had_slow_clock |= min(clock_errors_s) < 0
        self.allow()

    def restore(self, state: Replicated) -> None:
        self.state = state.clone()
        self.lowered.clear()
        self.was_disturbed = True
        # The export may have sent them since, or a limit have taken them.
        for one in self.state.stored.values():
            one.was_fed = one.is_new = True
            one.is_surely_confirmed = False
        self.allow()

    def adopt(self) -> None:
        self.archived.update(self.state.stored)
        self.restore(Replicated(remnants=self.state.remnants, archive_prefix=self.state.archive_prefix))

    def lose_indices(self, names: set[str]) -> list[Item]:
        """Returns the items that only they had. Of the others, those that are being deleted may be lost, too."""
        lost = [item for item in self.archived if index_of(item) in names]
        for item in lost:
            del self.archived[item]
        for item, one in self.state.stored.items():
            one.may_lack_archive |= one.may_expire and index_of(item) in names
        return [item for item in lost if item not in self.state.stored]

    # ---- What must hold ----

    def overdue(self, left: set[Item], waiting: set[str], days: list[DeletedDay]) -> Iterator[str]:
        """What must go and is still there. `waiting` has the topics of muster's problems."""
        if not self.are_clocks_right:
            return
        is_in_doubt = self.agreed_time(left) < self.now + STEP_S - PAUSE_S
        for kind in KINDS:
            waits = self.may_be_braked(kind, days) or (
                is_in_doubt and self.may_wait(kind) and f"deletion:age:{kind}" in waiting)
            late = [item for item, one in self.old_ones(kind, self.now)
                    if item in left and self.is_ripe(item, one, self.now) and (one.is_surely_confirmed or not waits)]
            if late:
                yield f"{kind} is kept for {self.days(kind)} days, but older items stay: {some(late)}"
            if late := [item for item, one in self.of_kind(kind)
                        if item in left and self.has_outlasted_retention(item, one) and not one.may_be_pinned
                        and (one.is_surely_called_misdated or f"deletion:future:{kind}" not in waiting)]:
                yield f"{kind} that is dated in the future stays, confirmed or without a plan: {some(late)}"
        free = sum(self.is_draining or not self.state.stored[item].may_be_pinned for item in left)
        if free > self.records_max and not any(topic.startswith("deletion:records_max:") for topic in waiting):
            yield f"{free} items stay beyond records_max = {self.records_max}, and no plan waits"

    def times(self, item: Item) -> tuple[float, ...]:
        """A limit may go by any of them."""
        return item.at, *self.state.stored[item].ages_from

    def judge_order(self, displaced: list[Item], left: set[Item]) -> Iterator[str]:
        """A limit takes what is overdue, then web, blocked and mail, and of each the oldest. An item that came
        during the step may have found room that was made before, unless it came first."""
        stored = self.state.stored
        first = set(self.first_log.items if self.first_log and not self.was_disturbed else ())
        left = {item for item in left if item.key[2] not in self.dead_letters_ms}
        settled = [item for item in left if not (stored[item].may_be_pinned or stored[item].was_fed)]
        imported = [item for item in left & first if stored[item].is_new and item.at < self.now - WEEK]
        for rank, kind in enumerate(KINDS):
            gone = [item for item in displaced if item.kind == kind and not stored[item].may_be_refused]
            earlier = [item for item in gone if not (stored[item].was_fed or stored[item].was_due)]
            for others, victims in ((settled, gone), (imported, earlier)):
                oldest = min((item for item in others if item.kind == kind), default=None,
                             key=lambda item: max(self.times(item)))
                if wrong := [item for item in victims
                             if oldest and min(self.times(item)) > max(self.times(oldest))]:
                    yield f"a limit has kept {oldest}, and deleted newer items: {some(wrong)}"
            gone = [item for item in gone if not stored[item].was_due]
            if gone and (spared := [item for item in settled if item.kind in KINDS[:rank]]):
                yield f"a limit has deleted {kind} ({some(gone)}) before these: {some(spared)}"

    def judge_refusals(self, displaced: list[Item], left: set[Item]) -> Iterator[str]:
        """A record is refused only if it is older than all of its kind.
        An item of a log with refusals may as well have been stored, and deleted in its turn."""
        stored = self.state.stored
        for kind in KINDS:
            oldest = min((max(self.times(item)) for item, one in self.of_kind(kind)
                          if item in left and not (one.may_be_pinned or one.was_fed)), default=math.inf)
            if wrong := [item for item in displaced if item.kind == kind and stored[item].may_be_refused
                         and min(self.times(item)) > oldest]:
                yield f"older {kind} is kept, but these were refused or deleted: {some(wrong)}"

    def judge_import(self, displaced: list[Item], left: set[Item]) -> Iterator[str]:
        """A log that is past its retention pushes out nothing that is within its own."""
        stored = self.state.stored
        fed = {item for item, one in stored.items() if one.was_fed}
        is_only_cause = (self.first_log and fed == set(self.first_log.items) and not self.was_disturbed
                         and all(stored[item].is_new for item in fed) and self.exceeded_max == math.inf
                         and not any(stored[item].may_be_pinned for item in stored))
        victims = [item for item in displaced if item not in fed and not stored[item].was_due]
        if is_only_cause and victims and self.are_clocks_right and "space" not in self.limits_met:
            agreed = int(self.agreed_time(left - fed))
            if all(self.is_due(item, stored[item], agreed) for item in fed):
                yield f"an old log has pushed out newer records: {some(victims)}"

    def judge_amount(self, displaced: list[Item]) -> Iterator[str]:
        rest = self.state.stored.keys() - set(displaced)
        records_max = min(self.records_max, self.exceeded_max)
        is_needed = {"records_max": self.records_at_most(rest) >= (1 - LIMIT_SLACK) * records_max,
                     "space": self.size_at_most(rest) >= FULL_SHARE * self.store_size_max}
        if not any(is_needed[limit] for limit in self.limits_met):
            yield f"a limit has deleted more than it needs, and left {len(rest)} items: {some(displaced)}"
        waiting = self.lowered & self.far_limits(self.records_max, self.store_size_max)
        if waiting >= self.limits_met and len(displaced) > self.arrived + LIMIT_SLACK * len(self.state.stored):
            yield f"a lowered limit has deleted, unconfirmed, more than {self.arrived} arrivals: {some(displaced)}"

    def judge(self, left: set[Item]) -> Iterator[str]:
        """What is gone and had to stay."""
        stored = self.state.stored
        displaced = [item for item, one in stored.items() if item not in left and not one.may_expire]
        if displaced and not self.limits_met:
            for kind in {item.kind for item in displaced}:
                yield (f"{kind} is kept for {self.days(kind)} days, no limit is near, and these had to stay: "
                       f"{some(item for item in displaced if item.kind == kind)}")
        elif displaced:
            if pinned := [item for item in displaced if not (stored[item].was_free or stored[item].may_be_refused)]:
                yield f"these are gone before the export or the archive has them: {some(pinned)}"
            yield from self.judge_order(displaced, left)
            yield from self.judge_refusals(displaced, left)
            yield from self.judge_import(displaced, left)
            yield from self.judge_amount(displaced)

    def accept(self, left: set[Item], listed_remnants: set[Key], record_count: int) -> None:
        """Go on from the outcome that judge() has allowed."""
        state = self.state
        for item in state.stored.keys() - left:
            one = state.stored.pop(item)
            if not one.may_be_refused:
                state.deleted.add(item)
            if self.archive is Outlet.FAILING and not (one.may_be_refused or one.is_called_misdated):
                self.archived[item] = one
        state.deleted -= left
        state.remnants = {key: item for key, item in state.remnants.items()
                          if item not in left and (key in listed_remnants or self.archive is not Outlet.OFF)}
        self.lowered &= self.far_limits(self.records_max, self.store_size_max)
        is_due = record_count > self.records_max and "records_max" not in self.lowered
        self.exceeded_max = self.records_max if is_due else math.inf
        self.begin_step()
