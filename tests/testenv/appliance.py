"""Starting and steering tests/standins/appliancesim. The fields of its state are described there.

SPDX-License-Identifier: Apache-2.0
"""
import json
import os
import urllib.request

from testenv.cluster import Node, World
from testenv.wait import check_equal, wait_for

PROGRAM = os.path.join(os.path.dirname(__file__), "..", "standins", "appliancesim", "appliancesim.py")
PASSWORD = "simulated-passphrase"
# The exit code of `muster appliance login check`, by what it has seen.
EXITS = {"not_registered": 0, "off": 0, "registered": 3, "unknown": 3, "unreachable": 4}


class Appliance:
    def __init__(self, world: World, name: str, serial: str) -> None:
        self.name = name
        self.serial = serial
        self.path = os.path.join(world.directory, name, "endpoints.json")
        os.mkdir(os.path.dirname(self.path))
        world.spawn([PROGRAM, "--directory", os.path.dirname(self.path), "--serial", serial],
                    os.path.join(world.directory, name + ".log"))

    def endpoint(self, name: str) -> str:
        wait_for("the simulated appliance listens", lambda: os.path.exists(self.path), 60)
        with open(self.path, encoding="utf-8") as file:
            return json.load(file)[name]

    def state(self, **changes: object) -> dict:
        with urllib.request.urlopen(self.endpoint("admin"), json.dumps(changes).encode(), timeout=30) as reply:
            return json.loads(reply.read())

    def add_rest(self, node: Node, *options: str, password: str = PASSWORD, expect: int = 0) -> str:
        """Its certificate is pinned, unless the options say how to trust it."""
        pin = [] if {"--yes", "--rest-ca"} & set(options) else ["--rest-pin", self.endpoint("certificate")]
        return node.muster("appliance", "login", "add", self.name, "--serial", self.serial,
                           "--rest-url", self.endpoint("rest"), *pin, "--password-file", "-", *options,
                           secret=password, expect=expect)


class NodeAppliance(Appliance):
    """The simulated appliance that a node stands for, or with another serial number the one beside it."""

    def __init__(self, world: World, node: Node, serial: str = "") -> None:
        super().__init__(world, "esa-" + node.name, serial or node.serial)
        # The appliance and the node's setting spell it otherwise.
        self.typed_serial = self.serial.swapcase()

    def add(self, node: Node, *options: str, expect: int = 0) -> str:
        return node.muster("appliance", "login", "add", self.name, "--host", self.endpoint("ssh"),
                           "--serial", self.typed_serial, "--machine", "esa.example", *options, expect=expect)

    def check(self, node: Node, expected: str, *options: str) -> dict:
        text = node.muster("appliance", "login", "check", self.name, "-o", "json", *options, expect=EXITS[expected])
        answer = json.JSONDecoder().raw_decode(text)[0]
        check_equal(f"the sight of {self.name}: {answer}", answer["entry"]["registration"], expected)
        return answer
