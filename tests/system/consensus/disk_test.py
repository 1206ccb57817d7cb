"""Disks that run full, and disks that fail, under nodes that are being fed.

Each node's data folder is a small file system of its own. It is filled (partly, wholly, by bytes, by
inodes), made read-only, and the system's calls of a running node are made to fail by strace. Each time:
the node stops leading or takes nothing new, says what happened and what helps, and so do the others of
it; when the disk is as before it goes on by itself; all that was acknowledged is there exactly once, and
the replicas agree.

MUSTER_ROUNDS and MUSTER_SEED choose the rounds, and -k one scenario. Needs root: it mounts, in a mount
namespace of its own that ends with it, and traces.

SPDX-License-Identifier: Apache-2.0
"""
import json
import os
import random
import signal
from collections.abc import Callable

import pytest

from testenv.cluster import PASSING, Cluster, World
from testenv.data_folder import lineage
from testenv.disk import RESERVE_MIB, Disk, Strace
from testenv.exploration import SEED, draw_rounds
from testenv.ledger import Ledger, check_replicas, wait_delivered
from testenv.page import begin
from testenv.rpc import FULL, NO_QUORUM, SUSPENDED, UNREACHABLE, RpcError
from testenv.wait import check, check_equal, wait_for

RECORDS = 600
LOG_FULLS = 4000  # So many that the log is cut by a snapshot, which renames and syncs the folder.

# What strace makes fail: call, error, from which one on, and the kinds of suspension that fit.
INJECTIONS = (
    ("fdatasync", "EIO", "1+", ("disk-error",)),
    ("pwritev", "EIO", "1+", ("disk-error",)),
    ("pwritev,pwrite64", "ENOSPC", "2+", ("disk-full",)),
    ("pwrite64", "EIO", "1+", ("disk-error",)),
    ("fdatasync,pwritev", "EDQUOT", "3+", ("disk-full", "quota")),
    ("pwritev", "EROFS", "1+", ("disk-error", "read-only")),
    ("renameat", "EIO", "1+", ("disk-error",)),
    ("fsync", "EIO", "1+", ("disk-error",)),
)


class Disks:
    def __init__(self, cluster, disks, seed):
        self.cluster = cluster
        self.world = cluster.world
        self.disks = disks
        self.rng = random.Random(seed)
        self.ledger = Ledger(cluster)
        self.cluster_id = cluster.call("cluster.status")["cluster_id"]
        self.seed = seed
        self.count = 0
        self.recovered = set()  # Nodes that were suspended once.

    # ---- Looking ----

    def feed(self, count=RECORDS):
        self.count += 1
        return self.ledger.feed(count, f"{self.seed}/{self.count}")

    @staticmethod
    def node_status(node):
        node.check_alive()
        return node.call("node.status", timeout_s=5)

    def wait_node(self, node, what, condition, deadline_s=60):
        return wait_for(f"{node.name} {what}", lambda: condition(self.node_status(node)), deadline_s, PASSING)

    def wait_suspended(self, node, kinds=()):
        def told(view):
            return view if view["suspended"] and (not kinds or view["kind"] in kinds) else None
        view = self.wait_node(node, f"is suspended {kinds}", told)
        check(view["reason"] and view["remedy"], f"no reason or no remedy: {view}")
        return view

    def wait_troubled(self, node):
        """Suspended, or full and said so."""
        return self.wait_node(node, "is suspended or full", lambda view: view["suspended"] or view["disk"] == "full")

    def wait_well(self, node, deadline_s=90):
        self.wait_node(node, "takes part", lambda view: not view["suspended"] and view["disk"] != "full", deadline_s)

    def wait_other_leads(self, node):
        def found():
            leader = self.cluster.leader_now()
            return leader if leader is not None and leader is not node else None
        return wait_for(f"another than {node.name} leads", found, 60, PASSING)

    @staticmethod
    def was_suspended(node):
        with open(node.log, errors="replace") as file:
            return "this node takes part again" in file.read()

    def wait_told_by(self, teller, about, words):
        """A problem of a node, in what another one shows of the cluster."""
        def told():
            problems = teller.status().get("problems", [])
            for problem in problems:
                if all(word in problem["what"] for word in (about.name, *words)) and problem["remedy"]:
                    return problem
            return None
        return wait_for(f"{teller.name} tells of {about.name}: {words}", told, 60, PASSING)

    def wait_all_write(self):
        """The leader, once it counts on all three voters."""
        def found():
            leader = self.cluster.leader()
            return leader if leader.status()["can_lose"] == 1 else None
        return wait_for("a failure is tolerated", found, 60, PASSING)

    @staticmethod
    def wait_writers(node, count):
        def told():
            status = node.status()
            return status.get("not_storing") == "disk" and any(
                f"{count} of 3 voters can write" in problem["what"] for problem in status["problems"])
        wait_for(f"{node.name} says that {count} voters can write", told, 60, PASSING)

    def count_handovers(self):
        count = 0
        for node in self.cluster.nodes:
            with open(node.log, errors="replace") as file:
                count += file.read().count("another is to lead")
        return count

    def wait_refused(self, node, codes, words):
        """A write is refused, with these words. The records are not sent again: they must not be there."""
        def refused():
            mids = self.ledger.reserve(5)
            try:
                node.call_once("records.submit", self.ledger.params(mids))
            except RpcError as problem:
                if problem.code in codes:
                    self.ledger.refused.update(mids)
                    return problem
                self.ledger.doubtful.update(mids)
                return None
            except PASSING:
                self.ledger.doubtful.update(mids)
                return None
            self.ledger.acknowledged.update(mids)
            return None
        problem = wait_for(f"{node.name} refuses a write", refused, 60)
        for word in words:
            check(word in problem.message, f"the refusal does not say {word!r}: {problem.message}")
        return problem

    def check_snapshot(self, node) -> None:
        """While nothing is stored, only the space for its own copies may be lacking. With the default deadline."""
        path = os.path.join(self.world.directory, "not-storing.snapshot")
        code, _, err = self.world.muster(node, "--timeout", "10", "snapshot", "save", path)
        check("no quorum that can write" in err if code == 0 else "are needed" in err, err)

    def settle(self, feed):
        """All goes on. The first time a node does so by itself; later, when it would look at its disk more
        rarely, it is asked to."""
        for node in self.cluster.nodes:
            if node in self.recovered:
                node.check_alive()
                node.process.send_signal(signal.SIGHUP)
            self.wait_well(node)
            if self.was_suspended(node):
                self.recovered.add(node)
        feed.join()
        self.cluster.leader()
        return check_replicas(self.cluster)

    # ---- Full ----

    def follower_full(self):
        """A follower has no byte left; the others go on. It comes back by itself."""
        node = self.rng.choice(self.cluster.followers())
        feed = self.feed()
        self.disks[node].fill()
        self.wait_troubled(node)
        self.wait_told_by(self.cluster.leader(), node, ())
        feed.join()
        self.disks[node].empty()
        return self.settle(feed)

    def leader_low(self):
        """A leader has less than is kept back: it refuses, hands over, and stays a member."""
        leader = self.cluster.leader()
        feed = self.feed()
        self.disks[leader].fill(RESERVE_MIB - 2)
        self.wait_other_leads(leader)
        feed.join()
        view = self.node_status(leader)
        check(not view["suspended"] and view["disk"] == "full", f"{leader.name}: {view}")
        self.wait_told_by(leader, leader, ("accepts no new entries",))
        self.wait_told_by(self.cluster.leader(), leader, ("accepts no new entries",))
        self.disks[leader].empty()
        return self.settle(feed)

    def leader_full(self):
        """A leader has no byte left, at once."""
        leader = self.cluster.leader()
        feed = self.feed()
        self.disks[leader].fill()
        self.wait_troubled(leader)
        self.wait_other_leads(leader)
        feed.join()
        self.disks[leader].empty()
        return self.settle(feed)

    def all_low(self):
        """Nobody has room: writes are refused, and nobody ends. Room comes back at one node after the other."""
        leader = self.wait_all_write()
        handed_over = self.count_handovers()
        for node in sorted(self.cluster.nodes, key=lambda node: node is leader):
            self.disks[node].fill(RESERVE_MIB - 2)
            self.wait_troubled(node)
        for node in self.cluster.nodes:
            self.wait_writers(node, 0)
        self.wait_refused(self.cluster.leader(), (FULL,), ("MiB free", "Free space"))
        check_equal("the handovers among full disks", self.count_handovers(), handed_over)
        self.check_snapshot(self.cluster.leader())
        feed = self.feed()
        for node in self.cluster.nodes:
            self.disks[node].empty()
        return self.settle(feed)

    def full_and_down(self):
        """One follower has no room, and the other stops: the quorum holds, and all say that nothing is stored."""
        leader = self.wait_all_write()
        full, down = self.cluster.followers()
        pages = [begin(self.world, node) for node in (leader, full)]
        self.disks[full].fill(RESERVE_MIB // 4)
        self.wait_told_by(leader, full, ())
        status = leader.status()
        check_equal("with one full disk", (status["can_lose"], status.get("not_storing", "")), (0, ""))
        check("no redundancy" in leader.muster("status"), "status tolerates a failure")
        check_equal("/readyz", [page.ask("GET", "/readyz")[0] for page in pages], [200, 200])
        down.stop()
        for node, page in zip((leader, full), pages, strict=True):
            self.wait_writers(node, 1)
            wait_for(f"{node.name} is not ready", lambda page=page: page.ask("GET", "/readyz")[0] == 503)
        check("yes, but nothing can be written" in leader.muster("status"), "status calls the quorum well")
        code, out, _ = self.world.muster(leader, "-o", "json", "doctor")
        said = [(one["verdict"], one["what"]) for one in json.loads(out)["findings"]
                if one["subject"] in ("quorum", "cluster")]
        check_equal("doctor", (code, said),
                    (1, [("failure", "new mail is not being stored: 1 of 3 voters can write, and it takes 2")]))
        self.check_snapshot(leader)
        down.start()
        wait_for("the leader is ready", lambda: pages[0].ask("GET", "/readyz")[0] == 200)
        self.disks[full].empty()
        return self.settle(self.feed())

    def all_full(self):
        """Nobody has a byte left, under load."""
        feed = self.feed()
        feed.wait_taken(RECORDS // 10)
        for node in self.cluster.nodes:
            self.disks[node].fill()
        for node in self.cluster.nodes:
            self.wait_troubled(node)
        for node in self.cluster.nodes:
            self.wait_refused(node, (FULL, SUSPENDED, NO_QUORUM, UNREACHABLE), ("nothing was changed",))
        for node in self.cluster.nodes:
            self.disks[node].empty()
        return self.settle(feed)

    def no_inodes(self):
        """The disk has room, and no inode left."""
        leader = self.cluster.leader()
        feed = self.feed()
        self.disks[leader].fill_inodes()
        self.wait_troubled(leader)
        self.wait_other_leads(leader)
        self.wait_told_by(leader, leader, ("inode",))
        feed.join()
        self.disks[leader].empty()
        return self.settle(feed)

    def started_full(self):
        """A node begins on a full disk, without its log's reserve."""
        node = self.rng.choice(self.cluster.followers())
        node.stop()
        log = os.path.join(lineage(node), "log")
        for name in os.listdir(log):
            if name.endswith(".spare"):
                os.unlink(os.path.join(log, name))
        self.disks[node].fill()
        node.start()
        self.wait_troubled(node)
        feed = self.feed()
        feed.join()
        self.disks[node].empty()
        return self.settle(feed)

    # ---- Read-only ----

    def read_only(self):
        """A node begins on a disk that is mounted read-only; what it can read it shows."""
        node = self.rng.choice(self.cluster.followers())
        node.stop()
        self.disks[node].remount("ro")
        node.start()
        view = self.wait_suspended(node, ("read-only",))
        check("read-write" in view["remedy"], f"no remedy: {view}")
        check(view["readable"] and node.call("export.status", {"stale": True})["freshness"]["stale"], "no stale reads")
        self.wait_refused(node, (SUSPENDED,), ("[read-only]", "suspended since", "next try"))
        with pytest.raises(RpcError) as raised:
            node.call("export.pause")
        check_equal("its code", raised.value.name, "node_suspended")
        out = node.muster("export", "pause", expect=4)
        check("read-write" in out, f"the tool does not say what helps: {out}")
        for verb, words in (("leave", "muster cluster remove"), ("reset", "Then reset it")):
            out = node.muster("cluster", verb, "--yes", expect=4)
            check("read-write" in out and words in out, f"{verb} on a suspended node does not say what to do: {out}")
        self.wait_told_by(self.cluster.leader(), node, ("is suspended", "read-only"))
        feed = self.feed()
        self.disks[node].remount("rw")
        return self.settle(feed)

    # ---- Failing calls ----

    def injected(self, calls, error, when, kinds):
        node = self.cluster.leader()
        strace = Strace(self.world, node, calls, error, when)
        feed = self.feed(RECORDS if "write" in calls or "data" in calls else LOG_FULLS)
        try:
            view = self.wait_suspended(node, kinds)
            other = self.wait_other_leads(node)
            self.wait_told_by(other, node, ("is suspended",))
            check(strace.injected() > 0, "nothing was injected")
        finally:
            strace.end()
        feed.join()
        self.settle(feed)
        return view["reason"]

    # ---- Rounds ----

    SCENARIOS = (follower_full, leader_low, read_only, leader_full, all_low, no_inodes, started_full, all_full,
                 full_and_down)

    def check_cloud(self):
        export = wait_delivered(self.cluster)
        check_equal("dead letters", export["dead_lettered"] + export["discarded"], 0)
        return self.ledger.check_cloud(self.cluster_id)


ROWS = [pytest.param(scenario, (), id=scenario.__name__) for scenario in Disks.SCENARIOS]
ROWS += [pytest.param(Disks.injected, row, id="-".join(row[:3])) for row in INJECTIONS]


@pytest.fixture(scope="module")
def disks(own_mounts: None, module_world: World) -> Disks:
    cluster = Cluster(module_world, 3, disk_reserve_mib=RESERVE_MIB, snapshot_after_mib=1, web_user="nobody")
    mounted = {node: Disk(module_world, node) for node in cluster.nodes}
    cluster.form()
    cluster.register()
    cluster.add_credentials()
    made = Disks(cluster, mounted, SEED)
    module_world.final_checks.append(made.check_cloud)
    return made


@pytest.mark.usefixtures("stop_at_failure")
@pytest.mark.parametrize(("scenario", "arguments"), draw_rounds(ROWS))
def test_the_cluster_outlives_its_disks(disks: Disks, scenario: Callable, arguments: tuple) -> None:
    print(scenario(disks, *arguments))
