"""Look-alike domains: the rule, the alert, clearing, the order of logs, a new leader and a restore.

SPDX-License-Identifier: Apache-2.0
"""
import itertools
import time

import pytest

from testenv.cluster import PASSING, STEADY, Cluster, Node, World
from testenv.feed import Feed
from testenv.log_lines import DELIVERED, lines, stamped
from testenv.page import make_people, password_of
from testenv.releases import PREVIOUS, release_build
from testenv.rpc import RpcError
from testenv.wait import Failure, contains, wait_for

NOW_MS, DAY_MS = int(time.time()) * 1000 - 60_000, 86_400_000
mids = itertools.count(1)


def mail(days: float, sender: str, to: str = "ann@larkfield.test", result: str = "delivered", **more: str) -> dict:
    at_ms, mid = NOW_MS - int(days * DAY_MS), next(mids)
    return {"serial": "MX", "mid": mid, "icid": mid, "revision": at_ms, "start_ms": at_ms, "last_ms": at_ms,
            "complete": True, "disposition": result, "sender": sender, "recipients": [to], "recipient_count": 1,
            "direction": "outgoing" if sender.endswith("@larkfield.test") else "incoming",
            "outcomes": [{"recipient": to, "disposition": result, "at_ms": at_ms}], **more}


def write(days: float, domain: str, result: str = "delivered") -> dict:
    return mail(days, "bob@larkfield.test", f"office@{domain}", result)


def found(node: Node, *records: dict) -> list[dict]:
    """What verdict:lookalike finds once these records have been dealt with."""
    if records:
        node.call("records.submit", {"records": list(records)})
    wait_for("the domains are settled", lambda: not node.call("domain.lookalikes").get("waiting"), 60, PASSING)
    return node.call("records.search", {"key": "query", "value": "verdict:lookalike"}).get("records", [])


def alerts(node: Node) -> list[str]:
    return [alert["what"] for alert in node.call("alert.list").get("alerts", [])]


def senders(node: Node, *records: dict) -> list[str]:
    return sorted(row["record"]["sender"] for row in found(node, *records))


def test_the_rule(node: Node) -> None:
    strong = {"aider.com": "reads like alder.com", "al.der.com": "reads like alder.com",
              "аldеr.com".encode("idna").decode(): "reads like alder.com",
              "novrartis.com": "is novartis.com with a letter added",
              "novatris.com": "is novartis.com with two letters swapped",
              "alder.net": "is alder.com with another ending", "alder-uk.com": "is alder.com with 'uk' added",
              "larkfield.de": "is larkfield.test with another ending"}
    weak = {"aldr.com": "is alder.com with a letter missing", "alder.de": "is alder.com with another ending",
            "older.com": "is alder.com with a letter changed"}
    honest = "news.alder.com", "alder.gov", "aldermen.com", "ymail.com", "depot25.com", "blrch.com", "rnaple.com"
    rows = found(node, *(write(20, one) for one in ("alder.com", "novartis.com", "gmail.com", "depot24.com")),
                 write(20, "maple.com", "bounced"), write(6, "birch.com"),
                 *(mail(0, f"x@{one}") for one in (*strong, *weak, *honest)))
    assert {row["lookalikes"][0]["what"]["text"] for row in rows} == {f"{a} {b}" for a, b in (strong | weak).items()}
    assert {row["class"] for row in rows} == {"clean"}
    assert sorted(one.split()[0] for one in alerts(node)) == sorted(strong)
    assert "a[i]der.com, a[l]der.com" in node.muster("delivery", "search", "x@aider.com")


def test_the_order_of_logs_does_not_matter(node: Node) -> None:
    assert found(node, mail(1, "x@aider.com"), write(0.5, "aider.com"), mail(0, "x@alder.com")) == []
    assert found(node, write(45, "birch.com")) == []
    assert [row["record"]["sender"] for row in found(node, write(40, "alder.com"))] == ["x@aider.com"]
    assert len(alerts(node)) == 1
    assert (found(node, mail(50, "x@aider.com")), alerts(node)) == ([], [])


def test_a_review_covers_what_an_earlier_leader_has_seen(node: Node) -> None:
    assert found(node, mail(1, "x@aider.com"), mail(30, "x@rnaple.com")) == []
    node.stop()
    node.start()
    wait_for("the node leads again", lambda: node.call("domain.lookalikes") is not None, 30, PASSING)
    assert senders(node, write(20, "birch.com")) == []
    assert senders(node, write(19, "alder.com")) == ["x@aider.com"]
    assert senders(node, write(50, "maple.com")) == ["x@aider.com", "x@rnaple.com"]


def test_one_alert_and_a_clearing_outlast_the_leader(world: World) -> None:
    cluster = Cluster(world, 3, **STEADY)
    cluster.form()
    node = cluster.leader()
    assert len(found(node, write(20, "alder.com"), mail(2, "x@alder.com", reply_to="aider.com"))) == 1
    node.muster("alert", "done", "1")
    assert (len(found(node, mail(1, "x@aider.com"))), alerts(node)) == (2, [])
    found(node, write(0.5, "aider.com"), mail(0, "x@alder.net"))
    assert alerts(node) == ["aider.com reads like alder.com, and bob@larkfield.test wrote to it (1 message)",
                            "alder.net is alder.com with another ending, and has written to ann@larkfield.test"
                            " (1 message)"]
    node.muster("domain", "clear", "Aider.com")
    assert "lookalike_clear" in str(node.call("audit.list", {"limit": 1000}))
    node.muster("cluster", "transfer", cluster.followers()[0].name)
    node = cluster.leader()
    assert (len(found(node, mail(0, "x@aider.com"), mail(0, "x@alder.net"))), len(alerts(node))) == (2, 1)
    node.muster("domain", "clear", "aider.com", "--undo")
    assert len(found(node)) == 5
    assert [alert["number"] for alert in node.call("alert.list")["alerts"]] == [1, 2]
    assert "a[i]der.com" in node.muster("domain", "lookalikes")


def test_a_restore_keeps_partners_clearings_and_alerts(world: World) -> None:
    cluster = Cluster(world, 1, **STEADY)
    cluster.form()
    node, path, key = cluster.leader(), f"{world.directory}/backup", f"{world.directory}/key"
    found(node, write(20, "alder.com"), mail(1, "x@aider.com"), mail(1, "x@alder.net"))
    node.muster("domain", "clear", "alder.net")
    node.muster("alert", "done", "1", "2")
    node.muster("cluster", "recovery-key", key)
    node.muster("backup", "save", path)
    node.stop()
    heir = Node(world, "heir", cluster.cloud)
    cluster.nodes = [heir]
    heir.start_alone()
    heir.muster("backup", "restore", path, "--recovery-key-file", key, "--yes")
    wait_for("it is paused", lambda: heir.call("cluster.resume", {"trial": True})["was_paused"], 60, PASSING)
    heir.muster("cluster", "resume", "--yes")
    rows = found(heir, mail(0, "x@aider.com"), mail(0, "x@alder.net"), mail(0, "x@a1der.com"))
    assert sorted(row["record"]["sender"] for row in rows) == ["x@a1der.com", "x@aider.com", "x@aider.com"]
    assert [one.split()[0] for one in alerts(heir)] == ["a1der.com"]


def test_spellings_and_their_marks(node: Node) -> None:
    sharp = "xn--" + "meißner".encode("punycode").decode() + ".de"
    node.muster("domain", "set", "us.oakhurst.com")
    rows = found(node, *(write(20, one) for one in ("meissner.de", "novartis.com", "kestrel-marine.com")),
                 *(mail(0, f"x@{one}") for one in (sharp, "novatris.com", "kestrelmarine.farm", "us-oakhurst.com",
                                                   "us.0akhurst.com")))
    assert sorted((one["marked"], one["imitated_marked"]) for row in rows for one in row["lookalikes"]) == [
        ("[0]akhurst.com", "[o]akhurst.com"), ("kestrelmarine.[farm]", "kestrel[-]marine.[com]"),
        ("mei[ß]ner.de", "mei[ss]ner.de"), ("nova[tr]is.com", "nova[rt]is.com"),
        ("us[-]oakhurst.com", "us[.]oakhurst.com")]
    contains(node.muster("alert", "list"), "mei[ß]ner.de")
    contains(node.muster("domain", "clear", "us.0akhurst.com"), "0akhurst.com is cleared")
    assert "x@us.0akhurst.com" not in senders(node)


def test_each_address_of_reply_to_is_judged(node: Node) -> None:
    assert senders(node, write(20, "alder.com"), mail(0, "a@gmail.com", reply_to="ceo@aider.com, ceo@gmail.com"),
                   mail(0, "b@gmail.com", reply_to='"Lee, Al" <al@a1der.com>, Al <al@gmail.com>'),
                   mail(0, "c@gmail.com", reply_to='"not al@aider.com, but" <al@gmail.com>')) == [
        "a@gmail.com", "b@gmail.com"]


def test_a_strong_match_outlasts_30_days(node: Node) -> None:
    assert (len(found(node, write(90, "alder.com"), mail(31, "x@aider.com"), mail(31, "x@aldr.com"))),
            alerts(node)) == (2, [])
    assert senders(node, mail(0.2, "y@aider.com"), mail(0.2, "y@aldr.com"), write(0.1, "aider.com")) == [
        "x@aider.com", "x@aldr.com", "y@aider.com"]
    assert alerts(node) == ["aider.com reads like alder.com, and bob@larkfield.test wrote to it (1 message)"]


def test_mail_that_did_not_arrive(node: Node) -> None:
    """The typing errors are no replies, and neither make a domain known nor raise an alert."""
    held = mail(1, "x@aider.com", result="quarantined")
    found(node, write(20, "alder.com"), write(40, "aider.com", "bounced"), write(2, "aider.com", "bounced"),
          write(1, "a1der.com", "bounced"), held)
    assert alerts(node) == ["aider.com reads like alder.com, and its mail to ann@larkfield.test was not delivered"
                            " so far (1 message)"]
    found(node, mail(0.9, "x@aider.com") | {key: held[key] for key in ("mid", "icid", "start_ms")})
    assert alerts(node) == ["aider.com reads like alder.com, and has written to ann@larkfield.test (1 message)"]
    found(node, write(0.1, "aider.com", "bounced"))
    assert alerts(node) == ["aider.com reads like alder.com, and bob@larkfield.test wrote to it (1 message)"]


def test_triage_counts_a_reply_to_any_address_of_the_domain(node: Node) -> None:
    found(node, write(20, "alder.com"), mail(1, "ap@aider.com", subject="New bank details"),
          mail(0.5, "bob@larkfield.test", "AP@Pay.AIDER.COM"), mail(0.5, "cy@larkfield.test", "ap@aider.com"))
    answer = node.call("report.triage", {"mails": [{"sender": "ap@aider.com", "subject": "New bank details"}]})
    [replied] = [one for one in answer["lists"] if one["list"] == "replied"]
    assert sorted((row["person"], row["count"]) for row in replied["rows"]) == [
        ("bob@larkfield.test", 1), ("cy@larkfield.test", 1)]


def test_a_domain_with_much_mail_is_summed_rightly(node: Node) -> None:
    """The sums of its older mail are kept from turn to turn, and late mail may lie among that."""
    def told(*records: dict) -> tuple[int, int, list[str]]:
        found(node, *records)
        (alert,) = node.call("alert.list")["alerts"]
        marked = node.call("report.count", {"key": "query", "value": "verdict:lookalike"})["count"]
        return alert["count"], marked, sorted(alert["people"])
    ann, eve = "ann@larkfield.test", "eve@larkfield.test"
    assert told(write(60, "alder.com"), *(mail(3 - i / 100, "x@aider.com") for i in range(80))) == (80, 80, [ann])
    assert told(mail(1, "x@aider.com")) == (81, 81, [ann])
    assert told(mail(0.9, "x@aider.com")) == (82, 82, [ann])
    assert told(mail(2.955, "x@aider.com", eve)) == (83, 83, [ann, eve])
    assert told(mail(0.8, "x@aider.com")) == (84, 84, [ann, eve])
    assert told(mail(0.7, "x@aider.com")) == (85, 85, [ann, eve])
    node.muster("domain", "clear", "aider.com")
    assert found(node) == []


def test_a_flood_hides_no_reply(world: World, node: Node) -> None:
    def notices() -> str:
        return world.muster(node, "notify", "once", "--delay=0", "--alone", f"--state-file={world.directory}/told")[1]
    found(node, write(60, "alder.com"), mail(2, "x@aider.com"))
    contains(notices(), "has written to")
    found(node, *(mail(1, f"x@larkfield-{a}{b}x.com") for a in "abcdefghijk" for b in "abcdefghij"))
    listed = node.call("alert.list")
    shared = listed["alerts"][0]
    assert (listed["open"], shared["count"], shared["search"]) == (101, 11, "verdict:lookalike")
    contains(shared["what"], "further look-alike domains")
    assert "wrote to it" not in notices()
    found(node, mail(0.5, "x@a1der.com"), mail(0.5, "x@alder.net"))
    node.muster("domain", "clear", "alder.net")
    found(node, write(0, "a1der.com"), write(0, "aider.com"))
    assert node.call("alert.list")["open"] == 102
    assert sorted(one.split()[0] for one in alerts(node)[:2]) == ["a1der.com", "aider.com"]
    assert notices().count("bob@larkfield.test wrote to it") == 2


def test_an_undo_takes_back_the_first_appearance(node: Node) -> None:
    def read(days: int) -> None:
        reply = lines(2, "x", "MID 2 matched all recipients for per-recipient policy DEFAULT in the outbound table\n"
                      + DELIVERED, "bob@corp.example").replace("x@corp.example", "x@aider.com")
        at_s = NOW_MS // 1000 - days * 86400
        Feed(node).read("MX1", stamped(at_s, lines(1, "ann", DELIVERED, "x@aider.com")) + stamped(at_s + 9, reply))

    def undo() -> None:
        node.muster("records", "undo", "--serial", "MX1", "--stored-since", "1h", "--yes")
    found(node, write(60, "alder.com"))
    read(4)
    assert (senders(node), len(alerts(node))) == (["x@aider.com"], 1)
    undo()
    assert (senders(node), alerts(node), node.call("domain.lookalikes").get("domains", [])) == ([], [], [])
    read(365)
    assert (senders(node), alerts(node)) == ([], [])
    undo()
    read(4)
    assert senders(node) == ["x@aider.com"]
    assert alerts(node) == ["aider.com reads like alder.com, and bob@corp.example wrote to it (1 message)"]


def test_setting_the_own_domains_judges_the_stored_mail(node: Node) -> None:
    assert senders(node, mail(1, "x@larkfield.de"), mail(1, "x@oakhurts.com")) == ["x@larkfield.de"]
    node.muster("domain", "set", "mail.larkfield.de", "oakhurst.com")
    assert (senders(node), [one.split()[0] for one in alerts(node)]) == (["x@oakhurts.com"], ["oakhurts.com"])


def test_a_watch_counts_a_message_once(node: Node) -> None:
    found(node, write(20, "alder.com"))
    node.muster("watch", "add", "alike", "verdict:lookalike")
    found(node, mail(0, "x@aldr.com"))
    for undo in (), ("--undo",):
        node.muster("domain", "clear", "aldr.com", *undo)
        found(node)
    assert [alert["count"] for alert in node.call("alert.list")["alerts"]] == [1]


@pytest.mark.parametrize("everything, count", [(True, 3), (False, 1)])
def test_marks_send_no_sighting(world: World, everything: bool, count: int) -> None:
    """Three records are stored, of which one is a threat. Two messages get a mark, and lose it."""
    cluster = Cluster(world, 1, export_reports_s=0, **STEADY)
    cluster.form()
    node = cluster.leader()
    cluster.add_credentials()
    cluster.call("export.enable", {"all": everything})
    found(node, write(20, "alder.com"))
    Feed(node).read("MX1", stamped(NOW_MS // 1000, lines(1, "ann", DELIVERED, "x@aider.com") + lines(
        2, "ann", "MID 2 antivirus positive 'W'\n" + DELIVERED, "x@aider.com")))
    assert len(found(node)) == 2
    node.muster("domain", "clear", "aider.com")
    assert found(node) == []
    wait_for("all is sent", lambda: cluster.export()["pending"] == 0)
    export = cluster.export()
    assert (len(cluster.cloud.external_ids()), export["delivered"], export["not_selected"]) == (count, count, 7 - count)


@pytest.mark.previous_release
def test_an_upgrade_from_the_previous_release(world: World) -> None:
    """0.8.0 stores the mail. An upgraded node then leads two of 0.8.0, until those follow."""
    def search(text: str) -> dict:
        return node.call("records.search", {"key": "query", "value": text})

    def found_mids(text: str) -> list[int]:
        return [row["record"]["mid"] for row in search(text).get("records", [])]
    current, world.build = world.build, release_build(PREVIOUS)
    cluster = Cluster(world, 3, **STEADY)
    cluster.form()
    node, other = cluster.followers()
    old = [cluster.leader(), other]
    wait_for("the level", lambda: node.status()["level"] == 8, 60, PASSING)
    make_people(old[0])
    late = mail(1, "x@birch.com") | {"start_ms": NOW_MS - DAY_MS - 100 * 60_000}
    people = [f"u{number}@larkfield.test" for number in range(60)]
    wide = mail(1, "x@maple.com") | {"recipients": people, "recipient_count": 60, "outcomes": []}
    node.call("records.submit", {"records": [write(20, "alder.com"), mail(1, "x@aider.com"), late, wide,
                                             mail(1, "y@gmail.com", reply_to="a@a1der.com, a@gmail.com")]})
    world.build = current
    node.upgrade()
    wait_for("the upgraded node leads", lambda: cluster.leader() is node or not cluster.leader().muster(
        "cluster", "transfer", node.name), 60, (*PASSING, Failure))
    refusal = "Some members run a version that does not support this"
    code, out, err = world.muster(node, "domain", "lookalikes")
    assert (code != 0, out) == (True, "")
    contains(err, refusal, "Upgrade the members")
    own = {"session": node.call("session.open", {"name": "oscar", "password": password_of("oscar"),
                                                 "origin": "192.0.2.1"})["session"]}
    with pytest.raises(RpcError, match=refusal):
        node.call("factor.offer", own)
    assert search("verdict:lookalike")["freshness"].get("reindexing")
    for member in old:
        member.upgrade()
    wait_for("the level rises", lambda: node.status()["level"] == 9, 60, PASSING)
    wait_for("the index is whole", lambda: not search("verdict:lookalike")["freshness"].get("reindexing"), 60, PASSING)
    assert (found_mids("delay:30m"), found_mids("recipients:50")) == ([late["mid"]], [wide["mid"]])
    assert senders(node) == ["x@aider.com", "y@gmail.com"]
    assert node.call("domain.lookalikes")["partners"] == 1
    assert sorted(one.split()[0] for one in alerts(node)) == ["a1der.com", "aider.com"]
    assert node.call("factor.offer", own)["secret"]
