"""Secrets are planted, the whole main job is done, and then they are looked for everywhere.

A client password, registration tokens and join tokens go in; standalone, join, registration, export,
snapshot, rotation of the cluster key, removal, restart and change of leader happen; then every file that
any program wrote, every argument list that any process had, and everything that the tool said, errors
included, is searched for them, in clear, in base64 at every alignment and in hex, and for the PEM header of
any private key. So is the memory of each musterd that a core would hold: what is neither locked away nor
wiped after use is found there. The search itself is shown to find each of these where it is planted on
purpose.

SPDX-License-Identifier: Apache-2.0
"""
import base64
import os
import resource
import signal
import threading

from testenv.canary import Search, dumped_memory, search_memory
from testenv.cluster import PASSING, Cluster, World
from testenv.connector import Neighbour, registration_token
from testenv.graph import Graph
from testenv.ledger import Ledger, check_replicas, wait_delivered
from testenv.raft_log import compressed_entry
from testenv.wait import Failure, check, check_equal, wait_for

PASSWORD = "Kanarienvogel-7f3a91c2-client-password"
# Nobody outside knows the key that the cluster makes, but every RSA key in PKCS #8 has these bytes.
RSA_KEY_HEAD = bytes.fromhex("020100300d06092a864886f70d01010105000482")


def check_no_core(node):
    """Whoever may write cores elsewhere: a musterd that is killed as by a crash leaves none."""
    node.must_live = False
    node.process.send_signal(signal.SIGABRT)
    node.process.wait()
    check_equal(f"{node.name} ended by", node.process.returncode, -signal.SIGABRT)
    cores = [name for folder in (node.directory, node.data, os.getcwd()) for name in os.listdir(folder)
             if name == "core" or name.startswith("core.")]
    check(not cores, f"cores: {cores}")
    with open(node.log) as file:
        check("memory for secrets cannot be locked" not in file.read(), "secrets are not locked in this test")


class Watcher:
    """Looks at the arguments and the environment of all processes while the test runs."""

    def __init__(self):
        self.seen = {}
        self.stopping = threading.Event()
        self.thread = threading.Thread(target=self.run, daemon=True)
        self.thread.start()

    def look(self):
        for pid in filter(str.isdigit, os.listdir("/proc")):
            if int(pid) == os.getpid():
                continue
            for name in ("cmdline", "environ"):
                try:
                    with open(f"/proc/{pid}/{name}", "rb") as file:
                        data = file.read()
                except OSError:
                    continue
                if data:
                    self.seen[data] = f"{name} of process {pid}"

    def run(self):
        while not self.stopping.is_set():
            self.look()
            self.stopping.wait(0.005)

    def stop(self):
        self.stopping.set()
        self.thread.join()


def test_the_search_finds_each_spelling(world):
    """The search finds what is planted in a log, in each spelling, and nothing where nothing is."""
    secret = b"planted-on-purpose-0123456789"
    search = Search()
    search.plant("the plant", secret)
    folder = os.path.join(world.directory, "planted")
    os.mkdir(folder)
    log = os.path.join(folder, "some.log")
    plants = [secret, secret.hex().encode(), secret.hex().upper().encode(), compressed_entry(secret)]
    plants += [base64.b64encode(b"x" * before + secret + b"y" * after) for before in range(5) for after in range(4)]
    plants += [b"-----BEGIN EC PRIVATE KEY-----", b"-----BEGIN PRIVATE KEY-----"]
    for plant in plants:
        with open(log, "wb") as file:
            file.write(b"\0\1 before " + plant + b" after\n")
        check(search.of_tree(folder), f"the search does not find {plant!r}")
    with open(log, "wb") as file:
        file.write(b"nothing here\n")
    check(not search.of_tree(folder), "the search finds what is not there")
    process = world.spawn(["/bin/cat", "/dev/stdin", secret.decode()], os.path.join(world.directory, "cat.log"))
    process.wait()
    os.remove(os.path.join(world.directory, "cat.log"))
    os.remove(log)


def test_the_search_reads_memory():
    """What stands in a process's memory is found there: in our own."""
    search = Search()
    plant = ("planted in " + "memory 5512").encode()
    search.plant("the plant", plant)
    check(search.of(dumped_memory(os.getpid())) == ["the plant"], "the search does not find what is in memory")


def test_the_watcher_sees_arguments(world):
    """The watcher sees the arguments of a process that lives only a moment."""
    watcher = Watcher()
    process = world.spawn(["/bin/sleep", "30", "0.0"], os.path.join(world.directory, "sleep.log"))
    wait_for("the watcher sees a process", lambda: any(b"sleep" in data for data in list(watcher.seen)), 5)
    process.terminate()
    process.wait()
    watcher.stop()


def plant_token(search):
    token = registration_token()
    search.plant("a registration token", token.encode())
    search.plant("a registration token, as bytes", bytes.fromhex(token))
    return token


def work(world, search):
    """The main job, with every kind of secret."""
    graph = Graph(world)
    cluster = Cluster(world, 3, kind=Neighbour, snapshot_after_mib=1, **graph.settings)
    cluster.PASSWORD = PASSWORD
    search.plant("the client password", PASSWORD.encode())
    tokens = []
    node_muster = world.muster

    def muster(node, *arguments, secret=None, **options):
        code, out, err = node_muster(node, *arguments, secret=secret, **options)
        if arguments[:3] == ("cluster", "token", "create"):
            tokens.append(out.strip())
            world.cli_outputs.pop()  # That a token is shown once is its purpose.
        return code, out, err
    world.muster = muster

    cluster.form()
    for token in tokens:
        search.plant("a join token", token.encode())
        raw = base64.urlsafe_b64decode(token.split(".", 1)[1] + "===")
        search.plant("the secret of a join token", raw[8:40])
    cluster.leader().muster("registration", "enable", "AMERICAS", "--through", "connector")
    cluster.leader().muster("registration", "register", "--token-file", "-", secret=plant_token(search))
    cluster.call("export.enable", {"all": True})
    cluster.add_credentials()
    search.plant("the key for Microsoft 365", RSA_KEY_HEAD)
    graph.connect(cluster.followers()[0])
    cluster.leader().muster("m365", "renew")
    ledger = Ledger(cluster)
    ledger.feed(6000, 1).join()
    wait_delivered(cluster)
    first = cluster.leader()
    first.kill()
    cluster.leader()
    first.start()
    cluster.call("credentials.verify", {"name": "main"})
    cluster.leader().muster("registration", "deregister", "--yes")
    token = plant_token(search)
    cluster.followers()[0].muster("registration", "register", "--token-file", "-", secret=token)
    cluster.wait_registration("registered")
    ledger.feed(500, 2).join()
    wait_delivered(cluster)
    rotate(cluster, search)
    mistakes(cluster, search)
    for node in cluster.nodes:
        world.muster(node, "doctor")
        for command in (("status",), ("cluster", "key"), ("describe",), ("cluster", "members"),
                        ("credentials", "list"), ("cluster", "token", "list"), ("audit", "list"),
                        ("registration", "status", "-o", "json"), ("cluster", "status", "-o", "json"),
                        ("m365", "status", "-o", "json")):
            node.muster(*command)
    check_replicas(cluster)
    for node in cluster.nodes:
        node.stop()
        node.start()
    check_replicas(cluster)
    search.plant("a token of Microsoft 365", min(graph.tokens).encode())
    return cluster


def rotate(cluster, search):
    """The key is rotated, and once more by itself when a member has gone; it comes back."""
    cluster.leader().muster("cluster", "rotate-key", "--yes")
    gone = cluster.followers()[0]
    if cluster.registration()["machine"] == gone.name:
        gone = cluster.followers()[1]
    gone.muster("cluster", "leave", "--yes")
    others = [node for node in cluster.nodes if node is not gone]
    wait_for("key 3", lambda: others[0].call("cluster.key")["key_epoch"] == 3, 60, PASSING)
    wait_for("it stands alone",
             lambda: gone.status()["standing"] == "standalone" and gone.status()["leader"] == gone.name, 30, PASSING)
    cluster.join(gone, others[0])
    cluster.wait_voters(3)
    cluster.call("credentials.verify", {"name": "main"})
    search_memory(cluster, search)


def mistakes(cluster, search):
    """Wrong uses that are answered with an error: it must not repeat what was given."""
    leader = cluster.leader()
    token = plant_token(search)
    leader.muster("registration", "register", "--token-file", "-", secret=token, expect=3)
    leader.muster("registration", "register", "--token-file", "-", secret=token + "g", expect=2)
    leader.muster("credentials", "add", "main", "--client-id", "x", "--password-file", "-", secret=PASSWORD, expect=3)
    leader.muster("credentials", "add", "other", "--client-id", "x", "--region", "NOWHERE", "--password-file", "-",
                  secret=PASSWORD, expect=2)


def test_no_secret_is_found_anywhere(world: World) -> None:
    limits = resource.getrlimit(resource.RLIMIT_CORE)
    world.cleanups.append(lambda: resource.setrlimit(resource.RLIMIT_CORE, limits))
    resource.setrlimit(resource.RLIMIT_CORE, (resource.RLIM_INFINITY, resource.RLIM_INFINITY))
    search = Search()
    watcher = Watcher()
    world.cleanups.append(watcher.stop)
    cluster = work(world, search)
    watcher.stop()
    found = []
    search_memory(cluster, search)
    check_no_core(cluster.nodes[0])
    for node in cluster.nodes:
        found += search.of_tree(node.directory)
    for data, where in watcher.seen.items():
        found += [f"{name} in the {where}" for name in search.of(data)]
    for arguments, out, err in world.cli_outputs:
        said = (out + err).encode()
        found += [f"{name} in what muster {' '.join(arguments)} said" for name in search.of(said)]
    if found:
        raise Failure("secrets in clear:\n" + "\n".join(found))
