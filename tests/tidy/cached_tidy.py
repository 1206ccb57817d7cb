#!/usr/bin/env python3
"""Run clang-tidy on those sources that have not passed it as they are: cached_tidy.py ROOT BUILD FILE...

A pass is remembered as an empty file in $XDG_CACHE_HOME/muster-lint. Its name is a digest of all that the result
depends on: clang-tidy's version and settings, the compiler's options, and the bytes of the source and of each header.
A source that BUILD does not compile is always checked.

SPDX-License-Identifier: Apache-2.0
"""
import contextlib
import functools
import hashlib
import json
import os
import pathlib
import shlex
import subprocess
import sys

CACHE = pathlib.Path(os.environ.get("XDG_CACHE_HOME") or os.path.expanduser("~/.cache"), "muster-lint")
# Optimised, tolower() is a deep macro.
OPTIONS = ("--quiet", "--checks=-clang-analyzer-*,clang-diagnostic-*", "--extra-arg=-O0")

Compilation = dict[str, str]


@functools.cache
def digest_of(path: pathlib.Path) -> str:
    return hashlib.sha256(path.read_bytes()).hexdigest()


def scan(compilations: list[Compilation]) -> dict[str, list[str]]:
    """The files that each object is made of. It lacks those whose sources cannot be preprocessed."""
    database = json.dumps([{**one, "command": f"{one['command']} -O0 -w"} for one in compilations])
    rules = subprocess.run(["clang-scan-deps", "-j", "1", "-compilation-database", "/dev/stdin"], input=database,
                           capture_output=True, text=True, check=False).stdout.replace("\\\n", " ").splitlines()
    split = (shlex.split(rule) if "\\" in rule else rule.split() for rule in rules)  # shlex is slow.
    return {words[0].removesuffix(":"): words[1:] for words in split if words}


def inputs_of(compilation: Compilation, scanned: dict[str, list[str]]) -> list[str]:
    words = shlex.split(compilation["command"])
    output = words.index("-o")
    paths = scanned[words[output + 1]]
    del words[output:output + 2]
    return [*words, *(f"{path} {digest_of(pathlib.Path(compilation['directory'], path))}" for path in paths)]


def mark_of(compilations: list[Compilation], scanned: dict[str, list[str]], settings: str,
            root: str) -> pathlib.Path | None:
    """The same in each checkout. None if the inputs are not known."""
    try:
        inputs = "\n".join(line for one in compilations for line in inputs_of(one, scanned)).replace(root, "")
    except (OSError, ValueError, KeyError):
        return None
    return CACHE / hashlib.sha256((settings + inputs).encode()).hexdigest() if inputs else None


def main(root: str, build: str, *files: str) -> bool:
    config = pathlib.Path(root, ".clang-tidy")
    settings = f"{subprocess.check_output(['clang-tidy', '--version'], text=True)} {OPTIONS} {digest_of(config)}"
    compilations = json.loads(pathlib.Path(build, "compile_commands.json").read_bytes())
    paths = [os.path.abspath(file) for file in files]
    scanned = scan([one for one in compilations if one["file"] in paths])
    passes = True
    for file in paths:
        mark = mark_of([one for one in compilations if one["file"] == file], scanned, settings, root)
        if mark and os.path.exists(mark):
            continue
        if subprocess.call(["clang-tidy", "-p", build, f"--config-file={config}", *OPTIONS, file]) != 0:
            passes = False
        elif mark:
            with contextlib.suppress(OSError):
                CACHE.mkdir(parents=True, exist_ok=True)
                mark.touch()
    return passes


if __name__ == "__main__":
    sys.exit(0 if main(*sys.argv[1:]) else 1)
