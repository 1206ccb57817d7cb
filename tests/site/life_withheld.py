"""What the simulated cloud has received, against what the administrator withholds (docs/guides/export.md).

protocol/include/protocol/withheld.h has the rarer rules.

The values come from the items. A recipient of one message may be the sender of another, so each sighting is compared
with its own message or request.

SPDX-License-Identifier: Apache-2.0
"""
import json
import re
import urllib.parse
from collections.abc import Iterable, Iterator

from answers import parse_ms
from events import Message, Request
from installation import Cloud, check
from life_traffic import SUPPLIER, SUPPLIER_LINK, Item

OMISSIONS = ("subjects", "recipients", "internal", "web-urls")
SUBJECT_SIZE_MIN = 8  # A shorter subject may stay in a file name.
PRIVATE_ADDRESS = re.compile(r"(?<![\w.])(?:10\.\d+|192\.168|172\.(?:1[6-9]|2\d|3[01]))\.\d+\.\d+")
IMPORT = "POST /ctia/bundle/import"
# The observables of the life's case. There, nobody knows where they came from.
CASE_VALUES = {"recipients": SUPPLIER, "web-urls": SUPPLIER_LINK}


def values_of(item: Item) -> Iterator[tuple[str, str]]:
    """Each with the omission that withholds it."""
    if isinstance(item.event, Message):
        mail = item.event.mail
        yield from (("recipients", address) for address in mail.recipients)
        if len(mail.subject.encode()) >= SUBJECT_SIZE_MIN:
            yield "subjects", mail.subject
    elif isinstance(item.event, Request) and len(urllib.parse.urlsplit(item.event.url).path) > 1:
        yield "web-urls", item.event.url


def leaks_of_bundle(body: str, items: dict[int, Item]) -> Iterator[tuple[str, str]]:
    for sighting in json.loads(body).get("sightings", []):
        yield from (("subjects", one["value"]) for one in sighting.get("observables", [])
                    if one["type"] == "email_subject")
        if item := items.get(parse_ms(sighting["observed_time"]["start_time"])):
            text = json.dumps(sighting, ensure_ascii=False).lower()
            yield from ((omission, value) for omission, value in values_of(item) if value.lower() in text)


class Transcript:
    """The cloud keeps one from the first begin() on."""

    def __init__(self, cloud: Cloud) -> None:
        self.cloud = cloud
        self.has_begun = False
        self.withheld: set[str] = set()  # By the administrator's last word, whatever a snapshot has.

    def begin(self) -> None:
        if not self.has_begun:
            self.cloud.post("/transcript", {})
        self.has_begun = True

    def leaks(self, request: str, items: dict[int, Item]) -> Iterator[tuple[str, str]]:
        if "internal" in self.withheld:
            yield from (("internal", address) for address in PRIVATE_ADDRESS.findall(request))
        if request.startswith(IMPORT):
            yield from leaks_of_bundle(request.split(" ", 2)[2], items)
        else:
            yield from ((omission, value) for omission, value in CASE_VALUES.items() if value in request)

    def check(self, fed: Iterable[Item]) -> list[str]:
        """Gives the requests since the last time, each as "METHOD PATH?QUERY BODY"."""
        requests = self.cloud.json("/transcript")["transcript"].split("\n")[:-1] if self.has_begun else []
        if requests:
            self.cloud.post("/transcript", {})
        if requests and self.withheld:
            items = {item.key[2]: item for item in fed}
            found = {omission: value for request in requests for omission, value in self.leaks(request, items)
                     if omission in self.withheld}
            check(not found, f"withheld values have left: {found}")
        return requests
