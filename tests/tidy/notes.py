#!/usr/bin/env python3
"""Does docs/reference/notes.md have each note, caveat and finding that the sources can give? notes.py TREE

The catalogue cannot know how a row is used, and most findings of `muster doctor` are worded in C. So this looks at the
calls that add them.

SPDX-License-Identifier: Apache-2.0
"""
import pathlib
import re
import sys
from collections.abc import Iterator

TOKEN = re.compile(r'"(?:[^"\\]|\\.)*"|[(),]|[^(),"]+')
WORD = r'"([a-z]+(?:[-_][a-z]+)*)"'
DOCTOR_SOURCES = ("server/health/checks.c", "server/node/suspension.c", "client/muster/doctor/doctor_cluster.c",
                  "client/muster/doctor/doctor_host.c", "client/muster/doctor/doctor_outside.c")


def arguments(source: str, function: str, index: int) -> Iterator[str]:
    """The text of one argument, from 0, of each call of a function."""
    for call in re.finditer(rf"\b(?:{function})\(", source):
        found, depth = [""], 0
        for token in TOKEN.finditer(source, call.end()):
            depth += {"(": 1, ")": -1}.get(token[0], 0)
            if depth < 0:
                break
            if depth == 0 and token[0] == ",":
                found.append("")
            else:
                found[-1] += token[0]
        yield "".join(found[index:index + 1])


def codes_of(name: str, source: str) -> Iterator[str]:
    for draft in arguments(source, r"note_list_add\w*", 2):
        yield from (code.lower() for code in re.findall(r"\bCODED_(\w+)\(", draft))
    yield from re.findall(WORD, "".join(arguments(source, "guess_if", 2)))
    if name in DOCTOR_SOURCES:
        yield from re.findall(WORD, "".join(arguments(source, "add|add_coded|doctor_add", 3)))
        # In these files, only codes have a hyphen. Some stand in tables.
        yield from re.findall(r'"([a-z]+(?:-[a-z]+)+)"', source)


def main() -> int:
    if len(sys.argv) != 2:
        print(__doc__, file=sys.stderr)
        return 2
    tree = pathlib.Path(sys.argv[1])
    explained = set(re.findall(r"^### (\S+)$", (tree / "docs/reference/notes.md").read_text(), re.M))
    sources = [path for library in ("protocol", "client", "server") for path in sorted((tree / library).rglob("*.c"))]
    complaints = [f"{name} gives the code {code}, which docs/reference/notes.md lacks. See catalogue/README.md."
                  for path in sources for name in [str(path.relative_to(tree))]
                  for code in sorted(set(codes_of(name, path.read_text())) - explained)]
    for complaint in complaints:
        print(complaint, file=sys.stderr)
    return 1 if complaints else 0


if __name__ == "__main__":
    sys.exit(main())
