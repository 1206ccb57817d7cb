#!/usr/bin/env python3
"""What the tool prints for people, against a scripted node: the status in 80 columns, the help, former names.

SPDX-License-Identifier: Apache-2.0
"""
import importlib
import os
import re
import sys
import tempfile
import unicodedata

from testenv.cluster import build_directory

sys.argv[1:] = [os.path.join(build_directory(), "client/muster")]
scripted = importlib.import_module("muster_test")  # It takes the tool from the arguments.

COMMAND = "`muster cluster remove a-node-with-a-long-name --force`"
WARNING = {"what": "the queue " + "of 東京の メール " * 12 + "grows", "remedy": "Wait.", "severe": False}
FAILURE = {"what": "b is unreachable", "severe": True,
           "remedy": f"Check that node and its network. If it will not come back: {COMMAND}."}


def answers(*problems: dict, **changes: object) -> dict:
    registration = {**scripted.REGISTRATION, "error": "the cloud answered " * 12}
    return {"cluster.status": {**scripted.STATUS, "registration": registration, "problems": list(problems), **changes}}


def width_of(line: str) -> int:
    return sum(2 if unicodedata.east_asian_width(letter) == "W" else 1 for letter in line)


def check_widths(c) -> None:
    os.environ.pop("COLUMNS", None)
    piped = c.run("in a pipe", ["status"], answers=answers(WARNING, FAILURE), out=[
        f"! FAILURE: {FAILURE['what']}\n  {FAILURE['remedy']}\n! warning: {WARNING['what']}\n"]).stdout
    named = c.run("by COLUMNS", ["status"], answers=answers(WARNING, FAILURE), environment={"COLUMNS": "80"}).stdout
    for name, text in (("COLUMNS", named), ("a terminal", scripted.shown(c, 80, "status"))):
        c.equal(f"{name}: long lines", [line for line in text.splitlines() if width_of(line) > 80], [])
        c.equal(f"{name}: the words", text.split(), piped.split())
        c.equal(f"{name}: a command stays whole", COMMAND in text, True)
    c.equal("-o wide", WARNING["what"] in scripted.shown(c, 80, "status", "-o", "wide"), True)
    c.run("a joining node", ["status"], answers=answers(name="", standing="joining", members=[]),
          out=["none yet; answered by"], not_out=["0 members"])


def check_exit_codes(c) -> None:
    for code, status in ((0, answers()), (7, answers(WARNING)), (1, answers(WARNING, FAILURE)),
                         (1, answers(quorum=False))):
        for options in ([], ["-o", "json"], ["--stale"]):
            c.run(f"--exit-code {options}", ["status", "--exit-code", *options], code=code, answers=status)
        c.run("without the option", ["status"], answers=status)
    c.run("no node", ["status", "--exit-code", "--socket", c.node.path + ".none"], code=4)
    c.run("--watch", ["status", "--exit-code", "--watch"], code=2)


def check_help(c) -> None:
    def first_words(text: str) -> list[str]:
        return re.findall(r"^  muster ([a-z-]+)", text, re.M)

    grouped = c.run("by task", ["help"], out=["\nInvestigate\n", "\nRepair\n"], not_out=["\nOther\n"]).stdout
    listed = c.run("all commands", ["--help"], not_out=["muster operator", "muster appliance add"]).stdout
    c.equal("each group once", sorted(first_words(grouped)), sorted(set(first_words(listed))))
    for former, present in (("operator add", "user add"), ("operator password", "user password"),
                            ("appliance access", "appliance login list"), ("appliance add", "appliance login add"),
                            ("appliance remove", "appliance login remove")):
        c.run(former, [*former.split(), "--help"], out=[f"Usage: muster {present} "])
    c.run("a former name", ["operator", "remove", "eve", "--yes"], answers={"operator.remove": scripted.DONE})
    c.equal("what it calls", c.node.seen[-1][0], "operator.remove")


def main() -> int:
    with tempfile.TemporaryDirectory(prefix="muster-test-") as folder:
        checker = scripted.Checker(sys.argv[1], scripted.Node(folder))
        check_widths(checker)
        check_exit_codes(checker)
        check_help(checker)
        print(f"{checker.checks} checks, {checker.failures} failed")
        return checker.failures > 0


if __name__ == "__main__":
    sys.exit(main())
