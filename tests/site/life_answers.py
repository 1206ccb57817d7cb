"""Tells a missing answer from a wrong one. A life repeats only a question that got no answer.

There is no answer during an election, or if the node itself says that it ran out of time or could not read the archive.

SPDX-License-Identifier: Apache-2.0
"""
from typing import Any

from testenv.catalogue import is_transient
from testenv.cluster import ELECTING, Node
from testenv.rpc import BUSY, NO_QUORUM, TIMEOUT, UNREACHABLE, Lost, RpcError

Json = dict[str, Any]


class NoAnswer(Exception):
    """This is no Failure, so that no check reports it as a difference."""


def is_unanswered(problem: Exception) -> bool:
    if isinstance(problem, RpcError):
        return problem.code in (NO_QUORUM, UNREACHABLE, BUSY, TIMEOUT) or is_transient(problem.name, problem.message)
    return isinstance(problem, (Lost, OSError))


def lacks_archive(answer: Json) -> bool:
    return any((answer.get("freshness", {}).get("missing") or {}).values())


def run_tool(node: Node, *words: str) -> tuple[int, str, str]:
    """Gives the exit code, the output and the errors."""
    code, out, err = node.world.muster(node, *words)
    if code != 0 and any(line.startswith(ELECTING) for line in err.splitlines()):
        raise NoAnswer(f"muster {' '.join(words)} on {node.name}: {err}")
    return code, out, err


class CheckedNode(Node):
    """A running node whose calls raise NoAnswer instead of giving a result that the node calls unfinished."""

    def __init__(self, node: Node, is_archive_read: bool) -> None:
        vars(self).update(vars(node))
        self.is_archive_read = is_archive_read

    def call(self, method: str, params: Json | None = None, timeout_s: float = 15) -> Json:
        answer = super().call(method, params, timeout_s)
        if self.is_archive_read and lacks_archive(answer):
            raise NoAnswer(f"{method} {params} is incomplete: {answer['freshness']}")
        if method == "report.top" and (not answer.get("exact") or answer.get("shares_unknown")):
            raise NoAnswer(f"the top list {params} is not proven")
        return answer
