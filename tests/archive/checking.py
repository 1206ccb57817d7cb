"""The archive is checked, not trusted: lost documents, another cluster's archive, late verdicts and expiry.

SPDX-License-Identifier: Apache-2.0
"""
import base64
import contextlib
import itertools
import json
import pathlib
import secrets
import sys
import threading
import time
from typing import Any
from urllib.parse import quote

from archived import Archive, count_stored
from front import PASSWORD, USER, Answer, Request
from opensearch import ask
from reading import DAY, ask_whole, mids, search
from writing import DIGEST, head, message, submit, tail
from testenv.cluster import STEADY, Cluster, Node, World
from testenv.rpc import RpcError
from testenv.wait import Failure, check, wait_for

sys.path.append(str(pathlib.Path(__file__).resolve().parent.parent / "site"))
from installation import Clock  # noqa: E402

JANUARY, FEBRUARY, MARCH, APRIL = 1735689600000, 1738368000000, 1740787200000, 1743465600000  # Of 2025.
PROOF_STEP_S = 30  # After so long a node gives up a step of a proof.
NOW = MARCH + 25 * DAY
FILE = {"attachments": [{"name": "a.doc", "sha256": DIGEST}], "observables": [{"type": "sha256", "value": DIGEST}]}


def late_verdict(now: int) -> dict[str, Any]:
    return {"serial": "S1", "mid": 0, "revision": now, "start_ms": now, "last_ms": now, "complete": True,
            "disposition": "finished", "direction": "file", "verdicts": ["MALICIOUS W32.Late (retrospective verdict)"],
            **FILE}


def start(world: World, ports: list[int]) -> tuple[Cluster, Archive]:
    cluster = Cluster(world, 1, log_level="info", **STEADY)
    cluster.form()
    return cluster, Archive(cluster, ports[:1])


def problems(cluster: Cluster) -> dict[str, str]:
    return {one.get("topic", ""): one["what"] for one in cluster.call("cluster.status").get("problems", [])}


def wait_problem(cluster: Cluster, topic: str, words: str) -> None:
    wait_for(f"{topic} says {words!r}", lambda: words in problems(cluster).get(topic, ""), 120, poll_s=0.1)


def keep(cluster: Cluster, days: int) -> None:
    cluster.leader().muster("retention", "set", "mail", str(days), "--yes")


def wait_stored(cluster: Cluster, count: int) -> None:
    wait_for(f"the cluster has {count} records", lambda: count_stored(cluster) == count, 120, poll_s=0.1)


def results(cluster: Cluster, mid: int) -> list[str]:
    return [row["record"]["disposition"] for row in search(cluster, key="mid", value=str(mid))]


def flow(cluster: Cluster) -> tuple[list[int], dict[str, Any]]:
    answer = cluster.call("report.flow", {"from_ms": MARCH, "until_ms": NOW, "step": "day"})
    return [step.get("clean", 0) for step in answer["steps"]], answer["freshness"].get("missing", {})


def check_lost_index(cluster: Cluster, archive: Archive) -> None:
    """One message on each of 25 days of March, and ten in each month before. The cluster keeps a week."""
    node, index = cluster.leader(), f"/{archive.prefix}-mail-2025.03"
    archive.enable(node)
    submit(cluster, [message(100 + day, MARCH + day * DAY + DAY // 2) for day in range(25)] +
           [message(mid, (JANUARY if mid <= 10 else FEBRUARY) + mid) for mid in range(1, 21)])
    keep(cluster, 7)
    wait_stored(cluster, 7)
    check(flow(cluster) == ([1] * 25, {}), f"{flow(cluster)}")
    copy = ask(archive.port, "GET", f"{index}/_search?size=100&version=true&sort=@timestamp")["hits"]["hits"]
    ask(archive.port, "DELETE", index)

    days, missing = flow(cluster)
    check(days == [0] * 18 + [1] * 7, f"the cluster answers for its own days: {days}")
    check("lost" in missing["reason"] and missing["since_ms"] == MARCH, f"{missing}")
    top = cluster.call("report.top", {"from_ms": MARCH, "until_ms": NOW, "kind": "sender"})
    check([row["messages"] for row in top["values"]] == [7] and "missing" in top["freshness"], f"{top}")
    check(len(search(cluster, until_ms=MARCH - 1)) == 20, "other months lack nothing")
    check("lost" in node.muster("records", "show", "100", expect=4), "a lost message is not denied")
    check("lost" in node.muster("archive", "status", expect=4), "the status tells")
    wait_problem(cluster, "archive_lost", "18 documents of 2025-03; the cluster does not have them")
    wait_problem(cluster, "archive_repaired", "7 messages of 2025-03-19 to 2025-03-25")

    submit(cluster, [message(mid, NOW - 1000) for mid in range(200, 230)])
    archive.wait_complete()
    check("lost 18 documents" in node.muster("archive", "verify", expect=4), "new mail hides no loss")
    for hit in copy[:9]:
        ask(archive.port, "PUT", f"{index}/_doc/{hit['_id'].replace('/', '%2F')}?refresh=true"
            f"&version_type=external_gte&version={hit['_version']}", hit["_source"])
    check("lost 9 documents" in node.muster("archive", "verify", expect=4), "what is restored is not lost")
    check("lost 9 documents of 2025-03" in node.muster("archive", "forget", expect=2), "it asks")
    node.muster("archive", "forget", "--yes")
    check("sent again: 0" in node.muster("archive", "verify") and "archive_lost" not in problems(cluster), "it is over")


def check_proof(cluster: Cluster, archive: Archive) -> None:
    """A document goes back to an older state, which no count shows."""
    index, front, go = f"/{archive.prefix}-mail-2025.03", archive.front, threading.Event()
    submit(cluster, [head(300, NOW - 6 * DAY)])
    archive.wait_complete()
    (old,) = archive.search({"term": {"email.local_id": "300"}})
    submit(cluster, [tail(300, NOW - 6 * DAY + 1000), message(301, NOW - 1000), message(302, NOW - 1000)])
    archive.wait_complete()
    cluster.leader().muster("archive", "verify")
    version = ask(archive.port, "GET", f"{index}/_doc/{old['_id'].replace('/', '%2F')}")["_version"]
    ask(archive.port, "PUT", f"{index}/_doc/{old['_id'].replace('/', '%2F')}?refresh=true"
        f"&version_type=external&version={version + 1}", old["_source"])
    ask(archive.port, "PUT", f"{index}/_settings", {"index.blocks.write": True})
    before, asked = count_stored(cluster), []

    front.fault = lambda request: (asked.append(request), go.wait())[1] and None
    keep(cluster, 5)
    wait_for("the archive is asked", lambda: asked)
    check(cluster.call("retention.status").get("plans"), "an archive that hangs hides no plan")
    front.fault = front.forward
    go.set()
    wait_problem(cluster, "archive_differs", "1 message of 2025-03-20")
    check(count_stored(cluster) == before, "nothing is deleted that the archive lacks")
    ask(archive.port, "PUT", f"{index}/_settings", {"index.blocks.write": None})
    wait_stored(cluster, before - 4)
    check(results(cluster, 300) == ["delivered"], "repaired")
    wait_problem(cluster, "archive_repaired", "8 messages")


def check_fed_again(cluster: Cluster, archive: Archive) -> None:
    """Neither a log that is read again nor a start that moves to another month looks like a loss."""
    submit(cluster, [tail(400, MARCH + 1000)])
    archive.wait_complete()
    cluster.leader().muster("archive", "verify")
    submit(cluster, [head(400, MARCH - 1000), message(1, JANUARY + 1)])
    archive.wait_complete()
    check("sent again: 0" in cluster.leader().muster("archive", "verify"), "nothing differs")
    keep(cluster, 4)
    wait_for("they are deleted", lambda: count_stored(cluster, until_ms=NOW - 4 * DAY) == 0, 120, poll_s=0.1)


def check_closed_index(cluster: Cluster, archive: Archive) -> None:
    ask(archive.port, "POST", f"/{archive.prefix}-mail-2025.02/_close")
    check("index_closed" in cluster.leader().muster("archive", "status", expect=4), "a closed index is no answer")
    ask(archive.port, "POST", f"/{archive.prefix}-mail-2025.02/_open?wait_for_active_shards=1")


def check_expiry(cluster: Cluster, archive: Archive, clock: Clock) -> None:
    node = cluster.leader()

    def months() -> list[str]:
        return sorted(name[-2:] for name in ask(archive.port, "GET", f"/{archive.prefix}-*/_alias"))
    check("deletes 10 documents of 2025-01 " in node.muster("archive", "retention", "40", expect=2), "it asks")
    check(months() == ["01", "02", "03"], "nothing is deleted unasked")
    node.muster("archive", "retention", "40", "--yes")
    wait_for("January is gone", lambda: months() == ["02", "03"])
    freshness = ask_whole(cluster, "report.count", {"since_ms": JANUARY})["freshness"]
    check(freshness["deleted"] == {"mail_before_ms": FEBRUARY}, f"{freshness}")
    check("deleted from the archive 10 documents of 2025-01" in node.muster("audit", "list"), "the audit log tells")

    cluster.call("retention.set", {"kind": "mail", "forever": True})
    clock.set((NOW + 300 * DAY) // 1000)
    wait_problem(cluster, "archive_expiry", "11 documents of 2025-02")
    node.muster("archive", "verify")
    check(months() == ["02", "03"], "a wrong clock deletes nothing")
    clock.set((APRIL + 15 * DAY) // 1000)
    wait_for("February goes by itself", lambda: node.muster("archive", "verify") and months() == ["03"])


def play_losing(world: World, ports: list[int]) -> None:
    clock = Clock(world, NOW // 1000)
    cluster, archive = start(world, ports)
    for step in (check_lost_index, check_proof, check_fed_again, check_closed_index):
        step(cluster, archive)
    check_expiry(cluster, archive, clock)


def clone(archive: Archive, index: str, copy: str) -> None:
    ask(archive.port, "PUT", f"/{index}/_settings", {"index.blocks.write": True})
    ask(archive.port, "POST", f"/{index}/_clone/{copy}?wait_for_active_shards=1")
    ask(archive.port, "PUT", f"/{index},{copy}/_settings", {"index.blocks.write": None})
    ask(archive.port, "POST", f"/{copy}/_refresh")


def indices(archive: Archive) -> list[str]:
    return sorted(name.split("-", 2)[2] for name in ask(archive.port, "GET", f"/{archive.prefix}-*/_alias"))


def delete_before_march(cluster: Cluster) -> None:
    def is_done() -> bool:
        with contextlib.suppress(Failure):  # There may be nothing to confirm yet, or any more.
            cluster.leader().muster("retention", "confirm", "--yes")
        return count_stored(cluster, until_ms=MARCH) == 0
    wait_for("they are deleted", is_done, 120, poll_s=0.5)


def archive_january(cluster: Cluster, archive: Archive, first_mid: int) -> None:
    """Five messages that only the archive has."""
    submit(cluster, [message(mid, JANUARY + mid) for mid in range(first_mid, first_mid + 5)])
    delete_before_march(cluster)
    cluster.leader().muster("archive", "verify")
    check(mids(search(cluster, until_ms=FEBRUARY))[:5] == [*range(first_mid + 4, first_mid - 1, -1)], "they are kept")
    check(len(archive.search({"term": {"email.local_id": first_mid}})) == 1, "in the archive")


def check_renamed(cluster: Cluster, archive: Archive) -> None:
    node, index = cluster.leader(), f"{archive.prefix}-mail-2025.01"
    archive_january(cluster, archive, 10)
    clone(archive, index, f"{index}_restored")
    answer = cluster.call("report.flow", {"from_ms": JANUARY, "until_ms": FEBRUARY - 1, "step": "day"})
    check(f"two indices match {index}*" in answer["freshness"]["missing"]["reason"], f"{answer}")
    check(not any(step.get("clean") for step in answer["steps"]), "nothing counts twice")
    check("two indices" in node.muster("archive", "status", expect=4), "the status tells")
    ask(archive.port, "DELETE", f"/{index}")
    node.muster("archive", "verify")
    check(len(search(cluster, until_ms=FEBRUARY)) == 5, "the copy alone is the month")

    for first_mid in (20, 30):
        node.muster("archive", "retention", "40", "--yes")
        wait_for("January is gone", lambda: indices(archive) == ["2025.03"])
        node.muster("archive", "retention", "forever")
        archive_january(cluster, archive, first_mid)
        clone(archive, index, quote(f"{index}_shrunken+é"))
        ask(archive.port, "POST", "/_aliases", {"actions": [
            {"remove_index": {"index": index}}, {"add": {"index": f"{index}_shrunken+é", "alias": index}}]})


def check_purge_refused(cluster: Cluster, archive: Archive) -> None:
    """A deletion that OpenSearch has refused is not made up for under another retention, or in another place."""
    node, front, refused = cluster.leader(), archive.front, []

    def expire() -> None:
        refused.clear()
        front.fault = lambda asked: (
            refused.append(asked) or (403, b"{}") if asked.method == "DELETE" else front.forward(asked))
        node.muster("archive", "retention", "10", "--yes")  # So overdue that it does not go by itself.
        wait_for("the deletion is refused", lambda: refused)

    def check_kept() -> None:
        wait_for("it is verified", lambda: node.muster("archive", "verify"), 120, (Failure,), poll_s=0.5)
        front.fault = front.forward
        node.muster("archive", "verify")
        check(len(search(cluster, until_ms=FEBRUARY)) == 5, "January is still there")
    expire()
    node.muster("archive", "retention", "forever")
    check_kept()
    expire()
    other = f"{archive.prefix}b"
    cluster.world.cleanups.append(lambda: ask(archive.port, "DELETE", f"/{other}-*"))
    clone(archive, quote(f"{archive.prefix}-mail-{indices(archive)[0]}"), f"{other}-mail-2025.01")
    archive.enable(node, 0, "--yes", prefix=other)
    check_kept()


def check_many_revisions(cluster: Cluster, archive: Archive) -> None:
    """An old message lies below more revisions of its MID than a reader takes, or the archiver."""
    archive.front.fault = lambda _: None
    for mid, count in ((7, 101), (8, 1001)):
        submit(cluster, [message(mid, FEBRUARY + DAY, subject="old"), head(mid, NOW - DAY)] +
               [tail(mid, NOW - DAY + number) for number in range(1, count)])
    archive.front.fault = archive.front.forward
    delete_before_march(cluster)
    found = search(cluster, since_ms=FEBRUARY, until_ms=MARCH)
    check(sorted(mids(found)) == [7, 8] and {row["record"]["subject"] for row in found} == {"old"}, f"{found}")


def play_keeping(world: World, ports: list[int]) -> None:
    Clock(world, NOW // 1000)
    cluster, archive = start(world, ports)
    archive.enable(cluster.leader())
    submit(cluster, [message(99, NOW - 1000)])
    keep(cluster, 7)
    for step in (check_renamed, check_purge_refused, check_many_revisions):
        step(cluster, archive)


def check_loss_stays(cluster: Cluster, archive: Archive, index: str) -> None:
    """The new cluster gives out the sequences of the lost documents again."""
    node = cluster.leader()
    submit(cluster, [message(mid, MARCH + mid) for mid in (20, 19, 21)])
    archive.wait_complete()
    node.muster("archive", "verify")
    clone(archive, index, f"{archive.prefix}-copy")
    ask(archive.port, "DELETE", f"/{index}")
    submit(cluster, [message(mid, NOW - 1000) for mid in range(100, 125)])
    archive.wait_complete()
    check("lost 18 documents" in node.muster("archive", "verify", expect=4), "new mail hides no loss")
    check("lost" in cluster.call("records.search", {"until_ms": MARCH + DAY})["freshness"]["missing"]["reason"], "told")


def check_verdict_waits(cluster: Cluster, archive: Archive, index: str) -> None:
    submit(cluster, [late_verdict(NOW)])
    wait_problem(cluster, "archive_verdicts", "lost documents")
    ask(archive.port, "POST", "/_reindex?refresh=true", {"conflicts": "proceed", "source": {
        "index": f"{archive.prefix}-copy"}, "dest": {"index": index, "version_type": "external"}})
    cluster.leader().muster("archive", "verify")
    wait_problem(cluster, f"malware:{DIGEST}", "lost@example.com")
    wait_for("the search has ended", lambda: "archive_verdicts" not in problems(cluster), 120, poll_s=0.1)


def play_replacing(world: World, ports: list[int]) -> None:
    with World("archive") as first_world:
        Clock(first_world, NOW // 1000)
        first, archive = start(first_world, ports)
        archive.enable(first.leader())
        submit(first, [message(1, MARCH + 1, recipients=["lost@example.com"], **FILE)] +
               [message(mid, MARCH + mid) for mid in range(2, 21)])
        archive.wait_complete()
        first.leader().kill()
        Clock(world, NOW // 1000 + 3600)
        archive.cluster = cluster = start(world, ports)[0]
        archive.enable(cluster.leader(), 0, "--yes")
        cluster.leader().muster("archive", "verify")
        for step in (check_loss_stays, check_verdict_waits):
            step(cluster, archive, f"{archive.prefix}-mail-2025.03")


def check_second_loss(cluster: Cluster, archive: Archive) -> None:
    """A month that has a loss gets more mail, and loses that too."""
    node, index = cluster.leader(), f"/{archive.prefix}-mail-2025.01"
    keep(cluster, 7)
    for first, count, lost in (1, 10, 10), (100, 50, 60):
        submit(cluster, [message(first + i, JANUARY + first * 3600000 + i) for i in range(count)])
        delete_before_march(cluster)
        ask(archive.port, "DELETE", index)
        check(f"lost {lost} documents" in node.muster("archive", "verify", expect=4), f"{lost} are lost")
    node.muster("archive", "forget", "--yes")


def check_held_month_stays(cluster: Cluster, archive: Archive) -> None:
    """However few records of it the cluster has."""
    keep(cluster, 365)
    submit(cluster, [message(200 + i, FEBRUARY + i) for i in range(10)])
    archive.wait_complete()
    cluster.leader().muster("archive", "verify")
    due = cluster.call("archive.retention", {"days": 10, "trial": True})
    check(due["documents"] == 0, f"{due}")
    node = cluster.leader()
    check("already: 10 documents of 2025-02" in node.muster("archive", "retention", "10"), "the month is named")
    check("lose their last copy" in node.muster("retention", "set", "mail", "7", expect=2), "both retentions count")
    node.muster("archive", "retention", "forever")
    check("and keeps them" in node.muster("retention", "set", "mail", "7", expect=2), "nothing would be lost")


def restore(cluster: Cluster, name: str = "heir") -> Node:
    """The backup in the world's folder, on a new node."""
    folder = pathlib.Path(cluster.world.directory)
    cluster.leader().kill()
    heir = Node(cluster.world, name, cluster.cloud, **STEADY)
    heir.start()
    cluster.wait_standalone(heir)
    heir.muster("snapshot", "restore", str(folder / "snapshot"), "--recovery-key-file", str(folder / "key"), "--yes")
    cluster.nodes = [heir]
    return cluster.leader()


def check_fetch(cluster: Cluster, archive: Archive) -> None:
    """What came after the snapshot is only in the archive: 450 messages, and the end of an earlier one."""
    node, folder = cluster.leader(), pathlib.Path(cluster.world.directory)
    submit(cluster, [head(8, NOW - 3 * DAY)])
    archive.wait_complete()
    node.muster("cluster", "recovery-key", str(folder / "key"))
    node.muster("snapshot", "save", str(folder / "snapshot"))
    submit(cluster, [message(1000 + i, NOW - DAY + i // 3) for i in range(450)] + [tail(8, NOW - DAY)])
    archive.wait_complete()
    heir = restore(cluster)
    wait_problem(cluster, "archive_unfetched", "up to 450 records")
    check("muster archive fetch" in heir.muster("cluster", "resume", expect=2), "resuming tells")
    check("archive fetch" in flow(cluster)[1]["reason"], "the gap is no quiet period")
    check(len(search(cluster, since_ms=FEBRUARY, until_ms=MARCH)) == 10, "other periods are complete")
    fetch = ("archive", "fetch", "--since", "2025-03-24T12:00:00Z", "-o", "json")
    check(json.loads(cluster.leader().muster(*fetch))["accepted"] == 451, "all come back")
    check(json.loads(heir.muster(*fetch))["accepted"] == 0, "once")
    wait_for("the gap is closed", lambda: "archive_unfetched" not in problems(cluster), poll_s=0.1)
    check(sorted(mids(search(cluster, since_ms=NOW - 4 * DAY))) == [8, *range(1000, 1450)], "a search finds them")
    check(results(cluster, 8) == ["delivered"], "with the end")
    heir.muster("cluster", "resume", "--yes")
    archive.wait_complete()
    heir.muster("archive", "verify")


def play_mishaps(world: World, ports: list[int]) -> None:
    Clock(world, NOW // 1000)
    cluster, archive = start(world, ports)
    archive.enable(cluster.leader())
    check_second_loss(cluster, archive)
    check_held_month_stays(cluster, archive)
    check_fetch(cluster, archive)


def count_threats(archive: Archive) -> int:
    categories = [{"term": {"event.category": one}} for one in ("email", "malware")]
    return len(archive.search({"bool": {"filter": categories}}))


def play_convicted(world: World, ports: list[int]) -> None:
    """Three of ten archived messages get a late verdict, after both the cluster and the index were backed up."""
    Clock(world, NOW // 1000)
    cluster, archive = start(world, ports)
    node, index, copy = cluster.leader(), f"{archive.prefix}-mail-2025.01", f"{archive.prefix}-copy"
    archive.enable(node)
    submit(cluster, [message(mid, JANUARY + mid, **(FILE if mid <= 3 else {})) for mid in range(1, 11)])
    keep(cluster, 7)
    wait_stored(cluster, 0)
    clone(archive, index, copy)
    node.muster("cluster", "recovery-key", f"{world.directory}/key")
    node.muster("snapshot", "save", f"{world.directory}/snapshot")
    submit(cluster, [late_verdict(NOW)])
    wait_for("the archive has the verdicts", lambda: count_threats(archive) == 3, poll_s=0.1)
    archive.wait_complete()
    node.muster("archive", "verify")

    def lose_and_restore(lost: int) -> None:
        ask(archive.port, "DELETE", f"/{index}")
        for _ in range(2):  # The second census would take what was sent again for new documents.
            check(f"lost {lost} documents" in cluster.leader().muster("archive", "verify", expect=4), "the loss")
        ask(archive.port, "POST", "/_reindex?refresh=true", {
            "conflicts": "proceed", "source": {"index": copy}, "dest": {"index": index, "version_type": "external"}})
        cluster.leader().muster("archive", "verify")
    check("expired:S1" not in problems(cluster), "no clock is blamed")

    archive.front.fault = lambda _: None
    heir = restore(cluster)
    wait_problem(cluster, "archive_unfetched", "does not answer")
    archive.front.fault = archive.front.forward
    wait_problem(cluster, "archive_unfetched", "up to 1 record ")
    heir.muster("archive", "fetch")
    wait_problem(cluster, f"malware:{DIGEST}", "(3 messages)")
    heir.muster("cluster", "resume", "--yes")
    archive.wait_complete()
    heir.muster("archive", "verify")
    lose_and_restore(7)
    delete_before_march(cluster)
    lose_and_restore(10)
    wait_for("the restored index has its verdicts again", lambda: count_threats(archive) == 3, poll_s=0.1)
    archive.wait_complete()
    heir.muster("archive", "verify")
    lose_and_restore(7)

    # The backup's ledger is older than the three documents that were sent again.
    second = restore(cluster, "second")
    check(len(search(cluster, since_ms=JANUARY, until_ms=FEBRUARY)) == 10, "January is complete")
    second.muster("cluster", "resume", "--yes")
    second.muster("archive", "verify")
    ask(archive.port, "DELETE", f"/{index}")
    check("lost 10 documents" in second.muster("archive", "verify", expect=4), "a real loss")


def play_recovering(world: World, ports: list[int]) -> None:
    """The only survivor has missed five messages, which reached the archive."""
    cluster = Cluster(world, 3, **STEADY)
    cluster.form()
    archive, now = Archive(cluster, ports[:1]), int(time.time() * 1000)
    archive.enable(cluster.leader())
    submit(cluster, [message(1, now - 2 * DAY)])
    archive.wait_complete()
    survivor = cluster.followers()[0]
    wait_for("the survivor has it", lambda: survivor.call("export.status", {"stale": True})["produced"] == 1)
    survivor.stop()
    cluster.nodes.remove(survivor)
    submit(cluster, [message(mid, now - DAY + mid) for mid in range(2, 7)])
    archive.wait_complete()
    cluster.kill_together(cluster.nodes)
    survivor.start()
    wait_for("it knows no leader", lambda: not survivor.status()["leader"])
    survivor.muster("cluster", "recover", "--yes")
    cluster.nodes = [survivor]
    submit(cluster, [message(7, now)])
    wait_problem(cluster, "archive_unfetched", "up to ")
    survivor.muster("archive", "fetch")
    wait_for("the gap is closed", lambda: "archive_unfetched" not in problems(cluster), poll_s=0.1)
    check(sorted(mids(search(cluster, since_ms=now - 3 * DAY))) == list(range(1, 8)), "a search finds all")


def play_filling(world: World, ports: list[int]) -> None:
    """The store is full, and the archive takes records but cannot be searched."""
    cluster = Cluster(world, 1, log_level="info", store_size_max_mib=64, **STEADY)
    cluster.form()
    archive, now, batches = Archive(cluster, ports[:1]), int(time.time()) * 1000, itertools.count(1)
    archive.enable(cluster.leader())
    front = archive.front
    front.fault = lambda asked: (500, b"{}") if b'"terms":{"muster.name' in asked.body else front.forward(asked)

    def refusal() -> str:
        number = next(batches)
        records = [message(number * 50 + n, now + number, verdicts=[secrets.token_hex(120) for _ in range(30)])
                   for n in range(50)]
        try:
            cluster.leader().call_once("records.submit", {"records": records})
        except RpcError as problem:
            return problem.message
        return ""
    wait_for("feeds are told why they wait", lambda: "nothing can be deleted" in refusal(), 300, poll_s=0.01)
    check(count_stored(cluster, until_ms=now + 1) == 50, "the oldest messages are still there")
    front.fault = front.forward
    wait_for("records are taken again", lambda: not refusal(), 300, poll_s=0.1)


def check_prefix(cluster: Cluster, archive: Archive) -> None:
    node = cluster.leader()
    archive.enable(node, prefix="")
    check(archive.status()["prefix"] == archive.prefix, "enabling again keeps the prefix")
    check("moves from" in archive.enable(node, 2, prefix=f"{archive.prefix}x"), "a change is asked about")
    check(archive.status()["prefix"] == archive.prefix, "and not made")
    check(f"with the prefix {archive.prefix}" in node.muster("audit", "list"), "the audit log names it")


def check_hostile_answers(cluster: Cluster, archive: Archive) -> None:
    token = base64.b64encode(f"{USER}:{PASSWORD}".encode()).decode()
    quoting = json.dumps({"error": {"type": "bad_header", "reason": f"Authorization: Basic {token}"}}).encode()
    crowded = b"[" + b"{}," * 2000000 + b"{}]"
    for answer, words in (((400, quoting), "400 bad_header"), ((200, crowded), "too many values")):
        archive.front.fault = lambda _, given=answer: given
        said = cluster.leader().muster("archive", "status", expect=4)
        check(words in said and token[:20] not in said, said)
    archive.front.fault = archive.front.forward


def check_late_verdict(cluster: Cluster, archive: Archive, now: int) -> None:
    submit(cluster, [message(500 + days, now - days * DAY, recipients=[f"p{days}@example.com"], **FILE)
                     for days in (1, 12, 16)])
    keep(cluster, 7)
    wait_stored(cluster, 1)
    archive.front.fault = lambda _: None
    submit(cluster, [late_verdict(now)])
    wait_problem(cluster, "archive_verdicts", "has not been searched")
    archive.front.fault = archive.front.forward
    wait_problem(cluster, f"malware:{DIGEST}", "(3 messages)")
    check(all(f"p{days}@" in problems(cluster)[f"malware:{DIGEST}"] for days in (1, 12, 16)), "all are named")
    received = ask_whole(cluster, "report.affected", {"search": {"key": "sha256", "value": DIGEST}})["lists"][0]
    check([row["person"] for row in received.get("rows", [])] == [f"p{days}@example.com" for days in (12, 16, 1)],
          f"merged records without outcomes keep their recipients: {received}")
    archive.wait_complete()
    (hit,) = archive.search({"term": {"email.local_id": "516"}})
    event = hit["_source"]["event"]
    told = (event["kind"], event["category"], event["action"])
    check(told == ("alert", ["email", "malware"], "delivered"), f"{event}")


def check_top(cluster: Cluster, archive: Archive, now: int) -> None:
    """More values than a shard ranks, in each of two months."""
    submit(cluster, [message(1000 + mid, now - (50 + mid % 2 * 40) * DAY, recipient_count=60,
                             recipients=[f"r{mid}.{n}@example.com" for n in range(59)] + [f"top{mid % 3}@example.com"])
                     for mid in range(180)])
    archive.wait_complete()
    asked = {"from_ms": now - 100 * DAY, "until_ms": now, "kind": "recipient", "limit": 3}
    top = ask_whole(cluster, "report.top", asked)
    check(top["exact"] and [row["messages"] for row in top["values"]] == [60] * 3, f"{top}")


def check_stop(cluster: Cluster, archive: Archive) -> None:
    """The archive hangs in the middle of a proof. A stopping node hangs up, and does not wait for the time-out."""
    front, asked, hung_up = archive.front, [], []

    def hang(request: Request) -> Answer:
        if b"muster.name" not in request.body:
            return front.forward(request)
        asked.append(time.monotonic())
        with contextlib.suppress(OSError):
            request.connection.recv(1)
        hung_up.append(time.monotonic())
        return None
    front.fault = hang
    cluster.call("archive.verify", {"begins": True})
    wait_for("the archive is asked", lambda: asked)
    cluster.leader().stop()
    wait_for("the node has hung up", lambda: hung_up)
    # The rest of the stop, such as writing the store, does not count: it takes as long as the machine needs.
    check(hung_up[0] - asked[0] < 0.9 * PROOF_STEP_S, "the node stops without waiting for the archive")


def play_adopting(world: World, ports: list[int]) -> None:
    now = int(time.time()) * 1000
    old = now - 30 * DAY
    with World("archive") as first_world:
        first, archive = start(first_world, ports)
        archive.enable(first.leader())
        submit(first, [message(mid, old + mid) for mid in range(10, 60)] + [head(8, old)])
        archive.wait_complete()
        check_prefix(first, archive)
        check_hostile_answers(first, archive)
        first.leader().kill()

        archive.cluster = cluster = start(world, ports)[0]
        check("has 51 messages" in archive.enable(cluster.leader(), 2), "the adoption is asked about")
        archive.enable(cluster.leader(), 0, "--yes")
        check(mids(search(cluster)) == [*range(59, 9, -1), 8], "the old archive is searched at once")
        submit(cluster, [tail(8, old + 1000)])
        keep(cluster, 8)
        wait_stored(cluster, 0)
        check(results(cluster, 8) == ["delivered"], "it wins")
        check(not [topic for topic in problems(cluster) if "archive" in topic], f"{problems(cluster)}")
        check_late_verdict(cluster, archive, now)
        check_top(cluster, archive, now)
        check_stop(cluster, archive)
