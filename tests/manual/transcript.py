"""The commands and outputs in a page's console blocks, and whether an output is what the page shows.

SPDX-License-Identifier: Apache-2.0
"""
import difflib
import re
from collections.abc import Callable

BLOCK = re.compile(r"^```console\n.*?(?=^```$)", re.M | re.S)
EXAMPLE = re.compile(r"^\$ ((?:.*\\\n)*.*)\n((?:(?!\$ ).*\n)*)", re.M)
GAP = "..."

# What differs between two runs of the demo. The times of its mail do not: they are before 15:00 on the last day.
VARYING = re.compile("|".join((
    r"(?:2026-(?:10-(?:1[4-9]|[23]\d)|1[12]-\d\d)|20(?:2[7-9]|[3-9]\d)-\d\d-\d\d)[ T]1[5-9]:\d\d(?::[\d.]+)?",
    r"\b\d[\d.]* ?(?:ms|s|min|seconds?|minutes?|[KMG]iB)\b",
    r"(?<=127\.0\.0\.1:)\d+|(?<=localhost:)\d+|(?<=\bterm )\d+",
    r"\b[0-9a-f]{8}-[0-9a-f-]{27}\b|\b[0-9a-f]{16,}\b|SHA256:\S+",
)))


def steady(line: str) -> str:
    return " ".join(VARYING.sub("*", line).split())


def is_shown(shown: list[str], output: list[str]) -> bool:
    """Three dots stand for any lines if they are alone, and for any text within a line."""
    pattern = "".join(r"(?:.*\n)*?" if line == GAP else ".*".join(map(re.escape, line.split(GAP))) + "\n"
                      for line in map(steady, shown) if line)
    return bool(re.fullmatch(pattern, "".join(f"{line}\n" for line in map(steady, output) if line)))


def renewed(shown: list[str], output: list[str]) -> list[str]:
    """The output, with the gaps that the page has left if the rest can still be recognised."""
    kept = [line if is_shown([GAP, line, GAP], output) else (difflib.get_close_matches(line, output, 1) or [line])[0]
            for line in shown]
    return kept if is_shown(kept, output) else output


def replay(page: str, run: Callable[[str], tuple[int, str]]) -> str:
    """The page as it should be. Examples that still hold are unchanged."""
    def replay_example(example: re.Match[str]) -> str:
        code, text = run(example[1])
        shown, output = example[2].splitlines(), [line.rstrip() for line in text.splitlines()]
        if code != 0 and example[2].strip() in ("", GAP):
            shown = output or [f"(exit code {code})"]
        elif not is_shown(shown, output):
            shown = renewed(shown, output)
        return "".join(f"{line}\n" for line in (f"$ {example[1]}", *shown))

    return BLOCK.sub(lambda block: EXAMPLE.sub(replay_example, block[0]), page)
