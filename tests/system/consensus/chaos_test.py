"""Several nodes fail at once, drawn by lot: while a majority of the voters lives, writes are accepted.

Five real nodes, of which three vote. Each round takes some of them away in one of the ways below, always so that
the others could go on, and leaves them away until a new record was accepted: a cluster that waits for a machine
to come back fails. Meanwhile records are submitted through all nodes. In the end each acknowledged one is in the
cloud exactly once, and the replicas agree.

MUSTER_ROUNDS and MUSTER_SEED choose the rounds, and `-k FAULT --count N` repeats one fault.

SPDX-License-Identifier: Apache-2.0
"""
import random
import signal
import time
from collections.abc import Callable
from types import SimpleNamespace

import pytest

from testenv.cluster import PASSING, Cluster, Node, World
from testenv.exploration import SEED, draw_rounds
from testenv.ledger import Ledger, check_replicas, wait_delivered
from testenv.wait import check, must_fail, wait_for

NODES, VOTERS = 5, 3
FED = 300  # Records of a round.
ACCEPTED_S = 30  # Of a quiet machine: many elections. What waits for a lost machine waits for ever.


class Chaos:
    def __init__(self, cluster: Cluster) -> None:
        self.cluster = cluster
        self.rng = random.Random(0)
        self.ledger = Ledger(cluster)
        self.away: list[Node] = []  # Stopped, killed or hung in this round.
        self.story: list[str] = []
        self.played = 0  # Rounds.

    # ---- Ways to be away ----

    def hang(self, node: Node) -> None:
        node.process.send_signal(signal.SIGSTOP)
        self.note(node, "hangs")

    def kill(self, node: Node) -> None:
        node.kill()
        self.note(node, "was killed")

    def stop(self, node: Node) -> None:
        node.stop()
        self.note(node, "was stopped")

    def note(self, node: Node, what: str) -> None:
        self.away.append(node)
        self.story.append(f"{node.name} {what}")

    def bring_back(self) -> None:
        for node in self.away:
            if node.is_running():
                node.process.send_signal(signal.SIGCONT)
        self.away = []
        self.cluster.restart_dead()

    def of_role(self, role: str) -> list[Node]:
        """Those of the role but the leader, in an order drawn by lot."""
        leader = self.cluster.leader()
        members = leader.status(stale=False)["members"]
        names = {member["name"] for member in members if member["role"] == role and not member["leader"]}
        found = [node for node in self.cluster.nodes if node.name in names]
        return self.rng.sample(found, len(found))

    # ---- Faults ----

    def leader_stops_while_a_voter_hangs(self) -> None:
        """The voter is well again before anybody could know; its vote must not have been given away."""
        leader, voter = self.cluster.leader(), self.of_role("voter")[0]
        self.hang(voter)
        wait_for("the leader misses the voter", lambda: self.heard_ms_ago(leader, voter) > 1000, 30, PASSING)
        leader.terminate()
        self.note(leader, "was stopped")
        voter.process.send_signal(signal.SIGCONT)
        self.away.remove(voter)
        check(not leader.reap(), f"{leader.name} did not stop in good order")

    def heard_ms_ago(self, leader: Node, other: Node) -> int:
        members = leader.status()["members"]
        return next(member["heard_ms_ago"] for member in members if member["name"] == other.name)

    def leader_stops(self) -> None:
        self.stop(self.cluster.leader())

    def leader_is_killed_with_a_standby(self) -> None:
        standby = self.of_role("standby")[0]
        self.kill(self.cluster.leader())
        self.kill(standby)

    def leader_hangs(self) -> None:
        self.hang(self.cluster.leader())

    def voter_and_standbys_go(self) -> None:
        """Three machines of five are gone, and two voters of three are left."""
        for node in [self.of_role("voter")[0], *self.of_role("standby")]:
            self.rng.choice([self.kill, self.hang])(node)

    def leader_moves_and_stops(self) -> None:
        successor = self.of_role("voter")[0]
        self.cluster.leader().muster("cluster", "transfer", successor.name)
        self.stop(self.cluster.leader())

    def member_leaves_and_leader_stops(self) -> None:
        """Roles are being changed while it happens."""
        leaver = self.rng.choice([*self.of_role("voter"), *self.of_role("standby")])
        self.cluster.nodes.remove(leaver)  # What it is fed while it stands alone is not the cluster's.
        leaver.muster("cluster", "leave", "--yes")
        self.story.append(f"{leaver.name} left")
        self.stop(self.cluster.leader())
        self.wait_accepted()
        self.bring_back()
        self.cluster.wait_standalone(leaver)
        self.cluster.join(leaver)
        self.cluster.nodes.append(leaver)

    FAULTS = (leader_stops_while_a_voter_hangs, leader_stops, leader_is_killed_with_a_standby, leader_hangs,
              voter_and_standbys_go, leader_moves_and_stops, member_leaves_and_leader_stops)

    # ---- Rounds ----

    def wait_accepted(self, deadline_s: float = ACCEPTED_S) -> float:
        """Until a record that is submitted from now on is taken, by those who are there. Seconds."""
        begun = time.monotonic()
        mids = self.ledger.reserve(1)
        here = [node for node in self.cluster.nodes if node not in self.away]
        wait_for(f"a record is accepted without {[node.name for node in self.away]} ({', '.join(self.story)})",
                 lambda: self.ledger.try_submit(self.rng.choice(here), mids) == "acknowledged", deadline_s)
        self.ledger.acknowledged.update(mids)
        return time.monotonic() - begun

    def round(self, fault) -> str:
        self.rng = random.Random(f"{SEED}/{self.played}")
        self.played += 1
        self.story = []
        self.cluster.wait_voters(VOTERS, 60)
        feed = self.ledger.feed(FED, str(self.rng.random()))
        fault(self)
        took_s = self.wait_accepted()
        self.bring_back()
        feed.join()
        return f"{', '.join(self.story)}; a record was accepted after {took_s:.2f} s"

    def check_everything(self) -> None:
        wait_delivered(self.cluster)
        check_replicas(self.cluster)
        self.ledger.check_cloud(self.cluster.call("cluster.status")["cluster_id"])


@pytest.fixture(scope="module")
def chaos(module_world: World) -> Chaos:
    cluster = Cluster(module_world, NODES, snapshot_after_mib=1)
    cluster.form(VOTERS)
    cluster.leader().muster("export", "enable", "--all", "--yes")
    cluster.add_credentials()
    made = Chaos(cluster)
    module_world.final_checks.append(made.check_everything)
    return made


def test_a_cluster_that_waits_is_noticed() -> None:
    """It waits for who is away, as when a leader that stops takes another's vote with it."""
    chaos = Chaos(SimpleNamespace(nodes=["here"]))
    chaos.ledger.try_submit = lambda node, mids: "refused"
    must_fail("a cluster without a quorum", lambda: chaos.wait_accepted(0.01), "a record is accepted without")
    chaos.ledger.try_submit = lambda node, mids: "acknowledged"
    chaos.wait_accepted(0.01)


@pytest.mark.usefixtures("stop_at_failure")
@pytest.mark.parametrize("fault", draw_rounds(Chaos.FAULTS))
def test_a_majority_accepts_writes(chaos: Chaos, fault: Callable) -> None:
    print(chaos.round(fault))
