"""A stand-in for a node that gives the tool whatever answers a test chooses.

SPDX-License-Identifier: Apache-2.0
"""
import os
import socket
import subprocess
import sys
import threading

import msgpack

VERSION = subprocess.run([sys.argv[1], "--version"], capture_output=True, text=True, check=True).stdout.split()[-1]
FRESH = {"index": 7, "stale": False, "age_ms": 0}
REGISTRATION = {
    "state": "registered", "region": "AMERICAS", "mode": "machine", "machine": "esa1",
    "serial": "A-1", "device_id": "d-1", "tenant": "t", "epoch": 2, "since_ms": 1700000000000,
    "attempt": 1, "next_try_ms": 0, "error_code": "", "error": "", "not_after_ms": 1800000000000,
}
EXPORT = {
    "produced": 1234567, "delivered": 1234500, "pending": 60, "dead_lettered": 5, "discarded": 2,
    "duplicates": 3, "paused": False, "pause_reason": "", "delivered_at_ms": 1700000000000,
    "cloud_pause_until_ms": 0, "cloud_pause_reason": "", "outbox_max": 2000000, "exporter": "esa2",
    "state": "sending", "last_error": "", "bundles_sent": 12, "quota_remaining": 2**64 - 1,
    "freshness": FRESH,
}


def member(name, role, leader=False, itself=False, connected=True, heard=20):
    return {"node_id": 2**62 + len(name), "name": name, "serial": "A-" + name[-1],
            "standing": "member", "role": role, "leader": leader, "self": itself,
            "connected": connected, "version": VERSION, "peer_address": "10.0.0.1:7671",
            "rpc_address": "10.0.0.1:7670", "lag": 0, "heard_ms_ago": heard,
            "certificate_not_after_ms": 1800000000000}


STATUS = {
    "cluster_id": "c1", "name": "mail-eu", "standing": "member", "node_name": "esa1",
    "node_id": 2**62 + 1, "leader": "esa2", "term": 7, "quorum": True, "can_lose": 0,
    "commit_index": 99, "applied_index": 99, "last_index": 99, "library": "raft library",
    "version": VERSION, "digest": "99:ab",
    "members": [member("esa1", "voter", itself=True), member("esa2", "voter", leader=True),
                member("esa3\x1b[31m", "voter", connected=False, heard=2**64 - 1)],
    "registration": REGISTRATION, "export": EXPORT,
    "problems": [{"what": "esa3 is not reached", "remedy": "Check its power and its network"}],
    "store_used": 4096, "store_max": 2**30, "log_size": 100, "freshness": FRESH,
    "a_field_of_tomorrow": [1, {"x": None}],
}


class Node:
    """Answers requests by method: a result, an error (a list), CLOSE, or a function of the params."""

    CLOSE = object()

    def __init__(self, folder):
        self.path = os.path.join(folder, "rpc.sock")
        self.answers = {}
        self.seen = []
        self.listener = socket.socket(socket.AF_UNIX)
        self.listener.bind(self.path)
        self.listener.listen(8)
        threading.Thread(target=self.serve, daemon=True).start()

    def serve(self):
        while True:
            connection, _ = self.listener.accept()
            threading.Thread(target=self.talk, args=(connection,), daemon=True).start()

    def answer_of(self, method):
        answer = self.answers.get(method, REGISTRATION if method == "registration.status" else [2, "no such method"])
        if isinstance(answer, tuple):  # One answer after the other; the last one stays.
            answer, rest = answer[0], answer[1:]
            if rest:
                self.answers[method] = rest
        return answer

    def talk(self, connection):
        unpacker = msgpack.Unpacker(raw=False)
        while True:
            data = connection.recv(65536)
            if not data:
                return
            unpacker.feed(data)
            for kind, number, method, params in unpacker:
                assert kind == 0 and len(params) == 1
                self.seen.append((method, params[0]))
                answer = self.answer_of(method)
                answer = answer(params[0]) if callable(answer) else answer
                if answer is Node.CLOSE:
                    connection.close()
                    return
                failed = isinstance(answer, list)
                connection.sendall(msgpack.packb(
                    [1, number, answer if failed else None, None if failed else answer]))


class Checker:
    def __init__(self, muster, node, quiet=False):
        self.muster, self.node, self.quiet = muster, node, quiet
        self.failures = self.checks = 0

    def fail(self, name, words):
        self.failures += 1
        if not self.quiet:
            print(f"FAILED {name}: {words}")

    def run(self, name, arguments, code=0, answers=None, stdin="", out=(), err=(), not_out=(),
            environment=None):
        self.checks += 1
        self.node.answers = answers or {}
        self.node.seen = []
        ran = subprocess.run(
            [self.muster, *arguments], input=stdin, text=True, capture_output=True, timeout=60,
            env={**os.environ, "MUSTER_SOCKET": self.node.path, "TZ": "UTC", **(environment or {})},
            start_new_session=True)  # Without a terminal to ask on.
        if ran.returncode != code:
            self.fail(name, f"exit code {ran.returncode}, not {code}: {ran.stderr}{ran.stdout}")
        for words, text, where in [(out, ran.stdout, "stdout"), (err, ran.stderr, "stderr")]:
            for word in words:
                if word not in text:
                    self.fail(name, f"{where} has no {word!r}: {text}")
        for word in not_out:
            if word in ran.stdout + ran.stderr:
                self.fail(name, f"{word!r} is in the output")
        return ran

    def equal(self, name, left, right):
        self.checks += 1
        if left != right:
            self.fail(name, f"{left!r} is not {right!r}")
