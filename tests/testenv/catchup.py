"""Members that fall behind: large writes that leave them behind, and how far they have caught up.

SPDX-License-Identifier: Apache-2.0
"""
import base64
import pathlib
import random
import re
from collections.abc import Callable

from testenv.cluster import PASSING, Cluster, Node
from testenv.ledger import record
from testenv.rpc import RpcClient
from testenv.wait import wait_for

MIB = 1 << 20
BATCH = 32
RECORD_SIZE = 9 * 1024


def large_record(mid: int) -> dict:
    """Some 9 KiB in the log, hardly less when they are compressed, and few search keys."""
    noise = random.Random(mid)
    deliveries = [{"dcid": mid * 32 + i, "address": "192.0.2.1",
                   "response": base64.b64encode(noise.randbytes(186)).decode()}
                  for i in range(32)]
    return {**record("LARGE", mid), "deliveries": deliveries}


class Filler:
    """Submits large records, each with a new MID."""

    def __init__(self) -> None:
        self.mid = 0

    def submit(self, client: RpcClient) -> None:
        records = [large_record(self.mid + i) for i in range(1, BATCH + 1)]
        self.mid += BATCH
        client.call("records.submit", {"feed": "fill", "deadline_ms": 20000, "records": records}, 30)

    def until(self, node: Node, done: Callable[[], bool], size_min: int = 0) -> int:
        """Write without a pause, at least so much; gives the bytes that were written, roughly."""
        first = self.mid
        with RpcClient(node.socket, 30) as client:
            while not done() or self.size_since(first) < size_min:
                self.submit(client)
        return self.size_since(first)

    def size_since(self, mid: int) -> int:
        return (self.mid - mid) * RECORD_SIZE


def row_of(status: dict, name: str) -> dict:
    """What a status says of one member. A removed one may have had the same name."""
    rows = (row for row in status["members"] if row["name"] == name)
    return next(iter(sorted(rows, key=lambda row: row["standing"] == "removed")))


def images_in_log(node: Node, words: str) -> int:
    """How many lines of the node's log have these words."""
    with open(node.log, errors="replace") as file:
        return sum(words in line for line in file)


def sent_sizes(node: Node) -> list[int]:
    """The bytes of each transfer of pieces that the node has sent to its end."""
    with open(node.log, errors="replace") as file:
        return [int(size) for size in re.findall(r"sent (\d+) bytes of a state", file.read())]


def backlog_files(node: Node) -> list[pathlib.Path]:
    return sorted(pathlib.Path(node.data).glob("*/log/backlog-*"))


def backlog_size(node: Node) -> int:
    """FileNotFoundError while the node removes a file."""
    return sum(path.stat().st_size for path in backlog_files(node))


def remove_backlogs(nodes: list[Node]) -> None:
    """A member that has missed a cut of the log then needs a state transfer, whichever of these nodes leads."""
    for node in nodes:
        for path in backlog_files(node):
            path.unlink(missing_ok=True)


def leave_behind(cluster: Cluster, late: Node, filler: Filler, size: int) -> Node:
    """Stop the member, and write so much without it that it needs a state transfer. Gives the leader."""
    # A leader that has heard from the member lately would keep the log for it.
    cluster.kill_together(cluster.running())
    for node in cluster.nodes:
        if node is not late:
            node.start()
    leader = cluster.leader()
    filler.until(leader, lambda: True, size)
    for node in cluster.running():
        for path in backlog_files(node)[:-1]:  # The newest file takes the entries that follow the transfer.
            path.unlink(missing_ok=True)
    return leader


def caught_up(leader: Node, late: Node) -> bool:
    """Whether both ends say so."""
    theirs, own = row_of(leader.status(), late.name), late.status()
    return theirs["connected"] and not theirs.get("catching_up") and theirs["lag"] < 100 and own["standing"] == "member"


def wait_image(leader: Node, late: Node, share: float, deadline_s: float = 90) -> dict:
    """Until that share of the image has been sent."""
    def far_enough():
        late.check_alive()
        row = row_of(leader.status(), late.name)
        return row.get("image_size") and row.get("image_done", 0) > share * row["image_size"] and row
    return wait_for(f"{share:.0%} of the image are sent", far_enough, deadline_s, (*PASSING, StopIteration))
