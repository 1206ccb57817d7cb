#!/usr/bin/env python3
"""`muster records follow`: every record, in order, once, whatever happens in between. Usage: follow_test.py MUSTER

The node is played here (muster_test.py): it has records with gaps between them, and answers
no more than fits a message.

SPDX-License-Identifier: Apache-2.0
"""
import json
import os
import subprocess
import sys
import tempfile
import threading
import time

import muster_test

DEADLINE_S = 60
ANSWER_MAX = 40  # Records, until the node says that the answer is too large.


class Store(muster_test.Node):
    def __init__(self, folder):
        super().__init__(folder)
        self.sequences = []
        self.away = False

    def answer_of(self, method):
        params = self.seen[-1][1]
        if self.away:
            return muster_test.Node.CLOSE
        before = params.get("before_sequence") or 2 ** 63
        found = [number for number in reversed(self.sequences) if number < before]
        page = found[:params["limit"]]
        if len(page) > ANSWER_MAX:
            return [8, "the answer is larger than a message may be"]
        more = len(found) > len(page)
        return {"records": [{"sequence": number, "fate": "pending", "external_id": f"x{number}", "stored_at_ms": 1,
                             "record": {"serial": "S", "mid": number, "revision": 1, "start_ms": 1, "last_ms": 1,
                                        "disposition": "delivered"}} for number in page],
                "more": more, "next": page[-1] if more else 0, "freshness": muster_test.FRESH}


def check(condition, what):
    if not condition:
        sys.exit(f"follow_test: {what}")


class Test:
    def __init__(self, muster, folder):
        self.command = [muster, "records", "follow"]
        self.position = os.path.join(folder, "position")
        self.node = Store(folder)
        self.environment = {**os.environ, "MUSTER_SOCKET": self.node.path}

    def run(self, *args, code=0):
        done = subprocess.run([*self.command, "--no-wait", *args], capture_output=True, text=True, timeout=DEADLINE_S,
                              check=False, env=self.environment)
        check(done.returncode == code, f"exit {done.returncode}, not {code}: {done.stderr}")
        return [json.loads(line)["sequence"] for line in done.stdout.splitlines()]

    def what_is_there(self):
        kept = ["--position-file", self.position]
        check(self.run(*kept) == [], "records of an empty cluster")
        self.node.sequences = [5, 6, *range(5000, 5450), 1000000, *range(70000000, 70000201)]
        check(self.run() == self.node.sequences, "not all, or in another order")
        check(self.run("--from", "5448") == self.node.sequences[451:], "not from the position on")
        check(self.run(*kept) == self.node.sequences, "not all with a position file")
        check(self.run(*kept) == [], "some of them again")
        self.node.sequences += [70000300]
        check(self.run(*kept) == [70000300], "not the new one")
        self.run("--from", "1", *kept, code=2)
        self.run("--from", "99999999", code=3)  # The cluster was restored.
        with open(self.position, "w", encoding="utf-8") as file:
            file.write("soon\n")
        self.run(*kept, code=2)
        os.unlink(self.position)

    def while_they_come(self):
        """The node goes away, and the tool is killed: what was printed last may come again, and nothing is missing."""
        self.node.sequences = []
        seen = []
        for turn in range(6):
            process = subprocess.Popen([*self.command, "--position-file", self.position], stdout=subprocess.PIPE,
                                       stderr=subprocess.DEVNULL, env=self.environment)
            self.node.away = turn % 2 == 1
            self.node.sequences = list(range(1, 300 * (turn + 1)))
            threading.Timer(0.3, setattr, (self.node, "away", False)).start()
            deadline = time.monotonic() + DEADLINE_S
            while not seen or seen[-1] < self.node.sequences[-1]:
                seen.append(json.loads(process.stdout.readline())["sequence"])
                check(time.monotonic() < deadline, "records do not come")
            process.kill()
            process.wait()
        check(sorted(set(seen)) == self.node.sequences, "some are missing")
        check(len(seen) - len(set(seen)) <= 5 * 200, "more than the last ones came again")


def main():
    with tempfile.TemporaryDirectory(prefix="follow-test-") as folder:
        test = Test(sys.argv[1], folder)
        test.what_is_there()
        test.while_they_come()


if __name__ == "__main__":
    main()
