"""The simulated cloud as the tests use it: started, told what to do, asked what it saw.

SPDX-License-Identifier: Apache-2.0
"""
import json
import os
import urllib.request

from testenv.wait import wait_for

# Everything that the widgets and the export need.
SCOPES = "private-intel casebook inspect:read enrich:read response"
RELAY_SCOPES = f"{SCOPES} integration"
MODULES = "/iroh/iroh-int/module-instance"


class Cloud:
    def __init__(self, world, listen="127.0.0.1", options=()):
        self.world = world
        self.directory = os.path.join(world.directory, "cloud")
        os.mkdir(self.directory)
        endpoints = os.path.join(self.directory, "endpoints.json")
        self.process = world.spawn(
            [world.program("muster-cloudsim"), "--directory", self.directory, "--listen", listen, *options],
            os.path.join(world.directory, "cloud.log"))
        wait_for("the simulated cloud listens", lambda: os.path.exists(endpoints), 20)
        with open(endpoints) as file:
            self.endpoints = json.load(file)
        self.admin = self.endpoints["admin"]
        # The organisation's quota is not what these tests are about.
        self.post("/quota", {"limit": 1000000})

    def get(self, path):
        with urllib.request.urlopen(self.admin + path, timeout=30) as reply:
            return reply.read().decode()

    def json(self, path):
        return json.loads(self.get(path))

    def post(self, path, body, method="POST"):
        request = urllib.request.Request(
            self.admin + path, json.dumps(body).encode(), {"Content-Type": "application/json"}, method=method)
        with urllib.request.urlopen(request, timeout=30) as reply:
            return json.loads(reply.read() or b"{}")

    def add_client(self, client_id, password, region="nam", scopes=SCOPES):
        self.post("/clients", {"id": client_id, "password": password, "region": region, "scopes": scopes})

    def fault(self, **script):
        return self.post("/faults", script)["fault_id"]

    def clear_faults(self):
        urllib.request.urlopen(urllib.request.Request(self.admin + "/faults", method="DELETE"), timeout=30).close()

    def fired(self):
        """How often the fault scripts that are set have fired."""
        return sum(fault["fired"] for fault in self.json("/faults")["faults"])

    def summary(self):
        return self.json("/sightings/summary")

    def external_ids(self):
        return self.get("/sightings/external-ids").split()

    def modules(self):
        """The IDs of all module instances."""
        return list(self.json("/instances")["instances"])

    def add_foreign_relay(self, serial):
        """The module of another cluster, whose machine has this serial number."""
        self.post("/instances/foreign", {"external_references": [{"class": "muster-serial", "external_id": serial}]})

    def requests(self, path, since=0):
        return self.json(f"/requests?since={since}&limit=100000&path={path}")["requests"]

    def lists_asked(self):
        """How often anyone asked for the list of modules."""
        return sum(request["method"] == "GET" and request["path"] == MODULES for request in self.requests(MODULES))
