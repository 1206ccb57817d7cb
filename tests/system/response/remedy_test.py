"""Listing on simulated gateways, and their quarantines: what a term matches, every fault, and a leader that is killed
at each step. The truth is what the simulators received and hold.

SPDX-License-Identifier: Apache-2.0
"""
import contextlib
import json
import os
import re
import string
import time
from concurrent.futures import ThreadPoolExecutor

import pytest

from testenv.appliance import Appliance
from testenv.cluster import PASSING, Cluster, Node, World
from testenv.fault import Mortal
from testenv.ledger import record
from testenv.rpc import RpcError
from testenv.wait import Failure, check, check_equal, contains, wait_for

EXIT_FAILED, EXIT_USAGE, EXIT_REFUSED, EXIT_UNREACHABLE, EXIT_UNKNOWN = 1, 2, 3, 4, 6
SENDERS, URLS = "muster_senders", "muster_urls"
EMPTY: dict[str, list[str]] = {SENDERS: [], URLS: []}
ACT = ("--reason", "phishing of May", "--yes")
RELEASE, DELETE = "POST quarantine/messages", "DELETE quarantine/messages"

# Type, value, and the texts that are this value.
LISTED = [
    ("email", "Bad.Guy+x=y@Evil-1.example", ["bad.guy+x=y@evil-1.example"]),
    ("domain", "evil.example", ["a@evil.example", '"a@b"@evil.example']),
    ("domain", "bücher.example", ["a@xn--bcher-kva.example"]),
    ("url", "http://evil.example", ["http://evil.example", "http://evil.example/"]),
    ("url", "http://evil.example?a=/", ["http://evil.example?a=/", "http://evil.example/?a=/"]),
    ("url", "http://evil.example/a&#43;b?c&amp;d",
     ["http://evil.example/a+b?c&d", "http://evil.example/a&#43;b?c&amp;d"]),
    ("url", "https://evil.example:8/a.b/(C)+$?d=1,2&e=%2F#f~!;@",
     ["https://evil.example:8/a.b/(C)+$?d=1,2&e=%2F#f~!;@"]),
]
# A pattern, a way out of one, or nothing that a gateway could match.
REFUSED = [
    *(("email", f"a{sign}b@evil.example") for sign in "*?^$|()[]{}\\\"', é\n"),
    *(("url", f"http://evil.example/a{sign}b") for sign in "*^|[]{}\\\"'` é\n"),
    ("email", "@evil.example"), ("email", "a@example"), ("email", "a@b@evil.example"), ("email", "a@evil.example."),
    ("domain", "*.example"), ("domain", "example"), ("domain", ".*"), ("domain", ""), ("ip", "192.0.2.1"),
    ("url", "http://10.0.0.1/"), ("email", "\N{KELVIN SIGN}im@partner.example"),
    ("url", "http://evil.example/" + "a" * 2020), ("url", "http://evil.example/" + "." * 700),
]


def near_misses(text: str, first: int) -> set[str]:
    """The text with one character replaced, added or removed, from `first` on."""
    signs = set(string.printable) - set(string.whitespace + '"<>')
    return {text[:i] + sign + text[i + skip:] for i in range(first, len(text) + 1) for skip in (0, 1)
            for sign in {"", *signs}}


def is_same_link(text: str, link: str) -> bool:
    """With punctuation before or after it, a login, a fragment, or capitals in its scheme or host."""
    text = re.sub("(?<=://)[^/?#]*@", "", text)
    end = len(re.split("[/?]", link)[0] + "//" + re.split("[/?]", link)[2])
    inner = [text, text.partition("'")[0], text.partition("]")[0], text.rpartition("#")[0]]
    inner += [text[1:]] if not text[0].isalnum() and text[0] != "/" else []
    inner += [text[:-1]] if text[-1] in ".,;:!?)" else []
    return any(one[:end].lower() + one[end:] == link for one in inner)


class Site:
    """`alone` is standalone; `one` and `two` share their configuration."""

    def __init__(self, world: World) -> None:
        self.gateways = [Appliance(world, name, name.upper()) for name in ("alone", "one", "two")]
        self.alone, self.one, self.two = self.gateways
        self.cluster = Cluster(world, 3, kind=Mortal)
        self.cluster.form()
        wait_for("all know the commands", lambda: self.cluster.leader().status()["level"] >= 3, 30, PASSING)
        self.node = self.cluster.followers()[0]
        self.shared = os.path.join(world.directory, "shared.json")
        self.last_mid = 0
        self.generation = 0  # Of the entry of `alone`, once a search has told it.

    def add_gateways(self) -> None:
        contains(self.node.muster("blocklist", "add", "evil.example", *ACT, expect=EXIT_REFUSED), "no appliance has")
        self.alone.state(dictionaries={"machine": EMPTY})
        self.alone.add_rest(self.node)
        with open(self.shared, "w", encoding="utf-8") as file:
            json.dump(EMPTY, file)
        for gateway in (self.one, self.two):
            gateway.state(mode="Cluster", host=gateway.name, cluster_file=self.shared, inherits=gateway is self.two)
            gateway.add_rest(self.node, "--cluster", "pair", "--machine", gateway.name)

    def terms(self, name: str) -> list[str]:
        with open(self.shared, encoding="utf-8") as file:
            shared = json.load(file)[name]
        check_equal("the terms of the standalone gateway", self.alone.state()["dictionaries"]["machine"][name], shared)
        return shared

    def forget_requests(self) -> None:
        for gateway in self.gateways:
            gateway.state(requests=[])

    def changes(self) -> list[str]:
        return [one for gateway in self.gateways for one in gateway.state()["requests"] if not one.startswith("GET")]

    def change(self, verb: str, kind: str, value: str) -> dict:
        params = {"observable": {"type": kind, "value": value}, "reason": "why"}
        return self.node.call(f"dictionary.{verb}", params, 60)

    def told(self, *arguments: str, expect: int = 0) -> dict:
        return json.JSONDecoder().raw_decode(self.node.muster("-o", "json", *arguments, expect=expect))[0]

    def terms_match_only_their_value(self) -> None:
        """The gateway's guide says that its expressions are those of Python."""
        for kind, value, texts in LISTED:
            name = URLS if kind == "url" else SENDERS
            check_equal(f"listing {value}", self.change("add", kind, value)["state"], "done")
            (term,) = self.terms(name)
            pattern = re.compile(term)
            check("*" not in term and all(pattern.search(text) for text in texts), f"{term} misses one of {texts}")
            # Any mailbox is at a domain.
            others = near_misses(texts[0], texts[0].index("@") + 1 if kind == "domain" else 0) - set(texts)
            if kind == "url":
                others = {one for one in others if not any(is_same_link(one, text) for text in texts)}
            wrong = [one for one in others if pattern.search(one) and not (kind == "domain" and one.count("@") > 1)]
            check(not wrong, f"{term} also matches {wrong[:5]}")
            if kind == "url":
                check(all(pattern.search(form.format(texts[0])) for form in ('<a href="{}">', "see {} now", "<{}>")),
                      f"{term} is not found in a text")
            (shown,) = self.told("blocklist", "show", "one")["terms"]
            check_equal("unlisting it", self.change("remove", shown["type"], shown["value"])["state"], "done")
            check_equal(f"after unlisting {value}", self.terms(name), [])
        looks_defanged = "http://evil.example/(at)?a&amp;b"
        self.change("add", "url", looks_defanged)
        self.node.muster("blocklist", "remove", looks_defanged, *ACT)
        check_equal("after unlisting it in the terminal", self.terms(URLS), [])

    def refusals(self) -> None:
        self.node.muster("domain", "set", "corp.example")
        delivered = {**record("ALONE", 1), "outcomes": [{"recipient": "r0@example.org", "disposition": "delivered"}]}
        self.node.call("records.submit", {"feed": "test", "records": [delivered]})
        wait_for("example.org is learnt", lambda: len(self.node.call("domain.list")["domains"]) == 2, 5)
        self.forget_requests()
        own = [("email", "boss@corp.example"), ("domain", "CORP.example."), ("domain", "mail.corp.example"),
               ("url", "https://www.corp.example/login"), ("email", "ceo@example.org")]
        for kind, value in REFUSED + own:
            try:
                raise Failure(f"{value!r} is taken: {self.change('add', kind, value)}")
            except RpcError as problem:
                check(((kind, value) in own) == ("own domain" in problem.message), f"{value!r}: {problem}")
        self.node.muster("blocklist", "add", "evil.example", "--yes", expect=EXIT_USAGE)
        check_equal("calls for refused values", [one.state()["requests"] for one in self.gateways], [[], [], []])

    def outcomes(self, verb: str, expect: int) -> dict[str, str]:
        answer = self.told("blocklist", verb, "bad@evil[.]example", *ACT, expect=expect)
        return {one["appliance"]: f"{one['state']} {one.get('error', '')}".strip() for one in answer["outcomes"]}

    def listing(self) -> None:
        all_done = {"alone": "done", "one": "done", "two": "done"}
        self.forget_requests()
        for _ in range(2):
            check_equal("a listing", self.outcomes("add", 0), all_done)
            check_equal("once alone, and once for the pair", len(self.changes()), 2)
        lines = self.told("audit", "list", "--method", "remedy_ask")["lines"]
        check_equal("the audit", (lines[-1]["target"], lines[-1]["comment"]),
                    ("List this sender: bad@evil.example", "phishing of May"))
        history = self.node.call("pivot.history", {"value": "Bad@evil.example"})["actions"]
        contains(self.node.muster("pivot", "actions", history[0]["id"]), "alone", "two", "phishing of May")

        self.alone.state(rest_fault="lost", rest_fault_on="DELETE")
        check_equal("a lost answer is settled by reading", self.outcomes("remove", 0), all_done)
        for changes, words in [({"rest_fault": "ignored", "rest_fault_on": "POST"}, "does not show it"),
                               ({"rest_fault": "403"}, "403"), ({"rest_fault": "html", "rest_fault_on": "GET"}, ""),
                               ({"rest_fault": "", "whole_words": [SENDERS]}, "whole words"),
                               ({"whole_words": [], "case_sensitive": [SENDERS]}, 'off "Case sensitive"'),
                               ({"dictionaries": {"machine": {}}}, "no dictionary")]:
            self.alone.state(**changes)
            outcomes = self.outcomes("add", EXIT_FAILED)
            contains(outcomes.pop("alone"), "failed", words)
            check_equal(f"the others, with {changes}", outcomes, {"one": "done", "two": "done"})
        self.alone.state(dictionaries={"machine": EMPTY}, case_sensitive=[])
        contains(self.node.muster("blocklist", "add", "hxxp://evil.example/A", *ACT, expect=EXIT_FAILED),
                 "done on 2 of 3 gateways", "Case sensitive")
        self.alone.state(case_sensitive=[URLS])
        self.two.state(dictionaries={"cluster": EMPTY, "machine": EMPTY})
        contains(self.outcomes("add", EXIT_FAILED)["two"], "hides")
        self.two.state(dictionaries={"cluster": EMPTY, "machine": {}}, host="renamed")
        contains(self.outcomes("add", 0)["two"], "done", "knows no machine two", "--machine")
        self.two.state(host="two")
        self.outcomes("remove", 0)

    def late_member(self) -> None:
        """A term must not come back when a member of the pair answers late: its unlisting waits for that member."""
        def states() -> list[str]:
            return [one["state"] for one in self.node.call("pivot.actions")["actions"][0]["outcomes"]]

        self.one.state(hold_at="before GET")
        with ThreadPoolExecutor(2) as pool:
            pool.submit(self.change, "add", "domain", "slow.example")
            wait_for("two has not waited for one", lambda: states() == ["done", "asked", "done"], 60)
            self.two.state(requests=[])
            unlisting = pool.submit(self.change, "remove", "domain", "slow.example")
            wait_for("two has read", lambda: self.two.state()["requests"] and states()[0] == "done", 60)
            check_equal("the unlisting meanwhile", states(), ["done", "asked", "asked"])
            self.one.state(hold_at="")
            check_equal("the unlisting", (unlisting.result()["state"], self.terms(SENDERS)), ("done", []))

    def quarantine_one(self, quarantine: str = "Policy") -> int:
        self.last_mid += 1
        message = {"quarantine": quarantine, "mid": self.last_mid, "esa_mid": 1000 + self.last_mid,
                   "sender": "bad@evil.example", "recipients": ["ann@corp.example"], "subject": "Pay \x1b[2Jnow",
                   "received": int(time.time()) - 600}
        self.alone.state(quarantined=[message], requests=[], released=[], deleted=[])
        return self.last_mid

    def picked(self, mid: int, quarantine: str = "Policy") -> dict:
        return {"search": {"quarantine": quarantine, "appliance": "alone"}, "id": mid, "generation": self.generation}

    def held(self) -> tuple[list[int], list[int], list[str]]:
        state = self.alone.state()
        return state["released"], state["deleted"], [one for one in state["requests"] if not one.startswith("GET")]

    def quarantines(self) -> None:
        mid = self.quarantine_one()
        text = self.node.muster("quarantine", "search", "Policy", "--sender", "evil")
        check("\x1b" not in text and "ann@corp.example" in text, text)
        check(re.search(rf"NUMBER +MID .*\nalone +{mid} +{1000 + mid} ", text) is not None, text)
        (shown,) = self.told("quarantine", "search", "Policy")["messages"]
        check_equal("what names its record", (shown["serial"], shown["mid"]), ("ALONE", 1000 + mid))
        self.generation = shown["generation"]
        check(not self.told("quarantine", "search", "spam").get("messages"), "spam is another quarantine")
        self.node.muster("quarantine", "release", "Policy", "alone", str(1000 + mid), *ACT, expect=EXIT_REFUSED)
        contains(self.node.muster("quarantine", "release", "Policy,Virus", "alone", str(mid), *ACT, expect=EXIT_USAGE),
                 "one quarantine")
        params = {**self.picked(mid), "reason": "why", "request_id": os.urandom(16)}
        answers = [self.node.call("quarantine.release", params, 60) for _ in range(2)]
        check(answers[0] == answers[1] and answers[0]["state"] == "done", f"the same request twice: {answers}")
        contains(answers[0]["title"], f"message {mid} (MID {1000 + mid}) in")
        try:
            raise Failure(f"released again: {self.node.call('quarantine.release', {**params, 'request_id': b''})}")
        except RpcError as problem:
            contains(problem.message, "no longer finds")
        check_equal("a release", self.held(), ([mid], [], [RELEASE]))

        for fault, exit_code, deleted in [("", 0, True), ("lost", EXIT_UNKNOWN, True), ("403", EXIT_FAILED, False)]:
            mid = self.quarantine_one("")
            self.alone.state(rest_fault=fault, rest_fault_on="DELETE")
            self.node.muster("quarantine", "delete", "spam", "alone", str(mid), *ACT, expect=exit_code)
            check_equal(f"a deletion with the fault {fault}", self.held(), ([], [mid] * deleted, [DELETE]))
        (first,) = self.alone.state(rest_fault="")["quarantined"]
        newer = [{**first, "mid": 500 + i, "received": first["received"] + 60} for i in range(100)]
        self.alone.state(quarantined=[first, *newer])
        contains(self.node.muster("quarantine", "delete", "spam", "alone", str(mid), *ACT, expect=EXIT_REFUSED),
                 "may still be there")
        self.node.call("quarantine.delete", {**self.picked(mid, "spam"), "reason": "why"})
        check_equal("a deletion from the second page", self.held()[1], [mid])
        self.one.state(rest_fault="500")
        contains(self.node.muster("quarantine", "search", "Spam", expect=EXIT_UNREACHABLE), "one was not read", "ann@")
        self.one.state(rest_fault="")

    def kill_leader_at(self, step: str, method: str, params: dict) -> dict:
        """`step` is a fault point of the leader, or places where the standalone gateway waits, one after the other.
        Gives the action."""
        leader = self.cluster.leader()
        assert isinstance(leader, Mortal)
        process, is_held = leader.process, " " in step
        if is_held:
            self.alone.state(hold_at=step.split(", ")[0], held=0)
        else:
            leader.arm(step)
        with ThreadPoolExecutor(1) as pool:
            asked = pool.submit(leader.call_once, method, {**params, "reason": f"{method} {step}"}, 60)
            if is_held:
                wait_for(f"the gateway is {step}", lambda: self.alone.state()["held"])
                for place in step.split(", ")[1:]:
                    self.alone.state(hold_at=place, held=0)
                    wait_for(f"the gateway is {place}", lambda: self.alone.state()["held"])
                leader.kill()
                self.alone.state(hold_at="")
            check(asked.exception() is not None, f"a leader that died {step} has answered")
        wait_for("the leader is dead", lambda: process.poll() is not None)
        self.cluster.check_alive()
        self.cluster.restart_dead()

        def settled() -> dict | None:
            action = self.cluster.call("pivot.actions")["actions"][0]
            return action if action["reason"] == f"{method} {step}" and action["state"] != "asked" else None
        return wait_for(f"the next leader has settled the action of {step}", settled, 60)

    def leader_stops(self) -> None:
        """In order, while a gateway has a release and a listing waits for its turn."""
        leader, mid = self.cluster.leader(), self.quarantine_one()
        self.alone.state(hold_at="after POST", held=0)
        with ThreadPoolExecutor(2) as pool:
            pool.submit(leader.call_once, "quarantine.release", {**self.picked(mid), "reason": "first"}, 60)
            wait_for("the gateway has the release", lambda: self.alone.state()["held"])
            pool.submit(leader.call_once, "dictionary.add",
                        {"observable": {"type": "domain", "value": "late.example"}, "reason": "second"}, 60)
            wait_for("the listing is stored", lambda: self.newest(1) == [("second", "asked")])
            leader.terminate()
            leader.reap()
        self.alone.state(hold_at="")
        self.cluster.restart_dead()
        wait_for("both are settled", lambda: self.newest(2) == [("second", "done"), ("first", "unknown")], 60)
        check_equal("releases", self.held()[2].count(RELEASE), 1)

    def hand_over(self, heir: Node) -> None:
        def leads() -> bool:
            self.cluster.leader().muster("cluster", "transfer", heir.name)
            return self.cluster.leader() is heir
        wait_for(f"{heir.name} leads", leads, 60, (*PASSING, Failure))

    def leader_hands_over(self) -> None:
        """It has read the dictionary. If it went on, it could list a term that the next leader has unlisted."""
        former = self.cluster.leader()
        self.alone.state(hold_at="after GET", held=0, requests=[])
        with ThreadPoolExecutor(1) as pool:
            pool.submit(former.call_once, "dictionary.add",
                        {"observable": {"type": "domain", "value": "former.example"}, "reason": "former"}, 60)
            wait_for("the dictionary is read", lambda: self.alone.state()["held"])
            self.hand_over(self.cluster.followers()[0])
            wait_for("the next leader has called", lambda: self.alone.state()["held"] > 1)
            self.alone.state(hold_at="")
        wait_for("the listing is done", lambda: self.newest(1) == [("former", "done")], 60)
        # This visit waits for any that the former leader still has under way.
        self.hand_over(former)
        former.muster("blocklist", "show", "alone")
        check_equal("changes at the gateway", len(self.held()[2]), 1)

    def newest(self, count: int) -> list[tuple[str, str]]:
        return [(one["reason"], one["state"]) for one in self.cluster.call("pivot.actions")["actions"][:count]]

    def finish_work(self) -> None:
        """Work at a gateway is done in order: a repeated release would come before this."""
        self.cluster.call("dictionary.remove", {"observable": {"type": "domain", "value": "x.example"},
                                                "reason": "why"})

    def leader_dies_before_the_intent(self) -> None:
        leader, mid = self.cluster.leader(), self.quarantine_one()
        assert isinstance(leader, Mortal)
        leader.arm("call.propose")
        with contextlib.suppress(*PASSING):
            leader.call_once("quarantine.release", {**self.picked(mid), "reason": "never stored"}, 60)
        wait_for("the leader is dead", lambda: not leader.is_running())
        self.cluster.check_alive()
        self.finish_work()
        check("never stored" not in dict(self.newest(2)), "an action that was not proposed is stored")
        check_equal("what was sent without an intent", self.held(), ([], [], []))

    def leader_dies(self) -> None:
        steps = ["call.applied", "action.send", "before POST", "after POST", "action.answered"]
        listings = [("add", step, f"n{i}@evil.example") for i, step in enumerate([*steps, "after POST, after GET"])]
        for verb, step, value in [*listings, ("remove", "after DELETE", "n0@evil.example")]:
            action = self.kill_leader_at(step, f"dictionary.{verb}", {"observable": {"type": "email", "value": value}})
            check_equal(f"{verb}, killed at {step}: {action}", action["state"], "done")
            with open(self.shared, encoding="utf-8") as file:
                for terms in (json.load(file)[SENDERS], self.alone.state()["dictionaries"]["machine"][SENDERS]):
                    check(any(re.search(term, value) for term in terms) == (verb == "add"), f"{step}: {terms}")
        for verb, step in [*(("release", step) for step in steps), ("delete", "after DELETE")]:
            mid = self.quarantine_one()
            action = self.kill_leader_at(step, f"quarantine.{verb}", self.picked(mid))
            check_equal(f"{verb}, killed at {step}", action["state"], "unknown")
            self.finish_work()
            is_sent = step not in steps[:2]
            wait_for("the gateway has finished", lambda: self.held()[verb == "delete"] == [mid] * is_sent)
            check_equal(f"what was sent, killed at {step}", self.held()[2],
                        [DELETE if verb == "delete" else RELEASE] * is_sent)


@pytest.fixture
def site(world: World) -> Site:
    made = Site(world)
    made.add_gateways()
    return made


def test_listing_on_each_gateway(site: Site) -> None:
    site.terms_match_only_their_value()
    site.refusals()
    site.listing()
    site.late_member()


def test_an_action_is_sent_once_whatever_happens_to_the_leader(site: Site) -> None:
    site.quarantines()
    site.leader_stops()
    site.leader_hands_over()
    site.leader_dies_before_the_intent()
    site.leader_dies()
