"""The simulated cloud's casebooks follow the published rules of the real service, traps included.

SPDX-License-Identifier: Apache-2.0
"""
from collections.abc import Iterator
from typing import Any
from urllib.parse import quote

import pytest

from testenv.cloud_client import CloudClient, Reply
from testenv.cluster import World
from testenv.wait import check_equal


ONE = {"type": "domain", "value": "one.example"}
TWO = {"type": "domain", "value": "two.example"}


class Casebooks:
    def __init__(self, cloud: CloudClient) -> None:
        self.cloud = cloud
        self.headers = {**cloud.bearer(), "Content-Type": "application/json"}

    def call(self, method: str, path: str, body: Any = None, status: int = 200) -> Reply:
        reply = self.cloud.call("private-intel", method, "/ctia/casebook" + path, body, self.headers)
        check_equal(f"{method} {path} {body}", reply.status, status)
        return reply

    def new(self, **fields: Any) -> str:
        """Its path, by the long form of its id."""
        return "/" + quote(self.call("POST", "", fields, 201).json["id"], safe="")

    def operate(self, path: str, operation: str, item: Any) -> Any:
        body = {"operation": operation, "observables": [item]}
        return self.call("POST", path + "/observables", body).json["observables"]


@pytest.fixture
def books(world: World) -> Iterator[Casebooks]:
    cloud = CloudClient(world)
    cloud.admin("POST", "/refresh", {"delay_ms": 0})
    yield Casebooks(cloud)
    cloud.stop()


def test_operations_on_lists(books: Casebooks) -> None:
    path = books.new()
    check_equal("removing from a missing list adds", books.operate(path, "remove", ONE), [ONE])
    check_equal("adding does not dedupe", books.operate(path, "add", ONE), [ONE, ONE])
    check_equal("removing is exact", books.operate(path, "remove", {**ONE, "value": "ONE.example"}), [ONE, ONE])
    check_equal("replacing", books.operate(path, "replace", TWO), [TWO])
    check_equal("no list", books.call("POST", path + "/observables", {"operation": "replace"}).json["observables"],
                [TWO])
    bundle = {"source": "here"}
    check_equal("added", books.call("POST", path + "/bundle", {"operation": "add", "bundle": bundle}).json["bundle"],
                bundle)


def test_fields_are_stamped_and_checked(books: Casebooks) -> None:
    path = books.new(id="transient:1", schema_version="1.0.0", title="Old", revision=2)
    old = books.call("GET", path).json
    check_equal("stamps", (old["schema_version"], old["tlp"], old["timestamp"]), ("1.3.29", "green", old["created"]))
    new = books.call("PUT", path, {"description": "New"}).json
    check_equal("PUT replaces", (new["id"], new["created"], "title" in new), (old["id"], old["created"], False))
    books.call("POST", "", {"id": old["id"]}, 403)
    for wrong in ({"colour": "red"}, {"title": "\U0001F600" * 513}, {"source": "x" * 2049}, {"revision": "2"}):
        books.call("POST", "", wrong, 400)
    books.cloud.admin("POST", "/casebooks/" + old["id"].rpartition("/")[2], {"foreign": True})
    books.call("PATCH", path, {}, 403)
    books.call("DELETE", path, status=403)


def test_searches_and_their_pages(books: Casebooks) -> None:
    for _ in range(3):
        books.new(title="Wave", external_ids=["first", "a:b"])
    check_equal("an external id is no key", len(books.call("GET", "/external_id/a%3Ab").json), 3)
    check_equal("a part of an external id", books.call("GET", "/external_id/fir").json, [])
    page = books.call("GET", "/search?simple_query=wave&limit=2")
    check_equal("the first page", (len(page.json), page.headers["X-Total-Hits"]), (2, "3"))
    page = books.call("GET", "/search?simple_query=wave&" + page.headers["X-Next"])
    check_equal("the last page", (len(page.json), page.headers["X-Next"]), (1, None))
    check_equal("all", sum(one.get("title") == "Wave" for one in books.call("GET", "/search?query=*").json), 3)
    books.call("DELETE", "/search", status=403)
    for really in ("false", "true"):
        check_equal(really, books.call("DELETE", f"/search?query=wave&REALLY_DELETE_ALL_THESE_ENTITIES={really}").json,
                    3)
    check_equal("what is left", books.call("GET", "/search/count?query=wave").json, 0)


def test_a_slow_index_loses_writes(books: Casebooks) -> None:
    path, doomed = books.new(observables=[]), books.new()
    books.cloud.admin("POST", "/refresh", {"delay_ms": 600000})
    books.call("GET", books.new(), status=404)
    books.operate(path, "add", ONE)
    check_equal("the second writer overwrites the first", books.operate(path, "add", TWO), [TWO])
    books.call("DELETE", doomed, status=204)
    books.call("GET", doomed)
