"""Catching up under load: a node that was away for longer than the log goes back is sent the pieces that it lacks.

The writes go on meanwhile. The node is killed in the middle and goes on where it was, not from the
beginning; both ends show how far it is; it ends with one installation and the same state. Then a follower is
stopped (SIGSTOP) under load, and another one's network swallows every packet: the leader's memory stays
bounded, and the follower catches up when it is back. How long the longest write took is reported and
not judged: the machine is shared.

MUSTER_SIZE_MIB is the size of the store, and MUSTER_STOPPED_S how long the follower is stopped.

Needs root, for network namespaces (partition_test.py).

SPDX-License-Identifier: Apache-2.0
"""
import os
import re
import signal
import time

import pytest

from testenv.catchup import MIB, Filler, caught_up, images_in_log, remove_backlogs, sent_sizes, wait_image
from testenv.cloud import Cloud
from testenv.cluster import PASSING, Cluster, Node, World
from testenv.ledger import check_replicas
from testenv.network import Network
from testenv.steady_load import MemoryWatch, SteadyWriter
from testenv.wait import Failure, check, check_equal, wait_for

SIZE_MIB = int(os.environ.get("MUSTER_SIZE_MIB", "64"))
STOPPED_S = int(os.environ.get("MUSTER_STOPPED_S", "20"))
ELECTION_S = 1.0
LOG_MAX_MIB = 32  # catchup_log_max_mib
# The log that is kept, the frames on their way to one peer (32 MiB), and a little for a sanitizer.
GROWTH_MAX = (LOG_MAX_MIB + 32 + 16) * MIB


def check_shown(leader, late):
    """The tool says how far it is, asked at either end."""
    def shown():
        texts = [node.muster("status", "--stale") for node in (leader, late)]
        return all(re.search(rf"catching up *{late.name}, [0-9.]+ \S+ of [0-9.]+ \S+ \([0-9]+ %\)", text)
                   for text in texts)
    wait_for("both ends show the progress", shown, 30, (*PASSING, Failure))


def temporary_files(node):
    return [os.path.join(folder, name) for folder, _, names in os.walk(node.data) for name in names
            if name.startswith(("image.", "state.part")) or name.endswith((".gone", ".old"))]


def send_image(cluster, filler, size):
    leader = cluster.leader()
    late = cluster.followers()[0]
    late.stop()
    filler.until(leader, lambda: leader.status()["store_used"] > size)
    writer = SteadyWriter(leader.socket, "STEADY")
    remove_backlogs(cluster.running())
    begun = time.monotonic()
    memory = MemoryWatch({leader.name: leader.process.pid})
    late.spawn()
    late.wait_ready()
    image = wait_image(leader, late, 0.5)["image_size"]
    check(image > size / 2, f"an image of {image} bytes")
    check_shown(leader, late)
    late.kill()
    late.spawn()
    late.wait_ready()
    wait_for(f"{late.name} has caught up", lambda: caught_up(leader, late), 90, PASSING)
    took = time.monotonic() - begun
    writer.stop()
    memory.stop()
    check_equal("states that were installed", images_in_log(late, "the state is installed"), 1)
    [rest] = sent_sizes(leader)
    check(rest < image * 0.8, f"{rest} bytes of {image} were sent after the restart")
    check_replicas(cluster)
    wait_for("no temporary file is left", lambda: not temporary_files(late), 30)
    report(f"{image / MIB:.0f} MiB of image, cut once, in {took:.1f} s", writer, memory, leader)


def stay_away(cluster, filler, what, go, come_back, seconds, size_min=0):
    """A follower is not there for a while and much is written, which must not be kept in memory for it."""
    leader = cluster.leader()
    away = cluster.followers()[-1]
    writer = SteadyWriter(leader.socket, what.upper())
    memory = MemoryWatch({leader.name: leader.process.pid})
    end = time.monotonic() + seconds
    go(away)
    written = filler.until(leader, lambda: time.monotonic() > end, size_min)
    come_back(away)
    peaks = memory.stop()
    growth = peaks[leader.name] - memory.first[leader.name]
    check(growth < GROWTH_MAX, f"the leader's memory grew by {growth / MIB:.0f} MiB for a follower that was {what}")
    wait_for(f"{away.name} has caught up", lambda: caught_up(leader, away), 120, PASSING)
    writer.stop()
    check_replicas(cluster)
    report(f"a follower {what} for {seconds} s, {written / MIB:.0f} MiB written meanwhile", writer, memory, leader)


def report(what, writer, memory, leader):
    latencies = writer.latencies()
    check(latencies, "nothing was written meanwhile")
    longer = sum(seconds > ELECTION_S for seconds in latencies)
    print(f"catchup_test: {what}; {len(latencies)} steady writes, {longer} of them longer than an election time-out, "
          f"the longest {latencies[-1]:.2f} s, {writer.failures} attempts failed; leader's own memory "
          f"{memory.first[leader.name] / MIB:.0f} MiB before, {memory.peaks[leader.name] / MIB:.0f} at most",
          flush=True)


def test_followers_catch_up_under_load(world: World, monkeypatch: pytest.MonkeyPatch) -> None:
    # What a sanitizer keeps of freed memory would hide what the daemon keeps.
    sanitizer = os.environ.get("ASAN_OPTIONS", "detect_leaks=1:abort_on_error=0")
    monkeypatch.setenv("ASAN_OPTIONS", f"{sanitizer}:quarantine_size_mb=16")
    names = ["a", "b", "c"]
    network = Network(world, names)
    cluster = Cluster(world, 0, Cloud(world, network.address(None)))
    cluster.nodes = [Node(world, name, cluster.cloud, network.address(name), network.inside(name),
                          snapshot_after_mib=1, catchup_rate_max_mib=12, catchup_log_max_mib=LOG_MAX_MIB,
                          election_timeout_ms=int(ELECTION_S * 1000), heartbeat_ms=100) for name in names]
    cluster.form()
    filler = Filler()
    send_image(cluster, filler, SIZE_MIB * MIB)
    stay_away(cluster, filler, "stopped", lambda node: node.process.send_signal(signal.SIGSTOP),
              lambda node: node.process.send_signal(signal.SIGCONT), STOPPED_S, GROWTH_MAX + 8 * MIB)
    stay_away(cluster, filler, "cut off",
              lambda node: network.cut(node.name, [name for name in names if name != node.name]),
              lambda _: network.heal(), STOPPED_S // 2)
