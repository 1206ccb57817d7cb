"""What the cluster holds is answered from the cluster, whatever its documents say.

SPDX-License-Identifier: Apache-2.0
"""
import base64
import csv
import itertools
import json
import pathlib
import subprocess
from typing import Any

from archived import Archive, count_stored
from checking import FEBRUARY, JANUARY, MARCH, NOW, Clock, keep, start, wait_stored
from front import Answer, Request
from overlapping import refuse_writes
from reading import DAY, ask_whole, mids, search
from writing import head, message, submit, tail
from testenv.cluster import STEADY, Cluster, World
from testenv.wait import check, check_equal, wait_for

# The archive alone has the first. The others are a late import, and lie between them.
DELETED, SENT, UNSENT = range(1000, 4000, 100), range(11000, 14000), range(21000, 21600)
ENDED = range(5000, 5520)
PERIOD = {"from_ms": FEBRUARY, "until_ms": FEBRUARY + DAY - 1}


def time_of(mid: int) -> int:
    return FEBRUARY + mid % 10000 * 1000 + mid // 10000


def submit_old(cluster: Cluster, numbers: range) -> None:
    submit(cluster, [message(mid, time_of(mid), sender="eve@example.net") for mid in numbers])


def feed_requests(cluster: Cluster) -> None:
    """600 blocked ones, and 20 others between them."""
    log = pathlib.Path(cluster.world.directory, "access")
    rows = [("TCP_MISS/200", "DEFAULT_CASE_12") if i % 31 == 30 else ("TCP_DENIED/403", "BLOCK_WEBCAT_12")
            for i in range(620)]
    log.write_text("".join(
        f"{MARCH // 1000 + i}.000 97 10.0.0.7 {result} 8187 GET http://site.example/{i} - DIRECT/site.example "
        f"text/plain {decision}-Policy-Identity-NONE-NONE-NONE-DefaultGroup <IW_comp,6.9,-,\"-\",-,-,-,-> -\n"
        for i, (result, decision) in enumerate(rows)))
    subprocess.run([cluster.world.program("muster-feed"), "--socket", cluster.leader().socket, "--serial", "W", log],
                   check=True, capture_output=True, timeout=120, env=cluster.world.environment())


def replace(archive: Archive, hits: list[dict[str, Any]]) -> None:
    """Each third gets another id. No count changes."""
    lines = []
    for i, hit in enumerate(hits):
        place = {"_index": hit["_index"], "_id": hit["_id"]}
        lines += [{"delete": place}, {"index": {**place, "_id": f"copy{i}"} if i % 3 == 0 else place}, hit["_source"]]
    body = "".join(json.dumps(line) + "\n" for line in lines).encode()
    answer = archive.front.forward(Request("POST", "/_bulk?refresh=true", body))
    check(answer and not json.loads(answer[1])["errors"], "the documents are replaced")


def change_mail(archive: Archive) -> None:
    """Keys and stored revisions get another sender."""
    hits = archive.search({"terms": {"muster.keys.mid": [str(mid) for mid in SENT]}})
    hits = json.loads(json.dumps(hits).replace("eve@", "mal@"))
    for hit in hits:
        own = hit["_source"]["muster"]
        stored = base64.urlsafe_b64decode(own["stored"] + "==").replace(b"eve@", b"mal@")
        own.update({"class": "spam", "stored": base64.urlsafe_b64encode(stored).decode().rstrip("=")})
    replace(archive, hits)


def count(cluster: Cluster, text: str) -> int:
    return ask_whole(cluster, "report.count", {"key": "query", "value": text})["count"]


def check_mail(cluster: Cluster) -> None:
    expected = sorted([*DELETED, *SENT, *UNSENT], key=time_of, reverse=True)
    total, asked = len(expected), {"key": "sender", "value": "eve@example.net"}
    check_equal("counts", [count(cluster, f"sender:{name}@example.net") for name in ("eve", "mal")], [total, 0])
    rows = search(cluster, **asked)
    check_equal("the list", mids(rows), expected)
    check_equal("archived", mids([row for row in rows if row["fate"] == "archived"]), list(DELETED)[::-1])
    check(not search(cluster, key="sender", value="mal@example.net"), "what only a document says is not found")
    shown = ask_whole(cluster, "records.show", {"mid": SENT[0]})["records"]
    check_equal("show", [row["record"]["sender"] for row in shown], ["eve@example.net"])
    (step,) = ask_whole(cluster, "report.flow", {**PERIOD, "step": "day"})["steps"]
    check_equal("the flow", (step["clean"], step.get("spam", 0)), (total, 0))
    top = ask_whole(cluster, "report.top", {**PERIOD, "kind": "sender"})
    check_equal("the top list", [(row["value"], row["messages"]) for row in top["values"]], [(asked["value"], total)])
    wait_for("affected", lambda: ask_whole(cluster, "report.affected", {"search": asked})["messages"] == total, 120)
    case = cluster.call("case.new", {"observables": [{"type": "email", "value": asked["value"]}]})["case"]["id"]
    wait_for("the case", lambda: cluster.call("case.show", {"case": case})["observables"][0]["messages"] == total, 120)
    text = cluster.leader().muster("records", "search", *asked.values(), "-o", "csv", "--limit", "all")
    check_equal("the CSV file", [int(row["mid"]) for row in csv.DictReader(text.lower().splitlines())], expected)


def check_requests(cluster: Cluster, archive: Archive) -> None:
    """The documents of the blocked ones come to look like those that the cluster has deleted."""
    check_equal("requests", count(cluster, "class:web"), 620)
    allowed = archive.search({"term": {"event.action": "allowed"}})[0]["_source"]["muster"]["keys"]
    hits = archive.search({"term": {"event.action": "blocked"}})
    for hit in hits:
        hit["_source"]["muster"]["keys"] = allowed
    replace(archive, hits)
    check_equal("changed requests", [count(cluster, "class:web"), count(cluster, "class:web result:dropped"),
                                     len(search(cluster, key="class", value="web"))], [620, 600, 620])


def check_parts(cluster: Cluster) -> None:
    """The cluster has only the start of message 1, which was read again, and only the ends of ENDED."""
    rows = search(cluster, key="query", value="mid:1 or mid:5000")
    check_equal("whole messages", [(row["record"]["sender"], row["record"]["disposition"]) for row in rows],
                [("ann@example.org", "delivered")] * 2)
    check_equal("held", count(cluster, "result:quarantined"), 0)
    steps = ask_whole(cluster, "report.flow", {"from_ms": MARCH, "until_ms": NOW, "step": "day"})["steps"]
    check_equal("each counts once", sum(step.get("clean", 0) for step in steps), 1 + len(ENDED))


def senders(first: int, side: str) -> list[dict[str, Any]]:
    """Sixty have three messages on one side. The one with two on each side has most."""
    names = [f"{side}{i}" for i in range(60)] * 3 + ["both"] * 2
    return [message(first + i, FEBRUARY + 2 * DAY, sender=f"{name}@example.com") for i, name in enumerate(names)]


def circulars(first: int) -> list[dict[str, Any]]:
    """2,100 recipients have one message each."""
    return [message(6000 + first + i, JANUARY, recipient_count=30,
                    recipients=[f"{first + i}-{number}@example.com" for number in range(30)]) for i in range(70)]


def check_sum_of_lists(cluster: Cluster) -> None:
    top = ask_whole(cluster, "report.top", {"from_ms": FEBRUARY + DAY, "until_ms": MARCH, "kind": "sender", "limit": 1})
    rows = [(row["value"], row["messages"]) for row in top["values"]]
    check_equal("the first row, and its proof", (rows, top.get("exact")), ([("both@example.com", 4)], True))


def check_large_import(cluster: Cluster, archive: Archive) -> None:
    """Also, 100 of the deleted senders() are read again."""
    more = range(30000, 50100)
    submit(cluster, [message(mid, FEBRUARY + 3 * DAY + mid, sender="eve@example.net") for mid in more] +
           senders(100, "deleted")[:100])
    answer = cluster.call("report.count", {"key": "sender", "value": "eve@example.net"})
    check(answer["freshness"].get("missing"), f"too many to look up: {answer}")
    check_equal("the cluster alone answers", answer["count"], len(SENT) + len(UNSENT) + len(more))
    archive.front.fault = archive.front.forward
    archive.wait_complete()
    period = {"from_ms": FEBRUARY + 2 * DAY, "until_ms": NOW}
    days = [step.get("clean", 0) for step in ask_whole(cluster, "report.flow", {**period, "step": "day"})["steps"]]
    check_equal("once it is sent", [*days[:2], sum(days[2:])], [2 * 182, len(more), 1 + len(ENDED)])
    top = ask_whole(cluster, "report.top", {**period, "kind": "sender", "limit": 3})
    check_equal("its top list", ([row["messages"] for row in top["values"]], top.get("exact")),
                ([len(more), 1 + len(ENDED), 4], True))


def check_flat_list(cluster: Cluster) -> None:
    period = {"from_ms": JANUARY, "until_ms": FEBRUARY - 1}
    top = ask_whole(cluster, "report.top", {**period, "kind": "recipient", "limit": 1})
    check_equal("equal counts", (top["values"][0]["value"], top.get("exact")), ("100-0@example.com", True))


def play(world: World, ports: list[int]) -> None:
    Clock(world, NOW // 1000)
    cluster, archive = start(world, ports)
    archive.enable(cluster.leader())
    submit_old(cluster, DELETED)
    submit(cluster, [head(1, MARCH + DAY), tail(1, MARCH + DAY + 1000), *senders(100, "deleted"), *circulars(100),
                     *(head(mid, MARCH + 10 * DAY) for mid in ENDED)])
    feed_requests(cluster)
    cluster.leader().muster("retention", "set", "blocked", "forever")
    keep(cluster, 7)
    cluster.leader().muster("retention", "set", "web", "3", "--yes")
    wait_stored(cluster, 600)
    submit_old(cluster, SENT)
    submit(cluster, circulars(200))
    submit(cluster, [head(1, MARCH + DAY), *(tail(mid, NOW - DAY) for mid in ENDED), *senders(300, "held")])
    archive.wait_complete()
    refuse_writes(archive)
    change_mail(archive)
    submit_old(cluster, UNSENT)
    check_mail(cluster)
    check_requests(cluster, archive)
    check_parts(cluster)
    check_sum_of_lists(cluster)
    check_flat_list(cluster)
    check_large_import(cluster, archive)


def play_deleting(world: World, ports: list[int]) -> None:
    """At records_max, each try of a read meets a deletion. Message 999 starts in the oldest hour, and ends after it."""
    Clock(world, NOW // 1000)
    cluster = Cluster(world, 1, records_max=1000, **STEADY)
    cluster.form()
    archive = Archive(cluster, ports[:1])
    archive.enable(cluster.leader())
    submit(cluster, [*(message(mid, MARCH + mid * 10000) for mid in range(1, 999)),
                     head(999, MARCH + 3000000), tail(999, MARCH + DAY)])
    numbers = itertools.count(1000)

    def displace() -> None:
        submit(cluster, [message(next(numbers), NOW, sender="new@example.org")])
        wait_for("one is deleted", lambda: count_stored(cluster) == 1000, 120, poll_s=0.1)

    def answer(request: Request) -> Answer:
        if "_search" in request.path and b"ann@" in request.body and b"event.end" not in request.body:
            displace()
        return archive.front.forward(request)

    displace()
    archive.front.fault = answer
    asked = {"key": "sender", "value": "ann@example.org"}
    wait_for("a whole count", lambda: "missing" not in cluster.call("report.count", asked)["freshness"], 60)
    check_equal("the count", ask_whole(cluster, "report.count", asked)["count"], 999)
    check_equal("the list", sorted(mids(search(cluster, **asked))), list(range(1, 1000)))
