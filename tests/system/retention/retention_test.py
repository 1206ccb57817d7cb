"""Retention on real nodes, with real logs: by age and kind, across a killed leader, and by number.

SPDX-License-Identifier: Apache-2.0
"""
import base64
import itertools
import json
import os
import pathlib
import random
import re
import time

import pytest

from testenv.clock import Clock
from testenv.cluster import PASSING, STEADY, Cluster, Node, World
from testenv.feed import Feed, write
from testenv.log_lines import DELIVERED, LINK, START_S, bare_lines, lines, request, stamped
from testenv.raft_log import read_expanded
from testenv.releases import release_build
from testenv.rpc import RpcError
from testenv.stored import DAY_S, kept, reports, submit_mail
from testenv.wait import check, check_equal, wait_for


# The proxy's result, its decision, and the kind that the request is kept as.
REQUESTS = [("TCP_MISS/200", "DEFAULT_CASE_12", "web"), ("TCP_DENIED/407", "OTHER", "web"),
            ("TCP_DENIED/403", "BLOCK_WEBCAT_12", "blocked")]


@pytest.fixture
def cluster(world: World) -> Cluster:
    """One node."""
    made = Cluster(world, 1)
    made.form()
    return made


def feed_requests(cluster: Cluster, count: int, days_ago: float) -> None:
    """So many of each row of REQUESTS."""
    start_s = time.time() - days_ago * DAY_S
    Feed(cluster.leader()).read("W", "".join(
        request(f"http://site.example/{i}/{row}", at_s=start_s + i / 1000, result=result, decision=decision)
        for i in range(count) for row, (result, decision, _) in enumerate(REQUESTS)))


def wait_kept(cluster: Cluster, **expected: int) -> None:
    for node in cluster.running():
        wait_for(f"{node.name} keeps {expected}", lambda node=node: kept(node) == expected, 60)


def counted(cluster: Cluster, value: str) -> int:
    return cluster.call("report.count", {"key": "class", "value": value})["count"]


def check_notes(node: Node) -> None:
    """Mail of 100 days ago and requests of 40 days ago were deleted."""
    for command, expected in [("report flow --since 120d", ["mail"]), ("report flow --since 50d", []),
                              ("report top sender --since 120d", ["mail"]), ("report web domain --since 50d", ["web"]),
                              ("records search mid 1", ["mail"]), ("records search ip 192.0.2.1", ["mail", "web"]),
                              ("report held", []), ("report held --since 120d", ["mail"]),
                              ("report held --since 50d", []),
                              ("report affected unseen.example --since 50d", ["web"]),
                              ("records search mid 301 --since 120d -o csv --limit all", ["mail"]),
                              ("records search mid 301", []),
                              ("records search mid 301 --since 120d", ["mail"])]:
        code, _, err = node.world.muster(node, *command.split())
        noted = re.findall(r"(mail|web)(?: requests)? from before", err)
        check_equal(f"{command}: {err}", (code, noted), (0, expected))
    check("has deleted mail from before" in node.muster("records", "show", "1", expect=3), "MID 1 may have existed")


def test_records_go_by_age_across_a_killed_leader(world: World) -> None:
    cluster = Cluster(world, 3, export_reports_s=0, **STEADY)
    cluster.form()
    for first, days_ago in [(1, 100), (301, 40), (601, 2)]:
        submit_mail(cluster, first, 300, days_ago)
        feed_requests(cluster, 400, days_ago)
    wait_kept(cluster, mail=900, blocked=1200, web=2400)
    node = cluster.followers()[0]
    for bad in [("mail", "0"), ("mail", "3x"), ("mail", "99999999999999999999999"), ("post", "3")]:
        node.muster("retention", "set", *bad, expect=2)
    question = node.muster("retention", "set", "mail", "90", expect=2)
    check(re.search("300 mail records from .* older than 90 days", question), f"it asks: {question}")
    check("forever" in node.muster("retention", "set", "web", "forever"), "what deletes nothing is not asked about")
    node.muster("retention", "set", "mail", "90", "--yes")
    node.muster("retention", "set", "web", "3", "--yes")
    cluster.leader().kill()
    wait_kept(cluster, mail=600, blocked=800, web=800)
    cluster.restart_dead()
    wait_kept(cluster, mail=600, blocked=800, web=800)

    check_equal("counts", (counted(cluster, "mail"), counted(cluster, "web")), (600, 1600))
    export = cluster.export()
    check_equal("the balance", (export["produced"], export["pending"], export["discarded"]), (4500, 2200, 2300))
    status = json.loads(node.muster("retention", "status", "-o", "json"))
    check_equal("days", [kind["days"] for kind in status["kinds"]], [90, 90, 3])
    check_equal("the outlook, and no default limit", (status["outlook"], status.get("records_max", 0)), ("fits", 0))
    check("mail 40 d" in node.muster("status"), "status says how far mail reaches")
    check("set the retention: web 3d" in node.muster("audit", "list"), "the audit names the change")
    check_notes(node)
    lines = json.loads(node.muster("retention", "log", "-o", "json"))["lines"]
    check_equal("the deletion log",
                {kind: sum(line["records"] for line in lines if line["kind"] == kind and line["confirmed_by"])
                 for kind in ("mail", "blocked", "web")}, {"mail": 300, "blocked": 400, "web": 1600})

    cluster.add_credentials()
    cluster.call("export.enable", {"all": True})
    wait_for("the export passes over the gaps", lambda: cluster.export()["pending"] == 0, 120)
    check_equal("exported", cluster.export()["delivered"], 2200)


def by_number(cluster: Cluster) -> None:
    submit_mail(cluster, 1, 500, 20)
    feed_requests(cluster, 400, 2)
    wait_kept(cluster, mail=500, blocked=400, web=100)
    submit_mail(cluster, 501, 700, 1)
    wait_kept(cluster, mail=1000, blocked=0, web=0)
    node = cluster.nodes[0]
    check("limit of 1000 records" not in node.muster("status"), "records_max alone is no problem")
    node.muster("retention", "set", "mail", "90")
    check("the limit of 1000 records is reached" in node.muster("status"), "it undercuts the retention")


def test_a_lowered_limit_waits_for_its_confirmation(cluster: Cluster) -> None:
    """A confirmation is of the count that was shown."""
    node = cluster.nodes[0]
    submit_mail(cluster, 1, 1000, 30)
    submit_mail(cluster, 1001, 1000, 20)
    wait_kept(cluster, mail=2000, blocked=0, web=0)
    node.stop()
    node.settings["records_max"] = 1000
    node.start()
    plan = wait_for("a plan waits", lambda: cluster.call("retention.status").get("plans"))[0]
    check_equal("its count", plan["records"], 1000)
    try:
        answer = node.call("retention.confirm", {"id": plan["id"].removesuffix("1000") + "600"})
    except RpcError as problem:
        answer = problem.message
    check("out of date" in answer, f"600 were shown, and the answer is {answer}")
    check_equal("nothing went", kept(node)["mail"], 2000)
    node.muster("retention", "confirm", "--yes")
    wait_kept(cluster, mail=1000, blocked=0, web=0)
    check(re.search(r" root\b", node.muster("retention", "log")), "the log names who confirmed")


def test_summaries_go_with_their_records(cluster: Cluster) -> None:
    """What a node has derived from records goes with them, also from between others that stay."""
    node = cluster.nodes[0]
    submit_mail(cluster, 1, 10, 1)
    feed_requests(cluster, 12000, 20)

    def files() -> set[str]:
        return {path.name for path in pathlib.Path(node.data).glob("*/store/summaries/*")}
    wait_for("two segments are saved", lambda: files() == {"1", "16385"}, 90)
    node.stop()
    node.start()
    now_ms = int(time.time() * 1000)
    top = cluster.call("report.top", {"kind": "domain", "direction": "web", "from_ms": now_ms - 30 * DAY_S * 1000,
                                      "until_ms": now_ms})
    check_equal("the list after a start", ([(row["value"], row["blocked"]) for row in top["values"]], top["exact"]),
                ([("site.example", 12000)], True))
    node.muster("retention", "set", "web", "3", "--yes")
    wait_kept(cluster, mail=10, blocked=12000, web=0)
    wait_for("their files are gone", lambda: not files(), 60)


def test_a_confirmation_ends_the_grace_of_old_logs(cluster: Cluster) -> None:
    """Logs that are too old stay a week; once confirmed they go, but not the message that has their MID now."""
    node = cluster.nodes[0]
    node.muster("retention", "set", "mail", "14", "--yes")
    submit_mail(cluster, 1, 100, 1)
    submit_mail(cluster, 1, 900, 30)
    feed_requests(cluster, 50, 30)

    def topics() -> set[str]:
        return {problem["topic"] for problem in node.call("cluster.status").get("problems", [])}
    wait_for("the appliance is named", lambda: "expired:S" in topics())
    check("deletion:age:mail" not in topics(), "nobody has to confirm")
    node.muster("retention", "set", "mail", "14", "--yes")
    check("900 mail records" in node.muster("retention", "confirm", expect=2), "it asks with the figures")
    check_equal("repeating a setting confirms nothing", kept(node)["mail"], 1000)
    plan = node.call("retention.status")["plans"][0]
    node.muster("retention", "confirm", "mail", "--yes")
    wait_kept(cluster, mail=100, blocked=50, web=100)
    check("deleted already" in str(node.call("retention.confirm", {"id": plan["id"]})), "a plan that is carried out")
    wait_for("the problems end", lambda: not {"deletion:age:mail", "expired:S"} & topics())
    check("confirmed the deletion of 900 records" in node.muster("audit", "list"), "the audit has the figure")

    submit_mail(cluster, 1001, 40, 10)
    shown = node.call("retention.set", {"kind": "mail", "days": 5, "trial": True})["plans"][0]
    submit_mail(cluster, 2001, 700, 17)
    node.call("retention.set", {"kind": "mail", "days": 5, "shown": shown["id"]})
    wait_kept(cluster, mail=800, blocked=50, web=100)
    wait_for("what came after the question stays", lambda: "expired:S" in topics())
    check_equal("only what was shown went", kept(node)["mail"], 800)


def test_clocks_that_are_all_ahead_cost_two_days(world: World) -> None:
    """The node jumps first, and its gateway follows."""
    cluster = Cluster(world, 1)
    node = cluster.nodes[0]
    clock = Clock(node)
    cluster.form()
    node.muster("retention", "set", "mail", "60")
    for first, days_ago in [(1, 9), (101, 8), (201, 5), (301, 1)]:
        submit_mail(cluster, first, 50, days_ago)
    # To a noon, so that no second day begins.
    ahead_s = 200 * DAY_S + DAY_S // 2 - int(time.time()) % DAY_S
    clock.shift(ahead_s)
    wait_for("the plan waits", lambda: "waits for a confirmation: 200 mail" in node.muster("status"))
    submit_mail(cluster, 1001, 30, -ahead_s / DAY_S)
    wait_for("the warning", lambda: re.search("100 mail records .* deletes two days of them",
                                              " ".join(node.muster("status").split())))
    node.muster("retention", "set", "mail", "59", "--yes")
    check("confirmed the deletion" not in node.muster("audit", "list"), "shortening does not confirm such a plan")
    check_equal("what is kept", kept(node)["mail"], 130)


def future_dates(cluster: Cluster) -> None:
    """After by_number(). Mail with a wrong year outlasts the mail that follows it, until somebody confirms."""
    node = cluster.nodes[0]
    submit_mail(cluster, 10001, 300, -900)
    submit_mail(cluster, 20001, 800, -0.01)
    wait_for("the problem", lambda: "300 mail records are dated in the future" in node.muster("status"))
    wait_kept(cluster, mail=1000, blocked=0, web=0)
    check("no such plan" in node.muster("retention", "confirm", "mail", "--yes", expect=2), "a kind means its age")
    check("confirm future" in node.muster("retention", "confirm", "--yes"), "the reason must be named")
    check("300 mail records" in node.muster("retention", "confirm", "future", expect=2), "it asks with the figures")
    node.muster("retention", "confirm", "future", "--yes")
    wait_kept(cluster, mail=700, blocked=0, web=0)
    line = node.call("retention.log", {"limit": 1})["lines"][0]
    check_equal("the deletion log", (line["reason"], line["records"]), ("future", 300))


def filled_by_future_dates(cluster: Cluster) -> None:
    """After future_dates(). Today's mail would be deleted at once, so it is not acknowledged."""
    node = cluster.nodes[0]
    submit_mail(cluster, 30001, 1000, -900)
    wait_kept(cluster, mail=1000, blocked=0, web=0)
    wait_for("the problem", lambda: "1000 mail records are dated in the future" in node.muster("status"))
    log = write(pathlib.Path(cluster.world.directory, "today"), stamped(time.time() + 3600, bare_lines(40001)))
    feed = Feed(node).start("today", "--serial=S", "--timezone=UTC", log)
    feed.says("dated in the future")
    check(any(one.get("severe") for one in node.status()["problems"]), "that is a failure")
    node.muster("retention", "confirm", "future", "--yes")
    check_equal("the feed's exit code", feed.wait(), 0)
    wait_kept(cluster, mail=1, blocked=0, web=0)


def test_records_go_by_number_also_with_future_dates(world: World) -> None:
    cluster = Cluster(world, 1, records_max=1000)
    cluster.form()
    by_number(cluster)
    future_dates(cluster)
    filled_by_future_dates(cluster)


def test_a_mistaken_confirmation_is_noted(world: World) -> None:
    """The node was 100 days behind, so the mail in its future was right."""
    cluster = Cluster(world, 1, export_reports_s=1)
    node = cluster.nodes[0]
    clock = Clock(node)
    clock.shift(-100 * DAY_S)
    cluster.form()
    for kind in "mail", "blocked", "web":
        node.muster("retention", "set", kind, "10", "--yes")
    feed_requests(cluster, 1, 70)
    last_s = time.time() // 3600 * 3600 + 1800 - 2 * DAY_S
    for first, days_ago in [(1, 50), (101, 20), (201, (time.time() - last_s) / DAY_S)]:
        submit_mail(cluster, first, 10, days_ago)
    clock.shift(-80 * DAY_S)
    wait_for("the plan", lambda: "30 mail records from" in node.muster("retention", "status"))
    node.muster("retention", "confirm", "future", "--yes")
    wait_for("searches find nothing", lambda: not node.call("records.search", {}).get("records"))

    def has_note(command: str) -> bool:
        code, _, err = node.world.muster(node, *command.split())
        check_equal(f"{command}: {err}", code, 0)
        return "whose dates were taken for wrong" in err

    check(not has_note("records search mid 1"), "those dates are still to come")
    clock.shift(0)
    for command, expected in [("records search mid 1", True), ("report flow --since 30d", True),
                              ("report top sender --since 60d --until 40d", True), ("report flow --since 1d", False),
                              ("records search mid 1 --since 45d --until 25d", False),
                              ("report web domain --since 60d", False), ("report web domain --since 75d", True),
                              ("report held --since 75d --until 65d", False), ("report held --since 75d", True)]:
        check_equal(command, has_note(command), expected)
    check(node.call("delivery.search", {"text": "ann@a.example"})["misdated"], "the help desk is told")

    # Another log has more mail of the hour of the last deleted ones, and of the hours around it.
    for first, count, hours in [(301, 1, -1), (311, 2, 0), (321, 3, 1)]:
        submit_mail(cluster, first, count, (time.time() - last_s - hours * 3600) / DAY_S)
    cluster.add_credentials()
    cluster.call("export.enable", {"all": True})
    wait_for("the whole hours are reported", lambda: {1, 3} <= set(reports(cluster)))
    check_equal("no report of a part of an hour", sorted(reports(cluster)), [1, 3])

    key, path = (f"{cluster.world.directory}/{name}" for name in ("key", "snapshot"))
    node.muster("cluster", "recovery-key", key)
    node.muster("snapshot", "save", path)
    node.kill()
    cluster.nodes = [Node(cluster.world, name, cluster.cloud) for name in "xyz"]
    cluster.start()
    node = cluster.nodes[0]
    cluster.wait_standalone(node)
    node.muster("snapshot", "restore", path, "--recovery-key-file", key, "--yes")
    cluster.wait_member(node)
    for other in cluster.nodes[1:]:
        cluster.join(other, node)
    cluster.wait_voters(3)
    check(has_note("records search mid 1"), "the note outlasts a restore")
    node.kill()
    node = cluster.leader()
    check(has_note("records search mid 1") and not has_note("report flow --since 1d"), "a new leader has the periods")


def bulk(mid: int, chance: random.Random) -> dict[str, object]:
    """At this age the site has little mail a day, so what a lower limit would delete waits for an administrator."""
    old_ms = (START_S - 300 * DAY_S) * 1000
    return {"serial": "BULK", "mid": mid, "revision": old_ms, "start_ms": old_ms, "last_ms": old_ms,
            "disposition": "delivered", "complete": True,
            "verdicts": [f"Custom Log Entry: {base64.b85encode(chance.randbytes(190)).decode()}" for _ in range(30)]}


@pytest.mark.older_releases
def test_triage_at_a_full_store_after_an_upgrade(world: World) -> None:
    """Such a store is not indexed again, but a triage needs no key of level 7."""
    current, world.build = world.build, release_build("0.6.0")
    cluster = Cluster(world, 1, store_size_max_mib=256)
    cluster.form()
    node, chance = cluster.nodes[0], random.Random(1)
    wait_for("0.6.0 has its level", lambda: node.status()["level"] == 6, 30, PASSING)
    Feed(node).mail("MX", lines(1, "ann", "MID 1 Message-ID '<1@mail.example>'\n" + DELIVERED))
    for first in range(1, 11_000, 50):
        node.call("records.submit", {"records": [bulk(mid, chance) for mid in range(first, first + 50)]})
    node.stop()
    world.build, node.binary = current, os.path.join(current, "server", "musterd")
    node.settings["store_size_max_mib"] = 64
    node.start()
    wait_for("the indexing waits", lambda: "older records wait to be indexed" in node.tail(200))
    triage = node.call("report.triage", {"mails": [{"message_id": "<1@mail.example>", "links": [LINK]}]})
    assert (triage["found"], triage["freshness"].get("reindexing", False)) == (True, False)
    plan = node.call("case.plan", {"search": triage["search"], "observables": triage["observables"],
                                   "message": triage["message"]}, 60)
    assert plan["wave"]["message_count"] == 1
    assert "indexing older records" not in node.tail(200).rpartition('"started"')[2]


def test_expired_mail_leaves_the_raft_log(world: World) -> None:
    """A few messages are far too little for a cut by size."""
    cluster = Cluster(world, 3, **STEADY)
    clocks = [Clock(node) for node in cluster.nodes]
    cluster.form()

    def holders() -> list[str]:
        return [node.name for node in cluster.nodes if any(
            b"Your biopsy" in read_expanded(str(path)) for path in pathlib.Path(node.data).rglob("*")
            if path.suffix in (".wal", ".spare"))]
    Feed(cluster.leader()).mail("MX", lines(1, "ann", DELIVERED, subject="Your biopsy"))
    wait_for("every log has the subject", lambda: len(holders()) == 3)
    cluster.leader().muster("retention", "set", "mail", "1", "--yes")
    wait_kept(cluster, mail=0, web=0, blocked=0)
    for clock in clocks:
        clock.shift(0, DAY_S)
    mids = itertools.count(2)

    def is_cut() -> bool:
        submit_mail(cluster, next(mids), 1, 0)
        return not holders()
    wait_for("no log has the subject", is_cut, 30, PASSING)
    count = counted(cluster, "mail")
    for node in cluster.nodes:
        node.kill()
    for node in cluster.nodes:
        node.start()
    check_equal("messages after a restart", counted(cluster, "mail"), count)
