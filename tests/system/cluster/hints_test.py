"""Whoever types what the messages advise, where they are shown, arrives at a healthy cluster.

Nodes are brought into each state that administrators meet. From then on nothing is typed but the commands that
the product's own words name between backquotes.

SPDX-License-Identifier: Apache-2.0
"""
import glob
import json
import os
import pathlib
import pty
import re
import shlex
import subprocess
import time

from testenv.cluster import PASSING, SLOWNESS, Cluster, Node, World
from testenv.data_folder import lineage
from testenv.terminal import answer_questions
from testenv.wait import PATIENCE, check, check_equal, wait_for

DONE, REFUSED, UNREACHABLE = 0, 3, 4  # Exit codes.
JOIN = "Run `muster cluster token create` on a member, then `muster cluster join`."
TO_RENEW = ("could read the password", "the saved recovery key")
JOIN_S = min(20, 60 / SLOWNESS)  # To join; stretched on a busy machine, but not beyond the tool's patience.
SNAPSHOTS = 10  # Before, one in eight lacked what was acknowledged.
TYPED_S = 120 * PATIENCE  # For one command, with its questions.


def typed(node, line, expect=DONE, **secrets):
    """Type a command on a terminal of this node. Gives what stands on the screen."""
    words = shlex.split(line)
    check_equal("the program that is advised", words[0], "muster")
    program = node.world.program("muster")
    environment = {**node.world.environment(), "MUSTER_SOCKET": node.socket, "TERM": "dumb", "LC_ALL": "C.UTF-8"}
    answers = {"[yes/no] ": "yes", "Join token: ": secrets.get("token", ""),
               "Client password: ": secrets.get("password", ""), "name to continue: ": "office"}
    pid, terminal = pty.fork()
    if pid == 0:
        os.execve(program, ["muster", *words[1:]], environment)
    text = answer_questions(terminal, time.monotonic() + TYPED_S, answers)
    os.close(terminal)
    code = os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1])
    print(f"  {node.name}$ {line}  [{code}]", flush=True)
    if expect is not None:
        check_equal(f"exit code of `{line}` on {node.name}, which says\n{text}\n", code, expect)
    return text


def advised(text):
    """The commands that a text names, in its order."""
    return [" ".join(command.split()) for command in re.findall(r"`(muster [^`]+)`", text)]


def follow(node, text, when="", member=None, **secrets):
    """Type what is advised, of several ways that for which these words stand. Only `token create` has another place,
    and the advice says so."""
    ways = re.split(r"(?<=\.) ", text.replace("\n", " "))
    commands = advised(next(way for way in ways if when in way and advised(way)))
    check(commands, f"nothing is advised on {node.name}: {text}")
    for command in commands:
        if command == "muster cluster token create":
            secrets["token"] = re.search(r"muster\d\.\S+", typed(member, command)).group()
        else:
            typed(node, command, **secrets)


def trouble_of(node, words):
    """The problem with these words, and its remedy, as `muster status` shows them on this node."""
    def told():
        lines = typed(node, "muster status", expect=None).splitlines()
        found = [number for number, line in enumerate(lines) if line.startswith("! ") and words in line]
        return "\n".join(lines[found[0]:found[0] + 2]) if found else None
    return wait_for(f"{node.name} says: {words}", told, 60)


def members_of(node):
    return sorted(member["name"] for member in node.status(stale=False)["members"] if member["standing"] == "member")


def wait_healthy(cluster, names):
    """These are the members, and nothing is wrong but what is to be renewed after any member has gone."""
    def healthy():
        cluster.check_alive()
        status = cluster.leader().status(stale=False)
        topics = [problem.get("topic") for problem in status.get("problems", [])]
        check(all(topics), f"`muster notify` would not recognise one of {status.get('problems')}")
        wrong = [problem["what"] for problem in status.get("problems", [])
                 if not any(words in problem["what"] for words in TO_RENEW)]
        if wrong or members_of(cluster.leader()) != sorted(names):
            raise OSError(f"{members_of(cluster.leader())}: {wrong}")
        return True
    wait_for(f"{names} are a healthy cluster", healthy, 60, PASSING)


def registered_machine_dead(cluster):
    """It is taken out, and nobody else."""
    dead, here = cluster.followers()
    cluster.register_relay(dead)
    dead.kill()
    text = typed(here, f"muster cluster remove {dead.name}", expect=REFUSED)
    check(f"{dead.name} is the registered machine" in text, f"it does not name the machine: {text}")
    follow(here, text)
    cluster.nodes.remove(dead)
    wait_healthy(cluster, [node.name for node in cluster.nodes])
    check_equal("the registered machine", cluster.registration()["machine"], here.name)
    return dead


def machine_removed_by_force(cluster):
    """The cluster stays registered as a node that is gone, and says so until another takes its place."""
    machine = cluster.registration()["machine"]
    dead = next(node for node in cluster.nodes if node.name == machine)
    dead.kill()
    cluster.nodes.remove(dead)
    here = cluster.leader()
    typed(here, f"muster cluster remove {machine} --force")
    follow(here, trouble_of(here, f"is registered as {machine}, which is no longer a member"))
    wait_healthy(cluster, [node.name for node in cluster.nodes])
    check(cluster.registration()["machine"] in members_of(here), "the registered machine is no member")
    return dead


def removed(cluster, gone):
    """It comes back with one command and a token."""
    gone.start()
    follow(gone, trouble_of(gone, "has left its cluster or was removed"), member=cluster.leader())
    cluster.nodes.append(gone)
    wait_healthy(cluster, [node.name for node in cluster.nodes])


def typed_elsewhere(cluster):
    """What is meant for another node changes nothing, and names what to type."""
    names = members_of(cluster.leader())
    machine = cluster.registration()["machine"]
    here, other = [node for node in cluster.nodes if node.name != machine]
    text = typed(here, f"muster cluster leave --hand-over {other.name}", expect=REFUSED)
    check(f"the registered machine is {machine}" in text and f"`muster registration hand-over {other.name}`" in text,
          text)
    text = typed(here, f"muster cluster remove {here.name}", expect=REFUSED)
    check("`muster cluster leave`" in text, text)
    check_equal("members", members_of(cluster.leader()), names)


def mistyped_password(cluster):
    """A working API client is replaced by one that works, or on purpose."""
    node, replace = cluster.followers()[0], "muster credentials add main --replace"

    def works():
        return node.call("credentials.list")["credentials"][0]["verified"]
    text = typed(node, replace, expect=REFUSED, password="mistyped")
    check("stays in use" in text and works(), f"a typing error broke the API client: {text}")
    cluster.cloud.fault(family="visibility", count=1000, action="reset")
    text = typed(node, replace, expect=UNREACHABLE, password="new")
    check("could not be asked" in text and "--force" in text and works(), f"without the cloud: {text}")
    cluster.cloud.clear_faults()
    cluster.cloud.add_client(cluster.CLIENT_ID, "new")
    typed(node, replace, password="new")
    check(works(), "the new password does not work")


def snapshot_holds_all(cluster, path):
    """On a member that follows, too: the line of the audit that tells of the snapshot is the last thing before it."""
    node = cluster.followers()[0]
    for _ in range(SNAPSHOTS):
        node.muster("cluster", "token", "create")
        acknowledged = cluster.leader().status(stale=False)["commit_index"]
        header = json.loads(node.muster("-o", "json", "snapshot", "save", path))
        check(header["index"] > acknowledged,
              f"the snapshot ends at {header['index']}, {acknowledged} was acknowledged")


def snapshots_kept(node: Node, foreign: str, key: str) -> None:
    """A node that stands alone removes its own old snapshots, and touches no other file."""
    folder = os.path.join(node.directory, "snapshots")
    os.mkdir(folder)
    others = ["muster-20000101T000000.000Z.snapshot", "muster-20000102T000000.000Z.snapshot", "by-hand.snapshot"]
    os.link(foreign, os.path.join(folder, others[0]))
    os.link(key, os.path.join(folder, others[1]))
    node.muster("snapshot", "save", os.path.join(folder, others[2]))
    saved: list[str] = []
    for _ in range(3):
        node.muster("snapshot", "save", folder, "--keep", "2")
        saved += set(glob.glob("*", root_dir=folder)) - {*others, *saved}
    check_equal("snapshots saved", len(saved), 3)
    check_equal("files kept", set(glob.glob("*", root_dir=folder)), {*others, *saved[1:]})
    check("is not a backup" in node.muster("snapshot", "save", key, expect=2), "the recovery key is overwritten")
    snapshot_beside_others(node)
    for year in (2001, 2999):
        snapshot_history(node, year)


def snapshot_beside_others(node: Node) -> None:
    folder = pathlib.Path(node.directory, "beside")
    folder.mkdir()
    (folder / "b.tmp").write_text("mine")
    node.muster("snapshot", "save", str(folder / "b"))
    check_equal("files", sorted(os.listdir(folder)), ["b", "b.tmp"])
    check_equal("the other file", (folder / "b.tmp").read_text(), "mine")


def snapshot_history(node: Node, year: int) -> None:
    """Snapshots of one state count once, and those from the future not at all."""
    folder = pathlib.Path(node.directory, f"history-{year}")
    folder.mkdir()
    paths = [folder / f"muster-{one}0101T000000.000Z.snapshot" for one in (1999, 2000, year, year + 1)]
    for path in paths[:3]:
        node.muster("snapshot", "save", str(path))
    os.link(paths[2], paths[3])
    node.muster("snapshot", "save", str(folder), "--keep", "2" if year > time.gmtime().tm_year else "3")
    check_equal("which are kept", [path.exists() for path in paths], [False, True, True, True])


def damaged(cluster):
    """A member whose data is gone takes no part until it is rebuilt."""
    node = cluster.followers()[0]
    node.stop()
    os.truncate(os.path.join(lineage(node), "store", "data.mdb"), 0)
    node.start()
    follow(node, trouble_of(node, "the data of this node is damaged"))
    removal = re.search(r"`(rm -r [^`]+)`", trouble_of(node, "a rebuild has left"))
    subprocess.run(shlex.split(removal[1]), check=True)
    wait_healthy(cluster, [node.name for node in cluster.nodes])


def join_undone(world, cluster):
    """The others do not reach a newcomer at the address that it gives. With the right one it joins."""
    node = Node(world, "d", cluster.cloud, peer_address=world.mute_address(), join_timeout_s=JOIN_S)
    node.start_alone()
    token = re.search(r"muster\d\.\S+", typed(cluster.leader(), "muster cluster token create")).group()
    text = node.muster("cluster", "join", "--token-file", "-", secret=token, expect=2)
    check("muster cannot see" in text and "you confirm that neither is" in text, text)
    text = typed(node, "muster cluster join", expect=REFUSED, token=token)
    check("was undone" in text, text)
    node.stop()
    del node.settings["peer_address"]
    node.start()
    cluster.wait_standalone(node)
    follow(node, text, member=cluster.leader())
    cluster.nodes.append(node)
    wait_healthy(cluster, [node.name for node in cluster.nodes])


def restore(world, cluster):
    """Every node is lost, and a new one goes on. Gives it and the old ones, which are down."""
    path, key = os.path.join(world.directory, "office.snapshot"), os.path.join(world.directory, "recovery.key")
    cluster.leader().muster("cluster", "recovery-key", key)
    snapshot_holds_all(cluster, path)
    old = cluster.nodes
    for node in old:
        node.kill()
    fresh = Node(world, "n", cluster.cloud)
    fresh.start_alone()
    wait_for("n can be asked", lambda: fresh.status(stale=False)["quorum"], 30, PASSING)
    snapshots_kept(fresh, path, key)
    typed(fresh, f"muster snapshot restore {path} --recovery-key-file {key} --yes")
    cluster.nodes = [fresh]
    check(advised(trouble_of(fresh, "paused since a restore")) == ["muster cluster resume"], "the pause is told")
    typed(fresh, "muster cluster resume --yes")
    return fresh, old


def restored(world, cluster):
    """The old ones are found again, one after the other."""
    fresh, (first, second, *_) = restore(world, cluster)
    first.start()
    follow(first, trouble_of(first, "no quorum"), when="restored elsewhere", member=fresh)
    cluster.nodes.append(first)
    second.start()  # It asks the first, whom it knows.
    follow(second, trouble_of(second, "the cluster was recovered"), member=fresh)
    cluster.nodes.append(second)
    wait_healthy(cluster, [node.name for node in cluster.nodes])


def restored_beside_quorum(world, cluster):
    """The old ones were only away, and go on as a second cluster, where nothing seems wrong."""
    fresh, (first, second, _) = restore(world, cluster)
    first.spawn()
    second.spawn()
    wait_for("the old ones have a leader", lambda: first.status(stale=False)["quorum"], 60, PASSING)
    follow(first, JOIN, member=fresh)
    cluster.nodes.append(first)
    follow(second, trouble_of(second, "the cluster was recovered"), member=fresh)
    cluster.nodes.append(second)
    wait_healthy(cluster, [node.name for node in cluster.nodes])


def recovered(cluster):
    """Two of three are lost, and one goes on alone. Then they are found again."""
    cluster.wait_voters(3)
    alone, *lost = cluster.nodes
    for node in lost:
        node.kill()
    cluster.nodes = [alone]
    trouble = trouble_of(alone, "no quorum")
    check("may learn that it was removed" in str(trouble), f"nothing warns against a hasty recovery: {trouble}")
    follow(alone, trouble, when="permanently lost")
    follow(alone, typed(alone, "muster cluster recover"), when="To proceed")
    for node in lost:
        node.start()
        follow(node, trouble_of(node, "the cluster was recovered"), member=alone)
        cluster.nodes.append(node)
    wait_healthy(cluster, [node.name for node in cluster.nodes])


def test_the_advice_leads_out_of_each_trouble(world: World) -> None:
    cluster = Cluster(world, 3, join_timeout_s=JOIN_S)
    cluster.form()
    gone = registered_machine_dead(cluster)
    removed(cluster, gone)
    cluster.wait_voters(3)
    removed(cluster, machine_removed_by_force(cluster))
    typed_elsewhere(cluster)
    cluster.leader().muster("registration", "deregister", "--yes")
    cluster.leader().muster("registration", "disable", "--yes")
    mistyped_password(cluster)
    damaged(cluster)
    join_undone(world, cluster)
    restored(world, cluster)
    recovered(cluster)


def test_the_advice_after_a_restore_beside_a_quorum(world: World) -> None:
    cluster = Cluster(world, 3, join_timeout_s=JOIN_S)
    cluster.form()
    restored_beside_quorum(world, cluster)
