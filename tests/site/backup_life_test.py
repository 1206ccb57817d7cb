"""Fixed seeds of the life of backups.

SPDX-License-Identifier: Apache-2.0
"""
import pytest

from backup_life import HAPPENINGS, life_of, play
from testenv.cluster import World

# Its kills come at points that every save reaches, and nights lie between all of its restores.
SHORT_SEED = 342


def test_a_short_life_meets_every_fault(world: World) -> None:
    assert play(world, life_of(SHORT_SEED)) == HAPPENINGS.keys()


@pytest.mark.parametrize("seed", range(101, 111))
def test_a_long_life(world: World, seed: int) -> None:
    """Faults of a save and of its copy can meet on one day, and calm weeks let the copies replace each other."""
    met = play(world, life_of(seed, 20 + seed % 3 * 10))
    assert len(met) > len(HAPPENINGS) / 2
