"""The simulated appliance's REST API: login, health, dictionaries, message filters, quarantines and tracking. It is
a gateway, or a management appliance with the quarantines of several.

Routes and replies follow published clients and their recorded outputs. The vendor publishes that a bad date gives 404,
and that a quarantine must be granted to an operator. INFERRED are: the words of all errors; 404 for other bad
parameters; the status of a missing right; what happens to a duplicate or missing term, or at a level without the
dictionary; what a gateway says of a quarantine that is central; that commas separate a message's quarantines; that
a management appliance has no `health`; the values in a quarantine's settings and filters, whose fields are published;
and that a policy quarantine writes headers as HTML, as the spam quarantine does.

SPDX-License-Identifier: Apache-2.0
"""
import base64
import dataclasses
import datetime
import html
import http
import json
import os
import re
import secrets
import urllib.parse
from typing import Any, Callable

Reply = tuple[int, dict[str, Any]]
Test = Callable[[str, str], bool]


def negated(test: Test) -> Test:
    return lambda text, part: not test(text, part)


# The spam quarantine and the others have different words for the same.
SPAM_OPERATORS: dict[str, Test] = {
    "contains": str.__contains__, "is": str.__eq__, "begins_with": str.startswith, "ends_with": str.endswith,
    "does_not_contain": negated(str.__contains__)}
PVO_OPERATORS: dict[str, Test] = {
    "contains": str.__contains__, "matches_exactly": str.__eq__, "starts_with": str.startswith,
    "ends_with": str.endswith, "does_not_contain": negated(str.__contains__), "does_not_match": negated(str.__eq__),
    "does_not_start_with": negated(str.startswith), "does_not_end_with": negated(str.endswith)}
# The values of orderBy and filterBy, and the field of a message that each means. All messages have the same size.
# Clients disagree on how an address is spelt here.
SPAM_FIELDS = {"from_address": "header", "fromAddress": "header", "to_address": "recipients",
               "toAddress": "recipients", "subject": "subject", "date": "received", "size": "received"}
PVO_FIELDS = {"sender": "sender", "subject": "subject", "received": "received", "scheduledExit": "received",
              "size": "received"}


def filter_of(name: str, rule: str, **changes: Any) -> dict[str, Any]:
    return {"name": name, "rules_and_actions": f'if ({rule}) {{ quarantine("Policy"); }}', "active": "true",
            "valid": "true", **changes}


# As the manual of muster has them made.
FILTERS = [filter_of("muster_senders", 'mail-from-dictionary-match("muster_senders", 1)'),
           filter_of("muster_urls", 'dictionary-match("muster_urls", 1)')]


@dataclasses.dataclass
class RestState:
    serial: str
    host: str
    product: str = "esa"  # Or sma.
    release: str = "15.0.0-416"  # Before 15 there is no config/.
    mode: str = "standalone"  # At login; or Machine, Group, Cluster.
    password: str = "simulated-passphrase"  # Of the user "muster".
    zone: str = "+00:00"  # Of the times in replies; "" is written "(GMT)".

    # Level ("cluster" or "machine"), name, terms. A standalone appliance has only "machine".
    dictionaries: dict[str, dict[str, list[str]]] = dataclasses.field(
        default_factory=lambda: {"cluster": {}, "machine": {}})
    weights: dict[str, int] = dataclasses.field(default_factory=dict)  # Of terms; 1 if none was given.
    cluster_file: str = ""  # Simulators with the same file share the level "cluster".
    inherits: bool = False  # A machine without its own dictionary shows the cluster's, instead of 404.
    case_sensitive: list[str] = dataclasses.field(default_factory=lambda: ["muster_urls"])  # Names of dictionaries.
    whole_words: list[str] = dataclasses.field(default_factory=list)
    duplicates: str = "accept"  # Or refuse, which also refuses to delete a missing term.
    added_code: int = 201  # Or 200.
    # In their order; None: the release lacks the route. Of a cluster, or of a standalone appliance.
    filters: list[dict[str, Any]] | None = dataclasses.field(default_factory=lambda: FILTERS)
    machine_filters: list[dict[str, Any]] = dataclasses.field(default_factory=list)  # Of a clustered one.
    # What the user may not use: "config", "message-tracking", or a quarantine ("" for spam).
    denied: list[str] = dataclasses.field(default_factory=list)
    denied_code: int = 401  # Or 403.
    absent: list[str] = dataclasses.field(default_factory=list)  # Quarantines that are off, or central.
    # Each has quarantine ("" for spam), mid, esa_mid, sender, recipients, subject and received (epoch seconds).
    # Spam may have the sender's name, too, and `header`, a From address that is not the envelope sender. On a
    # management appliance, esa_host is the gateway. Any may have `headers`, further lines, and `exit`, a time.
    # Spam shows esa_mid only in a header, and not if it is 0. In a gateway's one recorded reply, it equals mid.
    quarantined: list[dict[str, Any]] = dataclasses.field(default_factory=list)
    # The settings of policy quarantines: days, action, users and content filters. None: the release lacks the routes.
    quarantines: dict[str, dict[str, Any]] | None = dataclasses.field(
        default_factory=lambda: {"Policy": {}, "Virus": {"days": 30}, "Outbreak": {"days": 1, "action": "release"}})
    locked: list[int] = dataclasses.field(default_factory=list)  # Numbers that a release or deletion passes over.
    leaving: list[int] = dataclasses.field(default_factory=list)  # Numbers that leave after the next search.
    tracks: bool = True  # Message tracking has a message, and so shows the serial number.

    # What happened.
    released: list[int] = dataclasses.field(default_factory=list)
    deleted: list[int] = dataclasses.field(default_factory=list)

    def base(self) -> str:
        return f"/{self.product}/api/v2.0/"

    def load_cluster(self) -> None:
        if self.cluster_file and os.path.exists(self.cluster_file):
            with open(self.cluster_file, encoding="utf-8") as file:
                self.dictionaries["cluster"] = json.load(file)

    def save_cluster(self) -> None:
        if self.cluster_file:
            with open(f"{self.cluster_file}.{os.getpid()}", "w", encoding="utf-8") as file:
                json.dump(self.dictionaries.get("cluster", {}), file)
            os.rename(file.name, self.cluster_file)


class Refusal(Exception):
    def __init__(self, code: int, message: str) -> None:
        super().__init__(message)
        self.reply: Reply = code, {"error": {"message": message, "code": str(code),
                                             "explanation": f"{code} = {http.HTTPStatus(code).description}."}}


def read_span(query: dict[str, str]) -> tuple[float, float]:
    """Whole minutes only."""
    texts = [query.get("startDate", ""), query.get("endDate", "")]
    if not all(re.fullmatch(r"\d{4}-\d\d-\d\dT\d\d:\d\d:00\.000Z", text) for text in texts):
        raise Refusal(404, "Invalid startDate or endDate.")
    start, end = (datetime.datetime.strptime(text, "%Y-%m-%dT%H:%M:%S.%f%z").timestamp() for text in texts)
    return start, end


def page_of(query: dict[str, str], rows: list[dict[str, Any]]) -> Reply:
    """`rows` ascend. Half a pair of parameters gives no data."""
    if ("offset" in query) != ("limit" in query) or ("orderBy" in query) != ("orderDir" in query):
        return 200, {"meta": {"totalCount": 0}, "data": []}
    ordered = rows[::-1] if query.get("orderDir") == "desc" else rows
    page = ordered[int(query.get("offset", 0)):][:int(query.get("limit", 25))]
    return 200, {"meta": {"totalCount": len(rows)}, "data": page}


def passes(query: dict[str, str], tests: dict[str, Test], operator: str, value: str, field: Any) -> bool:
    if (operator in query) != (value in query) or query.get(operator, "contains") not in tests:
        raise Refusal(400, f"Invalid {operator}.")
    texts = field if isinstance(field, list) else [str(field)]
    return value not in query or any(tests[query[operator]](text.lower(), query[value].lower()) for text in texts)


class RestApi:
    def __init__(self, state: RestState) -> None:
        self.state = state
        self.tokens: set[str] = set()

    def is_user(self, name: bytes, password: bytes) -> bool:
        return (name, password) == (b"muster", self.state.password.encode())

    def log_in(self, data: dict[str, str]) -> Reply:
        if not self.is_user(base64.b64decode(data["userName"]), base64.b64decode(data["passphrase"])):
            raise Refusal(401, "Invalid username or passphrase.")
        self.tokens.add(token := secrets.token_urlsafe())
        return 200, {"data": {"userName": "muster", "role": "Operator", "is2FactorRedirectRequired": False,
                              "jwtToken": token}}

    def authorize(self, headers: dict[str, str]) -> None:
        scheme, _, login = headers.get("authorization", "").partition(" ")
        name, _, password = base64.b64decode(login).partition(b":")
        if headers.get("jwttoken") not in self.tokens and not (scheme == "Basic" and self.is_user(name, password)):
            raise Refusal(401, "Invalid username or passphrase.")

    def require(self, right: str) -> None:
        if right in self.state.denied:
            raise Refusal(self.state.denied_code, "You do not have the privilege to access this resource.")
        if right in self.state.absent:
            raise Refusal(404, "The quarantine is not enabled on this appliance.")

    def level_of(self, query: dict[str, str]) -> str:
        mode = query.get("mode")
        if int(self.state.release.split(".")[0]) < 15 or self.state.product != "esa":
            raise Refusal(404, "Not found.")
        if query.get("device_type") != "esa" or (mode is None) != (self.state.mode == "standalone"):
            raise Refusal(404, "Invalid device_type, or mode is missing or superfluous.")
        if mode not in (None, "cluster") and (mode, query.get("host_name")) != ("machine", self.state.host):
            raise Refusal(404, "Invalid mode or host_name.")
        return mode or "machine"

    def change_terms(self, method: str, terms: list[str], words: list[Any]) -> Reply:
        is_adding = method == "POST"
        if not words or not all(isinstance(word, list if is_adding else str) for word in words):
            raise Refusal(400, "Invalid words.")
        given = [word[0] if is_adding else word for word in words]
        if self.state.duplicates == "refuse" and any((term in terms) == is_adding for term in given):
            raise Refusal(400, "The word already exists." if is_adding else "The word does not exist.")
        terms[:] = terms + given if is_adding else [term for term in terms if term not in given]
        if is_adding:
            self.state.weights.update((word[0], word[1] if word[1:] else 1) for word in words)
            return self.state.added_code, {"data": {"message": "Added Successfully"}}
        return 200, {"data": {"message": "Deleted Successfully"}}

    def describe(self, name: str, terms: list[str]) -> dict[str, Any]:
        state = self.state
        return {"name": name, "encoding": "utf-8", "words": [[term, state.weights.get(term, 1)] for term in terms],
                "ignorecase": int(name not in state.case_sensitive), "wholewords": int(name in state.whole_words),
                "words_count": {"term_count": len(terms), "smart_identifier_count": 0}}

    def define(self, name: str, data: dict[str, Any]) -> list[str]:
        state = self.state
        terms: list[str] = []
        self.change_terms("POST", terms, data["words"])
        state.case_sensitive = [one for one in state.case_sensitive if one != name] + [name] * (not data["ignorecase"])
        state.whole_words = [one for one in state.whole_words if one != name] + [name] * bool(data["wholewords"])
        return terms

    def dictionary(self, method: str, route: list[str], level: str, body: dict[str, Any]) -> Reply:
        own = self.state.dictionaries.setdefault(level, {})
        shown = {**self.state.dictionaries.get("cluster", {}), **own} if self.state.inherits else own
        match method, route:
            case "GET", []:
                return 200, {"data": [self.describe(*one) for one in shown.items()]}
            case "GET", [name] if name in shown:
                return 200, {"data": self.describe(name, shown[name])}
            case "POST", [name] if name not in own:
                own[name] = self.define(name, body["data"])
                return 201, {"data": {"message": "Added Successfully"}}
            case "POST", [_]:
                raise Refusal(400, "The dictionary already exists.")
            case "PUT", [name] if name in own:
                own[name] = self.define(name, body["data"])
                return 200, {"data": {"message": "Updated Successfully"}}
            case "DELETE", [name] if name in own:
                del own[name]
                return 200, {"data": {"message": "Deleted Successfully"}}
            case ("POST" | "DELETE"), [name, "words"] if name in own:
                return self.change_terms(method, own[name], body["data"]["words"])
        raise Refusal(404, "The dictionary does not exist.")

    def configure(self, method: str, path: str, query: dict[str, str], body: dict[str, Any]) -> Reply:
        level = self.level_of(query)
        self.state.load_cluster()
        reply = self.dictionary(method, [urllib.parse.unquote(part) for part in path.split("/")[2:]], level, body)
        if level == "cluster" and method != "GET":
            self.state.save_cluster()
        return reply

    def list_filters(self, level: str) -> Reply:
        """A filter is invalid while its dictionary does not exist."""
        state = self.state
        if state.filters is None:
            raise Refusal(404, "Not found.")
        state.load_cluster()
        known = {name for names in state.dictionaries.values() for name in names}
        rows = []
        for one in state.machine_filters if level == "machine" and state.mode != "standalone" else state.filters:
            lost = set(re.findall(r"""dictionary-match ?\(["'](\w+)""", one["rules_and_actions"])) - known
            fault = {"valid": "false", "invalid_reason": f"Dictionary '{min(lost)}' unknown"} if lost else {}
            rows.append({**one, **fault, "order": len(rows) + 1})
        return 200, {"meta": {"count": len(rows)}, "data": rows}

    def settings_of(self, name: str) -> dict[str, Any]:
        return {"days": 10, "action": "delete", "users": ["muster"], "filters": [],
                **(self.state.quarantines or {}).get(name, {})}

    def describe_quarantine(self, part: str, name: str, query: dict[str, str]) -> Reply:
        state, own = self.state, self.settings_of(name)
        if query.get("device_type") != state.product or name not in (state.quarantines or {}) or name in state.absent:
            raise Refusal(404, "Not found.")
        if part == "local_quarantines":
            return 200, {"data": {
                "quarantine_name": name, "quarantine_type": "pvo", "quarantine_automatic_action": True,
                "quarantine_retention_period": own["days"], "quarantine_retention_units": "days",
                "quarantine_normal_actions": {"quarantine_action": own["action"]}, "quarantine_users": own["users"],
                "quarantine_groups": [], "quarantine_custom_roles": []}}
        filters = [("Message Filter", one["name"]) for one in state.filters or [] if name in one["rules_and_actions"]]
        filters += [("Content Filter", one) for one in own["filters"]]
        return 200, {"data": {"quarantine_filters": [{"type": kind, "name": one, "esa": state.host}
                                                     for kind, one in filters]}}

    def local_time(self, seconds: int) -> str:
        zone = self.state.zone
        moment = datetime.datetime.fromtimestamp(seconds, datetime.datetime.strptime(zone or "Z", "%z").tzinfo)
        return moment.strftime(f"%d %b %Y %H:%M (GMT {zone})" if zone else "%d %b %Y %H:%M:%S (GMT)")

    def row_of(self, message: dict[str, Any]) -> dict[str, Any]:
        if message["quarantine"]:
            names = [one["quarantine"] for one in self.state.quarantined if one["mid"] == message["mid"]]
            days = self.settings_of(message["quarantine"])["days"]
            own = {"esaMid": message["esa_mid"], "esaHostName": message.get("esa_host", self.state.host),
                   "sender": message["sender"],
                   "inQuarantines": ", ".join(filter(None, names)), "recipient": message["recipients"],
                   "originatingEsaIp": "127.0.0.1", "quarantineForReason": ["A filter"],
                   "quarantineForReasonDict": [{"quarantineName": message["quarantine"], "reason": ["A filter"]}],
                   "received": self.local_time(message["received"]),
                   "scheduledExit": self.local_time(message.get("exit", message["received"] + days * 86400))}
        else:
            own = {"fromAddress": [f"{message.get('name', 'Some Body')} <{message.get('header', message['sender'])}>"],
                   "envelopeRecipient": message["recipients"], "date": self.local_time(message["received"]),
                   "toAddress": [", ".join(f"{one} <{one}>" for one in message["recipients"])]}
        return {"mid": message["mid"], "attributes": {**own, "subject": message["subject"], "size": "1.50K"}}

    def search(self, query: dict[str, str]) -> Reply:
        start, end = read_span(query)
        if query["quarantineType"] == "spam":
            names, fields, tests = [""], SPAM_FIELDS, SPAM_OPERATORS
            filters = [("filterOperator", "filterValue", fields[query.get("filterBy", "from_address")]),
                       ("envelopeRecipientFilterOperator", "envelopeRecipientFilterValue", "recipients")]
        else:
            names, fields, tests = [name for name in query["quarantines"].split(",") if name], PVO_FIELDS, PVO_OPERATORS
            filters = [(f"{word}FilterBy", f"{word}FilterValue", field) for word, field in
                       (("envelopeSender", "sender"), ("envelopeRecipient", "recipients"), ("subject", "subject"))]
        for name in names:
            self.require(name)
        order = fields[query["orderBy"]] if "orderBy" in query else "received"
        held = sorted(({"header": one["sender"], **one} for one in self.state.quarantined), key=lambda one: one[order])
        code, page = page_of(query, [
            one for one in held if one["quarantine"] in names and start <= one["received"] <= end
            and all(passes(query, tests, operator, value, one[field]) for operator, value, field in filters)])
        page["data"] = [self.row_of(one) for one in page["data"]]
        self.state.quarantined = [one for one in self.state.quarantined if one["mid"] not in self.state.leaving]
        return code, page

    def headers_of(self, message: dict[str, Any]) -> str:
        state = self.state
        before = message.get("esa_host", state.host) if state.product == "sma" else "mail.sender.example"
        lines = [f"Received: from {before} ([192.0.2.1])\r\n  by {state.host} with ESMTP",
                 *([f"X-IronPort-MID: {message['esa_mid']}"] if message.get("esa_mid") else []),
                 f"From: {message.get('name', 'Some Body')} <{message.get('header', message['sender'])}>",
                 f"To: {', '.join(message['recipients'])}", f"Subject: {message['subject']}",
                 *message.get("headers", [])]
        return "<br />\n".join(html.escape(line) for line in lines)

    def details(self, is_spam: bool, mid: int) -> Reply:
        for one in self.state.quarantined:
            if (not one["quarantine"], one["mid"]) != (is_spam, mid):
                continue
            self.require(one["quarantine"])
            own, body = self.row_of(one)["attributes"], "The body.\r<br>\n"
            if is_spam:
                del own["size"]
                own.update(attachments=[], messageBody=f"{self.headers_of(one)}<br /><br />\n{body}")
            else:
                own = {"headers": self.headers_of(one), "messageBody": body, "matchedContents": [],
                       "messageDetails": {key: own[key] for key in ("sender", "recipient", "subject")}}
            return 200, {"data": {"mid": mid, "attributes": own}}
        raise Refusal(404, "The message does not exist.")

    def act(self, action: str, body: dict[str, Any]) -> Reply:
        state = self.state
        name = "" if body["quarantineType"] == "spam" else body["quarantineName"]
        self.require(name)
        if body.get("action", "delete") != action or not all(isinstance(mid, int) for mid in body["mids"]):
            raise Refusal(400, "Invalid action or mids.")
        mids = set(body["mids"]) - set(state.locked)
        hit = [one for one in state.quarantined if one["quarantine"] == name and one["mid"] in mids]
        state.quarantined = [one for one in state.quarantined if one not in hit]
        (state.released if action == "release" else state.deleted).extend(one["mid"] for one in hit)
        return 200, {"data": {"action": action, "totalCount": len(hit)}}

    def route(self, method: str, path: str, query: dict[str, str], body: dict[str, Any]) -> Reply:
        self.require(path.split("/")[0])
        if path.split("/")[:2] == ["config", "dictionaries"]:
            return self.configure(method, path, query, body)
        if method == "GET" and (named := re.fullmatch("config/(local_quarantines|quarantine_filters)/([^/]+)", path)):
            return self.describe_quarantine(named[1], urllib.parse.unquote(named[2]), query)
        match method, path:
            case "GET", "config/message_filters":
                return self.list_filters(self.level_of(query))
            case "GET", "health" if self.state.product == "esa":
                return 200, {"data": {
                    "percentage_cpu_load": 5, "percentage_ram_utilization": 10, "percentage_swap_utilization": 0,
                    "percentage_queue_utilization": 1, "resource_conservation": 0, "messages_in_workqueue": 0,
                    "messages_in_pvo_quarantines": sum(bool(one["quarantine"]) for one in self.state.quarantined)}}
            case "GET", "quarantine/messages":
                return self.search(query)
            case "GET", "quarantine/messages/details":
                return self.details(query["quarantineType"] == "spam", int(query["mid"]))
            case ("POST" | "DELETE"), "quarantine/messages":
                return self.act("release" if method == "POST" else "delete", body)
            case "GET", "message-tracking/messages" if query["searchOption"] == "messages":
                end = int(read_span(query)[1])
                serial = self.state.serial if self.state.product == "esa" else "OF-A-GATEWAY"
                tracked = {"attributes": {"mid": [1], "hostName": "", "serialNumber": serial,
                                          "timestamp": self.local_time(end)}}
                return page_of(query, [tracked] if self.state.tracks else [])
        raise Refusal(404, "Not found.")

    def answer(self, method: str, target: str, headers: dict[str, str], content: bytes) -> Reply:
        url, base = urllib.parse.urlsplit(target), self.state.base()
        try:
            if not url.path.startswith(base):
                raise Refusal(404, "Not found.")
            if content and not headers.get("content-type", "").startswith("application/json"):
                raise Refusal(415, "The body must be JSON.")
            body = json.loads(content or "{}")
            if (method, url.path) == ("POST", base + "login"):
                return self.log_in(body["data"])
            self.authorize(headers)
            return self.route(method, url.path[len(base):], dict(urllib.parse.parse_qsl(url.query)), body)
        except Refusal as refusal:
            return refusal.reply
        except (KeyError, TypeError, ValueError) as error:
            return Refusal(400, f"Missing or invalid parameter: {error}").reply
