"""Writing to the archive: each message is one document in its latest state, whatever fails.

SPDX-License-Identifier: Apache-2.0
"""
import json
import os
import pathlib
import threading
from typing import Any

from archived import Archive
from front import PASSWORD, Answer, Front, Request, make_certificate
from opensearch import ask
from testenv.cluster import STEADY, Cluster, World
from testenv.wait import check, wait_for

MARCH = 1740787200000  # 2025-03-01T00:00:00Z
DIGEST = "ab" * 32


def message(mid: int, at_ms: int, **fields: Any) -> dict[str, Any]:
    return {"serial": "S1", "mid": mid, "revision": at_ms, "start_ms": at_ms, "last_ms": at_ms, "complete": True,
            "started": True, "finished": True, "disposition": "delivered", "direction": "incoming",
            "sender": "ann@example.org", "recipients": ["bob@example.com"], "recipient_count": 1, **fields}


def head(mid: int, at_ms: int, **fields: Any) -> dict[str, Any]:
    held = {"recipient": "bob@example.com", "disposition": "quarantined", "response": "Policy", "at_ms": at_ms}
    return message(mid, at_ms, complete=False, finished=False, disposition="quarantined", outcomes=[held], **fields)


def tail(mid: int, at_ms: int) -> dict[str, Any]:
    """The release of a head, by a feed that has forgotten it."""
    done = {"recipient": "bob@example.com", "disposition": "delivered", "response": "250 ok", "at_ms": at_ms}
    return message(mid, at_ms, complete=False, started=False, sender="", direction="", outcomes=[done])


def submit(cluster: Cluster, records: list[dict[str, Any]]) -> None:
    for first in range(0, len(records), 500):
        cluster.call("records.submit", {"records": records[first:first + 500]})


def states(archive: Archive, mid: int) -> list[tuple[str, str, str]]:
    return [(hit["_index"][-7:], hit["_source"]["email"].get("sender", {}).get("address", ""),
             hit["_source"]["event"]["action"]) for hit in archive.search({"term": {"email.local_id": mid}})]


def check_refusals(cluster: Cluster, archive: Archive) -> None:
    folder = pathlib.Path(cluster.world.directory)
    other_name = make_certificate(folder, "DNS:other.example")
    for changes, code, words in (
            ({"password": "wrong"}, 3, "does not accept the user or the password"),
            ({"ca": ""}, 3, "certificate"),
            ({"ca": str(make_certificate(folder))}, 3, "certificate"),
            ({"ca": str(other_name), "url": Front(archive.port, other_name).url}, 3, "subject name"),
            ({"url": archive.front.url.replace("https", "http")}, 2, "a URL must look like"),
            ({"url": archive.front.url.replace("//", "//me:secret@")}, 2, "a URL must look like"),
            ({"prefix": "a*"}, 2, "a prefix has")):
        said = archive.enable(cluster.nodes[1], code, **changes)
        check(words in said and "secret" not in said, f"{changes}: {said}")
    check(not archive.status()["enabled"], "nothing was stored")


def check_fields(cluster: Cluster, archive: Archive) -> None:
    url = "https://pay.example/a?b=1"
    seen = [{"type": "ip", "value": "192.0.2.7"}, {"type": "url", "value": url}]
    submit(cluster, [
        message(1, MARCH, subject='Pay "now"\n', message_id="<1@example.org>", sender="Ann@Example.ORG",
                sender_ip="192.0.2.7", observables=seen, attachments=[{"name": "a.pdf", "sha256": DIGEST}],
                **{"from": "Boss <boss@example.net> (Board)"}),
        {"serial": "W1", "mid": 0, "icid": 5, "revision": MARCH, "start_ms": MARCH, "last_ms": MARCH, "complete": True,
         "disposition": "dropped", "direction": "web", "sender_ip": "192.0.2.7", "observables": seen,
         "request": {"user": "CORP\\ann@AD", "method": "GET", "url": url, "status": 403}}])
    archive.enable(cluster.nodes[1])
    archive.wait_complete()
    both = [f"{archive.prefix}-mail-2025.03", f"{archive.prefix}-web-2025.03"]
    for query, indices in (
            ({"term": {"source.ip": "192.0.2.0/24"}}, both),
            ({"term": {"url.domain": "pay.example"}}, both),
            ({"term": {"url.full": url}}, both),
            ({"term": {"@timestamp": "2025-03-01T00:00:00Z"}}, both),
            ({"term": {"email.sender.address": "ann@example.org"}}, both[:1]),
            ({"term": {"email.from.address": "boss@example.net"}}, both[:1]),
            ({"term": {"email.to.address": "bob@example.com"}}, both[:1]),
            ({"term": {"email.message_id": "1@example.org"}}, both[:1]),
            ({"term": {"email.direction": "inbound"}}, both[:1]),
            ({"match": {"email.subject.text": "pay"}}, both[:1]),
            ({"term": {"file.hash.sha256": DIGEST}}, both[:1]),
            ({"nested": {"path": "email.attachments", "query": {"term": {"email.attachments.file.extension": "pdf"}}}},
             both[:1]),
            ({"term": {"event.action": "blocked"}}, both[1:]),
            ({"term": {"user.name": "ann"}}, both[1:]),
            ({"term": {"user.domain": "CORP"}}, both[1:]),
            ({"term": {"related.user": "CORP\\ann@AD"}}, both[1:]),
            ({"term": {"related.hash": DIGEST}}, both[:1]),
            ({"term": {"observer.name": "W1"}}, both[1:]),
            ({"range": {"http.response.status_code": {"gte": 400}}}, both[1:])):
        found = sorted(hit["_index"] for hit in archive.search(query))
        check(found == indices, f"{query} finds {found}")


def check_parts(cluster: Cluster, archive: Archive) -> None:
    """The end of a message comes first, and its start lies in the month before. Then its MID is used again."""
    for record, expected in (
            (tail(2, MARCH + 1000), [("2025.03", "", "delivered")]),
            (head(2, MARCH - 1000), [("2025.02", "ann@example.org", "delivered")]),
            (head(2, MARCH + 9000), [("2025.02", "ann@example.org", "delivered"),
                                     ("2025.03", "ann@example.org", "quarantined")])):
        submit(cluster, [record])
        archive.wait_complete()
        check(states(archive, 2) == expected, f"{states(archive, 2)} is not {expected}")


def check_faults(cluster: Cluster, archive: Archive) -> None:
    front, bulks = archive.front, []

    def refuse_one(request: Request) -> Answer:
        """As a shard with a full queue does."""
        lines = request.body.splitlines(True)
        refused = len(lines) // 4
        answer = front.forward(Request("POST", request.path, b"".join(lines[:2 * refused] + lines[2 * refused + 2:])))
        assert answer is not None
        items = json.loads(answer[1])["items"]
        items.insert(refused, {"index": {"status": 429, "error": {"type": "rejected_execution_exception"}}})
        return 200, json.dumps({"items": items}).encode()

    faults = [lambda request: front.forward(request) and None, lambda _: (429, b"{}"), refuse_one,
              lambda _: (413, b""), lambda _: (200, b"<html>"), refuse_one]

    def answer(request: Request) -> Answer:
        if "_bulk" not in request.path:
            return front.forward(request)
        bulks.append(request.body.count(b"\n") // 2)
        return faults.pop(0)(request) if faults else front.forward(request)
    front.fault = lambda _: None
    submit(cluster, [message(mid, MARCH + mid, sender="many@example.org") for mid in range(100, 1300)])
    front.fault = answer
    archive.wait_complete()
    front.fault = front.forward
    mids = [hit["_source"]["email"]["local_id"]
            for hit in archive.search({"term": {"email.sender.address": "many@example.org"}})]
    check(not faults and mids == [str(mid) for mid in range(100, 1300)], f"{len(mids)} documents after {bulks}")
    check(bulks[4] <= 2000 // 8, f"each 429 and 413 halves the batch: {bulks}")


def check_blocked_index(cluster: Cluster, archive: Archive) -> None:
    """OpenSearch itself refuses a part of a request. The mark stops before it."""
    settings = f"/{archive.prefix}-mail-2025.02/_settings"
    ask(archive.port, "PUT", settings, {"index.blocks.read_only_allow_delete": True})
    submit(cluster, [message(3, MARCH), message(4, MARCH - 1), message(5, MARCH)])
    status = wait_for("the failure is told", lambda: (found := archive.status()).get("error") and found)
    check(status["waiting"] == 2 and "429 cluster_block_exception" in status["error"], f"{status}")
    check("cluster_block_exception" in cluster.nodes[2].muster("archive", "status", expect=4), "the tool shows it")
    ask(archive.port, "PUT", settings, {"index.blocks.read_only_allow_delete": None})
    archive.wait_complete()
    check(all(len(states(archive, mid)) == 1 for mid in (3, 4, 5)), "each is there once")


def check_late_request(cluster: Cluster, archive: Archive) -> None:
    """A leader dies with a request on its way, which arrives after the next leader has written later states."""
    front, held, go = archive.front, [], threading.Event()

    def hold(request: Request) -> Answer:
        if "_bulk" not in request.path or held:
            return front.forward(request)
        held.append(request)
        go.wait()
        return None
    front.fault = hold
    submit(cluster, [head(6, MARCH), tail(7, MARCH + 1000)])
    wait_for("the request is on its way", lambda: held)
    cluster.leader().kill()
    submit(cluster, [tail(6, MARCH + 1000), head(7, MARCH - 1000)])
    archive.wait_complete()
    front.forward(held[0])
    go.set()
    check(states(archive, 6) == [("2025.03", "ann@example.org", "delivered")], f"{states(archive, 6)}")
    check(states(archive, 7) == [("2025.02", "ann@example.org", "delivered")], f"{states(archive, 7)}")
    cluster.restart_dead()


def check_password(cluster: Cluster, archive: Archive) -> None:
    """It outlives a rotation of the cluster key, stands in no file, and can be replaced without sending anew."""
    cluster.leader().muster("cluster", "rotate-key", "--yes")
    wait_for("the key is rotated", lambda: cluster.call("cluster.key")["key_epoch"] == 2)
    cluster.leader().muster("cluster", "transfer", cluster.followers()[0].name)
    submit(cluster, [message(8, MARCH)])
    archive.wait_complete()
    for folder, _, names in os.walk(cluster.world.directory):
        for path in filter(pathlib.Path.is_file, (pathlib.Path(folder, name) for name in names)):
            check(PASSWORD.encode() not in path.read_bytes(), f"the password stands in {path}")
    archive.front.password = "another"
    submit(cluster, [message(9, MARCH)])
    wait_for("the failure is told", lambda: "password" in archive.status().get("error", ""))
    mark = archive.status()["mark"]
    archive.enable(cluster.leader())
    check(archive.status()["mark"] >= mark, "the mark stays")
    archive.wait_complete()
    check(len(states(archive, 9)) == 1, "the record that waited has come")


def check_status(cluster: Cluster, archive: Archive) -> None:
    """Nothing waits, so only a call shows that the archive is away."""
    node = cluster.followers()[0]
    check("The archive answers this node" in node.muster("archive", "status"), "it answers")
    archive.front.fault = lambda _: None
    check("This node cannot use the archive now" in node.muster("archive", "status", expect=4), "it is away")
    archive.front.fault = archive.front.forward
    for command in (["status"], ["retention", "status"]):
        check("searches continue in" in node.muster(*command), f"{command} names the archive")
    check("The archive gets them first" in node.muster("retention", "set", "mail", "1", expect=2), "nothing is lost")


def check_disabled(cluster: Cluster, archive: Archive) -> None:
    count = len(archive.search())
    cluster.leader().muster("archive", "disable", "--yes")
    check("No archive is enabled" in cluster.leader().muster("archive", "status"), "it is disabled")
    check("archive" not in cluster.leader().muster("retention", "status"), "retention no longer names it")
    submit(cluster, [message(10, MARCH)])
    leader = cluster.leader()
    leader.muster("user", "add", "eve", "admin", "--directory", leader.directory)
    archive.enable(leader, 0, "--address", leader.settings["rpc_listen"], "--certificate",
                   f"{leader.directory}/eve.crt", "--key", f"{leader.directory}/eve.key")
    check("the archive's settings" in cluster.world.muster(leader, "user", "remove", "eve", "--yes")[2],
          "her removal names the archive")
    archive.wait_complete()
    check(len(archive.search()) == count + 1, "everything is sent again, and nothing is there twice")
    check("disabled the archive" in cluster.leader().muster("audit", "list"), "the audit log tells")


def play(world: World, ports: list[int]) -> None:
    cluster = Cluster(world, 3, log_level="info")
    cluster.form()
    archive = Archive(cluster, ports[:1])
    for step in (check_refusals, check_fields, check_parts, check_faults, check_blocked_index, check_late_request,
                 check_password, check_status, check_disabled):
        step(cluster, archive)


def play_killed_node(world: World, ports: list[int], kill_first: Any) -> None:
    """Of three nodes of OpenSearch, the one that muster talks to is killed under load."""
    cluster = Cluster(world, 1, log_level="info", **STEADY)
    cluster.form()
    archive = Archive(cluster, ports)
    archive.enable(cluster.leader())
    records = [message(mid, MARCH + mid % 6 * 31 * 86400000) for mid in range(1, 9001)]
    submit(cluster, records[:3000])
    archive.wait_complete()
    ask(archive.port, "GET", "/_cluster/health?wait_for_status=green&timeout=100s")
    submit(cluster, records[3000:6000])
    kill_first()
    submit(cluster, records[6000:])
    archive.wait_complete()
    mids = sorted(int(hit["_source"]["email"]["local_id"]) for hit in archive.search())
    check(mids == list(range(1, 9001)), f"{len(mids)} documents")
    check(cluster.call("report.count", {})["count"] == 9000, "all are counted")
