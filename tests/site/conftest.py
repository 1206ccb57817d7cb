"""Fixtures for the tests of the invented site.

SPDX-License-Identifier: Apache-2.0
"""
import pytest

from installation import Installation
from testenv.cluster import World


@pytest.fixture
def site(world: World) -> Installation:
    """muster as the site runs it, before any log is fed."""
    return Installation(world)
