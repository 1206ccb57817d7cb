"""Requires that a check of a life fails.

SPDX-License-Identifier: Apache-2.0
"""
from collections.abc import Callable

from installation import Failure, check


def expect_failure(what: str, checking: Callable[[], object], *words: str) -> None:
    try:
        checking()
        said = "nothing"
    except Failure as problem:
        said = str(problem)
    check(all(word in said for word in words), f"{what}: the checks say {said}")
