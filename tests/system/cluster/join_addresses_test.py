"""Joins with wrong addresses: `join --check` and `join` name the address and the cause, and nothing is spent.

The nodes live in network namespaces, so that loopback leads to another place on each. One token serves all attempts
and, at the end, the join that works. Needs root.

SPDX-License-Identifier: Apache-2.0
"""
import subprocess
from concurrent.futures import ThreadPoolExecutor

import pytest

from testenv.cloud import Cloud
from testenv.cluster import PASSING, Cluster, Node, World
from testenv.network import Network
from testenv.wait import check, check_equal, wait_for

REFUSED, UNREACHABLE = 3, 4
JOIN = ("cluster", "join", "--token-file", "-", "--yes")


class Joining:
    def __init__(self, world: World) -> None:
        self.network = Network(world, ["a", "b"])
        self.cluster = Cluster(world, 0, Cloud(world, self.network.address(None)))
        self.a, self.b = (Node(world, name, self.cluster.cloud, self.network.address(name), self.network.inside(name))
                          for name in "ab")
        self.right = {node: dict(node.settings) for node in (self.a, self.b)}
        self.cluster.nodes = [self.a]
        self.cluster.form()
        self.token = self.create_token(warning=None)

    def configure(self, node: Node, **changes: str | None) -> None:
        """Restart it with the right settings but for these; None leaves one out."""
        if node.is_running():
            node.stop()
        node.settings = {key: value for key, value in {**self.right[node], **changes}.items() if value is not None}
        node.start()
        wait_for(f"{node.name} leads", lambda: node.status(stale=False)["leader"] == node.name, 30, PASSING)

    def create_token(self, warning: str | None) -> str:
        code, out, err = self.a.world.muster(self.a, "cluster", "token", "create")
        check(code == 0 and (warning in err if warning else "Warning" not in err), f"token create: {code} {err}")
        return out.strip()

    def block(self, node: Node, setting: str, verdict: str) -> None:
        port = node.settings[setting].rpartition(":")[2]
        self.network.run(*node.prefix, "nft", "-f", "-", stdin=f"""table inet block {{
            chain in {{ type filter hook input priority 0; tcp dport {port} {verdict}; }}\n}}\n""")

    def unblock(self, node: Node) -> None:
        self.network.run(*node.prefix, "nft", "delete", "table", "inet", "block")

    def was_tried(self, node: Node) -> bool:
        """Whether a packet has met the counter of the node's block."""
        return b"packets 0 " not in subprocess.check_output([*node.prefix, "nft", "list", "table", "inet", "block"])

    def spent(self) -> tuple:
        commands = [line["command"] for line in self.a.call("audit.list", {"limit": 1000})["lines"]]
        return ([member["name"] for member in self.a.call("cluster.members")["members"]],
                {token["state"] for token in self.a.call("cluster.token.list")["tokens"]} - {"revoked"},
                [command for command in commands if command == "member_admit" or command.startswith("key_")],
                self.b.status(stale=False)["standing"])

    def fails(self, code: int, *words: str, token: str | None = None) -> None:
        """Each of the words is said once."""
        for options in (["--check"], []):
            text = self.b.muster(*JOIN, *options, secret=token or self.token, expect=code)
            for word in words:
                check_equal(f"join {options}: how often {word!r} is in {text!r}", text.count(word), 1)
            check_equal("what is spent", self.spent(), (["a"], {"usable"}, [], "standalone"))
        print(text, flush=True)

    def joins_at_last(self) -> None:
        """It may listen on all addresses, if it names one."""
        address = self.network.address("b")
        self.configure(self.b, peer_listen="0.0.0.0:7671", peer_address=f"{address}:7671")
        check("this node can join" in self.b.muster(*JOIN, "--check", secret=self.token), "the check fails")
        self.b.muster(*JOIN, secret=self.token)
        self.cluster.wait_member(self.b)


@pytest.fixture(scope="module")
def joining(module_world: World) -> Joining:
    made = Joining(module_world)
    module_world.final_checks.append(made.joins_at_last)
    return made


@pytest.fixture
def site(joining: Joining, stop_at_failure: None) -> Joining:
    """One cluster and one token for all tests, and a joiner whose settings are right."""
    joining.configure(joining.b)
    return joining


def test_no_peer_listen(site: Joining) -> None:
    site.configure(site.b, peer_listen=None)
    site.fails(REFUSED, "peer_address of the joining node is 127.0.0.1:7671, a loopback address", "set peer_listen")


def test_wildcards(site: Joining) -> None:
    site.configure(site.b, peer_listen="0.0.0.0:7671", rpc_listen="0.0.0.0:7670")
    site.fails(REFUSED, "0.0.0.0:7671, a wildcard address", "set peer_address",
               "0.0.0.0:7670, a wildcard address", "set rpc_address")


def test_the_address_of_another(site: Joining) -> None:
    """The configuration was copied from a member."""
    copied = site.a.settings["peer_listen"]
    site.configure(site.b, peer_address=copied)
    site.fails(REFUSED, f"peer_address, {copied}: another node or program answers there")


def test_the_joiners_ports_are_blocked(site: Joining) -> None:
    for kind, verdict, cause in (("peer", "drop", "no connection within"),
                                 ("rpc", "reject with tcp reset", "connection refused")):
        site.block(site.b, f"{kind}_listen", verdict)
        address = site.b.settings[f"{kind}_listen"]
        site.fails(REFUSED, "The leader a cannot reach", f"{kind}_address, {address}: {cause}")
        site.unblock(site.b)


def test_a_stranger_causes_no_connection(site: Joining) -> None:
    """Without a good token, nobody can make the leader connect."""
    created = site.a.call("cluster.token.create")
    site.a.call("cluster.token.revoke", {"token_id": created["token_id"]})
    site.block(site.b, "peer_listen", "counter drop")
    for options in (["--check"], []):
        text = site.b.muster(*JOIN, *options, secret=created["token"], expect=REFUSED)
        check("[token_revoked]" in text and not site.was_tried(site.b),
              f"join {options} with a revoked token: {text}")
    site.unblock(site.b)


def test_the_leader_stops_meanwhile(site: Joining) -> None:
    """It ends in order while it waits for a blocked port."""
    site.block(site.b, "peer_listen", "counter drop")
    with ThreadPoolExecutor() as pool:
        join = pool.submit(site.b.world.muster, site.b, *JOIN, "--check", secret=site.token)
        wait_for("the leader connects", lambda: site.was_tried(site.b))
        site.configure(site.a)
        check(join.result()[0] != 0, f"the check passed: {join.result()}")
    site.unblock(site.b)


def test_the_cluster_is_blocked(site: Joining) -> None:
    site.block(site.a, "rpc_listen", "reject with tcp reset")
    site.fails(UNREACHABLE, f"cannot reach {site.a.settings['rpc_listen']}, the address in the token: "
                            "connection refused", "firewalls")
    site.unblock(site.a)


def test_the_leaders_peer_port_is_blocked(site: Joining) -> None:
    for verdict, cause in (("drop", "no connection within"), ("reject with tcp reset", "connection refused")):
        site.block(site.a, "peer_listen", verdict)
        site.fails(REFUSED, f"cannot reach the leader at its peer_address, {site.a.settings['peer_listen']}: "
                            f"{cause}", "firewalls")
        site.unblock(site.a)


def test_the_joiner_stops_meanwhile(site: Joining) -> None:
    """It ends in order while it waits for the leader's blocked port."""
    site.block(site.a, "peer_listen", "counter drop")
    with ThreadPoolExecutor() as pool:
        join = pool.submit(site.b.world.muster, site.b, *JOIN, "--check", secret=site.token)
        wait_for("the node connects", lambda: site.was_tried(site.a))
        site.configure(site.b)
        check(join.result()[0] != 0, f"the check passed: {join.result()}")
    site.unblock(site.a)


def test_the_cluster_is_on_loopback(site: Joining) -> None:
    site.configure(site.a, peer_listen=None)
    site.fails(REFUSED, "peer_address of a is 127.0.0.1:7671, a loopback address", "On a, set peer_listen")
    site.configure(site.a, peer_listen=None, rpc_listen=None)
    token = site.create_token(warning="the token names 127.0.0.1:7670, a loopback address")
    site.fails(UNREACHABLE, "cannot reach 127.0.0.1:7670, the address in the token: connection refused",
               "is a loopback address", token=token)
    site.configure(site.b, rpc_listen=None)  # It now reaches itself.
    site.fails(UNREACHABLE, "nothing secret was sent", "127.0.0.1:7670 is a loopback address", token=token)
    site.configure(site.a)


def test_all_nodes_on_one_host(world: World) -> None:
    """Loopback and wildcard addresses work where all nodes share a host, whichever address the cluster has there."""
    network = Network(world, ["a"])
    cloud = Cloud(world, network.address(None))
    cluster = Cluster(world, 0, cloud)
    cluster.nodes = [Node(world, name, cloud, address, network.inside("a"))
                     for name, address in (("x", network.address("a")), ("y", "127.0.0.1"), ("z", "0.0.0.0"))]
    cluster.form()
