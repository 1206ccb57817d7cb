"""The data folder of a node: its lineages, and whether the node has found it damaged.

SPDX-License-Identifier: Apache-2.0
"""
import os

from testenv.cluster import Node
from testenv.wait import check, wait_for


def lineage(node: Node) -> str:
    """The path of the lineage that the node lives in."""
    with open(os.path.join(node.data, "CURRENT")) as file:
        return os.path.join(node.data, file.read().strip())


def lineages(node: Node) -> list[str]:
    """The names of all: one for each cluster or standalone life that the node has."""
    return sorted(name for name in os.listdir(node.data)
                  if name != "access" and os.path.isdir(os.path.join(node.data, name)))


def check_lineages(node: Node, count: int) -> None:
    """So many whole ones, and nothing besides."""
    wait_for(f"{node.name} has {count} lineages, older saved ones are removed",
             lambda: len(lineages(node)) == count, 30)
    found = lineages(node)
    for name in found:
        inside = os.listdir(os.path.join(node.data, name))
        check({"identity", "log", "store"} <= set(inside), f"{node.name}/{name} is half a lineage: {inside}")
    strays = set(os.listdir(node.data)) - set(found) - {"CURRENT", "access", "root.secret"}
    check(not strays, f"{node.name} has left over {strays}")


def node_status(node: Node) -> dict:
    """A suspended node answers this, too."""
    return node.call("node.status", timeout_s=5)


def is_damaged(node: Node) -> bool:
    """Whether the node is suspended because of its data."""
    status = node_status(node)
    return status["suspended"] and status["kind"] == "damaged"
