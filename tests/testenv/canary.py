"""Searches for secrets in files and in the memory of a process.

SPDX-License-Identifier: Apache-2.0
"""
import base64
import contextlib
import os

from testenv.raft_log import read_expanded
from testenv.privileges import require
from testenv.wait import Failure, check

PEM_WORDS = [b"PRIVATE KEY-----"]


def spellings(secret):
    """The ways in which a secret may stand in a file."""
    found = {secret, secret.hex().encode(), secret.hex().upper().encode()}
    for encode in (base64.b64encode, base64.urlsafe_b64encode):
        for shift in range(3):
            # The digits at both ends depend on the neighbours; those between do not.
            digits = encode(bytes(shift) + secret).rstrip(b"=")
            found.add(digits[(0, 2, 3)[shift]:-1])
    return found


class Search:
    def __init__(self):
        self.needles = {}  # bytes: what it is

    def plant(self, name, secret):
        for spelling in spellings(secret):
            self.needles[spelling] = name

    def of(self, data):
        return sorted({name for needle, name in self.needles.items() if needle in data})

    def of_file(self, path):
        data = read_expanded(path)
        names = self.of(data)
        if any(word in data for word in PEM_WORDS):
            names.append("a private key in PEM")
        return names

    def of_tree(self, directory):
        found = []
        for folder, _, names in os.walk(directory):
            for name in names:
                path = os.path.join(folder, name)
                if os.path.isfile(path):
                    with contextlib.suppress(FileNotFoundError):  # A running node renames and removes files.
                        found += [f"{what} in {path}" for what in self.of_file(path)]
        return found


def dumped_memory(pid):
    """The memory that a core of the process would hold: private pages that are not left out of dumps (dd)."""
    require("tracing")
    found, area, size, held = [], None, 0, 0
    with open(f"/proc/{pid}/smaps") as file:
        for line in file:
            word, *rest = line.split()
            if "-" in word and not word.endswith(":"):
                area = [int(end, 16) for end in word.split("-")]
                readable = rest[0].startswith("r")
            elif word == "Anonymous:":
                held = int(rest[0])
            elif word == "VmFlags:" and readable and held > 0 and "dd" not in rest:
                found.append(area)
    pieces = []
    with open(f"/proc/{pid}/mem", "rb", 0) as memory:
        for start, end in found:
            try:
                memory.seek(start)
                size = end - start
                while size > 0:
                    piece = memory.read(min(size, 1 << 26))
                    if not piece:
                        break
                    pieces.append(piece)
                    size -= len(piece)
            except OSError:
                continue
    return b"\0".join(pieces)


def search_memory(cluster, search):
    found = []
    for node in cluster.nodes:
        memory = dumped_memory(node.process.pid)
        held = (node.serial, node.status()["cluster_id"])  # On its heap for as long as it runs.
        check(all(text.encode() in memory for text in held), f"the memory of {node.name} was not read")
        found += [f"{name} in the memory of {node.name}" for name in search.of(memory)]
    if found:
        raise Failure("secrets in memory that a core would hold:\n" + "\n".join(found))
