"""What the tool prints for people, against a scripted node: the status in 80 columns, the help, former names.

SPDX-License-Identifier: Apache-2.0
"""
import re
import unicodedata

import pytest

from testenv.cluster import World
from testenv.fake_node import DONE, FRESH, REGISTRATION, STATUS, Checker, shown
from testenv.wait import check, check_equal

COMMAND = "`muster cluster remove a-node-with-a-long-name --force`"
WARNING = {"what": "the queue " + "of 東京の メール " * 12 + "grows", "remedy": "Wait.", "severe": False}
FAILURE = {"what": "b is unreachable", "severe": True,
           "remedy": f"Check that node and its network. If it will not come back: {COMMAND}."}


def answers(*problems: dict, **changes: object) -> dict:
    registration = {**REGISTRATION, "error": "the cloud answered " * 12}
    return {"cluster.status": {**STATUS, "registration": registration, "problems": list(problems), **changes}}


def width_of(line: str) -> int:
    return sum(2 if unicodedata.east_asian_width(letter) == "W" else 1 for letter in line)


@pytest.fixture
def c(world: World) -> Checker:
    return Checker(world)


def test_the_status_fits_its_width(c: Checker, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.delenv("COLUMNS", raising=False)
    monkeypatch.setenv("TZ", "UTC")  # The terminal gets the zone that Checker gives the pipe.
    piped = c.run("in a pipe", ["status"], answers=answers(WARNING, FAILURE), out=[
        f"! FAILURE: {FAILURE['what']}\n  {FAILURE['remedy']}\n! warning: {WARNING['what']}\n"]).stdout
    named = c.run("by COLUMNS", ["status"], answers=answers(WARNING, FAILURE), environment={"COLUMNS": "80"}).stdout
    for name, text in (("COLUMNS", named), ("a terminal", shown(c, 80, "status"))):
        check_equal(f"{name}: long lines", [line for line in text.splitlines() if width_of(line) > 80], [])
        check_equal(f"{name}: the words", text.split(), piped.split())
        check_equal(f"{name}: a command stays whole", COMMAND in text, True)
    check_equal("-o wide", WARNING["what"] in shown(c, 80, "status", "-o", "wide"), True)
    c.run("a joining node", ["status"], answers=answers(name="", standing="joining", members=[]),
          out=["none yet; answered by"], not_out=["0 members"])


def test_the_alerts_keep_their_subjects_on_a_terminal(c: Checker) -> None:
    usual = {"raised_ms": 1_700_000_000_000, "changed_ms": 0, "count": 1, "search": "", "since_ms": 0, "until_ms": 0}
    alerts = [{**usual, "number": 9, "kind": "reported", "value": "hr@pay-roll.test",
               "what": 'mail "Your payslip is ready" was reported by 3 people; delivered to 4; 1 clicked',
               "reports": {"count": 3, "reporters": 3, "delivered": 4, "clicked": 1}},
              {**usual, "number": 2, "kind": "set_aside", "what": "automatic replies",
               "reports": {"count": 7, "reporters": 7, "quiet": True}}]
    c.run("in a pipe", ["alert", "list"], out=["RAISED"],
          answers={"alert.list": {"alerts": alerts, "open": 2, "dropped": 0, "freshness": FRESH}})
    title, campaign, *wrapped, quiet = shown(c, 80, "alert", "list").splitlines()
    what = slice(title.index("WHAT"), title.index("REPORTERS"))
    check_equal("the whole text", " ".join(line[what].strip() for line in (campaign, *wrapped)), alerts[0]["what"])
    check_equal("the time", title.split()[:2], ["ALERT", "RAISED"])
    check_equal("the figures", campaign.split()[-4:], ["3", "4", "1", "hr@pay-roll.test"])
    check_equal("the quiet row has no reporters", quiet[what.start:], "automatic replies")


def test_exit_codes_of_the_status(c: Checker) -> None:
    for code, status in ((0, answers()), (7, answers(WARNING)), (1, answers(WARNING, FAILURE)),
                         (1, answers(quorum=False))):
        for options in ([], ["-o", "json"], ["--stale"]):
            c.run(f"--exit-code {options}", ["status", "--exit-code", *options], code=code, answers=status)
        c.run("without the option", ["status"], answers=status)
    c.run("no node", ["status", "--exit-code", "--socket", c.node.path + ".none"], code=4)
    c.run("--watch", ["status", "--exit-code", "--watch"], code=2)


def test_slips_name_the_form_that_works(c: Checker) -> None:
    for arguments, words in ((["records", "search", "--from", "kim"], "as from:VALUE"),
                             (["records", "search", "--to", "ann"], "as to:VALUE"),
                             (["report", "flow", "--subject=Offer"], "as subject:VALUE"),
                             (["records", "search", "-subject:invoice"], "not subject:VALUE"),
                             (["records", "search", "to:ann", "--limt", "5"], "did you mean --limit?"),
                             (["status", "--json"], "use -o json"),
                             (["--timeout", "5", "--json", "status"], "use -o json"),
                             (["--limit=5", "records", "search"], "behind its name"),
                             (["setup", "--keep-mail 90"], "write --keep-mail=VALUE"),
                             (["user", "add", "bob"], ": ROLE is missing"),
                             (["user", "add", "bob"], "viewer")):
        c.run(" ".join(arguments), arguments, code=2, err=[words])
    said = c.run("a value may be secret", ["status", "--passphrase=hunter2"], code=2, err=["'--passphrase'"]).stderr
    check("hunter2" not in said, said)
    c.run("a value may begin with a dash", ["user", "remove", "eve", "--comment", "-left-", "--ye"],
          answers={"operator.remove": DONE})


def test_help_and_former_names(c: Checker) -> None:
    def first_words(text: str) -> list[str]:
        return re.findall(r"^  muster ([a-z0-9-]+)", text, re.M)

    overview = c.run("by task", ["help"], out=["\n  Connect ", "\n  Investigate ", "\n  Repair "]).stdout
    check(len(overview.splitlines()) < 24, f"the help does not fit a terminal: {overview}")
    examples, tasks = overview.split("\n\n")[1:3]
    check_equal("it begins with examples", first_words(examples)[:2], ["status", "records"])
    listed = c.run("all commands", ["help", "all"], not_out=["muster snapshot"]).stdout
    check_equal("the option", c.run("--help", ["--help"]).stdout, overview)
    check_equal("each group once", sorted(word for line in tasks.splitlines()[1:] for word in line[16:].split()),
                sorted(set(first_words(listed)) - {"cloudserviceconfig", "digest"}))
    verbs = "save status verify restore copy copied".split()
    c.run("help snapshot", ["help", "snapshot"], out=[f"  muster backup {verb}" for verb in verbs])
    for verb in verbs:
        c.run(f"snapshot {verb}", ["snapshot", verb, "--help"], out=[f"Usage: muster backup {verb} "])
    c.run("sso disable", ["sso", "disable", "--yes"], answers={"proxy.disable": DONE})
    check_equal("what it calls", c.node.seen[-1][0], "proxy.disable")
    c.run("user remove", ["user", "remove", "eve", "--yes"], answers={"operator.remove": DONE})
    check_equal("what it calls", c.node.seen[-1][0], "operator.remove")
