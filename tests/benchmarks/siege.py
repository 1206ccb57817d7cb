#!/usr/bin/env python3
"""Does the leader stay when callers send 100 Mbit/s over as many connections as the limits allow?

  tests/benchmarks/siege.py [--seconds S] [--opening S] [KIND...]

Starts three nodes of its own on loopback, with default settings, from build/release or $MUSTER_BUILD. Each kind
of traffic goes to the leader, or through a follower, from 64 addresses of 127.0.3.0/24. Answers are never read.
Meanwhile a good client writes to the leader's socket. The rate counts the bytes that the kernel accepted: a node
that stops reading leaves them in its buffers. Ends with 1 if a term changed.

SPDX-License-Identifier: Apache-2.0
"""
import argparse
import contextlib
import ctypes
import ctypes.util
import dataclasses
import itertools
import os
import pathlib
import resource
import socket
import ssl
import struct
import sys
import tempfile
import time
from collections.abc import Callable, Iterator

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))
from bench_common import BUILD, say, table  # noqa: E402
from clusters import BenchError, Muster, wait_for  # noqa: E402
from testenv.ledger import record  # noqa: E402
from testenv.rpc import RpcClient, pack  # noqa: E402
from testenv.steady_load import SteadyWriter  # noqa: E402

BYTES_PER_S = 100e6 / 8
SOURCES = [f"127.0.3.{number}" for number in range(1, 65)]  # Enough that the limits of one address do not bind.
STRANGERS, CALLERS = 2040, 4080  # Connections: just under the limits of docs/reference/limits.md.
KEY_UPDATES = 75_000  # 2 MB: what the loop reads from one connection in one turn.
AUDIT_LINES = 10_000  # As many as one question looks at.


def request(method: str, **params: object) -> bytes:
    return pack([0, 1, method, [params]])


def tls_context(files: pathlib.Path | None = None) -> ssl.SSLContext:
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname = False
    context.verify_mode = ssl.CERT_NONE
    if files is not None:
        context.load_cert_chain(f"{files}.crt", f"{files}.key")
    return context


def dial(port: int, number: int) -> socket.socket:
    stream = socket.create_connection(("127.0.0.1", port), 2, (SOURCES[number % len(SOURCES)], 0))
    stream.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))  # Closing discards the rest.
    return stream


class Caller:
    """One connection. TLS runs in memory, so that many records go out in one piece."""

    def __init__(self, port: int, number: int, context: ssl.SSLContext) -> None:
        self.stream = dial(port, number)
        self.incoming, self.outgoing = ssl.MemoryBIO(), ssl.MemoryBIO()
        self.tls = context.wrap_bio(self.incoming, self.outgoing)
        self.unsent = b""
        with contextlib.suppress(ssl.SSLWantReadError):
            self.tls.do_handshake()
        self.hello = self.outgoing.read()
        self.stream.sendall(self.hello)

    def finish_handshake(self) -> None:
        while self.tls.version() is None:
            if not self.incoming.write(self.stream.recv(65536)):
                raise ConnectionResetError
            with contextlib.suppress(ssl.SSLWantReadError):
                self.tls.do_handshake()
        self.stream.sendall(self.outgoing.read())
        self.stream.setblocking(False)

    def prepare(self, pieces: list[bytes]) -> None:
        for piece in pieces:
            self.tls.write(piece)
        self.unsent += self.outgoing.read()

    def send(self) -> int:
        try:
            size = self.stream.send(self.unsent)
        except OSError:  # Full, or cut off.
            return 0
        self.unsent = self.unsent[size:]
        return size


def open_callers(port: int, count: int, context: ssl.SSLContext, seconds: float) -> list[Caller]:
    callers: list[Caller] = []
    numbers = itertools.count()
    end = time.monotonic() + seconds
    while len(callers) < count and time.monotonic() < end:
        with contextlib.suppress(OSError):
            for caller in [Caller(port, next(numbers), context) for _ in range(min(24, count - len(callers)))]:
                caller.finish_handshake()
                callers.append(caller)
    if not callers:
        raise BenchError("no connection could be opened")
    return callers


# ---- What is sent: for each visit to a connection, the pieces that become TLS records ----

def drips() -> Iterator[list[bytes]]:
    return itertools.repeat([bytes([byte]) for byte in request("cluster.standing", node_id=1, more=[1] * 1000)])


def dense() -> Iterator[list[bytes]]:
    return itertools.cycle([[request("cluster.admit", more=[1] * 60_000)],
                            [request("cluster.standing", node_id=1) * 200]])


def questions() -> Iterator[list[bytes]]:
    text = " ".join(f"hxxp://h{number}[.]example/a" for number in range(2500))
    return itertools.cycle([*[[request("audit.list", actor="nobody") * 20]] * 3, [request("rpc.describe") * 20],
                            [request("cluster.status") * 20], [request("records.search", limit=1000) * 20],
                            [request("pivot.find", text=text)]])


def changes() -> Iterator[list[bytes]]:
    return itertools.repeat([request("export.resume", comment="x" * 40) * 150])


def records() -> Iterator[list[bytes]]:
    batch = request("records.submit", feed="siege", records=[record("#" * 8, mid) for mid in range(1, 101)])
    return ([batch.replace(b"#" * 8, b"%08d" % number)] for number in itertools.count())


# ---- Ways to send: each step gives the number of bytes that went out ----

@dataclasses.dataclass
class Target:
    ports: list[int]  # Admin RPC, replication.
    callers: list[Caller]


def visits(traffic: Callable[[], Iterator[list[bytes]]]) -> Callable[[Target], Iterator[int]]:
    def steps(target: Target) -> Iterator[int]:
        pieces = traffic()
        for caller in itertools.cycle(target.callers):
            if not caller.unsent:
                caller.prepare(next(pieces))
            yield caller.send()
    return steps


def dripping(target: Target) -> Iterator[int]:
    """Records of one byte cost the sender as much as the node, so the first round is encrypted beforehand."""
    for caller, pieces in zip(target.callers, drips()):
        caller.prepare(pieces)
    return visits(drips)(target)


def handshakes(target: Target) -> Iterator[int]:
    """The same greeting on ever new connections to both ports: a key exchange and a signature for the node."""
    for number, caller in enumerate(itertools.cycle(target.callers)):
        caller.stream.close()
        caller.unsent = caller.hello + bytes(16_000 if number % 3 == 0 else 0)
        with contextlib.suppress(OSError):
            caller.stream = dial(target.ports[number % 2], number // 2)
        yield caller.send()


def rekeying(target: Target) -> Iterator[int]:
    """One burst of TLS key updates, made beforehand. Python's ssl cannot send them."""
    library = ctypes.CDLL(ctypes.util.find_library("ssl"))

    def make(name: str, *arguments: object) -> ctypes.c_void_p:
        function = getattr(library, name)
        function.restype = ctypes.c_void_p
        return ctypes.c_void_p(function(*arguments))
    caller = target.callers[0]
    caller.stream.close()
    caller.stream = dial(target.ports[0], 0)
    caller.stream.setblocking(True)
    tls, memory = make("SSL_new", make("SSL_CTX_new", make("TLS_client_method"))), make("BIO_new", make("BIO_s_mem"))
    if library.SSL_set_fd(tls, caller.stream.fileno()) != 1 or library.SSL_connect(tls) != 1:
        raise BenchError("no connection for key updates")
    library.SSL_set0_wbio(tls, memory)
    for _ in range(KEY_UPDATES):
        library.SSL_key_update(tls, 0)
        library.SSL_do_handshake(tls)
    room = ctypes.create_string_buffer(KEY_UPDATES * 32)
    size = library.BIO_read(memory, room, len(room))
    caller.unsent = room.raw[:size]
    caller.stream.setblocking(False)
    return iter(caller.send, None)


@dataclasses.dataclass
class Crowd:
    """Its connections serve for one kind of traffic after the other: opening them takes most of the time."""
    role: str | None  # None: strangers.
    kinds: dict[str, Callable[[Target], Iterator[int]]]
    through_follower: bool = False


CROWDS = [Crowd("viewer", {"viewer": visits(questions)}),
          Crowd("viewer", {"forwarded": visits(questions)}, through_follower=True),
          Crowd("operator", {"feed": visits(records), "operator": visits(changes)}),
          Crowd(None, {"drips": dripping, "dense": visits(dense), "rekeying": rekeying, "handshakes": handshakes})]
KINDS = [name for crowd in CROWDS for name in crowd.kinds]


def keep_pace(sizes: Iterator[int], seconds: float) -> float:
    """The Mbit/s that were reached."""
    began, sent = time.monotonic(), 0
    while (passed := time.monotonic() - began) < seconds:
        if sent > passed * BYTES_PER_S:
            time.sleep(0.002)
        else:
            sent += next(sizes)
    return sent * 8 / passed / 1e6


def settled(cluster: Muster) -> dict:
    return wait_for("a leader answers", lambda: (found := cluster.ask("a", "status")).get("leader") and found)


def besiege(cluster: Muster, crowd: Crowd, arguments: argparse.Namespace) -> Iterator[list[str]]:
    """Rows of the table."""
    names = [name for name in crowd.kinds if name in (arguments.kinds or KINDS)]
    if not names:
        return
    status = settled(cluster)
    node = next(one for one in status["members"] if (one["name"] != status["leader"]) == crowd.through_follower)
    ports = [int(node[door].rsplit(":", 1)[1]) for door in ("rpc_address", "peer_address")]
    context = tls_context(cluster.directory / crowd.role if crowd.role else None)
    callers = open_callers(ports[0], CALLERS if crowd.role else STRANGERS, context, arguments.opening)
    for name in names:
        steps = crowd.kinds[name](Target(ports, callers))
        good = SteadyWriter(cluster.socket(status["leader"]), f"GOOD-{name}", batch=1)
        rate = keep_pace(steps, arguments.seconds)
        if name == names[-1]:
            for caller in callers:
                caller.stream.close()
        good.stop()
        before, status, took = status, settled(cluster), good.latencies()
        yield [name, f"{len(callers):,}", f"{rate:.0f}", f"{before['term']} / {status['term']}",
               f"{took[len(took) // 2] * 1000:,.0f} / {took[-1] * 1000:,.0f}" if took else "none", str(good.failures)]


def fill(cluster: Muster) -> None:
    """Operators, and enough in the state to make questions costly."""
    for role in ("viewer", "operator"):
        cluster.cli("a", "user", "add", "--directory", str(cluster.directory), role, role)
    with RpcClient(cluster.socket(cluster.leader())) as client:
        client.call("records.submit", {"feed": "fill", "records": [record("FILL", mid) for mid in range(1, 1001)]})
        client.stream.sendall(request("export.resume") * AUDIT_LINES)
        wait_for("the audit is filled", lambda: cluster.ask("a", "audit", "verify").get("lines", 0) >= AUDIT_LINES)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("kinds", nargs="*", metavar="KIND", help=", ".join(KINDS))
    parser.add_argument("--seconds", type=float, default=3, help="of each kind (3)")
    parser.add_argument("--opening", type=float, default=10,
                        help="seconds to open connections; a slow machine needs more to reach the limits (10)")
    parser.add_argument("--directory", default="/var/tmp", help="where the data goes")
    arguments = parser.parse_args()
    if not set(arguments.kinds) <= set(KINDS):
        parser.error(f"the kinds are {', '.join(KINDS)}")
    files_max = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (files_max, files_max))
    os.sched_setaffinity(0, sorted(os.sched_getaffinity(0))[:2])  # The nodes inherit both.
    cluster = Muster(BUILD, tempfile.mkdtemp(prefix="muster-siege-", dir=arguments.directory))
    rows = []
    try:
        fill(cluster.start())
        term = settled(cluster)["term"]
        for crowd in CROWDS:
            for row in besiege(cluster, crowd, arguments):
                say("  ".join(row))
                rows.append(row)
        stayed = settled(cluster)["term"] == term
    finally:
        cluster.stop()
    print(table(["traffic", "connections", "Mbit/s", "term before / after", "a good write, median / worst ms",
                 "writes repeated"], rows))
    return 0 if stayed else 1


if __name__ == "__main__":
    sys.exit(main())
