"""One archive in OpenSearch, and how a cluster is told of it.

SPDX-License-Identifier: Apache-2.0
"""
import pathlib
import secrets
from typing import Any

from front import USER, Front, make_certificate
from opensearch import ask
from testenv.cluster import Cluster, Node
from testenv.wait import wait_for


def count_stored(cluster: Cluster, **params: int) -> int:
    """The records that the cluster itself has: a search for each revision never asks the archive."""
    count = 0
    while True:
        page = cluster.call("records.search", {"each_revision": True, "limit": 1000, **params})
        count += len(page.get("records", []))
        if not page.get("more"):
            return count
        params["before_sequence"] = page["next"]


class Archive:
    def __init__(self, cluster: Cluster, ports: list[int]) -> None:
        self.cluster = cluster
        self.port = ports[-1]
        self.prefix = f"t{secrets.token_hex(4)}"
        self.certificate = make_certificate(pathlib.Path(cluster.world.directory))
        self.fronts = [Front(port, self.certificate) for port in ports]
        self.front = self.fronts[0]
        cluster.world.cleanups.append(lambda: ask(self.port, "DELETE", f"/{self.prefix}-*?expand_wildcards=all"))

    def enable(self, node: Node, expect: int = 0, *words: str, **changes: str) -> str:
        given = {"url": ",".join(front.url for front in self.fronts), "ca": str(self.certificate),
                 "password": self.front.password, "prefix": self.prefix, **changes}
        return node.muster("archive", "enable", *filter(None, [given["prefix"]]), *words, "--url", given["url"],
                           "--user", USER, "--password-file", "-",
                           *(["--archive-ca", given["ca"]] if given["ca"] else []),
                           secret=given["password"], expect=expect)

    def status(self) -> dict[str, Any]:
        return self.cluster.call("archive.status")

    def wait_complete(self) -> None:
        def complete() -> bool:
            status = self.status()
            return status["waiting"] == 0 and "error" not in status
        wait_for("the archive has every record", complete, 300, poll_s=0.05)

    def search(self, query: dict[str, Any] | None = None) -> list[dict[str, Any]]:
        """Without a query: all documents but the emptied ones."""
        body = {"size": 10000, "query": query or {"exists": {"field": "@timestamp"}}, "sort": "@timestamp"}
        return ask(self.port, "POST", f"/{self.prefix}-*/_search", body)["hits"]["hits"]
