"""How the environment varies the tests that draw lots.

MUSTER_SEED chooses the lots. MUSTER_ROUNDS is the number of rounds; without it, each fault comes once.

SPDX-License-Identifier: Apache-2.0
"""
import os
import random
from collections.abc import Sequence
from typing import TypeVar

SEED = int(os.environ.get("MUSTER_SEED", "1"))
ROUNDS = int(os.environ.get("MUSTER_ROUNDS", "0"))

Fault = TypeVar("Fault")


def draw_rounds(faults: Sequence[Fault]) -> list[Fault]:
    """The fault of each round. Every fault comes once before any comes twice."""
    rng = random.Random(SEED)
    count = ROUNDS or len(faults)
    order: list[Fault] = []
    while len(order) < count:
        order += rng.sample(faults, len(faults))
    return order[:count]
