"""Reading from the archive: what the cluster has deleted is still found, once, or the answer says what is missing.

SPDX-License-Identifier: Apache-2.0
"""
import contextlib
import json
import threading
import time
import urllib.parse
from typing import Any

from archived import Archive, count_stored
from opensearch import ask
from writing import head, message, submit, tail
from testenv.cluster import STEADY, Cluster, World
from testenv.wait import Failure, check, wait_for

DAY = 86400000
NOW = int(time.time()) * 1000
OLD = NOW - 40 * DAY
ODD_NAMES = ['a"}}]}.pdf', "*", "a*.pdf", "a\\u0022.pdf", "x OR _exists_:email", "/.*/", "{{a}}", "請求書.pdf"]


def ask_whole(cluster: Cluster, method: str, params: dict[str, Any]) -> dict[str, Any]:
    """Again if OpenSearch was too slow to answer or to start a new index, as it can be on a busy machine."""
    def answered() -> dict[str, Any] | None:
        answer = cluster.call(method, params)
        reason = answer["freshness"].get("missing", {}).get("reason", "")
        check(not reason or "time" in reason or "yet" in reason or "shards unavailable" in reason,
              f"{method} {params}: {reason}")
        return None if reason else answer
    return wait_for(f"{method} is answered whole", answered, 120)


def search(cluster: Cluster, limit: int = 1000, **params: Any) -> list[dict[str, Any]]:
    rows: list[dict[str, Any]] = []
    while True:
        page = ask_whole(cluster, "records.search", {"limit": limit, **params})
        rows += page.get("records", [])
        if not page.get("more"):
            return rows
        params.update(before_sequence=page["next"], before_time_ms=page["next_time_ms"])


def mids(rows: list[dict[str, Any]]) -> list[int]:
    return [row["record"]["mid"] for row in rows]


def fill(cluster: Cluster, archive: Archive) -> None:
    """MIDs 1 to 120 are old, and 121 to 130 new; each three have one time. Nothing is deleted while the archive is
    away."""
    archive.enable(cluster.leader())
    archive.front.fault = lambda _: None
    submit(cluster, [message(mid, (OLD if mid <= 120 else NOW - DAY) + mid // 3 * 1000, sender="list@example.org",
                             subject="even" if mid % 2 == 0 else "odd one") for mid in range(1, 131)])
    submit(cluster, [head(200, OLD, subject="held")])
    submit(cluster, [message(300 + i, OLD, attachments=[{"name": name}]) for i, name in enumerate(ODD_NAMES)])
    news = {"sender": "news@wave.test", "recipient_count": 300}
    submit(cluster, [message(401, OLD, **news, recipients=[f"s{i}@corp.test" for i in range(100)], cut=True,
                             observables=[{"type": "domain", "value": "linked.test"}]),
                     message(403, OLD, sender="prvs=0123abcdef=bill@mx.shop.test",
                             observables=[{"type": "url", "value": "https://outer.test/"}],
                             **{"from": "Boss <boss@header.test>"}),
                     message(402, OLD, **news, disposition="split",
                             relations=[{"relation": "rewritten_as", "mid": 401}])])
    cluster.leader().muster("retention", "set", "mail", "7", "--yes")
    wait_for("the failure is told", lambda: archive.status().get("error"))
    check(count_stored(cluster) == 134 + len(ODD_NAMES), "nothing is deleted before it is archived")
    archive.front.fault = archive.front.forward
    wait_for("the old records are deleted", lambda: count_stored(cluster) == 10)


def check_pages(cluster: Cluster, _archive: Archive) -> None:
    everything = list(range(130, 0, -1))
    for limit in (1000, 10, 7):
        found = mids(search(cluster, limit, key="sender", value="list@example.org"))
        check(found == everything, f"pages of {limit}: {found}")
    for text, expected in (("from:list -subject:even", everything[1::2]),
                           ('from:list subject:"odd one"', everything[1::2]),
                           ("mid:3 or mid:125 or mid:77", [125, 77, 3])):
        check(mids(search(cluster, key="query", value=text)) == expected, text)
        count = ask_whole(cluster, "report.count", {"key": "query", "value": text})["count"]
        check(count == len(expected), f"{text}: {count}")
    said = cluster.leader().muster("-o", "json", "records", "search", "sender", "list@example.org", "--before", "50")
    check(mids(json.loads(said)["records"]) == list(range(49, 0, -1)), "a page begins at a sequence alone")
    check_shares(cluster)


def check_shares(cluster: Cluster) -> None:
    """Of the 130 messages, the archive has 120."""
    top = ask_whole(cluster, "report.top", {"kind": "sender", "from_ms": OLD - DAY, "until_ms": NOW,
                                            "search": {"key": "query", "value": "from:list subject:even"}})
    check([(row["messages"], row.get("total")) for row in top["values"]] == [(65, 130)], f"{top}")


def check_text(cluster: Cluster, _archive: Archive) -> None:
    for i, name in enumerate(ODD_NAMES):
        if name != "*":
            check(mids(search(cluster, key="file", value=name)) == [300 + i], f"{name} is compared as it is")


def check_large_case(cluster: Cluster, _archive: Archive) -> None:
    """OpenSearch takes 1,024 clauses in a query, and each address counts as sender and as From header."""
    addresses = [f"nobody{number}@example.org" for number in range(499)] + ["list@example.org"]
    case = cluster.call("case.new", {})["case"]
    for first in range(0, len(addresses), 100):
        observables = [{"type": "email", "value": one} for one in addresses[first:first + 100]]
        cluster.call("case.add", {"case": case["id"], "observables": observables})
    asked = {"case_id": case["id"], "search": {"until_ms": OLD}}
    wait_for("its two oldest messages are found", lambda: ask_whole(cluster, "report.affected", asked)["messages"] == 2)
    observables = [{"type": "email", "value": one} for one in ("boss@header.test", "list@example.org")]
    small = {"case": cluster.call("case.new", {"observables": observables})["case"]["id"]}
    wait_for("a From header counts", lambda: [
        one["messages"] for one in cluster.call("case.show", small)["observables"]] == [1, 130])


def check_mailings(cluster: Cluster, archive: Archive) -> None:
    """MID 401 has more recipients than are stored, and is the copy of MID 402."""
    def lacks(text: str) -> set[bool]:
        return {ask_whole(cluster, method, {"key": "query", "value": text})["freshness"].get("recipients_cut", False)
                for method in ("records.search", "report.count")}

    def check_notes(written_by: str) -> None:
        told = [lacks(text) for text in ("to:last@far.test", "to:last@far.test mid:3", "mid:401")]
        check(told == [{True}, {False}, {False}], f"the notes for documents of {written_by}: {told}")
        check(lacks("to:last from:linked.test") == lacks("to:last from:other.test"), f"{written_by}: a link is told")
        for text, code in (("url:https://inner.test/", "archive_lacks_field"), ("url:https://inner.test/ mid:3", ""),
                           ("sender:joe@mx.shop.test", "archive_lacks_field"), ("sender:joe@wave.test", "")):
            notes = ask_whole(cluster, "report.count", {"key": "query", "value": text})["freshness"].get("notes", [])
            check([one["code"] for one in notes] == ([code] if code and written_by == "0.3.0" else []),
                  f"{written_by}: {text}: {notes}")
        for text, expected in (("from:wave.test", [401, 402]), ("to:corp.test", [401]), ("from:linked.test", []),
                               ("from:shop.test or to:corp.test", [401, 403])):
            check(sorted(mids(search(cluster, key="query", value=text))) == expected, f"{written_by}: {text}")

    for text in ("sender:news@wave.test", "sender:new"):
        count = ask_whole(cluster, "report.count", {"key": "query", "value": text})
        check((count["count"], count.get("uncounted")) == (2, 1), f"{text}: {count}")
    case = cluster.call("case.new", {"observables": [{"type": "domain", "value": "wave.test"}]})["case"]

    def is_counted() -> bool:
        shown = cluster.call("case.show", {"case": case["id"]})
        (row,) = shown["observables"]
        return (row["messages"], row.get("uncounted"), shown["freshness"].get("recipients_cut")) == (2, 1, True)

    wait_for("the case counts alike, and has the note", is_counted)
    check_notes("this release")
    for hit in archive.search({"terms": {"muster.keys.mid": ["3", "401", "403"]}}):
        own = hit["_source"]["muster"]
        del own["key_level"], own["key_level_5"], own["key_level_6"]
        own["keys"].pop("recipient_domain", None)
        own["keys"]["mailbox"] = [one for one in own["keys"]["mailbox"] if "@" not in one]
        own["keys"]["recipient"] = [one for one in own["keys"].get("recipient", []) if "@" in one]
        ask(archive.port, "PUT", f"/{hit['_index']}/_doc/{urllib.parse.quote(hit['_id'], '')}?refresh", hit["_source"])
    check_notes("0.3.0")


def check_late_part(cluster: Cluster, archive: Archive) -> None:
    """The release comes after the cluster has deleted the start of its message."""
    submit(cluster, [tail(200, NOW)])
    rows = [row for row in search(cluster, key="recipient", value="bob@example.com") if row["record"]["mid"] == 200]
    archive.wait_complete()
    rows += search(cluster, key="mid", value="200") + ask_whole(cluster, "records.show", {"mid": 200})["records"]
    check([(row["record"]["subject"], row["record"]["start_ms"]) for row in rows] == [("held", OLD)] * 3, f"{rows}")
    check(rows[1]["record"]["disposition"] == rows[2]["record"]["disposition"] == "delivered", f"{rows}")
    check([one["disposition"] for one in rows[2]["history"]] == ["quarantined"], f"{rows[2]}")
    check(ask_whole(cluster, "report.count", {"key": "mid", "value": "200"})["count"] == 1, "it counts once")
    check(len(archive.search({"term": {"email.local_id": "200"}})) == 1, "it is one document")
    submit(cluster, [head(200, OLD, subject="held")])
    archive.wait_complete()
    (hit,) = archive.search({"term": {"email.local_id": "200"}})
    check(hit["_source"]["event"]["action"] == "delivered", "a log that is fed again takes nothing back")


def check_scans(cluster: Cluster, archive: Archive) -> None:
    """Scans in other zones are archived before their messages, and after them."""
    hours = {501: -9, 502: 9, 503: -9, 504: 9}

    def scans(*chosen: int) -> list[dict[str, Any]]:
        times = {mid: OLD - 3 * DAY + hours[mid] * 3600000 for mid in chosen}
        return [{"serial": "S1", "mid": mid, "revision": at_ms - 60000, "start_ms": at_ms, "last_ms": at_ms,
                 "complete": False, "disposition": "pending", "supplement": True, "attachments": [{"name": "zone.exe"}]}
                for mid, at_ms in times.items()]

    for records in (scans(501, 502), [message(mid, OLD - 3 * DAY) for mid in hours], scans(503, 504)):
        submit(cluster, records)
        archive.wait_complete()
    asked = {"key": "query", "value": "file:zone.exe"}
    rows = sorted((row["record"]["mid"], row["record"]["start_ms"]) for row in search(cluster, **asked))
    check(rows == [(mid, OLD - 3 * DAY) for mid in hours], f"each has its scan and its own time: {rows}")
    check(ask_whole(cluster, "report.count", asked)["count"] == len(hours), "each counts once")
    submit(cluster, [{**scans(501)[0], "mid": 7, "start_ms": OLD, "last_ms": OLD, "revision": OLD - 60000}])
    count = ask_whole(cluster, "report.count", asked)
    check(not count["freshness"].get("lone_scans"), f"a scan of archived mail is not alone: {count}")
    check(len(archive.search({"terms": {"email.local_id": list(hours)}})) == len(hours), "each is one document")


def check_releases(cluster: Cluster, archive: Archive) -> None:
    """Of 40 recipients, 35 have released spam. Its record lists 32 copies."""
    at_ms = OLD - 5 * DAY
    people = [f"r{rid}x@corp.test" for rid in range(40)]
    reason = "released from the spam quarantine"
    submit(cluster, [
        message(600, at_ms, disposition="quarantined", recipients=people, recipient_count=len(people),
                outcomes=[{"rid": rid, "recipient": one, "disposition": "split" if rid < 35 else "quarantined"}
                          for rid, one in enumerate(people)],
                relations=[{"relation": "rewritten_as", "mid": 601 + rid, "reason": reason} for rid in range(32)]),
        *(message(601 + rid, at_ms + 1000, recipients=[people[rid]],
                  relations=[{"relation": "rewritten_from", "mid": 600, "reason": reason}]) for rid in range(35))])
    archive.wait_complete()

    def is_deleted() -> bool:
        with contextlib.suppress(Failure):  # There may be nothing to confirm yet, or any more.
            cluster.leader().muster("retention", "confirm", "--yes")
        return count_stored(cluster, until_ms=at_ms + DAY) == 0

    wait_for("only the archive has them", is_deleted, 120, poll_s=0.5)

    def told(rid: int) -> list[int] | None:
        answer = cluster.call("delivery.search", {"to": people[rid], "since_ms": at_ms - DAY})
        return None if answer.get("incomplete") else [one["mid"] for one in answer["messages"]]

    wait_for("the help desk has whole answers", lambda: (told(34), told(39)) == ([635], [600]), 60, poll_s=0.5)


def check_not_stored(cluster: Cluster, _archive: Archive) -> None:
    """Only the archive has MID 5, and nothing has MID 999."""
    text = "tls_out:none from_domain:bank.example"
    answers = [ask_whole(cluster, "report.count", {"key": "query", "value": f"{text} mid:{mid}"}) for mid in (5, 999)]
    for gap in "lacks_tls_out", "lacks_from_domain":
        check([one["freshness"].get(gap, False) for one in answers] == [True, False], f"{gap}: {answers}")


def check_missing(cluster: Cluster) -> None:
    period = {"from_ms": OLD - DAY, "until_ms": NOW}
    asked = {"key": "sender", "value": "list@example.org", "since_ms": OLD - DAY}
    for method, params in (("records.search", asked), ("report.count", asked),
                           ("report.flow", {**period, "step": "day"}), ("report.top", {**period, "kind": "sender"})):
        answer = cluster.call(method, params)
        missing = answer["freshness"].get("missing", {})
        check((missing.get("since_ms"), missing.get("until_ms")) == (OLD - DAY, OLD + 40000), f"{method}: {missing}")
        check(answer.get("count", 10) == 10 and len(answer.get("records", [0] * 10)) == 10, f"{method}: {answer}")
    check(len(search(cluster, **{**asked, "since_ms": NOW - 2 * DAY})) == 10, "a recent period lacks nothing")
    said = cluster.leader().muster("records", "search", "sender", "list@example.org", expect=4)
    check("incomplete: " in said and said.count("list@example.org") == 10, said)
    said = cluster.leader().muster("records", "show", "5", expect=4)
    check("the archive cannot be asked" in said, said)


def check_failures(cluster: Cluster, archive: Archive) -> None:
    front, go = archive.front, threading.Event()
    partial = json.dumps({"timed_out": False, "_shards": {"total": 2, "successful": 1, "failed": 1},
                          "hits": {"hits": []}}).encode()
    for fault in (lambda _: None,
                  lambda request: (200, partial) if "_search" in request.path else front.forward(request),
                  lambda _: (200, b'{"cluster_uuid": "an empty one"}'),
                  lambda _: go.wait() and None):
        front.fault = fault
        check_missing(cluster)
    go.set()
    front.fault = front.forward


def check_starting_index(cluster: Cluster, archive: Archive) -> None:
    """While a new month's index starts, OpenSearch refuses every search."""
    front = archive.front
    refusals = [(503, b'{"error": {"type": "search_phase_execution_exception", "reason": "starting"}}')]
    front.fault = lambda request: (refusals.pop() if refusals and b"list@example.org" in request.body
                                   else front.forward(request))
    check(len(search(cluster, key="sender", value="list@example.org")) == 130 and not refusals, "it is asked again")
    front.fault = front.forward


def play(world: World, ports: list[int]) -> None:
    cluster = Cluster(world, 1, log_level="info", **STEADY)
    cluster.form()
    archive = Archive(cluster, ports[:1])
    for step in (fill, check_pages, check_text, check_large_case, check_not_stored, check_mailings, check_late_part,
                 check_starting_index, check_failures, check_scans, check_releases):
        step(cluster, archive)
