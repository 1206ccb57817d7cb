"""The manual as muster-web serves it to somebody who has not signed in, and the product's links to it.

SPDX-License-Identifier: Apache-2.0
"""
import functools
import gzip
import html.parser
import http.client
import json
import pathlib
import re
import ssl
import urllib.parse
from collections.abc import Iterable

import pytest

from testenv.page import Browser

ROOT = pathlib.Path(__file__).resolve().parents[3]
SOURCES = {f"/manual/{source.relative_to(ROOT / 'docs').with_suffix('.html')}".replace("README", "index"): source
           for source in sorted((ROOT / "docs").rglob("*.md"))
           if ROOT / "docs/developers" not in source.parents or source.name == "benchmarks.md"}
MARKDOWN_TAGS = set("a blockquote br code div em h1 h2 h3 h4 h5 h6 hr img li ol p pre strong table tbody td th thead "
                    "tr ul".split())


class Document(html.parser.HTMLParser):
    def __init__(self, path: str, text: str) -> None:
        super().__init__()
        self.path, self.text = path, text
        self.anchors: set[str] = set()
        self.links: set[str] = set()
        self.loads: set[str] = set()
        self.feed(text)

    def handle_starttag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
        for name, value in attrs:
            if name == "id":
                self.anchors.add(value or "")
            elif name in ("href", "src", "data-sections"):
                (self.links if tag == "a" else self.loads).add(urllib.parse.urljoin(self.path, value))


class Manual:
    def __init__(self, address: str) -> None:
        self.address = address
        self.find = functools.cache(self.fetch)

    def read(self, path: str) -> bytes | None:
        link = http.client.HTTPSConnection(self.address, context=ssl._create_unverified_context())
        link.request("GET", path)
        answer = link.getresponse()
        data = answer.read()
        link.close()
        return gzip.decompress(data) if answer.status == 200 else None

    def fetch(self, path: str) -> Document | None:
        content = self.read(path)
        if content is None:
            return None
        return Document(path, content.decode() if path.endswith(".html") else "")

    def broken(self, addresses: Iterable[str]) -> list[str]:
        """An address on another host counts as broken, and is not followed."""
        def resolves(address: str) -> bool:
            url = urllib.parse.urlsplit(address)
            document = None if url.netloc else self.find(url.path)
            return document is not None and (not url.fragment or urllib.parse.unquote(url.fragment) in document.anchors)
        return sorted(address for address in addresses if not resolves(address))


@pytest.fixture
def manual(page: Browser) -> Manual:
    return Manual(page.address)


def test_the_ways_in(page: Browser) -> None:
    for path in ("/manual", "/manual/", "/docs", "/docs/", "/help", "/help/"):
        status, headers, _ = page.ask("GET", path)
        assert (status, headers["Location"]) == (302, "/manual/index.html")
    status, headers, _ = page.ask("GET", "/manual/index.html")
    assert (status, headers["Content-Type"]) == (200, "text/html; charset=utf-8")
    assert headers["Content-Security-Policy"].startswith("default-src 'none'; script-src 'self'; style-src 'self';")
    assert page.ask("HEAD", "/manual/pictures/triage.png")[1]["Content-Type"] == "image/png"


def test_the_navigation_has_every_page_once() -> None:
    listed = re.findall(r" (\S+\.md)$", (ROOT / "mkdocs.yml").read_text(), re.M)
    assert sorted(ROOT / "docs" / name for name in listed) == list(SOURCES.values())


def test_a_broken_link_is_noticed(manual: Manual) -> None:
    bad = ["/manual/index.html#nowhere", "/manual/nowhere.html", "https://fonts.example/manual/index.html"]
    assert manual.broken([*bad, "/manual/index.html"]) == bad


def test_the_pages(manual: Manual) -> None:
    faults = []
    for path, source in SOURCES.items():
        document = manual.find(path)
        assert document, path
        own_links = {link for link in document.links if link.startswith("/")}
        faults += [f"{path} needs {address}" for address in manual.broken(own_links | document.loads)]

        prose = re.sub(r"^```.*?^```", "", source.read_text(), flags=re.M | re.S)
        on_github = {re.sub(r"\]\(.*?\)|[^\w\- ]", "", heading.lower()).replace(" ", "-")
                     for heading in re.findall(r"^#+ (.*)$", prose, re.M)}
        faults += [f"{path} lacks #{anchor}" for anchor in on_github - document.anchors]

        # Text in angle brackets would vanish, and a list or table without an empty line before it would run on.
        article = re.split(r"</?article[^>]*>", document.text)[1]
        faults += [f"{path} has the tag <{tag}>" for tag in set(re.findall(r"<(\w+)", article)) - MARKDOWN_TAGS]
        rendered = re.sub(r"<pre.*?</pre>", "", article, flags=re.S)
        faults += [f"{path} shows {line}" for line in re.findall(r"^ *(?:- |1\. |\|-|```).*", rendered, re.M)]
    assert not faults, "\n".join(faults)


def test_the_search_leads_to_what_exists(manual: Manual) -> None:
    contents = manual.find("/manual/index.html")
    assert contents
    index = next(address for address in contents.loads if address.endswith(".json"))
    sections = json.loads(manual.read(index) or "")
    found = {f"/manual/{section['path']}#{section['anchor']}".rstrip("#") for section in sections}
    assert "/manual/guides/backup.html" in found
    assert manual.broken(found) == []


def test_a_page_for_developers_is_named_but_not_served(manual: Manual) -> None:
    assert manual.find("/manual/developers/testing.html") is None
    contents = manual.find("/manual/index.html")
    assert contents and "<code>docs/developers/testing.md</code>" in contents.text


def test_the_build_adds_the_fields_of_the_rpc(manual: Manual) -> None:
    assert manual.broken(["/manual/reference/rpc.html#cluster_status"]) == []


def test_every_view_has_its_guide(manual: Manual) -> None:
    addresses = re.findall(r"'(\S+\.html\S*)'", (ROOT / "client/web/page/src/show/help.tsx").read_text())
    assert "guides/helpdesk.html" in addresses
    assert manual.broken(f"/manual/{address}" for address in addresses) == []


def test_every_problem_and_refusal_has_its_entry(manual: Manual) -> None:
    rows = {row for file in (ROOT / "catalogue").glob("*.txt")
            for row in re.findall(r"^(problem|refusal)\.(\w+)", file.read_text(), re.M)}
    rows.remove(("refusal", "done"))
    assert manual.broken(f"/manual/reference/{family}s.html#{code}" for family, code in rows) == []
