"""What a thief gets: the rows of docs/reference/security.md, each played against a real cluster.

    disk       a node's data folder without its root secret, and with it after the node was removed
    address    a removed machine at its own address, asked with an operator's file from before
    operator   certificates of each role, of one that was removed, and of another cluster's operator
    token      a join token that was revoked, or is for another node
    snapshot   a snapshot file without the recovery key
    local      a user of the machine that is neither root nor the daemon's

What the owner may do is done each time by the same code, or the refusals would prove nothing.

SPDX-License-Identifier: Apache-2.0
"""
import contextlib
import json
import os
import pwd
import re
import shutil
import ssl
import subprocess

from testenv.canary import Search
from testenv.cluster import Cluster, Node, World
from testenv.ledger import check_replicas
from testenv.rpc import UNAUTHORIZED, Lost, RpcClient, RpcError
from testenv.tls import ask_from_afar, make_certificate, operator_files, tls_to
from testenv.wait import check, check_equal, wait_for

REFUSED, UNREACHABLE, NOT_AUTHORISED = 3, 4, 5


def form_office(world: World, count: int) -> Cluster:
    """A cluster that has secrets to lose."""
    cluster = Cluster(world, count)
    cluster.form()
    cluster.register()
    cluster.add_credentials()
    world.final_checks.append(lambda: check_replicas(cluster))
    return cluster


def sealed_search(cluster):
    search = Search()
    search.plant("the client password", cluster.PASSWORD.encode())
    return search


def steal(cluster, node, name, root_secret):
    """A thief's machine with a copy of the node's data folder."""
    thief = Node(node.world, name, cluster.cloud, serial=node.serial)
    shutil.rmtree(thief.data)
    shutil.copytree(node.data, thief.data)
    thief.settings["name"] = node.name
    if not root_secret:
        os.remove(os.path.join(thief.data, "root.secret"))
    return thief


def disk_without_root_secret(cluster, victim):
    """Nothing stands in clear, and the daemon does not start on it."""
    thief = steal(cluster, victim, "t", root_secret=False)
    found = sealed_search(cluster).of_tree(thief.data)
    check(not found, f"in clear on a stolen disk: {found}")
    thief.spawn()
    thief.must_live = False
    code = thief.process.wait(30)
    check(code != 0, "the daemon starts without the root secret of its data")
    check("root" in thief.tail(), f"it does not say what is missing:\n{thief.tail()}")


def make_through(victim: Node, other: Node) -> tuple[list[str], list[str]]:
    """What a removal by force must name, and what it must not."""
    def token(node: Node) -> str:
        return json.loads(node.muster("-o", "json", "cluster", "token", "create"))["token_id"]
    for node, name in ((victim, "o-planted"), (victim, "o-ended"), (other, "o-honest")):
        node.muster("user", "add", name, "admin", "--directory", node.directory)
    revoked = token(victim)
    other.muster("cluster", "token", "revoke", revoked, "--yes")
    other.muster("user", "remove", "o-ended", "--yes")
    return (["o-planted", "muster user remove", token(victim), "muster cluster token revoke"],
            ["o-ended", "o-honest", revoked, token(other)])


def send_password(node: Node, listing: str, key: str, trusted: str = "") -> tuple[int, str]:
    """With `listing` as the certificate's file. The node's answer shows that the password arrived: the operator
    is a viewer, who may not add an API client."""
    path = os.path.join(node.world.directory, "listing.crt")
    with open(path, "w", encoding="utf-8") as file:
        file.write(listing)
    done = subprocess.run([node.world.program("muster"), "--address", node.settings["rpc_listen"], "--timeout", "120",
                           "--certificate", path, "--key", key, "credentials", "add", "far", "--client-id", "far",
                           "--region", "AMERICAS", "--password-file", "-"],
                          input="a password", capture_output=True, text=True, check=False,
                          env={**node.world.environment(), "MUSTER_TRUSTED_ADDRESS": trusted})
    return done.returncode, done.stderr


def address_after_removal(cluster: Cluster, victim: Node, files: tuple[str, str]) -> None:
    """A password goes only to a node that others confirm."""
    def posing(node: Node) -> str:
        """The file, as if this node answered at the addresses of all."""
        return re.sub(r"muster-node \S+", f"muster-node {node.settings['rpc_listen']}", listing)
    with open(files[0], encoding="ascii") as file:
        listing = file.read()
    member = cluster.nodes[0]
    address = member.settings["rpc_listen"]
    arrived = (NOT_AUTHORISED, "credentials.add needs the role admin")
    denied = (NOT_AUTHORISED, "is no longer a member; no secret was sent")
    unconfirmed = (UNREACHABLE, "0 of 2 other nodes confirmed")
    victim.settings["election_timeout_ms"] = 60000  # It must not find out, or it erases its certificate.
    victim.start()
    for name, node, text, trusted, (code, words) in (
            ("the removed machine", victim, listing, "", denied),
            ("blanks and CRLF", victim, re.sub("(muster-node.*)", " \\1 \r", listing), "", denied),
            ("a byte-order mark", victim, "\ufeff" + listing, "", denied),
            ("a node's line after the mark", victim, "\ufeffmuster-node cut\n" + listing, "", (2, "is damaged")),
            ("it poses as the others", victim, posing(victim), "", unconfirmed),
            ("another address is trusted", victim, posing(victim), address, unconfirmed),
            ("a file that was cut short", victim, listing[:-9], "", (2, "is damaged")),
            ("a member", member, listing, "", arrived),
            ("a member, alone in reach", member, posing(member), "", unconfirmed),
            ("the same, trusted", member, posing(member), address, arrived),
            ("a file of 0.1.0", member, listing[:listing.index("muster-node")], "", arrived)):
        told = send_password(node, text, files[1], trusted)
        check(told[0] == code and words in told[1], f"{name}: {told}")
    victim.stop()


def disk_after_removal(cluster, victim, made):
    """The whole machine was stolen, root secret and all. Once it is removed it is nobody."""
    thief = steal(cluster, victim, "u", root_secret=True)
    cluster.nodes.remove(victim)
    told = cluster.leader().muster("cluster", "remove", victim.name, "--force", "--yes")
    check_equal(f"what the removal names: {told}", [word for word in made[0] + made[1] if word in told], made[0])
    before = cluster.call("cluster.status")["term"]
    thief.settings["election_timeout_ms"] = 60000  # It must not ask by itself, or it erases its data.
    thief.start()
    key = os.path.join(cluster.world.directory, "a.key")
    for arguments in (("cluster", "token", "create"), ("export", "pause"), ("cluster", "recovery-key", key)):
        cluster.leader().muster(*arguments)  # Where it is allowed, just this is answered.
        if os.path.exists(key):
            os.remove(key)
        thief.muster("cluster", "reset", "--check")  # It asks, and postpones the erasure.
        check_equal("the thief's standing", thief.status()["standing"], "removed")
        code, out, err = cluster.world.muster(thief, "--timeout", "5", *arguments)
        check(code != 0, f"muster {arguments} works on a removed node: {out}{err}")
    cluster.leader().muster("export", "resume")
    check_equal("the term", cluster.call("cluster.status")["term"], before)
    thief.stop()


def test_a_stolen_machine(world: World) -> None:
    cluster = form_office(world, 3)
    files = operator_files(cluster, "o-early", "viewer")
    victim, bystander = cluster.followers()
    made = make_through(victim, bystander)
    victim.kill()
    disk_without_root_secret(cluster, victim)
    disk_after_removal(cluster, victim, made)
    address_after_removal(cluster, victim, files)


def answer_to(stream, method, params=None):
    """0, or the error's code."""
    try:
        stream.call(method, params)
        return 0
    except RpcError as problem:
        return problem.code


def dial(node, certificate):
    return RpcClient(stream=tls_to(node.settings["rpc_listen"], certificate))


def test_the_roles_of_operators(world: World) -> None:
    """Each role may do what its name says, at every node, until it is removed."""
    cluster = form_office(world, 3)
    calls = (("cluster.status", None), ("export.pause", {"reason": "a test"}), ("operator.list", None),
             ("cluster.token.create", {"ttl_s": 60}))
    may = {"viewer": (True, False, True, False), "operator": (True, True, True, False), "admin": (True,) * 4}
    for role, allowed in may.items():
        certificate = operator_files(cluster, f"o-{role}", role)
        open_connections = []
        for node in cluster.running():
            connection = dial(node, certificate)
            open_connections.append(connection)
            for (method, params), permitted in zip(calls, allowed):
                code = answer_to(connection, method, params)
                check((code == 0) == permitted and code in (0, UNAUTHORIZED), f"{method} as {role}: {code}")
        cluster.leader().muster("user", "remove", f"o-{role}", "--yes")

        def is_refused(node, connection):
            try:
                return answer_to(connection or dial(node, certificate), "cluster.status") == UNAUTHORIZED
            except (Lost, OSError):
                return True
        for node, connection in zip(cluster.running(), open_connections):
            wait_for(f"{role} is refused at {node.name} on the connection that was open",
                     lambda node=node, connection=connection: is_refused(node, connection), 10)
            wait_for(f"{role} is refused at {node.name}", lambda node=node: is_refused(node, None), 10)
            with contextlib.suppress(OSError):
                connection.stream.close()
    cluster.leader().muster("export", "resume")


def test_an_operator_far_away(world: World) -> None:
    """The tool with the two files that `user add` wrote, and nothing else."""
    cluster = form_office(world, 1)
    node = cluster.leader()
    certificate, key = operator_files(cluster, "o-far", "viewer")
    far = ("--address", node.settings["rpc_listen"], "--certificate", certificate, "--key")
    code, out, err = cluster.world.muster(node, *far, key, "cluster", "members")
    check(code == 0 and node.name in out, f"a viewer far away: {code} {out}{err}")
    code, _, err = cluster.world.muster(node, *far, key, "export", "pause")
    check_equal(f"what a viewer may not: {err}", code, NOT_AUTHORISED)
    code, _, err = cluster.world.muster(node, *far, "/nowhere.key", "cluster", "members")
    check(code == 2 and "/nowhere.key: No such file" in err, f"a file that is not there: {code} {err}")
    cluster.leader().muster("user", "remove", "o-far", "--yes")
    wait_for("the removal arrives", lambda: ask_from_afar(node, certificate, key)[0] == NOT_AUTHORISED, 60)
    with open(key, "rb") as plain, open(key + ".marked", "wb") as marked:
        marked.write(b"\xef\xbb\xbf" + plain.read())
    told = [ask_from_afar(node, certificate, path) for path in (key, key + ".marked")]
    check(all(code == NOT_AUTHORISED and "does not know the certificate" in err for code, _, err in told),
          f"a removed operator, also with a byte-order mark before the key: {told}")


def strangers(cluster, other):
    """An admin of another cluster, and of a CA that nobody knows."""
    theirs = operator_files(other, "their-admin", "admin")
    with dial(other.nodes[0], theirs) as client:
        check_equal("at home", answer_to(client, "cluster.token.create", {"ttl_s": 60}), 0)
    for certificate in (theirs, make_certificate(cluster.world, "mallory")):
        try:
            with dial(cluster.nodes[0], certificate) as client:
                check_equal("a strange admin", answer_to(client, "cluster.status"), UNAUTHORIZED)
        except (Lost, OSError, ssl.SSLError):
            pass  # Hung up on: as good.


def tokens(cluster, other):
    """For whom it is for, and until it is revoked."""
    leader = cluster.leader()

    def join(node, token, expect):
        return node.muster("cluster", "join", "--token-file", "-", "--yes", secret=token, expect=expect)
    newcomer = other.nodes[0]
    bound = leader.muster("cluster", "token", "create", "--for", "somebody").strip()
    check("another name" in join(newcomer, bound, REFUSED), "a token for another node is accepted")
    revoked = json.loads(leader.muster("-o", "json", "cluster", "token", "create"))
    leader.muster("cluster", "token", "revoke", revoked["token_id"], "--yes")
    told = join(newcomer, revoked["token"], REFUSED)
    check("no such join token" in told or "revoked" in told, f"a revoked token: {told}")


def test_tokens_and_admins_of_others(world: World) -> None:
    cluster = form_office(world, 1)
    other = Cluster(world, 0, cloud=cluster.cloud)
    other.nodes = [Node(world, "x", cluster.cloud)]
    other.nodes[0].start_alone()
    tokens(cluster, other)
    other.nodes[0].muster("cluster", "init", "elsewhere")
    strangers(cluster, other)


def test_a_stolen_snapshot(world: World) -> None:
    cluster = form_office(world, 1)
    path = os.path.join(cluster.world.directory, "stolen.snapshot")
    cluster.leader().muster("snapshot", "save", path)
    found = sealed_search(cluster).of_file(path)
    check(not found, f"in clear in a snapshot: {found}")
    with open(path, "rb") as file:
        check(b"BEGIN CERTIFICATE" not in file.read(), "a snapshot shows certificates")


def test_a_local_user(world: World) -> None:
    """Neither the socket, nor the data, nor the process's memory."""
    cluster = form_office(world, 1)
    node = cluster.leader()
    os.chmod(node.directory, 0o755)  # As /run/muster is: the socket itself must say no.
    nobody = pwd.getpwnam("nobody")

    def as_nobody(*argv):
        # Within the folder, as those above it may be closed to others.
        return subprocess.run(argv, capture_output=True, user=nobody.pw_uid, group=nobody.pw_gid, extra_groups=[],
                              cwd=node.directory, env=cluster.world.environment(), timeout=60, check=False)
    tool = shutil.copy(cluster.world.program("muster"), os.path.join(node.directory, "muster"))
    os.chmod(tool, 0o755)
    done = as_nobody("./muster", "--socket", "sock", "cluster", "status")
    check_equal(f"nobody's exit code ({done.stderr.decode()})", done.returncode, NOT_AUTHORISED)
    check(as_nobody("/bin/ls", "data").returncode == 0, "nobody cannot even look at what is open to all")
    paths = [os.path.join("data", name) for name in os.listdir(node.data)]
    for path in (*paths, *(f"/proc/{node.process.pid}/{name}" for name in ("environ", "mem", "fd"))):
        is_folder = os.path.isdir(os.path.join(node.directory, path))
        done = as_nobody("/bin/ls" if is_folder else "/bin/cat", path)
        check(done.returncode != 0, f"nobody can read {path}")
    with open(f"/proc/{node.process.pid}/limits") as file:
        core = next(line for line in file if line.startswith("Max core file size"))
    check_equal("size of a core", core.split()[4:6], ["0", "0"])
