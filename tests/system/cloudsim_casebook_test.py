"""The simulated cloud's casebooks follow the published rules of the real service, traps included.

SPDX-License-Identifier: Apache-2.0
"""
import sys
from typing import Any
from urllib.parse import quote

from cloudsim_test import Cloud, Reply, expect

ONE = {"type": "domain", "value": "one.example"}
TWO = {"type": "domain", "value": "two.example"}


class Casebooks:
    def __init__(self, cloud: Cloud) -> None:
        self.cloud = cloud
        self.headers = {**cloud.bearer(), "Content-Type": "application/json"}

    def call(self, method: str, path: str, body: Any = None, status: int = 200) -> Reply:
        reply = self.cloud.call("private-intel", method, "/ctia/casebook" + path, body, self.headers)
        expect(reply.status, status, f"{method} {path} {body}")
        return reply

    def new(self, **fields: Any) -> str:
        """Its path, by the long form of its id."""
        return "/" + quote(self.call("POST", "", fields, 201).json["id"], safe="")

    def operate(self, path: str, operation: str, item: Any) -> Any:
        body = {"operation": operation, "observables": [item]}
        return self.call("POST", path + "/observables", body).json["observables"]


def lists(books: Casebooks) -> None:
    path = books.new()
    expect(books.operate(path, "remove", ONE), [ONE], "removing from a missing list adds")
    expect(books.operate(path, "add", ONE), [ONE, ONE], "adding does not dedupe")
    expect(books.operate(path, "remove", {**ONE, "value": "ONE.example"}), [ONE, ONE], "removing is exact")
    expect(books.operate(path, "replace", TWO), [TWO], "replacing")
    expect(books.call("POST", path + "/observables", {"operation": "replace"}).json["observables"], [TWO], "no list")
    bundle = {"source": "here"}
    expect(books.call("POST", path + "/bundle", {"operation": "add", "bundle": bundle}).json["bundle"], bundle, "added")


def fields(books: Casebooks) -> None:
    path = books.new(id="transient:1", schema_version="1.0.0", title="Old", revision=2)
    old = books.call("GET", path).json
    expect((old["schema_version"], old["tlp"], old["timestamp"]), ("1.3.29", "green", old["created"]), "stamps")
    new = books.call("PUT", path, {"description": "New"}).json
    expect((new["id"], new["created"], "title" in new), (old["id"], old["created"], False), "PUT replaces")
    books.call("POST", "", {"id": old["id"]}, 403)
    for wrong in ({"colour": "red"}, {"title": "\U0001F600" * 513}, {"source": "x" * 2049}, {"revision": "2"}):
        books.call("POST", "", wrong, 400)
    books.cloud.admin("POST", "/casebooks/" + old["id"].rpartition("/")[2], {"foreign": True})
    books.call("PATCH", path, {}, 403)
    books.call("DELETE", path, status=403)


def searches(books: Casebooks) -> None:
    for _ in range(3):
        books.new(title="Wave", external_ids=["first", "a:b"])
    expect(len(books.call("GET", "/external_id/a%3Ab").json), 3, "an external id is no key")
    expect(books.call("GET", "/external_id/fir").json, [], "a part of an external id")
    page = books.call("GET", "/search?simple_query=wave&limit=2")
    expect((len(page.json), page.headers["X-Total-Hits"]), (2, "3"), "the first page")
    page = books.call("GET", "/search?simple_query=wave&" + page.headers["X-Next"])
    expect((len(page.json), page.headers["X-Next"]), (1, None), "the last page")
    expect(sum(one.get("title") == "Wave" for one in books.call("GET", "/search?query=*").json), 3, "all")
    books.call("DELETE", "/search", status=403)
    for really in ("false", "true"):
        expect(books.call("DELETE", f"/search?query=wave&REALLY_DELETE_ALL_THESE_ENTITIES={really}").json, 3, really)
    expect(books.call("GET", "/search/count?query=wave").json, 0, "what is left")


def index(books: Casebooks) -> None:
    path, doomed = books.new(observables=[]), books.new()
    books.cloud.admin("POST", "/refresh", {"delay_ms": 600000})
    books.call("GET", books.new(), status=404)
    books.operate(path, "add", ONE)
    expect(books.operate(path, "add", TWO), [TWO], "the second writer overwrites the first")
    books.call("DELETE", doomed, status=204)
    books.call("GET", doomed)


def main() -> None:
    cloud = Cloud(sys.argv[1])
    try:
        cloud.admin("POST", "/refresh", {"delay_ms": 0})
        for test in (lists, fields, searches, index):
            test(Casebooks(cloud))
    finally:
        cloud.stop()


if __name__ == "__main__":
    main()
