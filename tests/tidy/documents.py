#!/usr/bin/env python3
"""Do the documents speak of what exists? documents.py TREE [BUILD]

Over every *.md file of TREE: the file and the heading that a link names, and source files in backquotes. With BUILD, a
folder of a finished build, also the tests, and the commands of `muster` with their options; those that the programs
themselves advise, too. The pages and headings that other files name must exist as well. A program must name a
page by its path from the top of the tree, so that this check finds it.

SPDX-License-Identifier: Apache-2.0
"""
import collections
import functools
import os
import pathlib
import re
import subprocess
import sys
from collections.abc import Iterator

FOLDERS = "base|store|consensus|protocol|client|server|tests|deploy|docs"


def output_of(*command: str) -> str:
    environment = os.environ | {"ASAN_OPTIONS": "detect_leaks=0"}  # glibc loses two bytes in some help texts.
    return subprocess.run(command, check=True, capture_output=True, text=True, stdin=subprocess.DEVNULL,
                          env=environment).stdout


def anchor_of(heading: str) -> str:
    """As the usual viewers make it from a heading."""
    words = re.sub(r"\[([^]]*)\]\([^)]*\)", r"\1", heading).strip().lower()
    return re.sub(r"[^\w\- ]", "", words).replace(" ", "-")


@functools.cache
def anchors(page: pathlib.Path) -> frozenset[str]:
    """A heading that repeats gets a number: x, x-1, x-2."""
    prose = re.sub(r"^```.*?^```", "", page.read_text(), flags=re.M | re.S)
    counts = collections.Counter(anchor_of(heading) for heading in re.findall(r"^#+ (.*)$", prose, re.M))
    return frozenset(f"{anchor}-{repeat}" if repeat else anchor for anchor in counts
                     for repeat in range(counts[anchor]))


def exists(folder: pathlib.Path, address: str) -> bool:
    path, _, anchor = address.partition("#")
    return (folder / path).is_file() and (not anchor or anchor in anchors(folder / path))


def bad_links(page: pathlib.Path, text: str) -> Iterator[str]:
    for target in re.findall(r"\]\(([^)\s]+)\)", text):
        path, _, anchor = target.partition("#")
        if re.match(r"[a-z]+:", path):
            continue
        linked = page.parent / path if path else page
        if not linked.exists():
            yield f"links to {path}, which does not exist"
        elif anchor and anchor not in anchors(linked):
            yield f"links to {target}, which has no such heading"


def bad_citations(tree: pathlib.Path) -> Iterator[str]:
    """The pages that sources, scripts and tests name by their path from the top of the tree."""
    files = [path for folder in [*FOLDERS.split("|"), "catalogue"] for path in sorted((tree / folder).rglob("*"))
             if path.is_file() and path.suffix != ".md" and "node_modules" not in path.parts]
    for path in files:
        text = path.read_text(errors="replace").replace("/usr/share/doc/muster/", " ")
        for address in re.findall(r"(?<![\w/-])docs/[\w./-]+\.md(?:#[\w-]+)?", text):
            if not exists(tree, address):
                yield f"{path.relative_to(tree)} names {address}, which does not exist"


@functools.cache
def source_names(tree: pathlib.Path) -> frozenset[str]:
    """The names of C files are unique in the tree, so a page may leave out the folder."""
    return frozenset(path.name for folder in FOLDERS.split("|") for path in (tree / folder).rglob("*.[ch]"))


def bad_paths(tree: pathlib.Path, text: str) -> Iterator[str]:
    for path in re.findall(rf"`((?:{FOLDERS})/[\w./*-]+)`", text):
        as_included = f"{path.partition('/')[0]}/include/{path}"
        if not any(tree.glob(path.rstrip("/"))) and not (tree / as_included).exists():
            yield f"names {path}, which does not exist"
    for name in re.findall(r"`(\w+\.[ch])`", text):
        if name not in source_names(tree):
            yield f"names {name}, which does not exist"


class Program:
    """A finished build: its tests, and the commands of its `muster`."""

    def __init__(self, build: pathlib.Path) -> None:
        self.muster = str(build / "client/muster")
        self.tests = set(re.findall(r"Test +#\d+: (\S+)", output_of("ctest", "--test-dir", str(build), "-N")))
        self.commands = set(re.findall(r"^  muster ((?:[a-z\d-]+ ?)+)", output_of(self.muster, "help", "all"), re.M))
        self.commands = {command.strip() for command in self.commands} | {"help"}
        self.commands |= {command.replace("backup", "snapshot", 1) for command in self.commands
                          if command.startswith("backup")}
        self.options = functools.cache(lambda command: output_of(self.muster, *command.split(), "--help"))

    def bad_tests(self, text: str) -> Iterator[str]:
        for name in re.findall(r"`((?:unit|system|sim|site|tidy|browser|lint)\.[\w.]+\*?)`", text):
            if name not in self.tests and not (name[-1] == "*" and any(t.startswith(name[:-1]) for t in self.tests)):
                yield f"names the test {name}, which does not exist"

    def bad_commands(self, text: str) -> Iterator[str]:
        scripts = "".join(re.findall(r"^```sh\n(.*?)^```$", text, re.M | re.S)).replace("\\\n", " ")
        prose = re.sub(r"^```.*?^```$", "", text, flags=re.M | re.S)
        for line in (re.findall(r"(?:`|^    .*?\b)muster ([a-z][^`#|;\n]*)", prose, re.M) +
                     re.findall(r"(?:^|\w# |\| |sudo )muster ([a-z][^#|;&\n]*)", scripts, re.M)):
            words = line.split()
            spoken = [" ".join(words[:count]) for count in (3, 2, 1)]
            command = next((candidate for candidate in spoken if candidate in self.commands), None)
            if command is None and not any(known.startswith(f"{words[0]} ") for known in self.commands):
                yield f"names `muster {line.strip()}`, which is no command"
            for option in re.findall(r"(--[a-z][a-z-]*)", line) if command else ():
                if option not in self.options(command):
                    yield f"gives `muster {command}` the option {option}, which it does not take"


def said_by(source: pathlib.Path) -> str:
    """The texts of a C file, whose parts the compiler joins."""
    joined = re.sub(r'"\s*"', "", source.read_text())
    return "\n".join(re.findall(r'"((?:[^"\\\n]|\\.)*)"', joined)).replace("\\n", "\n")


def bare_pages(said: str) -> Iterator[str]:
    """A link in Markdown is checked on the generated page that it becomes part of."""
    for name in re.findall(r"(?:^| |(?<!\])\()([\w-]+\.md)\b", said, re.M):
        yield f"names {name} without its path, such as docs/guides/"


def main() -> int:
    if len(sys.argv) not in (2, 3):
        print(__doc__, file=sys.stderr)
        return 2
    tree = pathlib.Path(sys.argv[1])
    program = Program(pathlib.Path(sys.argv[2])) if len(sys.argv) == 3 else None
    pages = [page for page in sorted(tree.rglob("*.md")) if page.relative_to(tree).parts[0] != "build"]
    complaints = 0
    for page in pages:
        text = page.read_text()
        found = [*bad_links(page, text), *bad_paths(tree, text)]
        if program is not None:
            # The changelog also names commands that have gone.
            found += [*program.bad_tests(text), *(() if page.name == "CHANGELOG.md" else program.bad_commands(text))]
        for complaint in found:
            print(f"{page.relative_to(tree)} {complaint}", file=sys.stderr)
        complaints += len(found)
    for complaint in bad_citations(tree):
        print(complaint, file=sys.stderr)
        complaints += 1
    libraries = ("store", "protocol", "client", "server")
    for source in sorted(path for library in libraries for path in (tree / library).rglob("*.c")):
        said = said_by(source)
        for complaint in [*bare_pages(said), *(program.bad_commands(said) if program is not None else ())]:
            print(f"{source.relative_to(tree)} {complaint}", file=sys.stderr)
            complaints += 1
    return 1 if complaints or not pages else 0


if __name__ == "__main__":
    sys.exit(main())
