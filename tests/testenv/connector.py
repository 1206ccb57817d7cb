"""Starting and steering tests/standins/connectorsim.

SPDX-License-Identifier: Apache-2.0
"""
import json
import os
import sys
import urllib.request

from testenv.wait import wait_for

PROGRAM = os.path.join(os.path.dirname(__file__), "..", "standins", "connectorsim", "connectorsim.py")


class Connector:
    """A simulated connector program."""

    def __init__(self, world, name):
        self.directory = os.path.join(world.directory, f"connector-{name}")
        os.mkdir(self.directory)
        self.log = os.path.join(world.directory, f"connector-{name}.log")
        path = os.path.join(self.directory, "url")
        world.spawn([sys.executable, PROGRAM, "--directory", self.directory], self.log)
        wait_for("the simulated connector listens", lambda: os.path.exists(path), 20)
        with open(path, encoding="utf-8") as file:
            self.url = file.read()

    def ask(self, method="GET", path="/sim/state", **body):
        request = urllib.request.Request(self.url + path, json.dumps(body).encode() if body else None, method=method)
        with urllib.request.urlopen(request, timeout=30) as reply:
            return json.loads(reply.read())
