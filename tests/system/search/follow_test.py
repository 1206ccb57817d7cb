"""`muster records follow`: every record, in order, once, whatever happens in between.

The node is played here: it has records with gaps between them, and answers
no more than fits a message.

SPDX-License-Identifier: Apache-2.0
"""
import json
import os
import subprocess
import threading
import time

import pytest

from testenv.cluster import World
from testenv.fake_node import FRESH, FakeNode
from testenv.wait import check


DEADLINE_S = 60
ANSWER_MAX = 40  # Records, until the node says that the answer is too large.


class Store(FakeNode):
    def __init__(self, world):
        super().__init__(world)
        self.sequences = []
        self.away = False

    def answer_of(self, method, params):
        if self.away:
            return FakeNode.CLOSE
        before = params.get("before_sequence") or 2 ** 63
        found = [number for number in reversed(self.sequences) if number < before]
        page = found[:params["limit"]]
        if len(page) > ANSWER_MAX:
            return [8, "the answer is larger than a message may be"]
        more = len(found) > len(page)
        return {"records": [{"sequence": number, "fate": "pending", "external_id": f"x{number}", "stored_at_ms": 1,
                             "record": {"serial": "S", "mid": number, "revision": 1, "start_ms": 1, "last_ms": 1,
                                        "disposition": "delivered"}} for number in page],
                "more": more, "next": page[-1] if more else 0, "freshness": FRESH}


class Tool:
    def __init__(self, world):
        self.command = [world.program("muster"), "records", "follow"]
        self.position = os.path.join(world.directory, "position")
        self.node = Store(world)
        self.environment = {**os.environ, "MUSTER_SOCKET": self.node.path}

    def run(self, *args, code=0):
        done = subprocess.run([*self.command, "--no-wait", *args], capture_output=True, text=True, timeout=DEADLINE_S,
                              check=False, env=self.environment)
        check(done.returncode == code, f"exit {done.returncode}, not {code}: {done.stderr}")
        return [json.loads(line)["sequence"] for line in done.stdout.splitlines()]


@pytest.fixture
def tool(world: World) -> Tool:
    return Tool(world)


def test_what_is_there_comes_once(tool: Tool) -> None:
    kept = ["--position-file", tool.position]
    check(tool.run(*kept) == [], "records of an empty cluster")
    tool.node.sequences = [5, 6, *range(5000, 5450), 1000000, *range(70000000, 70000201)]
    check(tool.run() == tool.node.sequences, "not all, or in another order")
    check(tool.run("--from", "5448") == tool.node.sequences[451:], "not from the position on")
    check(tool.run(*kept) == tool.node.sequences, "not all with a position file")
    check(tool.run(*kept) == [], "some of them again")
    tool.node.sequences += [70000300]
    check(tool.run(*kept) == [70000300], "not the new one")
    tool.run("--from", "1", *kept, code=2)
    tool.run("--from", "99999999", code=3)  # The cluster was restored.
    with open(tool.position, "w", encoding="utf-8") as file:
        file.write("soon\n")
    tool.run(*kept, code=2)


def test_nothing_is_missed_while_records_come(tool: Tool) -> None:
    """The node goes away, and the tool is killed: what was printed last may come again, and nothing is missing."""
    seen = []
    for turn in range(6):
        process = subprocess.Popen([*tool.command, "--position-file", tool.position], stdout=subprocess.PIPE,
                                   stderr=subprocess.DEVNULL, env=tool.environment)
        tool.node.away = turn % 2 == 1
        tool.node.sequences = list(range(1, 300 * (turn + 1)))
        threading.Timer(0.3, setattr, (tool.node, "away", False)).start()
        deadline = time.monotonic() + DEADLINE_S
        while not seen or seen[-1] < tool.node.sequences[-1]:
            seen.append(json.loads(process.stdout.readline())["sequence"])
            check(time.monotonic() < deadline, "records do not come")
        process.kill()
        process.wait()
    check(sorted(set(seen)) == tool.node.sequences, "some are missing")
    check(len(seen) - len(set(seen)) <= 5 * 200, "more than the last ones came again")
