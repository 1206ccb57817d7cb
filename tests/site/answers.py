"""Puts a question to muster by one of its ways out, and gives the answer the form that expected.py has.

Only forms are changed here: times become numbers, and addresses lower case.

SPDX-License-Identifier: Apache-2.0
"""
import csv
import dataclasses
import datetime
import io
import json
import re
import urllib.parse
from collections.abc import Callable, Iterable
from typing import Any

import chromium
from company import PROXIES
from expected import CLASSES, Row
from installation import Installation, check, wait_for
from questions import Count, Export, Flow, History, Investigation, LastSeen, Question, Search, Shares, Top, Week

Json = dict[str, Any]
PAGE_ROWS = 1000


def iso(at_ms: int) -> str:
    return f"{datetime.datetime.fromtimestamp(at_ms / 1000, datetime.timezone.utc):%Y-%m-%dT%H:%M:%S.%f}"[:-3] + "Z"


def parse_ms(text: str) -> int:
    moment = datetime.datetime.fromisoformat(text)
    return round(moment.replace(tzinfo=moment.tzinfo or datetime.timezone.utc).timestamp() * 1000)


def time_ms(message: Json, name: str) -> int:
    """The RPC has NAME_ms, and JSON has NAME as a text."""
    return message.get(f"{name}_ms") or (parse_ms(message[name]) if message.get(name) else 0)


def lower(addresses: Iterable[str]) -> list[str]:
    return sorted({address.lower() for address in addresses if address})


def record_row(found: Json) -> Row:
    record = found["record"]
    is_mail = record.get("direction") not in ("web", "file")
    request, outcomes, files = record.get("request") or {}, record.get("outcomes", []), record.get("attachments", [])
    return {"at_ms": time_ms(record, "start"), "serial": record["serial"],
            "number": record["mid"] or record["icid"] if is_mail else 0, "direction": record.get("direction", ""),
            "class": found.get("class"), "result": record["disposition"], "ip": record.get("sender_ip", ""),
            "sender": record.get("sender", "").lower(), "subject": record.get("subject", "") if is_mail else "",
            "message_id": record.get("message_id", "").strip("<>"), "size": record.get("size", 0),
            "user": request.get("user", ""), "url": request.get("url", ""),
            "from": record.get("from", "") if is_mail else "",
            "recipients": lower([*record.get("recipients", []), *(one.get("recipient", "") for one in outcomes)]),
            "reached": lower(one.get("recipient", "") for one in outcomes if one["disposition"] == "delivered"),
            "verdicts": " | ".join(record.get("verdicts", [])),
            "file_names": sorted(file.get("name", "") for file in files),
            "sha256": sorted(file["sha256"] for file in files if file.get("sha256"))}


def csv_cells(text: str) -> list[dict[str, str]]:
    """Without the apostrophe that keeps a spreadsheet from running a cell."""
    return [{title.lower(): re.sub("^'(?=[=+@-])", "", cell) for title, cell in row.items()}
            for row in csv.DictReader(io.StringIO(text.removeprefix("\ufeff"), newline=""))]


def csv_row(cells: dict[str, str]) -> Row:
    def cell(*titles: str) -> str:
        return next((cells[title] for title in titles if title in cells), "")
    files = [re.fullmatch(r"(.*?)(?: ?\(?([0-9a-f]{64})\)?)?", file).groups()
             for file in cell("files").split(" | ") if file]
    row = {"second": parse_ms(cells["time"]) // 1000, "serial": cell("serial", "appliance"),
           "size": int(cell("size") or 0), "result": cell("disposition", "result", "outcome"), "user": cell("user"),
           "ip": cell("address", "sender ip", "client"), "verdicts": cell("verdicts"),
           "file_names": sorted(name for name, _ in files), "sha256": sorted(digest for _, digest in files if digest)}
    if "url" in cells:
        return {**row, "url": cells["url"]}
    row["class"] = cell("class")
    if row["serial"] in (proxy.serial for proxy in PROXIES):
        return {**row, "url": cell("subject").partition(" ")[2]}
    return {**row, "sender": cell("from").lower(), "recipients": lower(cell("to").split(", ")),
            "subject": "" if row["result"] == "finished" else cell("subject"), "from": cell("header from"),
            "message_id": cell("message id").strip("<>")}


def history_rows(answer: Json) -> list[Row]:
    return [{**record_row(found), "history": json.dumps(found)} for found in answer.get("records", [])]


def flow_rows(flow: Json) -> list[Row]:
    return [{"at_ms": time_ms(step, "at"), **{name: step[name] for name in (*CLASSES, "threat_delivered")}}
            for step in flow.get("steps", [])]


def top_rows(top: Json) -> list[Row]:
    return [{**{name: value[name] for name in ("value", "label", "messages", "threats", "delivered", "blocked")},
             "last_seen_ms": time_ms(value, "last_seen"), "exact": top.get("exact", False)}
            for value in top.get("values", [])]


def sighting_row(sightings: list[Json]) -> Row:
    """All sightings of one message. Bundles overtake each other, so those that end last say what became of it."""
    def values(*kinds: str) -> list[str]:
        return sorted({one["value"] for sighting in sightings
                       for one in sighting["observables"] if one["type"] in kinds})
    end = max(sighting["observed_time"]["end_time"] for sighting in sightings)
    latest = [sighting for sighting in sightings if sighting["observed_time"]["end_time"] == end]
    # Within one second, any result follows "pending".
    latest = [sighting for sighting in latest if not sighting["title"].endswith(": pending")] or latest
    titles = [re.fullmatch(r"(.*) (\d+) of (\S+): (.*)", sighting["title"]).groups() for sighting in latest]
    noun, number, serial, _ = titles[0]
    result = " or ".join(sorted({title[3] for title in titles}))
    relations = [relation for sighting in sightings for relation in sighting["relations"]]
    findable = set(lower(values("email")))  # The cloud's lookup sees nothing but the observables.
    return {"at_ms": min(parse_ms(sighting["observed_time"]["start_time"]) for sighting in sightings),
            "serial": serial, "number": int(number) if noun in ("Message", "Connection") else 0, "result": result,
            "sender": " ".join(findable.intersection(lower([one["source"]["value"] for one in relations
                                                            if one["relation"] == "Sent"]))),
            "message_id": " ".join({value.strip("<>") for value in values("email_messageid")}),
            "subject": " ".join(values("email_subject")),
            "recipients": lower([*(one["related"]["value"] for one in relations if one["relation"] == "Sent_To"),
                                 *(target["observables"][0]["value"] for sighting in sightings
                                   for target in sighting.get("targets", []))]),
            "ips": values("ip", "ipv6"), "domains": values("domain"), "urls": values("url"), "sha256": values("sha256"),
            "description": " ".join(sighting["description"] for sighting in latest)}


def without_empty(params: Json) -> Json:
    return {name: value for name, value in params.items() if value}


def search_params(search: Search) -> Json:
    pairs = [{"key": one.key, "value": one.typed} for one in search.criteria]
    return without_empty({**(pairs[0] if pairs else {}), "also": pairs[1:], "since_ms": search.since_ms,
                          "until_ms": search.until_ms, "serial": search.serial})


def as_json(params: Json) -> Json:
    return {name.removesuffix("_ms"): iso(value) if name.endswith("_ms") else value for name, value in params.items()}


class Answers:
    def __init__(self, installation: Installation) -> None:
        self.installation = installation

    # ---- The RPC, and the page's API ----

    def call_page(self, method: str, params: Json) -> Json:
        status, answer = self.installation.page.call(method, as_json(params))
        check(status == 200, f"{method}: {status} {answer}")
        return answer

    def search_by_pages(self, call: Callable[[str, Json], Json], search: Search) -> list[Row]:
        """In several pages, also where one would do."""
        rows: list[Row] = []
        size = search.limit // 3 + 1 if search.limit else PAGE_ROWS
        page: Json = {"more": True}
        while page["more"] and len(rows) < (search.limit or len(rows) + 1):
            place = {"before_sequence": page.get("next"), "before_time_ms": page.get("next_time_ms")}
            page = call("records.search", {**search_params(search), **without_empty(place), "limit": size})
            rows += map(record_row, page.get("records", []))
        return rows[:search.limit or None]

    def by_call(self, call: Callable[[str, Json], Json], question: Question) -> list[Row]:
        match question:
            case Search():
                return self.search_by_pages(call, question)
            case Count():
                return [{"count": call("report.count", search_params(question.search))["count"]}]
            case Flow():
                edges = question.edges_ms()
                return flow_rows(call("report.flow", without_empty({
                    "from_ms": edges[0], "until_ms": edges[-1], "step": "hour", "serial": question.serial,
                    "direction": question.direction})))
            case Shares():
                flow = call("report.flow", without_empty({**dataclasses.asdict(question), "step": "day"}))
                shares = sorted((one["serial"], one["messages"]) for one in flow.get("appliances", []))
                shares.append(("of unknown direction", flow.get("unknown_direction", 0)))
                return [{"serial": serial, "messages": count} for serial, count in shares if count]
            case Top():
                return top_rows(call("report.top", without_empty(dataclasses.asdict(question))))
            case History():
                return history_rows(call("records.show", dataclasses.asdict(question)))
            case LastSeen():
                observable = {"type": question.type(), "value": question.observable.typed}
                case = call("case.show", {"case": call("case.new", {"observables": [observable]})["case"]["id"]})
                return [{"last_seen_ms": time_ms(one, "last_seen")} for one in case["observables"]]
        raise TypeError(question)

    def rpc(self, question: Question) -> list[Row]:
        return self.by_call(self.installation.node.call, question)

    def page(self, question: Question) -> list[Row]:
        return self.by_call(self.call_page, question)

    def browser(self, question: Week) -> list[Row]:
        """The week's first day may be shown in part, and is not compared."""
        def day_of(label: str) -> str:
            date = re.search(r"\d+ [A-Z][a-z]{2}", label)
            return date[0] if date else label
        names = ("clean", "graymail", "spam", "threat", "refused")
        return [{"day": day_of(label), **{name: int(cell.replace(",", "")) for name, cell in zip(names, cells)}}
                for label, *cells in chromium.last_week(self.installation, question.zone, question.now_ms)[-6:]]

    # ---- The terminal, and files ----

    def command(self, question: Question, output: str) -> str:
        zone = "UTC"
        match question:
            case Search():
                words = ["records", "search", *(word for one in question.criteria for word in (one.key, one.typed))]
                options = {"since": question.since_ms and iso(question.since_ms), "serial": question.serial,
                           "until": question.until_ms and iso(question.until_ms), "limit": question.limit or "all"}
            case Flow():
                words, zone = ["report", "flow"], question.zone
                options = {"since": question.first_day, "serial": question.serial,
                           "until": question.first_day + datetime.timedelta(question.days - 1)}
            case Top():
                words = ["report", "web" if question.direction == "web" else "top", question.kind]
                options = {"since": iso(question.from_ms), "until": iso(question.until_ms), "by": question.by,
                           "limit": question.limit, "serial": question.serial}
            case History():
                words, options = ["records", "show", str(question.mid)], {"serial": question.serial}
            case _:
                raise TypeError(question)
        words += [f"--{name}={value}" for name, value in without_empty(options).items()]
        return self.installation.run("muster", *words, "--timeout=120", "-o", output, zone=zone)

    def terminal(self, question: Question) -> list[Row]:
        answer = json.loads(self.command(question, "json"))
        if isinstance(question, Search):
            return list(map(record_row, answer.get("records", [])))
        return {Flow: flow_rows, Top: top_rows, History: history_rows}[type(question)](answer)

    def terminal_csv(self, question: Search) -> list[Row]:
        return list(map(csv_row, csv_cells(self.command(question, "csv"))))

    def page_csv(self, question: Search | Top) -> list[Row]:
        is_search = isinstance(question, Search)
        params = search_params(question) if is_search else without_empty(dataclasses.asdict(question))
        path = "messages/messages.csv" if is_search else "report/top.csv"
        query = urllib.parse.urlencode({"params": json.dumps(as_json(params))})
        status, _, text = self.installation.page.ask("GET", f"/api/v1/file/{path}?{query}")
        check(status == 200, f"{path}: {status} {text}")
        # A question may reach beyond the site's logs. deliveries_coverage_test.py checks when that has a note.
        text = re.sub(r'^"?NOTE: (the logs of|.* logged no) .*\n', "", text, flags=re.MULTILINE)
        if is_search:
            return list(map(csv_row, csv_cells(text)))
        if question.by == "threats":  # An outbreak blames no file or link.
            text = re.sub(r'"NOTE: muster does not know which file or link .*\n', "", text)
        return [{"value": cells["value"], "label": cells["name"], "messages": int(cells["messages"]),
                 "threats": int(cells["threats"]), "delivered": int(cells["threats delivered"]),
                 "last_seen_ms": parse_ms(cells["last seen"]), "exact": cells["ranking"] == "exact"}
                for cells in csv_cells(text.partition('"NOTE: this ranking')[0])]

    # ---- The cloud ----

    def relay(self, question: Investigation) -> list[Row]:
        def answered() -> Json | None:
            """A busy machine may miss the relay's time limit."""
            headers = {"Authorization": self.installation.relay_secret, "Origin": None, "Sec-Fetch-Site": None}
            answer = self.installation.relay.ask("POST", "/observe/observables", [
                {"type": question.type, "value": question.observable.typed}], headers)[2]
            return None if "connection error" in json.dumps(answer.get("errors")) else answer
        self.installation.omit(question.omitted)
        sightings = wait_for("the relay answers", answered, 60)["data"].get("sightings", {}).get("docs", [])
        asked = {"type": question.type, "value": question.observable.typed}
        for sighting in sightings:
            sighting["observables"].remove(asked)  # Each must list it as it was spelt.
            sighting["observables"].append({**asked, "value": question.observable.value})
        rows = [sighting_row([sighting]) for sighting in sightings]
        # Of an address, what it sent and what it received are two lists.
        return sorted(rows, key=lambda row: -row["at_ms"]) if question.type == "email" else rows

    def cloud(self, question: Export) -> list[Row]:
        """The cloud has no order."""
        messages: dict[str, list[Json]] = {}
        with self.installation.sightings.open(encoding="utf-8") as lines:
            for sighting in (json.loads(line) for line in lines if f" of {question.serial}: " in line):
                if parse_ms(sighting["observed_time"]["start_time"]) >= question.since_ms:
                    messages.setdefault(sighting["title"].partition(":")[0], []).append(sighting)
        return sorted((sighting_row(sightings) for sightings in messages.values()),
                      key=lambda row: -row["at_ms"])
