"""The checks of a life can fail: each row lets a real node differ from the model or the simulators in one way.

SPDX-License-Identifier: Apache-2.0
"""
import dataclasses
import random
from collections.abc import Callable
from unittest import mock

from events import Action, Message, Step
from fates import DAY
from installation import World, check
from life import LARGE_STORE_MIB, Life, begin
from life_alerts import check_alerts, watch_wave
from life_cases import check_reports, contain
from life_checks import Checker, Json, require
from life_dead_letters import begin_refusal, end_refusal, retry
from life_failure import expect_failure
from life_model import DeletedDay, Model
from life_operations import end_quarantine, switch_export
from life_pause import check_pause
from life_site import Site
from life_traffic import Item, message_of
from life_triage import check_incomplete_triage, check_triage
from life_withheld import OMISSIONS
from registration_operations import forget, register
from registration_site import Equipment
from testenv.rpc import INTERNAL, NO_QUORUM, RpcClient, RpcError

MAIL_DAYS = 40


def mail(model: Model) -> list[Item]:
    """What is stored, the oldest first."""
    return sorted((item for item in model.state.stored if isinstance(item.event, Message)), key=lambda item: item.at)


def lose_a_log(site: Site, _checker: Checker) -> None:
    site.model.feed(site.appliances.access_log(site.model.now - DAY, site.model.now, 5))


def keep_deleted_mail(site: Site, _checker: Checker) -> None:
    site.model.state.stored.pop(mail(site.model)[-1])


def ignore_a_retention(site: Site, _checker: Checker) -> None:
    site.model.set_days("mail", MAIL_DAYS - 2)


def ignore_a_limit(site: Site, _checker: Checker) -> None:
    site.model.set_limits(1000, site.model.store_size_max)


def lose_a_release(site: Site, _checker: Checker) -> None:
    message = message_of(site.appliances.held[-1])
    message.steps.append(Step(site.model.now, Action.EXPIRE, message.steps[0].rids, quarantine="Policy"))


def delete_before_the_mark(site: Site, _checker: Checker) -> None:
    newest = mail(site.model)[-1]
    other = dataclasses.replace(newest, key=(newest.key[0], 1, newest.key[2]))
    site.model.fed[other] = site.model.now
    site.model.state.deleted.add(other)


def delete_without_a_line(_site: Site, checker: Checker) -> None:
    checker.logged = {**checker.logged, "mail": checker.logged["mail"] + 1}


# The last one cannot be undone.
LIES: tuple[tuple[Callable[[Site, Checker], None], str], ...] = (
    (lose_a_log, "had to stay"),
    (keep_deleted_mail, "is back"),
    (ignore_a_retention, "older items stay"),
    (ignore_a_limit, "stay beyond records_max"),
    (delete_before_the_mark, "is called complete"),
    (delete_without_a_line, "the deletion log has"),
    (lose_a_release, "with wrong result"),
)


def check_lies(site: Site, checker: Checker) -> None:
    model = site.model
    for lie, words in LIES:
        kept = model.state.clone(), model.records_max, checker.logged
        lie(site, checker)
        expect_failure(lie.__name__, lambda: checker.compare(due_s=0), words)
        model.state, model.records_max, checker.logged = kept
        model.lowered.clear()
        model.begin_step()


def check_questions(checker: Checker) -> None:
    """Each way of asking notices a truth without the newest half of the items."""
    view = checker.compare()
    for item in sorted(view.rows, key=lambda item: item.at)[len(view.rows) // 2:]:
        checker.truth.remove(item)
        del view.rows[item]
    for question in checker.questions():
        if question.__name__.startswith("ask_"):
            check(any(list(question(view, random.Random(seed))) for seed in range(5)),
                  f"{question.__name__} does not notice a false truth")


def check_rules(model: Model) -> None:
    """Outcomes that a right cluster never has, put to the model alone."""
    items = mail(model)
    everything = set(model.state.stored)
    requests = everything - set(items)
    kept, now = model.state, model.now
    for name, records_max, days, gone, words in (
            ("the newest mail goes", len(items), 0, {*requests, items[-1]}, "deleted newer items"),
            ("mail goes before requests", len(everything), 0, {items[0]}, "before these"),
            ("a limit takes too much", len(everything), 0, {*requests, *items[:-50]}, "more than it needs"),
            ("a lowered limit does not wait", 100, 0, {*requests, *items[:-100]}, "a lowered limit"),
            ("a clock is a year ahead", model.records_max, 365, {items[0]}, "had to stay"),
            ("mail goes soon after its storing", model.records_max, 1, {items[0]}, "had to stay")):
        model.state, unlimited = kept.clone(), model.records_max
        model.set_limits(records_max, model.store_size_max)
        model.set_time(now, {days * DAY})
        check(words in (text := "\n".join(model.judge(everything - gone))), f"{name}: the model says {text!r}")
        model.state, model.records_max, model.clock_errors_s = kept, unlimited, {0}
        model.lowered.clear()
        model.begin_step()


def check_rate(model: Model) -> None:
    for records, days, is_too_fast in ((5000, 1, False), (2, 9, False), (5000, 3, True)):
        said = list(model.judge_rate([DeletedDay("mail", model.now, records, 0, days * DAY)]))
        check(bool(said) == is_too_fast, f"{records} records of {days} days: the model says {said}")


def check_order_of_an_import(site: Site) -> None:
    """An old log has displaced newer requests. Only dead letters may do that."""
    model = site.model
    kept, model.state = model.state, model.state.clone()
    newest = max((item for item in kept.stored if item.kind == "web"), key=lambda item: item.at)
    log = site.appliances.access_log(model.now - 30 * DAY, model.now - 29 * DAY, 10)
    model.feed(log)
    for refused in ({item.key[2] for item in log.items}, set()):
        model.dead_letters_ms = refused
        said = list(model.judge_order([newest], set(log.items)))
        check(bool(said) != bool(refused), f"with {len(refused)} dead letters, the model says {said}")
    model.state = kept
    model.begin_step()


def check_registration(site: Site) -> None:
    estate, machine = site.estate, site.nodes[0]
    machine.appliance.state(registration="registered")
    expect_failure("a registration that muster cannot see", estate.check, "without reporting it")
    register(site, random.Random(1), "appliance")
    estate.check()
    machine.appliance.state(registration="not_registered")
    expect_failure("a registration that is gone", estate.check, "the simulators hold []")
    forget(site, random.Random(1))


def check_withheld(site: Site, checker: Checker) -> None:
    """muster is not told what the administrator withholds."""
    site.transcript.begin()
    site.transcript.withheld = set(OMISSIONS)
    switch_export(site, random.Random(1))
    expect_failure("nothing is withheld", checker.check_step, "withheld values have left", *OMISSIONS)
    site.transcript.withheld = set()
    switch_export(site, random.Random(1))


def check_waves(site: Site, checker: Checker) -> None:
    chance, node, model = random.Random(2), site.nodes[0], site.model
    watch_wave(site, chance)
    contain(site, chance)
    checker.check()
    wave, kept = site.waves[-1], model.state.clone()
    expect_failure("a deleted wave is found", lambda: require(check_triage(site, node, wave, ())), "exit code", "found")
    expect_failure("deleted copies are named", lambda: require(check_triage(site, node, wave, [wave.reported])),
                   "count", "messages", "received", "held", "clicked")
    told = {"members": [{"serial": wave.reported.key[0], "mid": 0}]}
    expect_failure("other mail is in the wave", lambda: require(check_incomplete_triage(wave, told)), "takes in")
    model.state.stored = {wave.reported: kept.stored[wave.reported]}
    expect_failure("deleted copies are planned", lambda: contain(site, chance), "the held copies")
    for reports, words in (({}, ["the cases"]), (dict.fromkeys(kept.reports, {}), ["counts", "MIDs", "Received"])):
        model.state.reports = reports
        expect_failure(f"the reports are {reports}", lambda: require(check_reports(site, node)), *words)
    ((name, alert),) = kept.alerts.items()
    for alerts in ({}, {name: alert, "lost": alert}, *({name: dataclasses.replace(alert, **lie)} for lie in (
            {"count": 1}, {"people": []}, {"done_at": model.now}))):
        model.state.alerts = alerts
        expect_failure(f"the alerts are {alerts}", lambda: require(check_alerts(site, node)), "alerts of")
    model.state = kept


def check_dead_letters(site: Site) -> None:
    chance = random.Random(1)
    switch_export(site, chance)
    begin_refusal(site)
    site.feed_new([site.appliances.access_log(site.model.now - DAY, site.model.now, 300)])
    others = {f"other {one}" for one in end_refusal(site)}
    expect_failure("nothing was refused", lambda: retry(site, chance, set()), "has refused 0")
    expect_failure("others are sent", lambda: retry(site, chance, others), f"{len(others)} were not sent again")
    switch_export(site, chance)


def check_backup(site: Site, checker: Checker) -> None:
    checker.backs_up = True
    checker.check_step()
    site.muster("cluster", "recovery-key", f"{site.world.directory}/other.key", "--replace", "--yes")
    expect_failure("the key is revoked", checker.check_step, "key does not match")


def test_each_check_can_fail(world: World) -> None:
    site, checker = begin(world, Life(1, 1, LARGE_STORE_MIB, [], Equipment.CONNECTOR))
    end_quarantine(site, random.Random(1))
    checker.check()
    site.model.set_days("mail", MAIL_DAYS)
    site.muster("retention", "set", "mail", str(MAIL_DAYS), "--yes")
    checker.check()
    check_rules(site.model)
    check_rate(site.model)
    check_order_of_an_import(site)
    check_questions(checker)
    check_registration(site)
    check_withheld(site, checker)
    check_dead_letters(site)
    check_waves(site, checker)
    check_backup(site, checker)
    check_lies(site, checker)
    expect_failure("the cluster is not paused", lambda: check_pause(site), "sent to the cloud", "deleted")
    with open(site.nodes[0].log, "a") as log:
        log.write("suspended\n")
    expect_failure("a suspension", checker.compare, "was suspended")


def check_with(checking: Callable[[], None], *changes: tuple[str, Callable[[Json], None]]) -> None:
    """Each change is made to one answer of its method, in the order given."""
    left, true_call = list(changes), RpcClient.call

    def call(client: RpcClient, method: str, *arguments: object) -> Json:
        answer = true_call(client, method, *arguments)
        if left and left[0][0] == method:
            left.pop(0)[1](answer)
        return answer
    with mock.patch.object(RpcClient, "call", call):
        checking()
    check(not left, f"these were not asked: {left}")


def test_a_wrong_answer_is_not_asked_again(world: World) -> None:
    """Nothing is deleted here, so the records change only when the test feeds some."""
    site, checker = begin(world, Life(1, 1, LARGE_STORE_MIB, []))

    def miscount(answer: Json) -> None:
        answer["count"] = 1_000_000

    def change_sender(answer: Json) -> None:
        answer["records"][0]["record"]["sender"] = "wrong@example.org"

    def fail(_answer: Json) -> None:
        raise RpcError(INTERNAL, "a defect")

    def elect(_answer: Json) -> None:
        raise RpcError(NO_QUORUM, "an election")

    def feed(_answer: Json) -> None:
        site.feed_new([site.appliances.access_log(site.model.now - DAY, site.model.now, 5)])

    def doubt(answer: Json) -> None:
        answer["outdated"] = True

    count = "report.count", miscount
    for name, changes, words in (
            ("a wrong count", [count], "the count of"),
            ("a wrong row", [("records.search", change_sender)], "the rows of a search"),
            ("an error", [("report.flow", fail)], "a defect"),
            ("an election after a wrong count", [count, ("report.count", elect), ("export.status", elect)],
             "the count of")):
        expect_failure(name, lambda: check_with(checker.check, *changes), words)
    expect_failure("a wrong registration", lambda: check_with(site.estate.check, ("registration.status", doubt)),
                   "without a reason")
    check_with(checker.check, ("report.count", elect))
    check_with(checker.check, ("report.count", feed))
