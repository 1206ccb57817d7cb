"""Waiting for conditions, with deadlines: the tests' only way to let time pass.

SPDX-License-Identifier: Apache-2.0
"""
import time
from collections.abc import Callable

POLL_S = 0.02
POLL_S_MAX = 0.1  # A long wait asks less often, and leaves the processor to what it waits for.
PATIENCE = 6  # Deadlines are told for a quiet machine; a busy one may take so many times as long.


class Failure(Exception):
    """The product did not keep a promise, or a deadline passed."""


def check(condition, what):
    if not condition:
        raise Failure(what)


def check_equal(what, left, right):
    if left != right:
        raise Failure(f"{what}: {left!r} is not {right!r}")


def contains(text: str, *parts: str) -> None:
    """Fails unless each of the parts is in the text."""
    for part in parts:
        check(part in text, f"{part!r} is not in: {text}")


def must_fail(what: str, action: Callable[[], object], word: str) -> None:
    """For tests of checkers: the action raises a Failure that says the word."""
    try:
        action()
    except Failure as problem:
        check(word in str(problem), f"{what}: failed with other words: {problem}")
        return
    raise Failure(f"{what}: was not noticed")


def wait_for(what, condition, deadline_s=30, ignore=(), poll_s=None):
    """The first true value of condition(). Exceptions of the kinds in `ignore` count as not yet."""
    deadline_s *= PATIENCE
    begun = time.monotonic()
    last = None
    while True:
        try:
            last = condition()
            if last:
                return last
        except ignore as problem:
            last = problem
        waited_s = time.monotonic() - begun
        if waited_s > deadline_s:
            raise Failure(f"waited {deadline_s} s in vain until {what}; last seen: {str(last)[:2000]}")
        time.sleep(poll_s or min(POLL_S + waited_s / 20, POLL_S_MAX))
