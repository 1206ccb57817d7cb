#!/usr/bin/env python3
"""Joins with wrong addresses: `join --check` and `join` name the address and the cause, and nothing is spent.

The nodes live in network namespaces, so that loopback leads to another place on each. One token serves all attempts
and, at the end, the join that works. Needs root.

SPDX-License-Identifier: Apache-2.0
"""
import subprocess
from concurrent.futures import ThreadPoolExecutor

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
        self.configure(self.b)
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

    def no_peer_listen(self) -> None:
        self.configure(self.b, peer_listen=None)
        self.fails(REFUSED, "peer_address of the joining node is 127.0.0.1:7671, a loopback address", "set peer_listen")

    def wildcards(self) -> None:
        self.configure(self.b, peer_listen="0.0.0.0:7671", rpc_listen="0.0.0.0:7670")
        self.fails(REFUSED, "0.0.0.0:7671, a wildcard address", "set peer_address",
                   "0.0.0.0:7670, a wildcard address", "set rpc_address")

    def address_of_another(self) -> None:
        """The configuration was copied from a member."""
        copied = self.a.settings["peer_listen"]
        self.configure(self.b, peer_address=copied)
        self.fails(REFUSED, f"peer_address, {copied}: another node or program answers there")

    def blocked_ports(self) -> None:
        self.configure(self.b)
        for kind, verdict, cause in (("peer", "drop", "no connection within"),
                                     ("rpc", "reject with tcp reset", "connection refused")):
            self.block(self.b, f"{kind}_listen", verdict)
            address = self.b.settings[f"{kind}_listen"]
            self.fails(REFUSED, "The leader a cannot reach", f"{kind}_address, {address}: {cause}")
            self.unblock(self.b)

    def stranger(self) -> None:
        """Without a good token, nobody can make the leader connect."""
        created = self.a.call("cluster.token.create")
        self.a.call("cluster.token.revoke", {"token_id": created["token_id"]})
        self.block(self.b, "peer_listen", "counter drop")
        for options in (["--check"], []):
            text = self.b.muster(*JOIN, *options, secret=created["token"], expect=REFUSED)
            check("[token_revoked]" in text and not self.was_tried(self.b),
                  f"join {options} with a revoked token: {text}")
        self.unblock(self.b)

    def leader_stops_meanwhile(self) -> None:
        """It ends in order while it waits for a blocked port."""
        self.block(self.b, "peer_listen", "counter drop")
        with ThreadPoolExecutor() as pool:
            join = pool.submit(self.b.world.muster, self.b, *JOIN, "--check", secret=self.token)
            wait_for("the leader connects", lambda: self.was_tried(self.b))
            self.configure(self.a)
            check(join.result()[0] != 0, f"the check passed: {join.result()}")
        self.unblock(self.b)

    def cluster_blocked(self) -> None:
        self.configure(self.b)
        self.block(self.a, "rpc_listen", "reject with tcp reset")
        self.fails(UNREACHABLE, f"cannot reach {self.a.settings['rpc_listen']}, the address in the token: "
                                "connection refused", "firewalls")
        self.unblock(self.a)

    def leaders_peer_port_blocked(self) -> None:
        for verdict, cause in (("drop", "no connection within"), ("reject with tcp reset", "connection refused")):
            self.block(self.a, "peer_listen", verdict)
            self.fails(REFUSED, f"cannot reach the leader at its peer_address, {self.a.settings['peer_listen']}: "
                                f"{cause}", "firewalls")
            self.unblock(self.a)

    def joiner_stops_meanwhile(self) -> None:
        """It ends in order while it waits for the leader's blocked port."""
        self.block(self.a, "peer_listen", "counter drop")
        with ThreadPoolExecutor() as pool:
            join = pool.submit(self.b.world.muster, self.b, *JOIN, "--check", secret=self.token)
            wait_for("the node connects", lambda: self.was_tried(self.a))
            self.configure(self.b)
            check(join.result()[0] != 0, f"the check passed: {join.result()}")
        self.unblock(self.a)

    def cluster_on_loopback(self) -> None:
        self.configure(self.a, peer_listen=None)
        self.fails(REFUSED, "peer_address of a is 127.0.0.1:7671, a loopback address", "On a, set peer_listen")
        self.configure(self.a, peer_listen=None, rpc_listen=None)
        token = self.create_token(warning="the token names 127.0.0.1:7670, a loopback address")
        self.fails(UNREACHABLE, "cannot reach 127.0.0.1:7670, the address in the token: connection refused",
                   "is a loopback address", token=token)
        self.configure(self.b, rpc_listen=None)  # It now reaches itself.
        self.fails(UNREACHABLE, "nothing secret was sent", "127.0.0.1:7670 is a loopback address", token=token)
        self.configure(self.a)

    def joins_at_last(self) -> None:
        """It may listen on all addresses, if it names one."""
        address = self.network.address("b")
        self.configure(self.b, peer_listen="0.0.0.0:7671", peer_address=f"{address}:7671")
        check("this node can join" in self.b.muster(*JOIN, "--check", secret=self.token), "the check fails")
        self.b.muster(*JOIN, secret=self.token)
        self.cluster.wait_member(self.b)

    STEPS = (no_peer_listen, wildcards, address_of_another, blocked_ports, stranger, leader_stops_meanwhile,
             cluster_blocked, leaders_peer_port_blocked, joiner_stops_meanwhile, cluster_on_loopback, joins_at_last)


def on_one_host(joining: Joining) -> None:
    """Loopback and wildcard addresses work where all nodes share a host, whichever address the cluster has there."""
    world, cloud, network = joining.a.world, joining.cluster.cloud, joining.network
    cluster = Cluster(world, 0, cloud)
    cluster.nodes = [Node(world, name, cloud, address, network.inside("a"))
                     for name, address in (("x", network.address("a")), ("y", "127.0.0.1"), ("z", "0.0.0.0"))]
    cluster.form()


def main() -> None:
    with World("join-addresses") as world:
        joining = Joining(world)
        for step in Joining.STEPS:
            step(joining)
        on_one_host(joining)
        print("join_addresses_test: passed")


if __name__ == "__main__":
    main()
