"""A client of the simulated cloud over real TLS, for the tests of the simulator itself.

SPDX-License-Identifier: Apache-2.0
"""

import base64
import http.client
import json
import os
import ssl
import subprocess
from urllib.parse import urlsplit

from testenv.cluster import World
from testenv.wait import check_equal

DEADLINE_S = 15
SECRET = "correct-horse-battery-staple"


class Reply:
    def __init__(self, status, headers, body):
        self.status, self.headers, self.body = status, headers, body

    @property
    def json(self):
        return json.loads(self.body)


class CloudClient:
    """A simulator of its own, with four API clients, and the calls that a product makes there."""

    def __init__(self, world: World) -> None:
        self.folder = world.directory
        clients = os.path.join(self.folder, "clients.json")
        with open(clients, "w", encoding="ascii") as file:
            json.dump([
                {"id": "full", "password": SECRET, "region": "nam",
                 "scopes": "casebook enrich private-intel response inspect"},
                {"id": "pivot", "password": SECRET, "region": "nam", "scopes": ["enrich", "response"]},
                {"id": "europe", "password": SECRET, "region": "eu", "scopes": "private-intel"},
                {"id": "other-org", "password": SECRET, "region": "nam", "org": "org-2",
                 "scopes": "private-intel"},
            ], file)
        self.process = subprocess.Popen(
            [world.program("muster-cloudsim"), "--directory", self.folder, "--clients", clients],
            stdout=subprocess.PIPE, text=True)
        world.processes.append(self.process)
        line = self.process.stdout.readline()
        assert line.startswith("ready "), line
        with open(os.path.join(self.folder, "endpoints.json"), encoding="ascii") as file:
            self.endpoints = json.load(file)
        check_equal("pid in endpoints.json", self.endpoints["pid"], self.process.pid)

    def stop(self):
        self.process.terminate()
        code = self.process.wait(DEADLINE_S)
        check_equal("exit code after SIGTERM", code, 0)

    def url(self, family, region):
        if family == "admin":
            return self.endpoints["admin"]
        return self.endpoints["regions"][region][family.replace("-", "_")]

    def context(self):
        return ssl.create_default_context(cafile=self.endpoints["ca"])

    def connect(self, family, region):
        parts = urlsplit(self.url(family, region))
        if parts.scheme == "http":
            return http.client.HTTPConnection(parts.hostname, parts.port, timeout=DEADLINE_S)
        return http.client.HTTPSConnection(parts.hostname, parts.port, timeout=DEADLINE_S,
                                           context=self.context())

    def call(self, family, method, path, body=None, headers=None, region="nam", connection=None):
        own = connection or self.connect(family, region)
        if isinstance(body, (dict, list)):
            body = json.dumps(body)
        own.request(method, path, body, headers or {})
        answer = own.getresponse()
        reply = Reply(answer.status, answer.headers, answer.read())
        if connection is None:
            own.close()
        return reply

    def admin(self, method, path, body=None):
        reply = self.call("admin", method, path, body)
        check_equal(f"admin {method} {path}: {reply.body!r}", reply.status, 200)
        return reply

    def fault(self, **script):
        return self.admin("POST", "/faults", script).json["fault_id"]

    def token_reply(self, client="full", password=SECRET, region="nam",
                    form="grant_type=client_credentials", headers=None):
        basic = base64.b64encode(f"{client}:{password}".encode()).decode()
        return self.call("visibility", "POST", "/iroh/oauth2/token", form,
                         headers or {"Authorization": "Basic " + basic,
                                     "Content-Type": "application/x-www-form-urlencoded"},
                         region=region)

    def bearer(self, client="full", region="nam"):
        reply = self.token_reply(client, region=region)
        check_equal(f"token for {client}", reply.status, 200)
        return {"Authorization": "Bearer " + reply.json["access_token"]}

    def bundle(self, sightings, headers, prefixes="m-", region="nam", **more):
        path = "/ctia/bundle/import?external-key-prefixes=" + prefixes
        body = {"source": "test", "sightings": sightings} | more
        return self.call("private-intel", "POST", path, body, headers, region)

    def summary(self):
        return self.admin("GET", "/sightings/summary").json
