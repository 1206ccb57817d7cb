"""The fixtures of the Python tests. Each test gets its own, so that it can run alone, and be repeated.

    def test_a_domain_is_kept(node):
        node.muster("domain", "add", "example.org")
        assert "example.org" in node.muster("domain", "list")

A test that needs other settings makes its nodes itself, from `world`.

SPDX-License-Identifier: Apache-2.0
"""
import signal
from collections.abc import Iterator

import pytest

from testenv import page as web
from testenv.appliance import Appliance
from testenv.cloud import Cloud
from testenv.cluster import Cluster, Node, World, fail_in_time
from testenv.disk import enter_own_mounts


def world_for(request: pytest.FixtureRequest) -> Iterator[World]:
    """Stops every process at the end. If a test has failed meanwhile, it prints their logs and keeps the folder."""
    failures = request.session.testsfailed
    made = World(request.path.stem.removesuffix("_test"))
    yield made
    has_passed = False
    try:
        if request.session.testsfailed == failures:
            fail_in_time()
            for final_check in made.final_checks:
                final_check()
            has_passed = True
    finally:
        problems = made.close(has_failed=not has_passed)
    if problems:
        pytest.fail("\n".join(problems), pytrace=False)


@pytest.fixture(autouse=True)
def time_limit() -> Iterator[None]:
    """MUSTER_TIMEOUT_S also holds for a test that makes no world of its own."""
    fail_in_time()
    yield
    signal.alarm(0)


@pytest.fixture
def world(request: pytest.FixtureRequest) -> Iterator[World]:
    """A scratch folder, free ports, and the owner of every process that the test starts."""
    yield from world_for(request)


@pytest.fixture(scope="module")
def module_world(request: pytest.FixtureRequest) -> Iterator[World]:
    """For a setup that is slow to make, and that the tests of a file only read."""
    yield from world_for(request)


@pytest.fixture
def stop_at_failure(request: pytest.FixtureRequest) -> Iterator[None]:
    """For tests that each break and mend a shared cluster: after a failure, the next would only wait in vain."""
    failures = request.session.testsfailed
    yield
    if request.session.testsfailed > failures:
        request.session.shouldfail = f"{request.node.name} may have left the shared cluster broken"


@pytest.fixture
def cloud(world: World) -> Cloud:
    """The simulated cloud, which `cluster` and `node` call."""
    return Cloud(world)


@pytest.fixture
def cluster(world: World, cloud: Cloud) -> Cluster:
    """Three voters."""
    made = Cluster(world, 3, cloud)
    made.form()
    return made


@pytest.fixture
def node(world: World, cloud: Cloud) -> Node:
    """The one member of a cluster."""
    made = Cluster(world, 1, cloud, web_user="nobody")
    made.form()
    return made.nodes[0]


@pytest.fixture
def appliance(world: World) -> Appliance:
    """A simulated gateway, which no node knows yet."""
    return Appliance(world, "esa1", "564D0A1B2C3D-MX1")


@pytest.fixture
def page(world: World, node: Node) -> web.Browser:
    """muster-web in front of `node`, and a browser that has not signed in."""
    return web.begin(world, node)


@pytest.fixture(scope="session")
def own_mounts() -> None:
    """What the test mounts does not outlive pytest."""
    enter_own_mounts()
