"""Nodes die at the worst moments; nothing that was acknowledged is lost, and nothing happens twice.

One cluster of three real nodes lives through all rounds. Each round draws a fault by its seed, feeds
records through all nodes while it strikes, restarts what died, and checks the whole truth: the cloud
holds each acknowledged record exactly once and nothing else, one module is registered, the replicas
agree (rolling digest and deep one), the balance holds, and the audit's chain is good.

MUSTER_ROUNDS and MUSTER_SEED choose the rounds, and `-k FAULT --count N` repeats one fault. To fit the time of a whole
test run, one round feeds 20,000 records and the others 2,000.

SPDX-License-Identifier: Apache-2.0
"""
import random
import signal
from collections.abc import Callable

import pytest

from testenv.cloud import MODULES
from testenv.cluster import PASSING, Cluster, World
from testenv.exploration import SEED, draw_rounds
from testenv.ledger import Ledger, check_replicas, wait_delivered
from testenv.wait import check, check_equal, wait_for

SMALL, LARGE = 2000, 20000
GIVE_UP = 0.3  # Of batches whose first try was refused: how many are not tried again, to test the promise.


class Killing:
    def __init__(self, cluster):
        self.cluster = cluster
        self.cloud = cluster.cloud
        self.played = 0  # Rounds.
        self.ledger = Ledger(cluster)
        self.cluster_id = cluster.call("cluster.status")["cluster_id"]
        self.story = []
        self.errors_wanted = 0  # Entities that the cloud was told to refuse, at least.

    def tell(self, text):
        self.story.append(text)

    # ---- Moments ----

    def feed(self, count):
        self.cloud_before = self.cloud.summary()["received_entities"]
        self.count = count
        return self.ledger.feed(count, f"{self.seed}/{len(self.story)}", GIVE_UP)

    def wait_moment(self, feed):
        """Some way into the feeding, or into the export of what was fed."""
        share = self.rng.uniform(0.05, 0.9)
        if self.rng.random() < 0.5:
            feed.wait_taken(int(share * self.count))
            self.tell(f"after {feed.taken()} of {self.count} were taken")
        else:
            target = int(share * self.count)

            def arrived():
                got = self.cloud.summary()["received_entities"] - self.cloud_before
                return got >= target or (not feed.is_running() and got >= feed.taken())
            wait_for(f"{target} records reach the cloud", arrived, 120)
            self.tell(f"after {self.cloud.summary()['received_entities'] - self.cloud_before} of {self.count} "
                      "reached the cloud")

    def kill(self, node, what):
        node.kill()
        self.tell(f"kill -9 {what} {node.name}")

    # ---- Faults ----

    def leader_killed(self, feed):
        self.wait_moment(feed)
        self.kill(self.cluster.leader(), "leader")

    def follower_killed(self, feed):
        self.wait_moment(feed)
        self.kill(self.rng.choice(self.cluster.followers()), "follower")

    def follower_away(self, feed):
        """One that misses everything, and has to fetch an image of the state."""
        away = self.rng.choice(self.cluster.followers())
        self.kill(away, "follower")
        feed.join()
        wait_delivered(self.cluster)
        self.tell(f"{away.name} missed all of the round")

    def all_killed(self, feed):
        self.wait_moment(feed)
        self.cluster.kill_together(self.cluster.running())
        self.tell("kill -9 of all nodes")

    def leaders_killed_in_succession(self, feed):
        self.wait_moment(feed)
        first = self.cluster.leader()
        self.kill(first, "leader")
        self.kill(self.cluster.leader(), "its successor")
        first.start()
        self.tell(f"{first.name} is back")
        self.kill(self.cluster.leader(), "the third leader")

    def leader_killed_twice(self, feed):
        self.wait_moment(feed)
        for _ in range(2):
            leader = self.cluster.leader()
            self.kill(leader, "leader")
            leader.start()

    def leader_terminated(self, feed):
        self.wait_moment(feed)
        leader = self.cluster.leader()
        leader.stop()
        self.tell(f"SIGTERM to leader {leader.name}")

    def leader_stopped_for_a_while(self, feed):
        """A leader that is not dead but sleeps, and wakes up deposed."""
        self.wait_moment(feed)
        leader = self.cluster.leader()
        leader.process.send_signal(signal.SIGSTOP)
        self.cluster_without(leader)
        leader.process.send_signal(signal.SIGCONT)
        self.tell(f"SIGSTOP of leader {leader.name} until another led")

    def cluster_without(self, sleeping):
        others = [node for node in self.cluster.nodes if node is not sleeping]

        def another_leads():
            return any(node.status()["leader"] not in ("", sleeping.name) for node in others)
        wait_for("another node leads", another_leads, 30, PASSING)

    def answer_of_the_cloud_lost(self, feed):
        """The cloud takes a bundle, its answer is lost, and the leader dies."""
        action = self.rng.choice(["close_after_apply", "reset_after_apply", "cut_body", "html_200"])
        self.cloud.fault(family="private-intel", method="POST", path="/ctia/bundle/import", action=action, count=2)
        self.wait_moment(feed)
        wait_for("the fault has struck", lambda: self.cloud.fired() > 0, 60)
        self.kill(self.cluster.leader(), "leader")
        self.cloud.clear_faults()
        self.tell(f"{action} twice")

    def entities_refused_by_the_cloud(self, feed):
        """They become dead letters, survive a change of leader, and go out when they are sent again."""
        prefix = f"muster-{self.cluster_id[:8]}-sighting-{self.rng.randrange(16):x}"
        self.cloud.fault(family="private-intel", action="entity_error", external_id_prefix=prefix, count=0)
        self.wait_moment(feed)
        self.kill(self.cluster.leader(), "leader")
        feed.join()
        dead = wait_delivered(self.cluster)["dead_lettered"]
        check(dead > 0, "no entity was refused")
        self.errors_wanted += dead
        self.cloud.clear_faults()
        wait_for("they are sent again", self.sent_again)
        self.tell(f"{dead} dead letters sent again")

    def sent_again(self):
        """The answer may be lost with the leadership."""
        code, _, _ = self.cluster.world.muster(self.cluster.leader(), "export", "dead-letters", "retry", "all")
        return code == 0 or self.cluster.export()["dead_lettered"] == 0

    # ---- Faults of a registration ----

    def registration_interrupted(self, feed, script, moment):
        """Deregister, register anew, and kill the leader at a moment of it."""
        node = self.cluster.leader()
        node.muster("registration", "deregister", "--yes")
        self.cluster.wait_registration("enabled")
        check_equal("modules that are left", self.cloud.modules(), [])
        if script:
            self.cloud.fault(method="POST", path=MODULES, **script)
        machine = self.rng.choice(self.cluster.nodes)
        machine.muster("registration", "register", "--no-wait", "--yes")
        moment()
        self.kill(self.cluster.leader(), "leader")
        self.tell(f"while {machine.name} was being registered, {moment.__doc__}; fault {script}")
        self.cloud.clear_faults()
        self.cluster.wait_registration("registered")
        check_equal("the machine that is registered", self.cluster.registration()["machine"], machine.name)
        feed.join()

    def wait_module(self):
        wait_for("the cloud has a module", self.cloud.modules, 30)

    def registration_begun(self, feed):
        def moment():
            """before the cloud answered"""
        self.registration_interrupted(feed, {"action": "delay", "delay_ms": 3000}, moment)

    def registration_answer_lost(self, feed):
        def moment():
            """after the cloud did it and its answer was lost"""
            self.wait_module()
        action = self.rng.choice(["close_after_apply", "reset_after_apply"])
        self.registration_interrupted(feed, {"action": action}, moment)

    def registration_unlisted(self, feed):
        """The next leader makes a second module, and must delete one of the two."""
        def moment():
            """when the cloud had made the module and did not list it yet"""
            self.wait_module()
        self.cloud.post("/integration", {"listed_late": True})
        self.registration_interrupted(feed, {"action": "close_after_apply"}, moment)
        self.cloud.post("/integration", {"listed_late": False})
        wait_for("one module is left", lambda: len(self.cloud.modules()) == 1, 30)

    def registration_done(self, feed):
        def moment():
            """when the cloud had just finished it"""
            self.wait_module()
        self.registration_interrupted(feed, None, moment)

    # ---- Rounds ----

    FAULTS = (leader_killed, follower_killed, follower_away, all_killed, leaders_killed_in_succession,
              leader_killed_twice, leader_terminated, leader_stopped_for_a_while, answer_of_the_cloud_lost,
              entities_refused_by_the_cloud, registration_begun, registration_answer_lost, registration_unlisted,
              registration_done)

    def check_everything(self):
        export = wait_delivered(self.cluster)
        check_equal("dead letters left", export["dead_lettered"] + export["discarded"], 0)
        index = check_replicas(self.cluster)
        count = self.ledger.check_cloud(self.cluster_id)
        errors = self.cloud.summary()["errors"]
        check(errors >= self.errors_wanted and (errors > 0) == (self.errors_wanted > 0),
              f"{errors} entities were refused, {self.errors_wanted} of them on purpose")
        check_equal("modules", self.cloud.modules(), [self.cluster.registration()["device_id"]])
        return index, count

    def round(self, fault, count):
        self.seed = f"{SEED}/{self.played}"
        self.rng = random.Random(self.seed)
        self.played += 1
        print(f"round {self.played}, seed {self.seed}: ", end="", flush=True)
        self.story = []
        feed = self.feed(count)
        fault(self, feed)
        self.cluster.restart_dead()
        feed.join()
        self.ledger.submit_again(self.rng)
        index, total = self.check_everything()
        return f"{', '.join(self.story)}: {total} records, each once; replicas agree at {index}"


ORDER = draw_rounds(Killing.FAULTS)


@pytest.fixture(scope="module")
def killing(module_world: World) -> Killing:
    cluster = Cluster(module_world, 3, snapshot_after_mib=1, device_heartbeat_s=2)
    cluster.form()
    cluster.register_relay()
    cluster.cloud.post("/latency", {"ms": 50, "jitter_ms": 100, "family": "private-intel"})
    return Killing(cluster)


@pytest.mark.usefixtures("stop_at_failure")
@pytest.mark.parametrize("fault", ORDER)
def test_nothing_is_lost_or_doubled(killing: Killing, fault: Callable) -> None:
    print(killing.round(fault, LARGE if killing.played == len(ORDER) // 2 else SMALL))
