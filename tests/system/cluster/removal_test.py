"""A running member is removed, erases its data, and joins again, and its log feed goes on by itself.

Whoever is root on the node stays root: what the leader says of the node is never told as if he lacked a right.
And a node that is told to stop while it starts ends in good order.

SPDX-License-Identifier: Apache-2.0
"""
import os
import signal
import subprocess
import sys
import time

import pytest

from testenv.cluster import PASSING, Cluster, Node, World
from testenv.data_folder import lineage
from testenv.ledger import check_replicas
from testenv.page import Browser, Script, begin, make_people, new_script
from testenv.rpc import UNAUTHORIZED, RpcError
from testenv.wait import Failure, check, check_equal, contains, wait_for

MESSAGES = 20


def write_log(path, seed, serial):
    maker = os.path.join(os.path.dirname(os.path.dirname(os.path.abspath(__file__))), "make_mail_log.py")
    command = [sys.executable, maker, "--messages", str(MESSAGES), "--seed", str(seed), "--serial", serial]
    lines = subprocess.run(command, stdout=subprocess.PIPE, check=True).stdout
    with open(path, "ab") as log:
        log.write(lines)


def count_records(node, serial):
    rows = node.call("records.search", {"limit": 500}).get("records", [])
    # Refused connections are records without a message.
    return len({row["record"]["mid"] for row in rows if row["record"]["serial"] == serial} - {0})


def ask_until_removed(node):
    """Whatever the cluster does with the node, its root is never told that he may not ask."""
    def removed():
        for method in ("cluster.members", "export.resume"):
            try:
                node.call(method)
            except RpcError as problem:
                check(problem.code != UNAUTHORIZED, f"root on {node.name} may not call {method}: {problem}")
        return node.status()["standing"] == "standalone"
    wait_for(f"{node.name} knows that it was removed", removed, 30, PASSING)


def remove_and_return(world, cluster):
    gone = cluster.nodes[2]
    stays = cluster.nodes[0]
    log = os.path.join(world.directory, "mail.log")
    write_log(log, 1, "BEFORE")
    feed = world.spawn([world.program("muster-feed"), "--follow", "--socket", gone.socket, log],
                       os.path.join(world.directory, "feed.log"))
    wait_for("the log is submitted", lambda: count_records(stays, "BEFORE") == MESSAGES, 30, PASSING)
    copy = lineage(gone)
    stays.muster("cluster", "remove", gone.name, "--yes", "--force")
    write_log(log, 2, "MEANWHILE")
    ask_until_removed(gone)
    check_equal("the feed of a removed node runs", feed.poll(), None)
    check(not os.path.exists(copy), "the removed node keeps its store and its log")
    check("credentials" not in gone.call("credentials.list"), "the removed node keeps the API clients")
    contains(gone.muster("cluster", "reset", "--yes"), "has left its cluster already")
    cluster.join(gone, through=stays)
    words = f"{gone.name}, which left the cluster and has joined it again, could read the password"
    wait_for("the warning knows that it is back",
             lambda: any(words in problem["what"] for problem in stays.status().get("problems", [])), 30, PASSING)
    write_log(log, 3, "AFTER")
    wait_for("the log is submitted again", lambda: count_records(stays, "AFTER") == MESSAGES, 30, PASSING)
    check_equal("the messages that have waited", count_records(stays, "MEANWHILE"), MESSAGES)
    check_equal("the feed runs", feed.poll(), None)
    feed.send_signal(signal.SIGTERM)
    check_equal("the feed ends in good order", feed.wait(30), 0)


def test_a_node_misses_the_return_of_its_leader(cluster: Cluster) -> None:
    """A node was down while another one was removed and came back, and that one leads now."""
    stays, sleeper, returner = cluster.nodes
    stays.muster("cluster", "remove", returner.name, "--yes", "--force")
    ask_until_removed(returner)
    wait_for(f"{sleeper.name} knows of the removal",
             lambda: all(row["name"] != returner.name or row["standing"] == "removed"
                         for row in sleeper.status()["members"]), 30, PASSING)
    cluster.wait_voters(1)
    sleeper.stop()
    cluster.wait_standalone(returner)
    third = Node(cluster.world, "d", cluster.cloud)
    third.start()
    cluster.nodes.append(third)
    for node in returner, third:
        cluster.join(node, through=stays)

    def leads() -> bool:
        stays.call("cluster.transfer", {"name": returner.name})
        return cluster.leader() is returner
    wait_for(f"{returner.name} leads", leads, 60, (*PASSING, RpcError))
    sleeper.start()
    wait_for(f"{sleeper.name} follows it", lambda: sleeper.status(stale=False)["leader"] == returner.name, 30, PASSING)


def check_is_out(node: Node, browser: Browser, script: Script) -> None:
    """The browser was signed in, and the script's token was valid."""
    wait_for("/readyz fails", lambda: browser.ask("GET", "/readyz")[::2] == (503, "left\n"), 60)
    for client in (browser, script):
        check(client.call("records.search", {"stale": True})[0] != 200, f"{node.name} still searches")
    check(browser.sign_in("adam")[0] != 200, f"{node.name} still admits its users")
    with pytest.raises(RpcError, match="removed"):
        node.call("records.submit", {"records": []})


def open_doors(world: World, cluster: Cluster, node: Node) -> tuple[Browser, Script]:
    make_people(cluster.leader())
    browser = begin(world, node)
    wait_for("adam signs in", lambda: browser.sign_in("adam")[0] == 200)
    script = new_script(cluster.leader(), browser.address, "reader", "viewer")
    for client in (browser, script):
        check_equal("a search on a member", client.call("records.search", {"stale": True})[0], 200)
    return browser, script


def test_a_removed_host_admits_nobody_until_it_has_a_cluster(world: World) -> None:
    cluster = Cluster(world, 2, web_user="nobody")
    cluster.form()
    stays, gone = cluster.leader(), cluster.followers()[0]
    browser, script = open_doors(world, cluster, gone)
    stays.muster("cluster", "remove", gone.name, "--yes")
    cluster.wait_standalone(gone)
    check_is_out(gone, browser, script)
    gone.muster("cluster", "init", "own")
    wait_for("/readyz passes", lambda: browser.ask("GET", "/readyz")[0] == 200)


def test_a_host_that_a_recovery_left_behind_keeps_its_records_for_root(world: World) -> None:
    """It has mail that the cluster lacks."""
    cluster = Cluster(world, 2, web_user="nobody")
    cluster.form()
    behind, survivor = cluster.leader(), cluster.followers()[0]
    browser, script = open_doors(world, cluster, behind)
    check_replicas(cluster)
    survivor.stop()
    log = os.path.join(world.directory, "mail.log")
    write_log(log, 1, "LATER")
    subprocess.run([world.program("muster-feed"), "--socket", behind.socket, log], check=True, capture_output=True)
    behind.stop()
    survivor.start()
    wait_for("it is recovered", lambda: [survivor.muster("cluster", "recover", "--yes")], 60, (Failure,))
    wait_for("it leads", lambda: survivor.status(stale=False)["lineage"] == 2, 30, PASSING)
    behind.start()
    check_is_out(behind, browser, script)
    rows = behind.call("records.search", {"limit": 500, "stale": True})["records"]
    check_equal("its messages", len({row["record"]["mid"] for row in rows} - {0}), MESSAGES)


def stop_while_starting(node):
    """The first moments of a process, before it is ours, are the system's: it is asked once it has begun to read."""
    node.stop()
    for pause_ms in range(5, 100, 5):
        node.spawn()
        wait_for("musterd has begun", lambda: blocks_signals(node.process.pid), 10)
        time.sleep(pause_ms / 1000)
        node.process.send_signal(signal.SIGTERM)
        check_equal(f"the exit code of a node stopped {pause_ms} ms after it began", node.process.wait(30), 0)
    node.start()


def blocks_signals(pid):
    with open(f"/proc/{pid}/status", encoding="ascii") as file:
        fields = dict(line.rstrip("\n").split(":\t", 1) for line in file if ":\t" in line)
    mask = int(fields["SigBlk"], 16) | int(fields["SigCgt"], 16)
    return mask >> (signal.SIGTERM - 1) & 1 == 1


def test_a_removed_member_returns_and_a_starting_one_stops(world: World, cluster: Cluster) -> None:
    cluster.add_credentials()
    remove_and_return(world, cluster)
    stop_while_starting(cluster.nodes[1])


def test_many_exposed_secrets_are_one_problem(cluster: Cluster) -> None:
    names = ["main", "two", "three", "four"]

    def enter(name: str, *options: str) -> None:
        cluster.leader().muster("credentials", "add", name, "--client-id", cluster.CLIENT_ID, "--region", "AMERICAS",
                                *options, "--password-file", "-", secret=cluster.PASSWORD)

    def exposed() -> list[dict]:
        return [one for one in cluster.leader().status(stale=False)["problems"] if one["code"].endswith("exposed")]
    cluster.add_credentials()
    for name in names[1:]:
        enter(name)
    gone = cluster.followers()[0]
    gone.muster("cluster", "leave", "--yes")
    cluster.nodes.remove(gone)
    (problem,) = wait_for("the warning", exposed, 30, PASSING)
    check(all(name in problem["what"] for name in names), f"a secret is not named: {problem}")
    enter("main", "--replace")
    check_equal("the last three", sorted(one["topic"] for one in exposed()),
                sorted(f"exposed:{name}" for name in names[1:]))
