"""Gateways as sites have them: what a URL's term finds in mail, earlier terms, From headers, filters that
are off, missing rights, a wrong address, and central quarantines. The truth is what the simulators hold, and what
Python's `re`, the gateway's style of expressions, finds.

SPDX-License-Identifier: Apache-2.0
"""
import json
import re
import time
from typing import Any

import pytest

from testenv.appliance import Appliance
from testenv.cluster import Cluster, World
from testenv.ledger import record
from testenv.wait import check, check_equal, contains, wait_for

EXIT_FAILED, EXIT_USAGE, EXIT_REFUSED, EXIT_UNREACHABLE, EXIT_UNSURE = 1, 2, 3, 4, 7
SENDERS, URLS, FROM = "muster_senders", "muster_urls", "muster_from"
EMPTY: dict[str, list[str]] = {SENDERS: [], URLS: []}
ACT = ("--reason", "why", "--yes")

# All spellings in a row are one link. Then come links that are others.
LINKS = [
    (["https://evil.example/x", "https://evil.example:443/x", "HTTPS://Evil.EXAMPLE/x", "https://u:p@evil.example/x",
      "https://good.example@evil.example/x", "https://:p@evil.example/x", "https://evil.example/x#ann",
      "https://evil.example/x#bob@corp.example", "https://evil.example/x#Ym9iQA=="],
     ["https://evil.example/X", "https://evil.example:80/x", "https://evil.example/x.html", "https://evil.example/x/",
      "https://evil.example/x?a", "https://evil.example/x&a", "https://good.example/https://evil.example/x",
      "https://good.example:8?a@evil.example/x", "https://good.example\nTo:a@evil.example/x"]),
    (["http://evil.example:80", "http://evil.example/", "http://evil.example/#ann@corp.example"],
     ["http://evil.example.org", "http://evil.example:8080", "http://evil.example/a", "http://evil.example@good.test"]),
    (["http://evil.example:8/?a=b+c&d=e@f", "http://evil.example:8?a&#61;b&#43;c&amp;d=e&#64;f",
      "http://evil.example:8/?a=b+c&#38;d=e@f"], ["http://evil.example/?a=b+c&d=e@f"]),
    # Fragments that choose what a shared page shows.
    *(([f"https://shared.example/{route}7", f"https://Shared.example/{route}7"],
       [f"https://shared.example/{route}8", "https://shared.example/", "https://shared.example/view"])
      for route in ("#", "view#/doc/", "view#id=")),
]
CONTEXTS = ["{}", '<a href="{}">', "<a href='{}'/>", "<a href={}>", "({})", "[{}]", "[here]({}), he said", "Link:{}",
            "See {}.", "See {}, now", "&lt;{}&gt;", "{}&nbsp;now", "詳細は{}\r\n", "{}。", "（{}）", "“{}”", "{}をクリック",
            "&#39;{}&#39;", "{}&#160;now", "{}&lt;br&gt;"]
UNUSUAL = ["http://bücher.example/", "http://evil.example:080/", "http://evil.example/a&#47;b",
           "http://evil.example/?a&amp;amp;b", 'http://u:"@evil.example/']
# As docs/guides/block-sender.md of release 0.3.0 gives them.
OLDER = {"http://evil.example/a?b": r'(^|[\s"<>])http://evil[.]example/a[?]b($|[\s"<>])',
         "http://evil.example/?a=b+c&d": r'(^|[\s"<>])http://evil[.]example/?[?]a=b([+]|&[#]43;)c&(amp;)?d($|[\s"<>])'}
# Of http://a.example/b, by release 0.4.0.
PREVIOUS = (r'(^|[^A-Za-z0-9/])[hH][tT][tT][pP]://(@|[^\s"<>/?#]+@)?[aA][.][eE][xX][aA][mM][pP][lL][eE](:80)?/b'
            r"""([.,;:!?)]+)?($|[^!-~]|[]"'<>#]|&(gt|lt|quot|apos|nbsp|[#]0?3[49]|[#]x2[27]|[#]160);)""")


def rule(name: str, condition: str, action: str = "quarantine('Policy');", **fields: str) -> dict[str, str]:
    return {"name": name, "rules_and_actions": f"if ({condition}) {{ {action} }}", "active": "true", "valid": "true",
            **fields}


OF_SENDERS = rule("senders", f"mail-from-dictionary-match ( '{SENDERS}' )")
OF_URLS = rule("links", f'body-dictionary-match("{URLS}", 1)')


def message(mid: int, quarantine: str = "Policy", **fields: Any) -> dict[str, Any]:
    return {"mid": mid, "quarantine": quarantine, "esa_mid": 500, "subject": "Invoice", "sender": "b-17@bulk.example",
            "recipients": ["ann@corp.example"], "received": int(time.time()) - 600, **fields}


class Site:
    def __init__(self, world: World) -> None:
        self.esa = Appliance(world, "esa", "ESA1")
        cluster = Cluster(world, 1)
        cluster.form()
        (self.node,) = cluster.nodes
        self.muster = self.node.muster
        self.state = self.esa.state
        self.esa.add_rest(self.node)

    def reset(self, *options: str, **changes: Any) -> None:
        self.state(**{"dictionaries": {"machine": EMPTY}, "filters": [OF_SENDERS, OF_URLS], "machine_filters": [],
                      "mode": "standalone", "serial": "ESA1", "denied": [], "absent": [], "whole_words": [],
                      "quarantined": [message(1), message(2, "")], "requests": [], **changes})
        self.esa.add_rest(self.node, "--replace", *options)

    def told(self, *arguments: str, expect: int = 0) -> dict:
        return json.JSONDecoder().raw_decode(self.muster("-o", "json", *arguments, expect=expect))[0]

    def terms(self, name: str) -> list[str]:
        return self.state()["dictionaries"]["machine"][name]

    def needs(self, expect: int, name: str = "esa") -> dict[str, str]:
        """Those that are not ok."""
        needs = self.told("appliance", "login", "check", name, "--rest", "--exit-code", expect=expect)["needs"]
        return {one["name"]: f"{one['state']}: {one['detail']}" for one in needs if one["state"] != "ok"}

    def problem(self) -> str:
        return "".join(one["what"] for one in self.node.call("cluster.status").get("problems", [])
                       if one.get("topic") == "appliance_filter:esa")


@pytest.fixture
def site(world: World) -> Site:
    return Site(world)


def test_a_term_finds_each_spelling_of_its_link(site: Site) -> None:
    site.reset()
    for spellings, others in LINKS:
        for given in spellings:
            site.muster("blocklist", "add", given, *ACT)
        (term,) = site.terms(URLS)
        check_equal(f"what {term} misses", [text for one in spellings for context in CONTEXTS
                                            if not re.search(term, text := context.format(one))], [])
        check_equal(f"what else {term} finds", [text for one in others for context in CONTEXTS
                                                if re.search(term, text := context.format(one))], [])
        (shown,) = site.told("blocklist", "show", "esa")["terms"]
        for given in (spellings[-1], shown["value"]):
            site.muster("blocklist", "add", spellings[0], *ACT)
            site.muster("blocklist", "remove", given, *ACT)
            check_equal(f"after unlisting {given}", site.terms(URLS), [])
    site.muster("blocklist", "add", "http://evil.example/?a=b&c+d", *ACT)
    (term,) = site.terms(URLS)
    queries = ["a=b&#038;c+d", "a&#x3d;b&#x26;c&#x2B;d", "a&#x3D;b&c&#043;d", "a=b&#x27;c+d", "a&#x3e;b&c+d"]
    check_equal("references", [bool(re.search(term, f"http://evil.example/?{one}")) for one in queries],
                [True] * 3 + [False] * 2)
    site.muster("blocklist", "remove", "http://evil.example/?a=b&c+d", *ACT)
    for given in UNUSUAL:
        contains(site.muster("blocklist", "add", given, *ACT, expect=EXIT_USAGE), "no term would match")
    long = "http://evil.example/?" + "a=b&" * 60
    site.muster("blocklist", "add", long, *ACT)
    check(re.search(site.terms(URLS)[0], long) is not None, "a link that is too long for the present form")


def test_terms_of_an_older_release(site: Site) -> None:
    site.reset(dictionaries={"machine": {**EMPTY, URLS: list(OLDER.values())}})
    check_equal("what is shown", [one["value"] for one in site.told("blocklist", "show", "esa")["terms"]],
                list(OLDER))
    site.muster("blocklist", "add", next(iter(OLDER)), *ACT)
    check_equal("both forms", len(site.terms(URLS)), 3)
    for value in OLDER:
        site.muster("blocklist", "remove", value, *ACT)
    check_equal("after unlisting", site.terms(URLS), [])


def test_a_literal_term_matches_what_the_released_one_did(site: Site) -> None:
    """Release 0.4.0 wrote a link that is too long for its own form as 0.3.0 did."""
    long = "http://a.example/?" + "a=b&" * 60
    released = {"http://a.example/b": PREVIOUS,
                long: r'(^|[\s"<>])http://a[.]example/?[?]' + "a=b&(amp;)?" * 60 + r'($|[\s"<>])'}
    edges = ["", "。", "://", "http://", *map(chr, range(256))]
    for link, old in released.items():
        site.reset()
        site.muster("blocklist", "add", link, *ACT)
        (term,) = site.terms(URLS)
        check(term.startswith("://"), f"{term} begins with no literal")
        texts = [text for edge in edges for scheme in ("http", "HtTp", "https", "ttp", "ftp", "")
                 for text in (edge + scheme + link[4:], f"a{edge}{scheme}{link[4:]}", scheme + link[4:] + edge)]
        check_equal("where they differ",
                    [text for text in texts if bool(re.search(term, text)) != bool(re.search(old, text))], [])
        site.state(dictionaries={"machine": {**EMPTY, URLS: [old]}})
        site.muster("blocklist", "add", link, *ACT)
        check_equal("the released term is enough", site.terms(URLS), [old])
        site.state(dictionaries={"machine": {**EMPTY, URLS: [old, term]}})
        check_equal("shown", [one["value"] for one in site.told("blocklist", "show", "esa")["terms"]], [link] * 2)
        site.muster("blocklist", "remove", link, *ACT)
        check_equal("after unlisting", site.terms(URLS), [])


def test_a_full_dictionary_only_shrinks(site: Site) -> None:
    """With 522 terms of 2,000 bytes, the answer is just below 1 MiB."""
    for count in (522, 2000):
        filler = [f"{n:02000}" for n in range(count - 1)]
        site.reset(dictionaries={"machine": {**EMPTY, URLS: [*filler, PREVIOUS]}})
        contains(site.muster("blocklist", "add", "http://b.example/", *ACT, expect=EXIT_FAILED), "is full")
        contains(site.needs(EXIT_UNREACHABLE)[f"dictionary {URLS}"], f"{count} entries")
        check(site.node.call("dictionary.show", {"name": "esa"}, 60)["more"], "a part is shown")
        site.muster("blocklist", "add", "http://a.example/b", *ACT)
        site.muster("blocklist", "remove", "http://a.example/b", *ACT)
        check(site.terms(URLS) == filler, "only that term is gone")
    site.reset(dictionaries={"machine": {**EMPTY, URLS: filler[:500]}})
    site.muster("blocklist", "add", "http://b.example/", *ACT)


def test_settings_tell_of_an_empty_quarantine(site: Site) -> None:
    site.reset(quarantined=[], quarantines={"Policy": {"days": 1, "action": "release"}})
    contains(site.muster("appliance", "login", "check", "esa", "--rest", "--exit-code"),
             "it releases mail after 1 day\n")
    site.state(quarantines={"Policy": {"users": ["ann"], "filters": ["Bad_links"]}}, filters=[OF_SENDERS])
    needs = site.needs(EXIT_UNSURE)
    contains(needs["quarantine Policy"], "does not have muster among its users")
    contains(needs[f"filter for {URLS}"], "fill Policy: Bad_links")


def test_from_headers_are_listed(site: Site) -> None:
    boss = "boss@bank.example"
    site.reset(quarantined=[message(1, "", header=boss)], dictionaries={"machine": {**EMPTY, FROM: []}},
               filters=[OF_SENDERS, OF_URLS, rule("from", f"header-dictionary-match('{FROM}', 'From')")])
    logged = {**record("ESA1", 1), "sender": "b-17@bulk.example", "from": f"The Boss <{boss}>"}
    tagged = {**record("ESA1", 2), "sender": "prvs=0123abcdef=ann@signed.example"}
    site.node.call("records.submit", {"records": [logged, tagged]})
    contains(site.muster("quarantine", "search", "spam"), "FROM HEADER", boss)

    def warning(address: str) -> str:
        return site.node.world.muster(site.node, "blocklist", "add", address, *ACT)[2]
    contains(warning(boss), "no stored message has this envelope sender", "<b-17@bulk.example>")
    check("Warning" not in warning("b-17@bulk.example"), "a warning about an envelope sender")
    contains(warning("ann@signed.example"), "may not stop the sender", tagged["sender"])
    site.muster("blocklist", "remove", "ann@signed.example", *ACT)
    site.muster("blocklist", "add", boss, "--from-header", *ACT)
    (term,) = site.terms(FROM)
    texts = [boss, f"The Boss <{boss}>", f"{boss} (Boss)", f"a@b.test,{boss}", f"{boss}(Boss)", f"Board:{boss};",
             f"<x{boss}>", f"<{boss}.org>"]
    check_equal("From headers", [bool(re.search(term, text)) for text in texts], [True] * 6 + [False] * 2)
    shown = site.told("blocklist", "show", "esa")["terms"][-1]
    check_equal("what is shown", (shown["type"], shown["value"]), ("from", boss))
    contains(site.muster("blocklist", "remove", boss, *ACT), f"still listed in {FROM}", "with --from-header")
    check("still" not in site.muster("blocklist", "remove", boss, "--from-header", *ACT), "a needless warning")
    contains(site.muster("blocklist", "remove", "b-17@bulk.example", "--from-header", *ACT), f"in {SENDERS}")
    check_equal("after unlisting", site.terms(FROM), [])
    site.muster("domain", "set", "corp.example")
    contains(site.muster("blocklist", "add", "a@corp.example", "--from-header", *ACT, expect=EXIT_REFUSED), "own")
    site.muster("blocklist", "add", "bank.example", "--from-header", *ACT, expect=EXIT_USAGE)


def test_filters_that_do_not_act_are_named(site: Site) -> None:
    """Rows: the filters for senders, what is said of them, and the exit codes of a listing and a check."""
    match = f"mail-from-dictionary-match('{SENDERS}')"
    off = {**OF_SENDERS, "active": "false"}
    for filters, words, of_listing, of_check in [
            ([off], "senders is inactive", EXIT_FAILED, EXIT_UNREACHABLE),
            ([{**OF_SENDERS, "valid": "false", "invalid_reason": "Listener 'x' unknown"}],
             "is invalid: Listener 'x' unknown", EXIT_FAILED, EXIT_UNREACHABLE),
            ([], "none of its message filters", 0, EXIT_UNSURE),
            ([rule("senders", f"rcpt-to-dictionary-match('{SENDERS}')")], "none of its", 0, EXIT_UNSURE),
            ([rule("senders", f"{match[:-1]}, 5)")], "threshold 5", EXIT_FAILED, EXIT_UNREACHABLE),
            ([rule("senders", f"NOT ({match})")], "has `not`", EXIT_FAILED, EXIT_UNREACHABLE),
            ([rule("senders", f"{match} and body-size > 5M")], "further conditions", 0, EXIT_UNSURE),
            ([rule("senders", match, "log-entry('drop');")], "does not quarantine", 0, EXIT_UNSURE),
            ([rule("senders", f"subject == 'not this and that' or {match}", "drop();")], "", 0, 0),
            ([off, OF_SENDERS], "", 0, 0)]:
        site.reset(filters=[*filters, OF_URLS])
        (outcome,) = site.told("blocklist", "add", "evil.example", *ACT, expect=of_listing)["outcomes"]
        check_equal("the term", site.terms(SENDERS), ["@evil[.]example$"])
        for said in (outcome.get("error", ""), "".join(site.needs(of_check).values())):
            check(words in said and bool(said) == bool(words), f"of {filters}: {said}")
        check(words in site.problem() if of_listing else not site.problem(), f"of {filters}: {site.problem()}")
        site.muster("blocklist", "remove", "evil.example", *ACT)
    for action in ("skip-filters();", "smime-gateway('p');"):
        site.reset(filters=[OF_URLS, rule("vip", "true", action), OF_SENDERS])
        contains(site.needs(EXIT_UNSURE)[f"filter for {SENDERS}"], "unsure", "after vip", action[:13])
    site.reset(filters=None)
    contains(site.needs(EXIT_UNSURE)[f"filter for {URLS}"], "unsure", "not read", "HTTP 404")
    site.muster("blocklist", "add", "evil.example", *ACT)


def test_a_check_names_what_is_lacking(site: Site) -> None:
    clustered = {"mode": "Cluster", "dictionaries": {"cluster": EMPTY, "machine": {}}}
    member = ("--cluster", "c", "--machine", "esa.example")
    of_urls = f"dictionary {URLS}"
    for options, changes, need, words in [
            ((), {"dictionaries": {"machine": {SENDERS: []}}}, of_urls, "create it"),
            ((), {"whole_words": [URLS]}, of_urls, "whole words"),
            ((), clustered, of_urls, "mode is missing"),
            (member, {**clustered, "dictionaries": {"cluster": EMPTY, "machine": {URLS: ["x"]}}}, of_urls, "hides"),
            (member, {**clustered, "machine_filters": [{**OF_URLS, "active": "false"}]}, f"filter for {URLS}",
             "inactive"),
            ((), {"denied": ["config"]}, of_urls, "do not have the privilege"),
            ((), {"denied": [""]}, "quarantine spam", "do not have the privilege"),
            ((), {"absent": ["Phish"], "filters": [OF_SENDERS, rule("u", f"dictionary-match('{URLS}')",
                                                                    'quarantine("Phish");')]},
             "quarantine Phish", "not enabled")]:
        site.reset(*options, **changes)
        contains(site.needs(EXIT_UNREACHABLE)[need], "failed", words)
    contains(site.muster("appliance", "login", "check", "esa", "--rest", expect=EXIT_UNREACHABLE),
             "would fail", "Phish")
    site.reset(*member, **clustered)
    check_equal("a member that is well set up", site.needs(0), {})
    site.reset(*member[:2], **clustered)
    contains(site.needs(EXIT_UNSURE)[of_urls], "unsure", "--machine")
    contains(site.muster("blocklist", "add", "evil.example", *ACT), "completed", "--machine")
    contains(site.muster("blocklist", "show", "esa", "-o", "wide"), "@evil[.]example$")
    site.reset(absent=[""], quarantined=[], quarantines=None)
    check_equal("quarantines that show nothing", [one[:6] for one in site.needs(EXIT_UNSURE).values()],
                ["unsure"] * 2)
    contains(site.muster("appliance", "login", "check", "esa", "--rest", expect=0), "unsure: the login works")
    site.reset(dictionaries={"machine": {}}, filters=[])
    site.needs(EXIT_UNREACHABLE)
    check_equal("the problem of a site that lists nothing", site.problem(), "")


def test_missing_rights_stop_only_what_needs_them(site: Site) -> None:
    for code in (401, 403):
        site.reset(denied=["Policy", "message-tracking"], denied_code=code)
        contains(site.muster("quarantine", "search", "Policy", expect=EXIT_UNREACHABLE), f"HTTP {code}",
                 "do not have the privilege")
        site.muster("blocklist", "add", "evil.example", *ACT)
        site.muster("quarantine", "release", "spam", "esa", "2", *ACT)
    site.reset(password="another")
    for _ in range(2):
        contains(site.muster("quarantine", "search", "Policy", expect=EXIT_UNREACHABLE), "Invalid username",
                 "logins are stopped")
    check_equal("logins with a wrong password", site.state(password="simulated-passphrase")["requests"],
                ["GET message-tracking/messages", "GET health"])


def test_another_gateway_at_the_address_is_noticed(site: Site) -> None:
    """The entry has the address and the pin of another gateway."""
    for command, exit_code in [(("quarantine", "delete", "Policy", "esa", "1", *ACT), EXIT_UNREACHABLE),
                               (("blocklist", "add", "evil.example", *ACT), EXIT_FAILED),
                               (("blocklist", "show", "esa"), EXIT_UNREACHABLE)]:
        site.reset(serial="ESA2")
        contains(site.muster(*command, expect=exit_code), "serial number ESA2")
        check_equal(f"requests of {command}", site.state()["requests"], ["GET message-tracking/messages"])
    for own, exit_code in [("mx1", 0), ("mx-1.corp.example", 0), ("564D0A1B2C3D-EEEE", EXIT_UNREACHABLE)]:
        site.reset("--serial", own, serial="564D0A1B2C3D-FFFF")
        site.muster("quarantine", "search", "Policy", expect=exit_code)
        site.muster("appliance", "login", "check", "esa", "--rest", "--exit-code", expect=exit_code or EXIT_UNSURE)
    site.reset()
    site.needs(0)
    check("compared" not in site.muster("blocklist", "add", "evil.example", *ACT), "a needless warning")
    site.state(tracks=False)
    contains(site.needs(EXIT_UNSURE)["serial number"], "not compared")
    said = site.muster("quarantine", "release", "spam", "esa", "2", *ACT) + site.muster("pivot", "actions")
    check("compared" not in said and "ERROR" not in said, f"an action repeats what the check has said: {said}")
    site.state(tracks=True, quarantined=[message(1), message(2, "")])
    site.needs(0)
    site.state(serial="ESA2")
    site.needs(EXIT_UNREACHABLE)
    site.state(requests=[])
    contains(site.muster("blocklist", "add", "other.example", *ACT, expect=EXIT_FAILED), "serial number ESA2")
    check_equal("requests after a check has found a swap", site.state()["requests"], [])


def test_a_policy_quarantine_called_spam(site: Site) -> None:
    """A policy quarantine is called Spam, and the spam quarantine has another message under the same number."""
    held = [message(5, "Spam", subject="policy"), message(5, "", subject="spam")]
    filters = [rule("senders", f"mail-from-dictionary-match('{SENDERS}')", "quarantine('Spam');"), OF_URLS]
    site.reset(quarantined=[*held, message(1)], filters=filters)
    contains(site.muster("appliance", "login", "check", "esa", "--rest"), "quarantine policy:Spam")
    for words in ("search", "Spam"), ("delete", "Spam", "esa", "5", *ACT):
        contains(site.muster("quarantine", *words, expect=EXIT_UNREACHABLE), "policy:Spam")
    site.state(quarantined=held[1:])
    site.muster("quarantine", "release", "Spam", "esa", "5", *ACT)
    for name, left in ("policy:Spam", "spam"), ("spam", "policy"):
        site.state(quarantined=held)
        site.muster("quarantine", "delete", name, "esa", "5", *ACT)
        check_equal(f"after deleting from {name}", [one["subject"] for one in site.state()["quarantined"]], [left])


def test_central_quarantines(site: Site, world: World) -> None:
    """One MID at each of six gateways. Two gateways are called mx."""
    sma = Appliance(world, "sma", "SMA1")

    def add_manager(*options: str, path: str = "/sma", expect: int = 0) -> None:
        sma.add_rest(site.node, "--rest-url", sma.endpoint("rest") + path, *options, expect=expect)

    site.reset("--machine", "esa1.corp.example", quarantined=[], absent=["Policy", ""])
    hosts = {"ESA1.corp.example": "ESA1", "esa1": "ESA1", "mx.east.example": "EAST", "mx": "", "esa1.b.test": "",
             "esa.west.example": ""}
    for serial in ("EAST", "WEST"):
        site.node.call("records.submit", {"feed": "cef", "records": [record(serial, 1)]})
        site.node.call("appliance.report", {"feed": "cef", "health": {}, "appliances": [
            {"serial": serial, "host": f"mx.{serial.lower()}.example", "lines": 1, "lines_not_understood": 0}]})
    sma.state(product="sma", quarantined=[
        message(9, ""), *(message(i + 1, esa_host=host) for i, host in enumerate(hosts))])
    site.needs(EXIT_UNREACHABLE)
    add_manager("--cluster", "c", expect=EXIT_USAGE)
    add_manager(path="/sm", expect=EXIT_USAGE)
    add_manager(path="")
    contains(site.muster("appliance", "login", "check", "sma", "--rest", expect=EXIT_UNREACHABLE), "HTTP 404", "/sma")
    add_manager("--replace", path="/sma/api/v2.0")
    check_equal("what is lacking", (site.needs(0, "sma"), site.needs(0)), ({}, {}))
    site.state(absent=[""], denied=["Policy"])
    contains(site.needs(EXIT_UNREACHABLE)["quarantine Policy"], "failed", "privilege")
    site.state(absent=["Policy", "Phish", ""], denied=[],
               filters=[OF_SENDERS, rule("u", f"dictionary-match('{URLS}')", "quarantine('Phish');")])
    sma.state(denied=["Phish"])
    for name in "sma", "esa":
        contains(site.needs(EXIT_UNREACHABLE, name)["quarantine Phish"], "failed", "privilege")
    sma.state(denied=[], absent=["Phish"])
    contains(site.needs(EXIT_UNREACHABLE)["quarantine Phish"], "failed", "not enabled")
    site.state(filters=None)
    check_equal("filters that are not read", list(site.needs(EXIT_UNSURE, "sma")), ["other quarantines"])

    def origins() -> dict[str, str]:
        found = site.told("quarantine", "search", "Policy", "sma")["messages"]
        return {one["gateway"]: one["serial"] for one in found}
    wait_for("the gateways are named", lambda: origins() == hosts)
    site.reset(quarantined=[], absent=["Policy", ""])
    check_equal("a gateway that is known by a short name only", origins()["esa.west.example"], "")
    contains(site.muster("quarantine", "search", "Policy", "sma"), "GATEWAY", "mx.east.example")
    (spam,) = site.told("quarantine", "search", "spam", "sma")["messages"]
    check_equal("the gateway of spam", spam["serial"], "")
    contains(site.muster("quarantine", "release", "Policy", "sma", "3", *ACT), "MID 500 of mx.east.example")
    site.muster("quarantine", "delete", "spam", "sma", "9", *ACT)
    state = sma.state(denied=[""], requests=[])
    check_equal("released and deleted", (state["released"], state["deleted"]), ([3], [9]))
    contains(site.muster("quarantine", "search", "spam", "sma", expect=EXIT_UNREACHABLE), "a right is missing")
    site.muster("quarantine", "delete", "Policy", "sma", "1", *ACT)

    check_equal("where a listing goes", [one["appliance"] for one in site.told(
        "blocklist", "add", "evil.example", *ACT)["outcomes"]], ["esa"])
    contains(site.muster("blocklist", "show", "sma", expect=EXIT_REFUSED), "has no dictionaries")
    sma.state(password="another")
    contains(site.muster("quarantine", "search", "Policy", "sma", expect=EXIT_UNREACHABLE), "refused the password")
    site.muster("appliance", "login", "remove", "sma", "--yes")


def test_a_filter_that_turns_invalid_is_noticed(site: Site) -> None:
    """Deleting a dictionary makes its filter invalid."""
    site.reset()
    site.needs(0)
    site.node.stop()
    site.node.settings["appliance_look_s"] = 1
    site.node.start()
    site.state(dictionaries={"machine": {SENDERS: []}})
    wait_for("the problem", lambda: "links is invalid" in site.problem())
    site.state(dictionaries={"machine": EMPTY})
    wait_for("its end", lambda: not site.problem())
