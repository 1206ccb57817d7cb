"""At the leader: a joiner that lies, and statements that are not its own.

A raw client speaks cluster.admit as a joining node would. The tool's joins ask themselves first, so
only a joiner that does not can show what the cluster makes of a false statement. Each forgery must
be refused with its own reason and leave nothing; an honest statement, made by the same code, must be
admitted, or the refusals would prove nothing.

SPDX-License-Identifier: Apache-2.0
"""
import contextlib
import copy
import os
import socket
import ssl
import struct
import threading
import time

import pytest

from testenv.cloud import RELAY_SCOPES
from testenv.cluster import PASSING, Cluster, Node, World
from testenv.ledger import check_replicas
from testenv.rpc import INVALID, REFUSED, UNAUTHORIZED, RpcClient, RpcError, pack
from testenv.tls import openssl, tls_to
from testenv.tokens import token_bytes
from testenv.wait import Failure, check, check_equal, wait_for

CONTEXT = b"muster admit statement 1\0"
LEVEL = 9  # Of commands, as the present program knows them.
HELLO, TURNED_AWAY = 1, 2  # Kinds of frames between members.
NO_TOKEN = "no such join token"
USED = "was already used"
STATED = {"token_id": 1, "name": 4, "serial": 5, "model": 6, "version": 7, "peer_address": 8, "rpc_address": 9,
          "request": 10, "registration": 11, "stated_at_ms": 12}


def knock(node, certificate):
    """The kind of frame that a member's replication port answers to a greeting (consensus/peers/peer_frame.h)."""
    hello = struct.pack("<IHBB", 0x7274736D, 3, 1, 0)
    with tls_to(node.settings["peer_listen"], certificate) as stream:
        stream.settimeout(10)
        with contextlib.suppress(OSError):  # It may have hung up already, and still said why.
            stream.sendall(struct.pack("<IB3x", len(hello), HELLO) + hello)
        answer = stream.recv(8)
        return answer[4] if len(answer) == 8 else None


def statement_of(admit):
    return CONTEXT + pack({tag: admit[name] for name, tag in STATED.items()})


class Joiner:
    """A key, and what it says of itself."""

    def __init__(self, world, name, serial):
        self.name, self.serial = name, serial
        self.key = os.path.join(world.directory, f"{name}.key")
        openssl("ecparam", "-name", "prime256v1", "-genkey", "-noout", "-out", self.key)
        self.request = openssl("req", "-new", "-key", self.key, "-subj", f"/CN={name}").decode()
        self.port = world.free_port()
        openssl("req", "-x509", "-key", self.key, "-subj", f"/CN={name}", "-out", f"{self.key}.own")
        listener = socket.create_server(("127.0.0.1", self.port))
        threading.Thread(target=self.show_key, args=(listener,), daemon=True).start()

    def show_key(self, listener):
        """To the leader, which admits only a node that it reaches."""
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(f"{self.key}.own", self.key)
        while True:
            with contextlib.suppress(OSError):
                context.wrap_socket(listener.accept()[0], server_side=True).close()

    def sign(self, admit):
        admit["signature"] = openssl("dgst", "-sha256", "-sign", self.key, data=statement_of(admit))
        return admit

    def admit(self, token, **changes):
        """A whole request, signed; `changes` are stated as if they were true."""
        raw = token_bytes(token)
        return self.sign({
            "token_id": raw[:8].hex(), "secret": raw[8:40], "name": self.name, "serial": self.serial,
            "model": "C600V", "version": "0.1.0", "peer_address": f"127.0.0.1:{self.port}",
            "rpc_address": f"127.0.0.1:{self.port}", "request": self.request, "registration": "disabled",
            "level": LEVEL, "stated_at_ms": int(time.time() * 1000), **changes})


class Forging:
    def __init__(self, world):
        self.world = world
        self.cluster = Cluster(world, 2, join_timeout_s=5)
        self.cloud = self.cluster.cloud
        self.cluster.form()
        self.cluster.add_credentials(scopes=RELAY_SCOPES)
        self.joiner = Joiner(world, "mallory", "42MALLORY-1")

    def check_as_it_was(self):
        wait_for("the cluster is as it was",
                 lambda: len(self.cluster.leader().status()["members"]) >= 2, 30, PASSING)
        check_replicas(self.cluster)

    def token(self, *arguments):
        return self.cluster.leader().muster("cluster", "token", "create", *arguments).strip()

    def trace(self):
        members = self.cluster.call("cluster.members")["members"]
        tokens = self.cluster.call("cluster.token.list").get("tokens", [])
        # Of admissions: who is forgotten has the cluster's key rotated, which is audited whenever it is.
        lines = [line for line in self.cluster.call("audit.list", {"limit": 1000})["lines"]
                 if line["command"] == "member_admit"]
        return ([(m["name"], m["standing"]) for m in members],
                [(t["token_id"], t["state"]) for t in tokens], len(lines))

    def asked(self):
        return self.cloud.lists_asked()

    @staticmethod
    def ask(node, admit):
        with RpcClient(stream=tls_to(node.settings["rpc_listen"])) as client:
            return client.call("cluster.admit", admit)

    def refused(self, what, admit, code, word, is_audited=False):
        """By every node, the followers passing it on. The cloud is asked of every joiner whose token is good, for all
        reasons are to be told at once, and of nobody else's."""
        asks_cloud = code == REFUSED and word not in (NO_TOKEN, USED)
        before, asked = self.trace(), self.asked()
        for node in self.cluster.nodes:
            try:
                self.ask(node, copy.deepcopy(admit))
                raise Failure(f"{what}: {node.name} admitted it")
            except RpcError as problem:
                known = problem.code >= REFUSED if code == REFUSED else problem.code == code
                check(known, f"{what}: {node.name} answers {problem}")
                check(word in problem.message, f"{what}: {node.name} does not say {word!r}: {problem}")
        after = self.trace()
        check_equal(f"{what}: members and tokens", after[:2], before[:2])
        check_equal(f"{what}: lines of the audit", after[2] - before[2], len(self.cluster.nodes) if is_audited else 0)
        check(asks_cloud == (self.asked() > asked), f"{what}: questions to the cloud: {self.asked() - asked}")
        print(f"{what}: refused, {word!r}", flush=True)


@pytest.fixture
def site(world: World) -> Forging:
    made = Forging(world)
    world.final_checks.append(made.check_as_it_was)
    return made


def test_the_cloud_lists_it_after_all(site: Forging) -> None:
    """It says "not registered", and the cloud's list has its serial."""
    site.cloud.add_foreign_relay("42LIAR-1")
    liar = Joiner(site.world, "liar", "42LIAR-1")
    token = site.token()
    for said in ("disabled", "enabled"):
        site.refused(f"{said}, and the cloud's list says otherwise", liar.admit(token, registration=said), REFUSED,
                     "still lists the appliance's serial number")
    site.refused("the same, with words that no muster says", liar.admit(token, registration="Disabled"), REFUSED,
                 "has not finished")


def test_one_refusal_names_every_reason(site: Forging) -> None:
    """Name, serial number, registration and the cloud's list: one refusal names them all, with what helps."""
    taken = site.cluster.nodes[0]
    token = site.token("--for", "someone")
    admit = site.joiner.admit(token, name=taken.name, serial=taken.serial, registration="registered")
    for word in ("for a node with another name", "registered with Cisco XDR on its own", "is already in use",
                 "with this serial number", "muster registration deregister", "token create --for NAME",
                 "cluster remove NODE --force"):
        site.refused("everything at once", admit, REFUSED, word)
    reasons = "[token_for_other] [registered] [name_exists] [serial_exists]"
    site.refused("a stranger", {**admit, "secret": bytes(32), "check": True, "refusal": "x"}, REFUSED, NO_TOKEN)
    check_equal("the token's refusal", [one.get("refusal") for one in site.cluster.call("cluster.token.list")["tokens"]
                                        if one["token_id"] == admit["token_id"]], [reasons])
    lines = site.cluster.call("audit.list", {"method": "join_refuse"})["lines"]
    check_equal("the audit has the first three", [one["comment"] for one in lines], [reasons] * 3)
    site.refused("another reason", site.joiner.admit(token), REFUSED, "for a node with another name")
    lines = site.cluster.call("audit.list", {"method": "join_refuse"})["lines"]
    check_equal("and each that differs", sorted(one["comment"] for one in lines), ["[token_for_other]"] + [reasons] * 3)
    for number in range(17):
        with pytest.raises(RpcError):
            site.ask(taken, site.joiner.admit(token, name=f"n{number}"))
    lines = site.cluster.call("audit.list", {"method": "join_refuse"})["lines"]
    check_equal("up to 20", (len(lines), lines[-1]["target"]),
                (20, "n15 (further refusals with this token are not recorded)"))
    assert "[token_for_other]" in taken.muster("cluster", "token", "list")

    def refusal(asked):
        with pytest.raises(RpcError):
            site.ask(taken, asked)
        return next(one.get("refusal") for one in site.cluster.call("cluster.token.list")["tokens"]
                    if one["token_id"] == asked["token_id"])
    check_equal("past the cap", refusal({**admit, "check": True, "refusal": "[registered]"}), "[token_for_other]")
    claim = {**site.joiner.admit(site.token()), "check": True, "refusal": "[registered]"}
    check_equal("unsigned", refusal({**claim, "name": "mx9"}), None)
    check_equal("its own reason", refusal(claim), "[registered]")
    check_equal("a claim", refusal({**claim, "refusal": "[registered] run x"}), "the node says: [registered] run x")


def test_it_admits_a_registration(site: Forging) -> None:
    """What the joiner's own checks and lock would have kept from being said at all."""
    token = site.token()
    for said, word in (("registered", "registered with Cisco XDR on its own"), ("registering", "has not finished"),
                       ("deregistering", "has not finished")):
        site.refused(f"a statement of {said!r}", site.joiner.admit(token, registration=said), REFUSED, word)
    site.refused("a statement without a word", site.joiner.admit(token, registration=""),
                 REFUSED, "has not finished")
    # A joiner that locks itself settles a failure first; only apply knows that this one did not.
    site.refused("a statement of 'failed'", site.joiner.admit(token, registration="failed"),
                 REFUSED, "has not finished", is_audited=True)


def test_a_statement_of_another_key(site: Forging) -> None:
    token = site.token()
    admit = site.joiner.admit(token)
    Joiner(site.world, "other", "42OTHER-1").sign(admit)
    site.refused("signed with another key", admit, UNAUTHORIZED, "not of this key")
    other = Joiner(site.world, "thief", "42THIEF-1")
    admit = {**site.joiner.admit(token), "request": other.request}
    site.refused("another's certificate request", admit, UNAUTHORIZED, "not of this key")
    admit = {**site.joiner.admit(token), "signature": b"\x30\x06\x02\x01\x01\x02\x01\x01"}
    site.refused("a signature of ones", admit, UNAUTHORIZED, "not of this key")
    site.refused("a signature that is none", {**admit, "signature": b"nonsense"}, UNAUTHORIZED, "not of this key")


def test_an_altered_statement(site: Forging) -> None:
    token = site.token()
    good = site.joiner.admit(token)
    for name, value in (("registration", "enabled"), ("serial", "42MALLORY-2"), ("name", "mallory2"),
                        ("peer_address", "127.0.0.1:1"), ("rpc_address", "127.0.0.1:1"), ("model", "X"),
                        ("version", "9"), ("stated_at_ms", good["stated_at_ms"] + 1)):
        site.refused(f"{name} altered after signing", {**good, name: value}, UNAUTHORIZED, "not of this key")


def test_a_replayed_statement(site: Forging) -> None:
    """One's own statement, for another token, of another cluster, of another day."""
    first, second = site.token(), site.token()
    elsewhere = Node(site.world, "z", site.cloud)
    elsewhere.start_alone()
    elsewhere.muster("cluster", "init", "elsewhere")
    foreign = elsewhere.muster("cluster", "token", "create").strip()
    stated, wanted = site.joiner.admit(first), site.joiner.admit(second)
    site.refused("a statement made for another token",
                 {**stated, "token_id": wanted["token_id"], "secret": wanted["secret"]},
                 UNAUTHORIZED, "not of this key")
    site.refused("a token id with another token's secret", {**stated, "secret": wanted["secret"]},
                 REFUSED, NO_TOKEN)
    site.refused("a token of another cluster", site.joiner.admit(foreign), REFUSED, NO_TOKEN)
    abroad = site.joiner.admit(foreign)
    site.refused("a statement made for another cluster",
                 {**abroad, "token_id": wanted["token_id"], "secret": wanted["secret"]},
                 UNAUTHORIZED, "not of this key")
    for hours in (-1, 1):
        stated_at_ms = int(time.time() * 1000) + hours * 3600000
        site.refused(f"stated {hours} h from now", site.joiner.admit(first, stated_at_ms=stated_at_ms),
                     INVALID, "clocks")
    elsewhere.stop()


def test_an_honest_statement_is_admitted_once(site: Forging) -> None:
    """Admitted, never seen, forgotten; and its statement serves no second time."""
    token = site.token()
    before = site.trace()[0]
    admit = site.joiner.admit(token)
    asked = site.asked()
    for only in (True, False):
        answer = site.ask(site.cluster.followers()[0], {**admit, "check": only})
        check_equal("whether the cluster's key is given away", "cluster_key" in answer, not only)
        check_equal("what the cloud said", answer["cloud_check"], "unregistered")
    check(site.asked() > asked, "the cloud was not asked")
    check(("mallory", "joining") in site.trace()[0], "an honest statement is not admitted")
    site.refused("the same again", admit, REFUSED, USED)
    wait_for("who never came is forgotten", lambda: [row for row in site.trace()[0] if row[1] != "removed"]
             == [row for row in before if row[1] != "removed"], 60, PASSING)
    site.refused("the same again, when it is forgotten", admit, REFUSED, USED)


def test_a_forgotten_joiner_is_turned_away(site: Forging) -> None:
    """Admitted twice, with one key, and never a member: no member lets it in afterwards."""
    drifter = Joiner(site.world, "drifter", "42DRIFTER-1")

    def answers():
        return {knock(node, files) for node in site.cluster.nodes}

    def listed():
        answers()  # It does not stop knocking.
        return ("drifter", "joining") in site.trace()[0]
    for _ in range(2):
        answer = site.ask(site.cluster.leader(), drifter.admit(site.token()))
        files = (f"{drifter.key}.crt", drifter.key)
        with open(files[0], "w") as file:
            file.write(answer["certificate"])
        wait_for("a joining node is let in", lambda: answers() == {HELLO}, 30, PASSING)
        wait_for("who never came is forgotten", lambda: not listed(), 60, PASSING)
    wait_for("every member refuses who was forgotten", lambda: answers() == {TURNED_AWAY}, 30, PASSING)


def test_a_registered_node_refuses_without_the_cluster(site: Forging, world: World) -> None:
    first, joiner = Node(world, "first", site.cloud), Node(world, "joiner", site.cloud)
    for node in (first, joiner):
        node.start_alone()
    first.muster("cluster", "init", "office")
    token = first.call("cluster.token.create")["token"]
    first.stop()
    joiner.muster("registration", "enable", "AMERICAS", "--through", "appliance")
    joiner.call("registration.register", {"appliance": joiner.serial})
    for _ in range(2):
        assert "[registered]" in joiner.muster("cluster", "join", "--yes", "--token-file", "-", secret=token, expect=3)
        assert joiner.status()["standing"] == "standalone"
