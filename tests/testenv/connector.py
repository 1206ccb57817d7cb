"""Starting and steering tests/standins/connectorsim.

SPDX-License-Identifier: Apache-2.0
"""
import json
import os
import sys
import urllib.request

from testenv.cluster import Node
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


class Neighbour(Node):
    """A node with a connector program beside it."""

    def __init__(self, world, name, cloud, **settings):
        self.connector = Connector(world, name)
        super().__init__(world, name, cloud, connector_url=self.connector.url, **settings)


def registration_token():
    """The simulated program takes any token once."""
    return os.urandom(16).hex()
