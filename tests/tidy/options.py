"""The code of `muster` reads the options that its commands declare, and no others: options.py TREE

The code names an option by a text, so the compiler would not notice a misspelt one. The check is first run on code
that is wrong, to show that it can fail.

SPDX-License-Identifier: Apache-2.0
"""
import pathlib
import re
import sys
from collections.abc import Iterator

DECLARED = re.compile(r'CLI_(?:FLAG|OPTION|LIST|PAIRS)\(\s*"(--[^"]*)"')
# What follows the first argument of cli_has() and its like.
ASKED = re.compile(r'\bcli_(?:text|has|value|set|number|span_s|time_ms|secret)\([^,;()]*,\s*"([^"]*)"')
NAMED = re.compile(r'"(--[a-z][a-z0-9-]*)"')
# These files also name options of other programs, or those that every command takes.
MIXED = {"cli_completion.c", "cli_parse.c", "cmd_try.c", "doctor_outside.c", "setup_services.c", "try_read.c"}
# It only says the default.
UNREAD = {"--wait"}


def read_by(path: pathlib.PurePath, code: str) -> set[str]:
    return set(ASKED.findall(code)) | set([] if path.name in MIXED else NAMED.findall(DECLARED.sub("", code)))


def faults(files: dict[pathlib.PurePath, str]) -> Iterator[str]:
    """A file sees what its folder and cli/ declare. The code of cli/ serves all commands."""
    declared = {(path.parent.name, name) for path, code in files.items() for name in DECLARED.findall(code)}
    read = {(path.parent.name, name) for path, code in files.items() for name in read_by(path, code)}

    def lacking(some: set[tuple[str, str]], others: set[tuple[str, str]]) -> list[tuple[str, str]]:
        return sorted((folder, name) for folder, name in some
                      if not any(name == other and (folder == home or "cli" in (folder, home))
                                 for home, other in others))

    for folder, name in lacking(read, declared):
        yield f"{folder}/ reads {name}, which none of its commands declares"
    for folder, name in lacking(declared, read):
        if name not in UNREAD:
            yield f"{folder}/ declares {name}, and does not read it"


def can_fail() -> bool:
    wrong = {"site/a.c": 'CLI_FLAG("--one", ""), CLI_FLAG("--two", "") cli_has(cli, "--one") cli_has(cli, "two")',
             "cloud/b.c": 'read_it(cli, "--one")'}
    return len(list(faults({pathlib.PurePath(path): code for path, code in wrong.items()}))) == 3


def main(tree: pathlib.Path) -> int:
    paths = sorted((tree / "client/muster").rglob("*.[ch]"))
    found = [] if can_fail() and paths else ["the check misses what is wrong"]
    found += faults({path: path.read_text(encoding="utf-8") for path in paths})
    print("\n".join(found))
    return 1 if found else 0


if __name__ == "__main__":
    sys.exit(main(pathlib.Path(sys.argv[1]).resolve()))
