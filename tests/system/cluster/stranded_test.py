"""A member that was down while all that it knew left: the last to leave warns, and the member says how it gets back.
So does one that was also removed meanwhile, although nobody calls it.

SPDX-License-Identifier: Apache-2.0
"""
import pytest

from testenv.catchup import MIB, Filler
from testenv.cluster import PASSING, Cluster, Node, World
from testenv.ledger import check_replicas
from testenv.wait import Failure, check, wait_for

WARNING = "may know none of the members"


def leave(cluster, node):
    """Gives what the tool warned of."""
    def left():
        code, _, err = cluster.world.muster(node, "cluster", "leave", "--yes")
        return code == 0 and [err]
    told = wait_for(f"{node.name} leaves", left, 60)[0]
    cluster.nodes.remove(node)
    cluster.wait_standalone(node)
    return told


def test_a_member_is_removed_unawares(world: World) -> None:
    """It knows one member, which is gone for good; the cluster goes on with a node that it has never heard of."""
    cluster = Cluster(world, 2)
    cluster.form()
    known, gone = cluster.leader(), cluster.followers()[0]
    gone.stop()
    cluster.nodes.remove(gone)
    wait_for("it is removed", lambda: [known.muster("cluster", "remove", gone.name, "--force", "--yes")], 30,
             (Failure,))
    new = Node(cluster.world, "new", cluster.cloud)
    new.start()
    cluster.join(new, through=known)
    cluster.nodes.append(new)
    leave(cluster, known)
    known.stop()
    gone.start()
    problem = wait_for("it says that it has no quorum", lambda: next(
        (each for each in gone.status().get("problems", []) if each["code"] == "no_quorum"), None), 60, PASSING)
    check("cannot tell whether it is still a member" in problem["what"], f"its doubt: {problem}")
    check("If it was removed" in problem["remedy"], f"the way back: {problem}")
    told = cluster.world.muster(gone, "export", "pause")[2]
    check("may have been removed" in told, f"a refused change: {told}")
    plan = cluster.world.muster(gone, "cluster", "recover")[1]
    check("has removed this node" in plan, f"the dry run of a recovery: {plan}")
    cluster.join(gone, through=new)
    cluster.nodes.append(gone)
    check_replicas(cluster)


@pytest.mark.parametrize("was_member", [False, True])
def test_a_joiner_replays_the_time_before_its_leader(world: World, was_member: bool) -> None:
    """In much of the log, the only other member is one that has left since."""
    cluster = Cluster(world, 2 if was_member else 1)
    cluster.form()
    founder = cluster.nodes[0]
    Filler().until(cluster.leader(), lambda: True, 6 * MIB)
    if was_member:
        joiner = cluster.nodes[1]
        leave(cluster, joiner)
    else:
        joiner = Node(world, "joiner", cluster.cloud)
        joiner.start()
    heir = Node(world, "heir", cluster.cloud)
    heir.start()
    cluster.join(heir, through=founder)
    cluster.nodes.append(heir)
    leave(cluster, founder)
    founder.stop()
    token = heir.muster("cluster", "token", "create").strip()
    joiner.muster("cluster", "join", "--token-file", "-", "--yes", secret=token)
    cluster.nodes.append(joiner)
    check_replicas(cluster)


def test_a_member_whose_peers_all_left_says_how_it_gets_back(cluster: Cluster) -> None:
    first = cluster.followers()[0]
    check(WARNING not in leave(cluster, first), "a warning while all are up")
    cluster.wait_voters(1)
    check_replicas(cluster)
    last, down = cluster.leader(), cluster.followers()[0]
    down.stop()
    cluster.join(first, through=last)
    cluster.nodes.append(first)
    wait_for("the leader misses it", lambda: any(
        each["what"] == f"{down.name} is unreachable" for each in last.status().get("problems", [])), 30, PASSING)
    told = leave(cluster, last)
    check(f"{down.name} is down, and {WARNING}" in told, f"the last one that it knows leaves: {told}")
    down.start()

    def said():
        return next((each for each in down.status().get("problems", []) if "is calling" in each["what"]), None)
    problem = wait_for("it says who calls", said, 60, PASSING)
    check(f"{first.name}, which this node knows as removed" in problem["what"], f"who calls: {problem}")
    check(f"`muster cluster remove {down.name} --force`" in problem["remedy"], f"the way back: {problem}")
    wait_for("it is removed", lambda: [first.muster("cluster", "remove", down.name, "--force", "--yes")], 30,
             (Failure,))
    cluster.join(down, through=first)
    check_replicas(cluster)
